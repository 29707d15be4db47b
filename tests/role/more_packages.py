# SPDX-License-Identifier: Apache-2.0
"""Packages for hosts that reach no mirror: those of Debian that the image lacks, and our own."""
from kit.debian import Debian, IMAGES

BUILDS = "/var/cache/masakari-c"  # on all hosts the same directory; see conftest.py
DEBIAN = ["masakari-api", "pacemaker-remote", "python3-masakari-monitors", "python3-systemd"]
BUILD = f"""
set -ex
cd "$1"
sources=$(deploy/os_masakari/files/pack_sources.sh {BUILDS} .)
[ ! -e {BUILDS}/ours/$sources ] || exit 0  # the same sources are built once
export PATH=/usr/lib/ccache:$PATH CCACHE_DIR={BUILDS}/ccache
rm -rf /srv/build {BUILDS}/ours
mkdir -p /srv/build {BUILDS}/ours
cp -r . /srv/build/tree
cd /srv/build/tree
deploy/packages/prepare debian
DEB_BUILD_OPTIONS='nocheck noautodbgsym' dpkg-buildpackage -b -us -uc
mv ../*.deb {BUILDS}/ours
cd {BUILDS}/ours
dpkg-scanpackages . >Packages
touch $sources
"""


def offer(cloud, *ours):
    """Has apt on all hosts take packages of Debian, and of `ours` where that is named, and start
    what it installs, as on the hosts of users. Its lists are not refreshed."""
    Debian().fetch(DEBIAN, IMAGES / "builds" / "debian")
    sources = "".join(f"deb [trusted=yes] file:{BUILDS}/{name} ./\n" for name in ("debian", *ours))
    for host in cloud.site.hosts.values():
        host.write("/etc/apt/sources.list", sources)
        host.run(["rm", "-f", "/usr/sbin/policy-rc.d"])


def build(cloud):
    """Builds our packages, on the control host; offer(cloud, "ours") offers them."""
    cloud.control.run(["sh", "-c", BUILD, "build", cloud.site.dir / "masakari-c.git"], timeout=2000)
