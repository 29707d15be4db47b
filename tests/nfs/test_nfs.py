# SPDX-License-Identifier: Apache-2.0
"""What the instance monitor's probes say of real NFS mounts, and of a SCSI disk."""
import json
import re
import shutil
import subprocess

import pytest

from kit.host import short_directory, tail, wait_until, whole_lines
from kit.machines.qemu_machine import BOOT_S, SERVE, Machine, image, qemu_command
from kit.services import program, write_config

pytestmark = [pytest.mark.full, pytest.mark.timeout(1800)]

MODULES = ("nfsd", "nfsv4", "crct10dif_generic", "crc64_rocksoft_generic", "sd_mod", "scsi_debug")
PROGRAMS = {"nfs-kernel-server": ["usr/sbin/exportfs", "usr/sbin/rpc.*"],
            "libtirpc3": ["**/libtirpc.so.3"], "libwrap0": ["**/libwrap.so.0"],
            "libevent-core-2.1-7": ["**/libevent_core-2.1.so.7"]}
USERS = {"root": 0, "user": 1234}
LIMIT_S = 300

# /srv is a file system of its own, as /var often is. Only Nova's user may enter /srv/vms.
START = """\
export PATH=/run/bin:/usr/sbin:/usr/bin:/sbin:/bin LD_LIBRARY_PATH=/run/bin
cd {dir}
busybox ip link set lo up
mkdir -p /run/bin /var/lib/nfs/v4recovery /srv
install {files}/exportfs {files}/rpc.* {files}/lib* {monitor} /run/bin
touch /var/lib/nfs/etab /var/lib/nfs/rmtab
mount -t tmpfs srv /srv
mkdir /srv/exports
mount -t tmpfs exports /srv/exports
mount -t nfsd nfsd /proc/fs/nfsd
exportfs -i -o ro,fsid=0,root_squash 127.0.0.1:/srv/exports
n=0
for name in vms soft open; do
    mkdir /srv/$name /srv/exports/$name
    mount -t tmpfs -o size=1m,uid=64060,mode=750 $name /srv/exports/$name
    exportfs -i -o rw,fsid=$((n += 1)),root_squash 127.0.0.1:/srv/exports/$name
done
chmod 777 /srv/exports/open
rpc.mountd -N 2 -N 3
{serve_nfs}
for name in vms open; do mount -i -t nfs4 -o vers=4.2,addr=127.0.0.1 filer:/$name /srv/$name; done
mount -i -t nfs4 -o vers=4.2,addr=127.0.0.2,soft,timeo=10,retrans=1 filer2:/soft /srv/soft
chmod 644 /dev/sda
"""
SERVE_NFS = "rpc.nfsd -N 3 --grace-time 10 --lease-time 10 2"
MONITOR = """\
install -d -o {uid} /run/{name}
install {name}.conf /run/{name}
setpriv --reuid {uid} --regid {uid} --clear-groups masakari-instancemonitor \
    --config-file /run/{name}/{name}.conf >>{name}.log 2>&1 &
"""


class Site:
    """The machine, with a monitor for each of USERS."""

    def __init__(self, machine):
        self.machine = machine
        self.run = machine.run

    def said(self, user, storage):
        """What a monitor has logged of a storage."""
        return re.findall(rf"storage {re.escape(storage)}:? (.*)",
                          whole_lines(self.machine.dir / f"{user}.log"))

    def wait(self, storage, words):
        """Until the last line of both monitors on a storage has these words."""
        for user in USERS:
            wait_until(lambda user=user: words in "".join(self.said(user, storage)[-1:]), LIMIT_S,
                       f"the monitor of {user} to say of {storage}: {words}", 0.5)

    def probe(self, kind, path):
        """The first result of a new probe."""
        return json.loads(self.run(
            f"echo '{json.dumps({'kind': kind, 'path': path})}' | bash -c "
            "'exec -a masakari-storage-probe masakari-instancemonitor probe' | head -1"))[0]


@pytest.fixture(name="site", scope="module")
def fixture_site():
    machine = Machine(short_directory("nfs") / "machine")
    files, accelerator = image("nfs-machine", machine.dir / "initramfs", MODULES, PROGRAMS)
    start = START.format(dir=machine.dir, files=files, serve_nfs=SERVE_NFS,
                         monitor=program("masakari-instancemonitor"))
    for name, uid in USERS.items():
        write_config(machine.dir / f"{name}.conf", {
            "DEFAULT": {"hostname": name, "state_path": f"/run/{name}"},
            "libvirt": {"connection_uri": "test:///default"},
            "api": {"auth_type": "none", "endpoint": "http://127.0.0.1:15868/v1"},
            "storage": {"probes": "dir:/srv/vms,dir:/srv/soft,dir:/srv/open,block:/dev/sda",
                        "write_probe": "probe"}})
        start += MONITOR.format(name=name, uid=uid)
    (machine.dir / "start").write_text(start + SERVE, encoding="utf-8")
    with subprocess.Popen(qemu_command(machine.dir, files, accelerator),
                          stdin=subprocess.DEVNULL) as qemu:
        try:
            wait_until(lambda: qemu.poll() is not None or machine.boots("ready"), BOOT_S,
                       "the machine to boot", 0.5)
            assert qemu.poll() is None
            yield Site(machine)
        finally:
            qemu.kill()
            for name in ("console", *(f"{user}.log" for user in USERS)):
                print(tail(machine.dir / name, 40))
    shutil.rmtree(machine.dir.parent)


def test_a_squashed_user_can_probe(site):
    site.wait("dir:/srv/vms", "works")
    assert "Permission denied" in site.run("ls /srv/vms")
    assert all("it is only read" in "".join(site.said(user, "dir:/srv/vms")) for user in USERS)
    assert site.probe("dir", "/srv/vms")["identity"] == "nfs:filer:/vms"


def test_no_cache_hides_a_dead_server(site):
    for name in ("vms", "soft", "open"):
        site.wait(f"dir:/srv/{name}", "works")
    site.run("rpc.nfsd 0")
    site.wait("dir:/srv/vms", "is lost (hung)")
    site.wait("dir:/srv/soft", "is lost (failed)")
    site.run(SERVE_NFS)
    for name in ("vms", "soft", "open"):
        site.wait(f"dir:/srv/{name}", "works")


def test_a_full_export(site):
    site.wait("dir:/srv/open", "works")
    site.run("cat /dev/zero >/srv/exports/open/filler")
    site.wait("dir:/srv/open", "is lost (full)")
    site.run("rm /srv/exports/open/filler")
    site.wait("dir:/srv/open", "works")


def test_an_export_that_is_withdrawn(site):
    site.wait("dir:/srv/vms", "works")
    site.run("exportfs -u 127.0.0.1:/srv/exports/vms; exportfs -f")
    site.wait("dir:/srv/vms", "is lost (failed)")
    site.run("exportfs -i -o rw,fsid=1,root_squash 127.0.0.1:/srv/exports/vms; exportfs -f")
    site.wait("dir:/srv/vms", "works")


def test_a_mount_point_without_its_file_system(site):
    site.wait("dir:/srv/vms", "works")
    site.run("umount -l /srv/vms")
    site.wait("dir:/srv/vms", "nothing is mounted there")
    assert site.probe("dir", "/srv/vms")["absent"]
    site.run("mount -i -t nfs4 -o vers=4.2,addr=127.0.0.1 filer:/vms /srv/vms")
    site.wait("dir:/srv/vms", "works")


def test_a_lun_that_goes_offline_and_is_removed(site):
    site.wait("block:/dev/sda", "works")
    assert site.probe("block", "/dev/sda")["identity"].startswith("disk:naa.")
    site.run("echo offline >/sys/block/sda/device/state")
    site.wait("block:/dev/sda", "is lost (failed)")
    site.run("echo running >/sys/block/sda/device/state")
    site.wait("block:/dev/sda", "works")
    site.run("echo 1 >/sys/block/sda/device/delete")
    site.wait("block:/dev/sda", "is lost (failed)")
    assert site.probe("block", "/dev/sda")["health"] == "unknown"  # a wrong path looks the same
