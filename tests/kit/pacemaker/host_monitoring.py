# SPDX-License-Identifier: Apache-2.0
"""Host monitors on the hosts of a real cluster, and a stand-in for the API that they all reach.

    with HostMonitoring() as it:                     # takes what Cluster() takes, see cluster.py
        it.start_monitors()
        it.cluster.crash("h3")
        it.wait_reports("h3 STOPPED NORMAL fenced")  # all reports so far, in their order

The monitors run as a user of their own, without root, as their package does it.
"""
import grp
import json
import re
import shutil

from kit.host import ROOT, KitError, environment, wait_idle, wait_until, whole_lines
from kit.pacemaker.cluster import NETWORK, USER, USER_ID, Cluster
from kit.services import program, write_config

PORT = 15868
FAKE = ROOT / "tests" / "fakes" / "masakari_api.py"
PROGRAM = "/run/masakari-hostmonitor"
STATE = "/var/lib/masakarimonitors"
CONFIG = "/run/masakarimonitors.conf"
PYTHON_CONFIG = "/run/python.conf"


class HostMonitoring:
    """The cluster, its monitors, and what they reported. `options` go into [host]."""

    def __init__(self, *args, options=None, cluster=None, **kwargs):
        self.cluster = cluster or Cluster(*args, **kwargs)
        debian = kwargs.get("debian")
        self._program = (debian.build("masakari-hostmonitor") if debian
                         else program("masakari-hostmonitor"))
        self.options = {"monitoring_interval": 5, **(options or {})}
        self.api_options = {"auth_type": "none", "endpoint": f"http://{NETWORK}.1:{PORT}/v1"}
        self.metrics_port = None
        self.monitors = {}
        self._api = None

    def __enter__(self):
        self.cluster.up()
        try:
            self.start_api()
        except BaseException:
            self.cluster.close()
            raise
        return self

    def __exit__(self, failure, *_):
        if failure is not None:  # pytest shows it with the failure
            for name in self.monitors:
                print(f"--- the monitor of {name}\n{self.log(name).partition('is ready')[2]}")
            print(self.cluster.describe())
        self.cluster.close()

    # -- the API

    def start_api(self, mode="202"):
        """Starts the API's stand-in and waits until it listens."""
        self.mode(mode)
        self._api = self.cluster.switch.spawn(
            ["/usr/bin/python3", FAKE, f"{NETWORK}.1:{PORT}", self.cluster.dir], name="fake-api")
        wait_until(lambda: self._api.must_live() or self.cluster.switch.run(
            ["/usr/bin/python3", "-c", f"import socket; socket.create_connection(('{NETWORK}.1',"
             f" {PORT}))"], check=False).returncode == 0, 60, "the fake API to listen", 0.1)

    def mode(self, words):
        """What the API's stand-in answers from now on; see masakari_api.py."""
        (self.cluster.dir / "mode").write_text(words, encoding="ascii")

    def posts(self):
        """All POSTs so far."""
        return [json.loads(line)
                for line in whole_lines(self.cluster.dir / "posts.jsonl").splitlines()]

    def reports(self):
        """All reports so far, such as "h3 STOPPED NORMAL fenced"."""
        found = []
        for post in self.posts():
            notification = post["body"]["notification"]
            payload = notification["payload"]
            assert notification["type"] == "COMPUTE_HOST"
            assert payload["cluster_status"] == (
                "ONLINE" if payload["event"] == "STARTED" else "OFFLINE")
            found.append(f"{notification['hostname']} {payload['event']} {payload['host_status']}"
                         + (" fenced" if payload.get("fenced") else ""))
        return found

    def check_ins(self, name):
        """All check-ins of the monitor of a host so far."""
        lines = whole_lines(self.cluster.dir / "check-ins.jsonl").splitlines()
        return [one for one in (json.loads(line)["body"]["check_in"] for line in lines)
                if one["hostname"] == name]

    def proofs(self) -> list[str]:
        """How the hosts were fenced, for each report that says so."""
        payloads = [post["body"]["notification"]["payload"] for post in self.posts()]
        return [payload["fenced_how"] for payload in payloads if "fenced_how" in payload]

    def wait_reports(self, *wanted, timeout=120):
        """Waits until there are so many reports, and checks that they are these."""
        wait_until(lambda: len(self.reports()) >= len(wanted), timeout,
                   f"the reports {wanted}; there are {self.reports()}")
        assert self.reports() == list(wanted)

    # -- the monitors

    def start_monitors(self, names=None):
        """Starts the monitors of these hosts, or of all, and waits until they watch."""
        names = names or self.cluster.names
        for name in names:
            self.start_monitor(name, wait=False)
        for name in names:
            self.wait_log(name, "are watched")

    def start_monitor(self, name, wait=True, env=None):
        """Starts the monitor of one host. `env`: more variables."""
        host = self.cluster[name]
        self._prepare(host)
        count = self.log(name).count("are watched")
        self.monitors[name] = host.spawn(self._argv(), name=f"hostmonitor-{name}",
                                         env=environment(**(env or {})))
        if wait:
            self.wait_log(name, "are watched", count + 1)

    def wait_idle(self, seconds):
        """Gives the monitors time for what must not happen; see kit.host.wait_idle()."""
        wait_idle(seconds, *self.monitors.values())

    def replace_monitors(self, build):
        """Stops the monitors, and starts those of a build."""
        self._program = program("masakari-hostmonitor", build)
        for name, monitor in list(self.monitors.items()):
            monitor.stop()
            self.cluster[name].path(PROGRAM).unlink()
            self.start_monitor(name)

    def start_python(self, name, **options):
        """Starts Debian's Python monitor on a host beside ours. It is root, but for its ways to
        become root."""
        host = self.cluster[name]
        write_config(host.path(PYTHON_CONFIG), {
            "DEFAULT": {"host": name}, "api": self.api_options,
            "host": {"disable_ipmi_check": "true", "pacemaker_node_type": "cluster",
                     "corosync_multicast_interfaces": "eth0", "corosync_multicast_ports": 5405,
                     **options},
            "masakarimonitors_privileged": {
                "helper_command": f"privsep-helper --config-file {PYTHON_CONFIG}"}})
        return host.spawn(["/usr/bin/masakari-hostmonitor", "--config-file", PYTHON_CONFIG],
                          name=f"python-{name}")

    @staticmethod
    def wait_seen(python, name, timeout=600):
        """Waits until these Python monitors have seen a host as a member."""
        def look():
            states = [re.findall(rf"'{name}' is '(\w+)'", whole_lines(monitor.log))
                      for monitor in python]
            return all(seen and seen[-1] == "online" for seen in states)
        wait_until(look, timeout, f"the Python monitors to see {name}", 0.5)

    @staticmethod
    def _argv(*args):
        return ["setpriv", f"--reuid={USER_ID}", f"--regid={USER_ID}",
                f"--groups={grp.getgrnam('haclient').gr_gid}", PROGRAM, "--config-file", CONFIG,
                *args]

    def check(self, name):
        """What --check prints on a host."""
        return self.cluster[name].run(self._argv("--check")).stdout

    def _prepare(self, host):
        if not host.path(PROGRAM).exists():
            shutil.copy(self._program, host.path(PROGRAM))
            host.path(STATE).mkdir(parents=True, exist_ok=True)
            host.run(["chown", f"{USER}:{USER}", STATE])
        write_config(host.path(CONFIG), {
            "DEFAULT": {"hostname": host.name, "state_path": STATE, "debug": "true"},
            "api": self.api_options, "host": self.options,
            "metrics": {"hostmonitor_port": self.metrics_port} if self.metrics_port else {}})
        host.path(CONFIG).chmod(0o644)

    def log(self, name):
        """The log of the monitor of a host so far."""
        return whole_lines(self.cluster[name].dir / "log" / f"hostmonitor-{name}.log")

    def wait_log(self, name, text, count=1, timeout=120):
        """Waits until the log of a monitor has a text."""
        try:
            wait_until(lambda: self.log(name).count(text) >= count
                       or self.monitors[name].must_live(), timeout, f"'{text}'")
        except KitError as error:
            raise KitError(f"{error} in the log of the monitor of {name}, which ends:\n"
                           f"{self.log(name)[-2000:]}") from None
