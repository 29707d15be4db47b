# SPDX-License-Identifier: Apache-2.0
"""Hosts of a cluster that are QEMU machines with an emulated watchdog, for tests of sbd.

    with WatchdogCluster(machines=["h3"]) as cluster:   # takes what Cluster() takes
        cluster.arm()                                   # Pacemaker relies on their watchdogs
        cluster.cut("h3")
        wait_until(lambda: cluster.machines["h3"].boots() == 2)

WARNING: sbd reboots the kernel that it runs on. In a namespace or a container that is the kernel of
the machine that runs the tests. So its package is only unpacked, without the right to execute, and
only the start script of the QEMU machine installs it.

A machine runs inside the namespaces of an ordinary host of the cluster, on that host's network. Its
root is that host's file system, read-only below an overlay in memory, so it has the same programs.
"""
import pathlib
import shutil
import typing

from kit.host import LIBVIRTD_CONF, QEMU_CONF, Host, KitError, tail, wait_until, whole_lines
from kit.kvm import guest
from kit.machines.qemu_machine import BOOT_S, SERVE, Machine, image, qemu_command
from kit.pacemaker.cluster import DEVICE, Cluster, nvpairs, remote_daemon

MODULES = ("virtio_net", "virtio_blk", "i6300esb")
WATCHDOG_S = 15  # long enough for a machine that is short of CPU time
WATCHED_S = 65  # a host monitor trusts the watchdog of a host that it has seen online for a minute

SBD_SETTINGS = """\
SBD_DEVICE={disk}
SBD_PACEMAKER=yes
SBD_STARTMODE=always
SBD_DELAY_START=no
SBD_WATCHDOG_DEV=/dev/watchdog
SBD_WATCHDOG_TIMEOUT={timeout}
SBD_TIMEOUT_ACTION=flush,reboot
SBD_SYNC_RESOURCE_STARTUP=yes
SBD_MOVE_TO_ROOT_CGROUP=no
"""
# How each machine begins. Anywhere but in QEMU it goes no further.
BEGIN = """\
export PATH=/usr/sbin:/usr/bin HOME=/root PCMK_logfacility=none
cd {dir}
grep -q QEMU /sys/class/dmi/id/sys_vendor && test -c /dev/watchdog || exec sleep infinity
echo boot >>boots
hostname {name}
ip link set lo up
ip address add {address}/24 dev eth0
ip link set eth0 up
"""
# What systemd would do, in its order.
START = """\
busybox syslogd -O "$PWD/syslog"
install sbd /usr/sbin/sbd
cp sbd.default /etc/default/sbd
set -a; . /etc/default/sbd; PCMK_logfile=/run/pacemaker.log; set +a
if [ -d libvirt ]; then
    mkdir -p /etc/libvirt/qemu
    cp libvirtd.conf qemu.conf /etc/libvirt/
    mount --bind libvirt /etc/libvirt/qemu
    libvirtd --listen >>libvirtd.log 2>&1 &
    until virsh -q version --daemon; do sleep 1; done
fi
# Pacemaker waits only seconds for an agent's metadata, and the first start of Python takes longer.
echo action=metadata | fence_dummy >/dev/null
fence_watchdog -o metadata >/dev/null
if [ -n "$SBD_DEVICE" ] && ! sbd -d "$SBD_DEVICE" dump; then
    sbd -d "$SBD_DEVICE" -1 "$SBD_WATCHDOG_TIMEOUT" -4 $((2 * SBD_WATCHDOG_TIMEOUT)) create
fi
"""
MEMBER = """\
mkdir -p /run/corosync
corosync -f >>corosync.log 2>&1 &
until corosync-cmapctl -g totem.cluster_name; do sleep 0.5; done
sbd -v -p /run/sbd.pid watch &
until [ -s /run/sbd.pid ]; do sleep 0.2; done
pacemakerd >>pacemakerd.log 2>&1 &
"""
REMOTE = """\
install pacemaker-remoted /usr/sbin/
pacemaker-remoted >>pacemaker-remoted.log 2>&1 &
sbd -v -p /run/sbd.pid watch &
"""
# An emulated machine that lacks CPU time misses the time-outs of Corosync and sbd. QEMU's monitor
# writes its events into a file, for as long as its input stays open.
RUN_QEMU = """\
[ ! -e /proc/self/autogroup ] || echo -10 >/proc/self/autogroup
{ cat handshake; exec sleep infinity; } | nice -n -10 "$@" >events
"""


class WatchdogCluster(Cluster):
    """See above. disk=True gives the machines a shared disk of sbd, libvirt=True a libvirtd that
    listens on TCP. The first host has to be an ordinary one."""

    def __init__(self, *args: typing.Any, machines: typing.Sequence[str], disk: bool = False,
                 libvirt: bool = False, **kwargs: typing.Any) -> None:
        super().__init__(*args, **kwargs)
        self.machines: dict[str, Machine] = {}
        self._machine_names = machines
        self._disk = disk
        self._libvirt = libvirt
        self._root = pathlib.Path("/")

    def boot(self, name: str, wait: bool = True) -> Host:
        if name not in self._machine_names:
            return typing.cast(Host, super().boot(name, wait))
        host: Host = Host(name, binds=[self.dir, *self._binds]).up()
        self.hosts[name] = host
        self._plug_in(host, link=0)
        self._add_user(host)
        shutil.copy(self.dir / "corosync.conf", host.path("/etc/corosync/corosync.conf"))
        self._prepare_pacemaker(host)
        host.run(["sh", "-ec", "ip address flush dev eth0; ip link add br0 type bridge\n"
                  "ip tuntap add tap0 mode tap; ip link set br0 up\n"
                  "for port in eth0 tap0; do ip link set $port master br0 up; done"])
        machine = self.machines[name] = Machine(self.dir / name)
        files, accelerator = image("watchdog-machine", machine.dir / "initramfs", MODULES,
                                   {"sbd": ["usr/sbin/sbd"]})
        self._write_machine_files(name, files)
        qemu = host.spawn(["sh", "-c", RUN_QEMU, "sh", *self._qemu(name, files, accelerator)],
                          name="qemu", cwd=machine.dir)
        try:
            wait_until(lambda: qemu.must_live() or machine.boots("ready"), BOOT_S,
                       f"{name} to boot", 0.2)
        except KitError as error:
            raise KitError(f"{error}; its console:\n{tail(machine.dir / 'console', 30)}") from None
        return host

    def _begin(self, name: str) -> str:
        return BEGIN.format(dir=self.machines[name].dir, name=name, address=self.address(name))

    def _write_machine_files(self, name: str, files: pathlib.Path) -> None:
        directory = self.machines[name].dir
        shutil.copyfile(files / "sbd", directory / "sbd")
        if name in self.remotes:
            shutil.copyfile(remote_daemon(), directory / "pacemaker-remoted")
        if self._libvirt:
            (directory / "libvirt").mkdir()
            self.hosts[name].add_libvirt_user()
        for file, text in {
                "libvirtd.conf": LIBVIRTD_CONF.format(uuid=guest.new_uuid()),
                "qemu.conf": QEMU_CONF,
                "sbd.default": SBD_SETTINGS.format(disk="/dev/vda" if self._disk else "",
                                                   timeout=WATCHDOG_S),
                "start": self._begin(name) + START + (REMOTE if name in self.remotes else MEMBER)
                + SERVE}.items():
            (directory / file).write_text(text, encoding="ascii")
        with open(self.dir / "sbd.img", "ab") as disk:
            disk.truncate(4 << 20)

    def _qemu(self, name: str, files: pathlib.Path, accelerator: str) -> list[str]:
        directory = self.machines[name].dir
        number = int(self.address(name).rpartition(".")[2])
        disk = ["-drive", f"file={self.dir}/sbd.img,format=raw,if=virtio,file.locking=off"]
        return [*qemu_command(directory, files, accelerator, self._root), "-qmp", "stdio",
                "-device", "i6300esb", "-action", "watchdog=reset", *(disk if self._disk else []),
                "-nic", f"tap,ifname=tap0,script=no,model=virtio,mac=02:00:00:00:01:{number:02x}"]

    def _is_online(self, name: str, text: str | None = None) -> bool:
        return bool(super()._is_online(name, text or self.crm_mon(self.names[0])))

    def wait_members(self, names: typing.Sequence[str], timeout: int = BOOT_S) -> None:
        super().wait_members(names, timeout)

    def wait_remotes(self, names: typing.Sequence[str], timeout: int = BOOT_S) -> None:
        super().wait_remotes(names, timeout)

    def describe(self) -> str:
        return super().describe() + "".join(
            f"\n--- {name}, reset at {machine.resets()}\n{tail(machine.dir / 'console', 30)}"
            f"\n{tail(machine.dir / 'syslog', 30)}" for name, machine in self.machines.items())

    def configure(self, scope: str, xml: str) -> None:
        """Adds something to Pacemaker's configuration."""
        self[self.names[0]].run(["cibadmin", "--create", "--scope", scope, "--xml-text", xml])

    def arm(self) -> None:
        """Has Pacemaker rely on the watchdogs of the machines, and of no other host."""
        first = self[self.names[0]]
        self.configure("resources", DEVICE.format(
            name="watchdog", agent="fence_watchdog",
            pairs=nvpairs("watchdog", {"pcmk_host_list": " ".join(self.machines)})))
        first.run(["crm_attribute", "--name", "stonith-watchdog-timeout", "--update",
                   2 * WATCHDOG_S])
        first.run(["crm_resource", "--wait"], timeout=BOOT_S)
        # Until then sbd feeds the watchdog whatever happens.
        wait_until(lambda: all("Active cluster detected" in whole_lines(machine.dir / "syslog")
                               for name, machine in self.machines.items() if name in self.names),
                   BOOT_S, "sbd to see the cluster", 1)
