# SPDX-License-Identifier: Apache-2.0
"""Packages for hosts that reach no mirror: those of Debian that the image lacks, and our own."""
from kit.machines.debian import Debian, IMAGES
from role.osa_cloud import BUILDS

DEBIAN = ["librados2", "masakari-api", "pacemaker-remote", "python3-masakari-monitors",
          "python3-systemd"]


def offer(cloud, *directories):
    """Has apt on all hosts take packages of Debian, and of these directories, and start
    what it installs, as on the hosts of users. Its lists are not refreshed."""
    Debian().fetch(DEBIAN, IMAGES / "builds" / "debian")
    sources = "".join(f"deb [trusted=yes] file:{path} ./\n"
                      for path in (f"{BUILDS}/debian", *directories))
    for host in cloud.site.hosts.values():
        host.write("/etc/apt/sources.list", sources)
        host.run(["rm", "-f", "/usr/sbin/policy-rc.d"])
