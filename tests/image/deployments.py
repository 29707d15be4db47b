# SPDX-License-Identifier: Apache-2.0
"""Containers as Kolla-Ansible and openstack-helm start them: their commands, users, mounts and
configuration files. The files are those of tests/data/deployments, with the overrides that a host
without OpenStack needs."""
import configparser
import json
import pathlib
from typing import Any

import yaml

from kit import containers
from kit.containers import Podman
from kit.host import Host, Process, ROOT, whole_lines
from kit.services import write_config

Options = dict[str, dict[str, Any]]
PORT = 15868
WITHOUT_OPENSTACK: Options = {
    "DEFAULT": {"auth_strategy": "noauth2", "compute_driver": "libvirt",
                "transport_url": "local://"},
    "database": {"connection": "sqlite:////database/masakari.sqlite"},
    "oslo_messaging_notifications": {"driver": "noop"},
}


def merged(shape: str, *overrides: Options) -> Options:
    """A file of tests/data/deployments with overrides."""
    parser = configparser.ConfigParser(strict=False, interpolation=None, default_section="none")
    parser.read(ROOT / "tests/data/deployments" / shape, encoding="utf-8")
    options = {name: dict(parser[name]) for name in parser.sections()}
    for override in overrides:
        for group, values in override.items():
            options.setdefault(group, {}).update(values)
    return options


class Deployment:
    """What both tools share. `overrides` go into the file of every monitor."""
    user_id = 0

    def __init__(self, host: Host, store: pathlib.Path, endpoint: str) -> None:
        self.host = host
        self.podman = Podman(host, store)
        self.overrides: Options = {"api": {"auth_type": "none", "endpoint": endpoint}}
        self.database = self.directory("database", 0o777)

    def directory(self, name: str, mode: int) -> pathlib.Path:
        """A directory of the host that containers mount."""
        path = self.host.dir / "mounts" / name
        if not path.exists():
            path.mkdir(parents=True)
            path.chmod(mode)
        return path


class Kolla(Deployment):
    """The image's own command, and files that only root can read."""
    user_id = 42485
    image = containers.image("masakari-c-kolla")
    FILES = "/var/lib/kolla/config_files"
    LOGS = "/var/log/kolla/masakari"

    def config_dir(self, name: str) -> pathlib.Path:
        """What is /etc/kolla/NAME on a real host."""
        return self.directory(name, 0o770)

    def _write(self, name: str) -> None:
        files = {}  # source: destination
        directory = self.config_dir(name)
        if name.endswith("monitor"):
            files["masakari-monitors.conf"] = "/etc/masakari-monitors/masakari-monitors.conf"
            write_config(directory / "masakari-monitors.conf", merged(
                "kolla-masakarimonitors.conf",
                {"libvirt": {"connection_uri": '"qemu+tcp://127.0.0.1/system"'},
                 "host": {"restrict_to_remotes": "true", "disable_ipmi_check": "true",
                          "pacemaker_node_type": "cluster", "corosync_multicast_ports": 5405,
                          "corosync_multicast_interfaces": "eth0"}}, self.overrides))
        else:
            files["masakari.conf"] = "/etc/masakari/masakari.conf"
            log = {"log_file": f"{self.LOGS}/{name}.log"} if name == "masakari-api" else {}
            write_config(directory / "masakari.conf",
                         merged("kolla-masakari.conf", WITHOUT_OPENSTACK, {"DEFAULT": log}))
        command = f"{name} --config-file {next(iter(files.values()))}"
        if name == "masakari-api":
            files["uwsgi.ini"] = "/etc/masakari/masakari-api-uwsgi.ini"
            files["policy.yaml"] = "/etc/masakari/policy.yaml"
            command = f"uwsgi {files['uwsgi.ini']}"
            (directory / "policy.yaml").write_text("{}\n", encoding="ascii")
            write_config(directory / "uwsgi.ini", {"uwsgi": {
                "http": f"127.0.0.1:{PORT}", "module": "masakari.wsgi.api:application"}})
        elif name == "masakari-instancemonitor":
            files["auth.conf"] = "/var/lib/masakari/.config/libvirt/auth.conf"
            write_config(directory / "auth.conf", {
                "credentials-default": {"authname": "nova", "password": "sesame"},
                "auth-libvirt-default": {"credentials": "default"}})
            text = (directory / "auth.conf").read_text(encoding="ascii")
            (directory / "auth.conf").write_text(text.replace(" = ", "="), encoding="ascii")
        (directory / "config.json").write_text(json.dumps({
            "command": command,
            "config_files": [{"source": f"{self.FILES}/{source}", "dest": destination,
                              "owner": "masakari", "perm": "0600"}
                             for source, destination in files.items()],
            "directories": [{"path": "/var/log/kolla", "owner": "fluentd:kolla", "perm": "2775"},
                            {"path": self.LOGS, "owner": "masakari:kolla", "perm": "2775"}],
            "permissions": [{"path": f"{self.LOGS}/*.log", "owner": "masakari:kolla",
                             "perm": "0664"}]}), encoding="ascii")
        for path in directory.iterdir():
            path.chmod(0o660)

    def _options(self, name: str) -> list[str]:
        self._write(name)
        options = ["--env=KOLLA_CONFIG_STRATEGY=COPY_ALWAYS", "--uts=host",
                   f"--volume={self.config_dir(name)}:{self.FILES}:ro",
                   f"--volume={self.directory('logs', 0o755)}:/var/log/kolla",
                   "--volume=/dev/shm:/dev/shm", f"--volume={self.database}:/database"]
        if name == "masakari-engine":  # which reaches libvirt in place of Nova
            options.append("--volume=/run/libvirt:/run/libvirt")
        return [*options, "--ipc=host"] if name == "masakari-hostmonitor" else options

    def db_sync(self) -> None:
        """The bootstrap container."""
        self.podman.run(self.image, [], "--env=KOLLA_BOOTSTRAP=", *self._options("masakari-api"))

    def start(self, name: str) -> Process:
        """Starts a service."""
        return self.podman.start(name, self.image, [], *self._options(name))

    def log(self, process: Process) -> str:
        """The log file of a service."""
        return whole_lines(self.directory("logs", 0o755) / "masakari" / f"{process.name}.log")


class Helm(Deployment):
    """The chart's commands and mounts, and the settings of deploy/openstack-helm."""
    user_id = 42424
    image = containers.image()
    VALUES = yaml.safe_load(
        (ROOT / "deploy/openstack-helm/masakari-c.yaml").read_text(encoding="utf-8"))

    def _options(self, name: str, file: str, options: Options) -> list[str]:
        path = write_config(self.directory(name, 0o755) / file, options)
        path.chmod(0o444)
        # The chart runs these two as root, for libvirt's socket.
        user = 0 if name.endswith("instancemonitor") else self.user_id
        return ["--read-only", "--read-only-tmpfs=false", "--security-opt=no-new-privileges",
                f"--user={user}", f"--volume={self.directory(f'{name}-tmp', 0o777)}:/tmp",
                f"--volume={self.directory(f'{name}-etc', 0o777)}:/etc/masakari",
                f"--volume={path}:/etc/masakari/{file}:ro"]

    def _control_options(self, name: str) -> list[str]:
        options = merged("helm-masakari.conf", self.VALUES["conf"]["masakari"], WITHOUT_OPENSTACK)
        return [*self._options(name, "masakari.conf", options),
                f"--volume={self.database}:/database"]

    def db_sync(self) -> None:
        """The job masakari-db-sync."""
        self.podman.run(self.image, ["/bin/bash", "-exc", "masakari-manage db sync"],
                        *self._control_options("db-sync"))

    def start(self, name: str, *more: str) -> Process:
        """Starts a service, with more options of podman."""
        libvirt = "--volume=/run/libvirt:/run/libvirt"
        if not name.endswith("monitor"):
            return self.podman.start(
                name, self.image, [name, "--config-file", "/etc/masakari/masakari.conf"],
                *self._control_options(name), *([libvirt] if name == "masakari-engine" else []))
        options = self._options(name, "masakarimonitors.conf", merged(
            "helm-masakarimonitors.conf", self.VALUES["conf"]["masakarimonitors"],
            {"host": {"monitoring_driver": "default", "pacemaker_node_type": "remote"}},
            self.overrides))
        # What the pod's init container writes.
        shared = self.directory(f"{name}-tmp/pod-shared", 0o777)
        write_config(shared / "masakarimonitors.conf", {"DEFAULT": {"hostname": self.host.name}})
        return self.podman.start(
            name, self.image, [name, "--config-file", "/etc/masakari/masakarimonitors.conf",
                               "--config-file", "/tmp/pod-shared/masakarimonitors.conf"],
            *options, libvirt, "--volume=/dev/shm:/dev/shm", *more)

    def log(self, process: Process) -> str:
        """What the container has printed."""
        return whole_lines(process.log)
