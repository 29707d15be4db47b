# SPDX-License-Identifier: Apache-2.0
"""The container images of `make image`, and podman on a throw-away host to run them.

    store = containers.build()                    # once; no registry is asked
    podman = Podman(host, store)                  # host: a kit Host that shares `store`
    api = podman.start("api", containers.image(), ["masakari-api"], "--read-only")

The base image is made by mmdebstrap, and the programs are the packages of kit/machines/packages.py.
"""
import fcntl
import json
import os
import pathlib
import subprocess

from kit.host import Host, KitError, Process, ROOT, release_version, tail
from kit.machines import packages
from kit.machines.debian import IMAGES, mirror

STORE = IMAGES / "containers"
BASE = "localhost/debian-base"
STORAGE_CONF = """\
[storage]
driver = "overlay"
graphroot = "{0}/store"
runroot = "{0}/run"
"""


def image(name: str = "masakari-c") -> str:
    """The full name of an image."""
    return f"localhost/{name}:{release_version()}"


def build(from_source: bool = False) -> pathlib.Path:
    """Runs `make image`, and returns the directory of the images. Unchanged layers are reused."""
    debs = "" if from_source else packages.build()
    STORE.mkdir(parents=True, exist_ok=True)
    conf, log = STORE / "storage.conf", STORE / "log"
    conf.write_text(STORAGE_CONF.format(STORE), encoding="utf-8")
    script = f"""
        if ! podman image exists {BASE}; then
            mmdebstrap --mode=root --variant=apt --dpkgopt=force-unsafe-io trixie base.tar "$1"
            podman import --quiet base.tar {BASE}
            rm base.tar
        fi
        make -C {ROOT} image BASE={BASE} IMAGE_PACKAGES={debs} \
            BUILD_OPTIONS='--isolation=chroot --network=host'
        """
    with open(STORE / "lock", "w", encoding="ascii") as lock, open(log, "wb") as output:
        fcntl.flock(lock, fcntl.LOCK_EX)
        # In a mount namespace, so that no mount of the storage outlives the build.
        status = subprocess.run(
            ["unshare", "--mount", "sh", "-exc", script, "build", mirror()], cwd=STORE,
            env={**os.environ, "CONTAINERS_STORAGE_CONF": str(conf)}, stdin=subprocess.DEVNULL,
            stdout=output, stderr=output, check=False).returncode
    if status != 0:
        raise KitError(f"the images were not built; {log} ends:\n{tail(log, 30)}")
    return STORE / "store"


class Podman:
    """Containers on one host, with its network. They end with the host."""

    def __init__(self, host: Host, store: pathlib.Path) -> None:
        self.host = host
        host.run(["mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup"])  # crun wants to see one
        self._podman = ["podman", f"--root={host.dir}/containers", "--runroot=/run/containers",
                        "--storage-driver=overlay", f"--storage-opt=additionalimagestore={store}",
                        "--cgroup-manager=cgroupfs", "--events-backend=none"]

    def _run_argv(self, name: str, options: tuple[str, ...]) -> list[str]:
        return [*self._podman, "run", "--rm", "--replace", f"--name={name}", "--pull=never",
                "--network=host", "--cgroups=disabled", "--log-driver=none", *options]

    def start(self, name: str, image_name: str, command: list[str], *options: str) -> Process:
        """Starts a container. The process has its output, its status, and passes signals on."""
        return self.host.spawn([*self._run_argv(name, options), image_name, *command], name=name)

    def run(self, image_name: str, command: list[str], *options: str) -> str:
        """Runs a container to its end, which has to be a success. Returns its output."""
        return self.host.run([*self._run_argv("job", options), image_name, *command],
                             timeout=120).stdout

    def exec(self, name: str, *command: str, user: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command in a running container, by default as its own user."""
        return self.host.run([*self._podman, "exec", f"--user={user}", name, *command], check=False)

    def labels(self, image_name: str) -> dict[str, str]:
        """The labels of an image."""
        return json.loads(self.host.run([*self._podman, "image", "inspect",
                                         "--format={{json .Labels}}", image_name]).stdout)
