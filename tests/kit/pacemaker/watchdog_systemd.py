# SPDX-License-Identifier: Apache-2.0
"""QEMU machines with a watchdog that boot a Debian image with its systemd, for tests of the role.

    with SystemdWatchdogCluster(machines=["h3"], debian=Debian().make()) as cluster:
        cluster.machines["h3"].run("apt-get install -y sbd")

Their own units start Corosync and Pacemaker. sbd is only offered to their apt; see the warning in
watchdog_host.py. A reset takes a machine back to the image.
"""
import pathlib
import shutil
import typing

from kit.machines.debian import IMAGES, Debian
from kit.machines.qemu_machine import SERVE
from kit.pacemaker.watchdog_host import WatchdogCluster

PREPARE = """\
echo {name} >/etc/hostname
echo {address} {name} >>/etc/hosts
cp ../corosync.conf /etc/corosync/
cp ../fence_dummy /usr/sbin/
rm -f /usr/sbin/policy-rc.d /etc/systemd/system-preset/00-image.preset /etc/apt/sources.list.d/*
rm -f /etc/systemd/system/*.wants/ssh* /etc/systemd/system/*.wants/systemd-networkd*
echo "deb [trusted=yes] file:$PWD/packages ./" >/etc/apt/sources.list
echo 'APT::Sandbox::User "root";' >/etc/apt/apt.conf.d/kit
cat >/etc/systemd/system/kit.service <<END
[Unit]
After=pacemaker.service
[Service]
WorkingDirectory=$PWD
ExecStart=/bin/sh serve
Nice=10
[Install]
WantedBy=multi-user.target
END
# The shared directory is below /tmp, which systemd would hide or empty.
systemctl --root=/ mask tmp.mount
: >/etc/tmpfiles.d/tmp.conf
systemctl --root=/ enable corosync pacemaker kit
systemd-machine-id-setup
# Pacemaker waits only seconds for an agent's metadata, and the first start of Python takes longer.
echo action=metadata | fence_dummy >/dev/null
fence_watchdog -o metadata >/dev/null
cd /
exec /lib/systemd/systemd
"""
# The journal goes where Machine's users look for the syslog.
JOURNAL = "journalctl --follow --lines=all >>syslog &\n"


class SystemdWatchdogCluster(WatchdogCluster):
    """See above. Its machines are full members."""

    def __init__(self, *args: typing.Any, debian: Debian, **kwargs: typing.Any) -> None:
        super().__init__(*args, debian=debian, binds=[debian.path], **kwargs)
        self._root = debian.path
        self._packages = IMAGES / f"sbd-{debian.release}"
        debian.fetch(["sbd"], self._packages)

    def _write_machine_files(self, name: str, files: pathlib.Path) -> None:
        directory = self.machines[name].dir
        shutil.copytree(self._packages, directory / "packages")
        (directory / "serve").write_text(JOURNAL + SERVE, encoding="ascii")
        (directory / "start").write_text(
            self._begin(name) + PREPARE.format(name=name, address=self.address(name)),
            encoding="ascii")
