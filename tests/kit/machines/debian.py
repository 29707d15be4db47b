# SPDX-License-Identifier: Apache-2.0
"""Directories with a Debian in them, made once by mmdebstrap and then only read.

    image = Debian("trixie").make()
    image.path                             # the root directory; mount an overlay to write

All tests of a release share one image, with the packages of the set `image` of tools/packages.txt;
when that has changed, the image is made anew. Images lie in $MSK_IMAGES, by default `images` of the
build directory. They come from the mirror that this machine's apt uses. Needs root.
"""
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess

from kit.host import BUILD, Host, KitError, ROOT, short_directory, tail

IMAGES = pathlib.Path(os.environ.get("MSK_IMAGES", BUILD / "images"))

# What every booted host needs, and eatmydata to unpack packages quickly.
BASE = ("systemd", "systemd-sysv", "dbus", "python3", "python3-apt", "sudo", "iproute2", "procps",
        "ca-certificates", "openssh-server", "eatmydata")

# No documents, and of the many collections in Debian's ansible only those that the role uses.
COLLECTIONS = "/usr/lib/python3/dist-packages/ansible_collections"
UNPACK = [
    "force-unsafe-io",
    *(f"path-exclude={path}/*" for path in (
        "/usr/share/doc", "/usr/share/man", "/usr/share/locale", f"{COLLECTIONS}/*/*")),
    *(f"path-include={COLLECTIONS}/{name}/*" for name in (
        "ansible", "openstack/cloud", "community/general", "community/mysql", "community/rabbitmq",
        "community/crypto")),
]

# A host starts what its test enables, and nothing because a package is there. What is left out of
# packages cannot be compiled, and most of the rest is never used. Ansible is: a host that compiles
# it changes the directories that it imports from, and an overlay may show them half empty then.
PREPARE = """\
mkdir -p "$1/etc/systemd/system-preset"
printf 'enable ssh.service\nenable systemd-networkd.service\ndisable *\n' \
    >"$1/etc/systemd/system-preset/00-image.preset"
chroot "$1" dpkg-divert --local --rename --add /usr/bin/py3compile
ln -s true "$1/usr/bin/py3compile"
"""
FINISH = """\
chroot "$1" python3 -m compileall -q /usr/lib/python3/dist-packages/ansible
systemctl --root="$1" preset-all
printf '#!/bin/sh\nexit 101\n' >"$1/usr/sbin/policy-rc.d"
chmod 755 "$1/usr/sbin/policy-rc.d"
"""


def package_set(name):
    """The packages of one set of tools/packages.txt; of alternatives, the first."""
    lines = (ROOT / "tools" / "packages.txt").read_text(encoding="ascii").splitlines()
    return [line.split()[1].split("|")[0] for line in lines if line.startswith(f"{name} ")]


def mirror():
    """The address of the Debian archive that apt uses here."""
    out = subprocess.run(["apt-get", "indextargets", "--format", "$(SITE) $(ORIGIN)",
                          "Created-By: Packages"], capture_output=True, text=True, check=True)
    for line in out.stdout.splitlines():
        site, _, origin = line.partition(" ")
        if origin == "Debian" and "security" not in site:
            return site
    raise KitError("apt knows no Debian mirror: look at /etc/apt/sources.list, run apt-get update")


class Debian:
    """The image of one release."""

    def __init__(self, release="trixie", name=None):
        self.release = release
        self.name = name or release
        self.path = IMAGES / self.name
        self._marker = IMAGES / f"{self.name}.made"
        self._log = IMAGES / f"{self.name}.log"

    def make(self):
        """Makes the image unless it is there; returns self. Takes minutes the first time."""
        IMAGES.mkdir(parents=True, exist_ok=True)
        with open(IMAGES / f"{self.name}.lock", "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not self._marker.exists() or self._marker.read_text("ascii") != self.fingerprint():
                self._bootstrap()
                self._marker.write_text(self.fingerprint(), "ascii")
        return self

    def fingerprint(self):
        """Changes whenever the image does."""
        return hashlib.sha256(repr(self._contents()).encode()).hexdigest()[:16]

    def _contents(self):
        return self._packages(), UNPACK, PREPARE, FINISH

    @staticmethod
    def _packages():
        return sorted({*BASE, *package_set("build"), *package_set("image")})

    def _options(self):
        """What mmdebstrap is told to make."""
        return ["--variant=apt", f"--include={','.join(self._packages())}",
                *(f"--dpkgopt={line}" for line in UNPACK),
                "--hook-dir=/usr/share/mmdebstrap/hooks/eatmydata", f"--essential-hook={PREPARE}",
                f"--customize-hook={FINISH}", "--skip=cleanup/apt/lists"]

    def build(self, name):
        """Builds one of our programs for this Debian, beside the image; returns its path."""
        directory = IMAGES / f"monitors-{self.release}"
        directory.mkdir(exist_ok=True)
        with (open(f"{directory}.lock", "w", encoding="ascii") as lock,
              Host("build", binds=[(self.path / "usr", "/usr"), directory]) as host):
            fcntl.flock(lock, fcntl.LOCK_EX)  # tests run in several processes
            host.run(["ldconfig"])
            host.run(["sh", "-ec", f"meson setup {directory} {ROOT}\n"
                      f"ninja -C {directory} src/cmd/{name}"], timeout=1800)
        return directory / "src" / "cmd" / name

    def fetch(self, names, directory):
        """Downloads packages, with what they need and the image lacks, into a directory that apt
        takes as a repository: for hosts that reach no mirror."""
        made = directory / "made"
        wanted = repr((self.fingerprint(), names))
        directory.mkdir(parents=True, exist_ok=True)
        with open(directory / "fetch.lock", "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if made.exists() and made.read_text("ascii") == wanted:
                return
            layer = short_directory("fetch")
            for path in (layer / "upper", layer / "work", layer / "root", directory / "partial"):
                path.mkdir(exist_ok=True)
            script = f"""
                mount -t overlay overlay root -o lowerdir={self.path},upperdir=upper,workdir=work
                cp /etc/resolv.conf root/etc/
                mount --bind {directory} root/var/cache/apt/archives
                chroot root apt-get install -y --no-install-recommends --download-only "$@"
                chroot root sh -c 'cd /var/cache/apt/archives && dpkg-scanpackages . >Packages'
                """
            with open(directory / "log", "wb") as log:
                status = subprocess.run(
                    ["unshare", "--mount", "sh", "-exc", script, "fetch", *names], cwd=layer,
                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False).returncode
            shutil.rmtree(layer)
            if status != 0:
                raise KitError(f"{directory}/log ends:\n{tail(directory / 'log')}")
            made.write_text(wanted, "ascii")

    def _bootstrap(self):
        print(f"making an image of Debian {self.release} in {self.path} ...", flush=True)
        self._marker.unlink(missing_ok=True)
        shutil.rmtree(self.path, ignore_errors=True)
        with open(self._log, "wb") as log:
            status = subprocess.run(
                ["unshare", "--mount", "mmdebstrap", "--mode=root", *self._options(),
                 self.release, self.path, mirror()],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False).returncode
        if status != 0:
            raise KitError(f"mmdebstrap ended with status {status};"
                           f" {self._log} ends:\n{tail(self._log)}")
