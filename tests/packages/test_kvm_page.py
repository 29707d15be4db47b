# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/install/libvirt.md, as they stand, on three booted Debian machines.

Everything is real but the BMCs, for which a stand-in of ipmitool asks the test's power switch, and
the shared storage, which is a directory of this machine. Each case starts the instances that it
needs, and leaves all hosts in service with the page's configuration.
"""
import contextlib
import json
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest

from kit.host import KitError, short_directory, wait_until
from kit.kvm import guest
from kit.kvm.witness import NovaWitness, Witness
from kit.machines.booted import Site
from kit.machines.debian import Debian, IMAGES
from kit.machines.packages import Machine, build
from kit.pacemaker.cluster import PowerSwitch
from kit.product.pages import shell_blocks

pytestmark = [pytest.mark.xdist_group("packages"), pytest.mark.timeout(3600), pytest.mark.full]
PAGE = "install/libvirt.md"
NAMES = ("h1", "h2", "h3")
STORAGE = "/srv/kvm"
MONITORS_CONF = "/etc/masakarimonitors/masakarimonitors.conf"
LIMIT_S = 400
NOT_IN_IMAGE = ["libvirt-daemon-lock", "libvirt-daemon-plugin-lockd", "fence-agents-ipmilan"]

IPMITOOL = """#!/usr/bin/python3 -I
import socket, sys

def ask(action):
    with socket.socket(socket.AF_UNIX) as power:
        power.connect("/srv/bmc/power")
        power.sendall(f"{action} {sys.argv[sys.argv.index('-H') + 1][:-len('-bmc')]}\\n".encode())
        return int(power.makefile().readline())

assert "change2" in sys.argv and "lanplus" in sys.argv
ask(sys.argv[-1])
print("Chassis Power is", "off" if ask("status") == 2 else "on")
"""
# The image has the packages, but has not started them as their installation does. Containers have
# no cgroups for guests and share a hardware UUID, and the storage does not look like NFS.
AS_INSTALLED = f"""
cat >>/etc/libvirt/qemu.conf <<EOF
cgroup_controllers = []
security_driver = "none"
shared_filesystems = ["{STORAGE}", "/var/lib/libvirt/swtpm", "/var/lib/libvirt/qemu/nvram"]
EOF
echo "host_uuid = \\"$(cat /proc/sys/kernel/random/uuid)\\"" >>/etc/libvirt/libvirtd.conf
systemctl enable --now libvirtd libvirt-guests corosync pacemaker mariadb
dpkg-divert --local --no-rename --add /usr/bin/ipmitool
apt-get update
"""


class Hosts:
    """The three hosts, and an operator who types the page's commands."""

    def __init__(self, site, packages, storage, bmc):
        self.site = site
        self.packages = packages
        self.storage = storage
        self.off = set()
        self.power = PowerSwitch(bmc / "power", self.crash, lambda name: name not in self.off)
        self.machines = {name: Machine(site[name]) for name in NAMES}
        self.disks = {}
        self.monitor_line = ""

    def type(self, name, commands):
        """Runs commands in a shell that has the variables of step 1."""
        return self.machines[name].run(
            f"cd {self.packages}\n{shell_blocks(PAGE, '1.')[0]}{commands}")

    def step(self, heading):
        """Runs each block of a section where its first line says."""
        for block in shell_blocks(PAGE, heading):
            where = {"# On each host": NAMES, "# On the first host": NAMES[:1]}
            with ThreadPoolExecutor() as pool:
                list(pool.map(lambda name, text=block: self.type(name, text),
                              where[block.partition("\n")[0]]))

    def crash(self, name):
        self.site[name].crash()
        self.off.add(name)

    def boot(self, name):
        self.off.discard(name)
        self.site[name].forget()
        self.site[name].power_on()

    def shut_down(self, name, command):
        self.machines[name].try_run(command)  # which may end the shell too
        self.site[name].wait_off(LIMIT_S)
        self.off.add(name)

    def configure_monitors(self, line=""):
        """Gives the host monitors the page's configuration, and this line in [host]."""
        if line == self.monitor_line:
            return
        self.monitor_line = line
        for name in NAMES:
            self.type(name, f"sed -i '/^# test$/,$d' {MONITORS_CONF}\n"
                            f"printf '# test\\n[host]\\n{line}\\n' >>{MONITORS_CONF}\n"
                            "systemctl restart masakari-hostmonitor")

    def wait_restart(self, name, writer):
        """Returns the host on which an instance writes again."""
        self.disks[name].wait_writer(but=writer, timeout=LIMIT_S, interval=0.2)
        host, = self.where(name)
        return host

    def take_back(self, name):
        self.wait(lambda: self.states()[name] == "down", "the end of the evacuation")
        self.boot(name)
        self.site[name].wait(LIMIT_S)
        self.wait(lambda: self.type(name, f"masakari-manage host return {name}; echo done"),
                  f"{name} to return")

    def live(self):
        return [name for name in NAMES if name not in self.off]

    def fenced(self):
        return {name for _, action, name, _ in self.power.runs if action == "off"}

    def start(self, host, name):
        """Starts an instance whose guest writes on a shared disk."""
        disk = self.disks[name] = Witness(self.storage / f"{name}.img")
        disk.path.write_bytes(NovaWitness.image())  # that guest obeys the power button
        disk.path.chmod(0o666)
        device = disk.device(lock=True).replace(str(self.storage), STORAGE)
        self.site[host].write(f"/srv/{name}.xml", guest.firmware(name, devices=[device]))
        self.type(host, f"virsh define /srv/{name}.xml; virsh start {name}")
        disk.wait_writer()
        self.wait_known(host, name)

    def wait_known(self, host, name):
        query = ("SELECT p.wish = 'running' FROM masakari_c_placements p JOIN hosts h ON h.uuid ="
                 f" p.host_uuid WHERE h.name = '{host}' AND p.name = '{name}'")
        self.wait(lambda: self.type(host, f'mariadb -N masakari -e "{query}"').strip() == "1",
                  f"the engine to know that {name} runs on {host}")

    def where(self, name):
        return [host for host in self.live()
                if name in self.type(host, "virsh list --name").split()]

    def states(self):
        said = self.site[self.live()[0]].run(["masakari-status", "hosts", "--json"]).stdout
        return {host["name"]: host["state"] for host in json.loads(said)["hosts"]}

    def findings(self, name):
        """What the commands of step 8 find wrong."""
        said = self.type(name, f"set +e\n{shell_blocks(PAGE, '8.')[0]}true")
        assert "OK      virtlockd: " in said, said
        return [line for line in said.splitlines()
                if not line.startswith(("OK ", "SKIPPED "))
                and "the host's own BMC" not in line]

    def wait_ready(self):
        for name in NAMES:
            with contextlib.suppress(KitError):
                self.wait(lambda name=name: not self.findings(name), "doctor", 120)
            assert self.findings(name) == []

    @staticmethod
    def wait(condition, what, limit_s=LIMIT_S):
        """As wait_until(), also while commands still fail."""
        def look():
            with contextlib.suppress(KitError):
                return condition()
        return wait_until(look, limit_s, what, interval=1)

    def journal(self):
        return "\n".join(self.site[name].run(
            ["journalctl", "--lines=30", "--output=cat", "--unit=masakari-engine",
             "--unit=masakari-*monitor"], check=False).stdout
            for name in self.live())


@pytest.fixture(name="installed", scope="module")
def fixture_installed():
    image, packages, more = Debian().make(), build(), IMAGES / "trixie-kvm-hosts"
    image.fetch(NOT_IN_IMAGE, more)
    storage, bmc = short_directory("storage"), short_directory("bmc")
    storage.chmod(0o755)
    bmc.chmod(0o755)
    with contextlib.ExitStack() as stack:
        for directory in (storage, bmc):
            stack.callback(shutil.rmtree, directory)
        site = stack.enter_context(
            Site(image, NAMES, [packages, more], {STORAGE: storage, "/srv/bmc": bmc}))
        hosts = Hosts(site, packages, storage, bmc)
        stack.callback(hosts.power.close)
        for name in NAMES:
            site[name].write("/etc/apt/sources.list", f"deb [trusted=yes] file:{more} ./\n")
            site[name].write("/usr/bin/ipmitool", IPMITOOL, 0o755)
            hosts.type(name, AS_INSTALLED)
        try:
            for number in range(1, 8):
                hosts.step(f"{number}.")
        except KitError:
            print(hosts.journal())
            raise
        yield hosts


@pytest.fixture(name="hosts")
def fixture_hosts(installed):
    installed.configure_monitors()
    installed.wait_ready()
    installed.power.runs.clear()
    yield installed
    print(installed.journal())  # pytest shows it with a failure
    assert not [name for name, disk in installed.disks.items() if disk.twice()]


def test_doctor_notices_what_was_left_out(hosts):
    hosts.type("h3", "systemctl disable libvirtd-tls.socket; systemctl stop masakari-hostmonitor")
    found = "\n".join(hosts.findings("h3"))
    hosts.type("h3", "systemctl enable libvirtd-tls.socket; systemctl start masakari-hostmonitor")
    assert re.search(r"WARNING services: libvirtd-tls.socket .* systemctl enable", found), found
    assert re.search(r"PROBLEM services: masakari-hostmonitor.service is not running", found), found


def test_virtlockd_refuses_a_second_start(hosts):
    """h2 sees another inode under the disk's path, as with a block device, so QEMU's own lock does
    not reach it."""
    hosts.start("h1", "web")
    hosts.site["h2"].write("/srv/web.xml", hosts.site["h1"].read("/srv/web.xml"))
    status, said = hosts.machines["h2"].try_run(f"""
        cp -p {STORAGE}/web.img /srv; mount --bind /srv/web.img {STORAGE}/web.img
        trap 'umount {STORAGE}/web.img' EXIT
        virsh create /srv/web.xml""")
    assert status != 0 and "Lockspace resource" in said, said


def test_a_host_dies_with_its_api_its_engine_and_its_database(hosts):
    victim = "h1"  # whose host monitor is the first to report, and whose database came first
    hosts.start(victim, "db")
    writer = hosts.disks["db"].writer()
    hosts.crash(victim)
    new_host = hosts.wait_restart("db", writer)
    hosts.take_back(victim)
    assert hosts.where("db") == [new_host]
    assert any(f"is now on host {new_host}" in hosts.type(name, "journalctl -u masakari-engine")
               for name in NAMES if name != victim)


def test_a_host_is_drained_and_rebooted(hosts):
    hosts.start("h3", "mail")
    writer = hosts.disks["mail"].writer()
    drain, reboot, finish = shell_blocks(PAGE, "Drain")
    hosts.type("h3", drain)
    assert hosts.where("mail") == ["h2"]
    hosts.shut_down("h3", reboot)
    hosts.boot("h3")
    hosts.site["h3"].wait(LIMIT_S)
    hosts.type("h3", finish)
    hosts.wait_ready()
    assert hosts.where("mail") == ["h2"] and hosts.disks["mail"].writer() == writer
    assert hosts.fenced() == set()


def test_a_host_is_rebooted_with_its_instances(hosts):
    hosts.start("h2", "wiki")
    writer = hosts.disks["wiki"].writer()
    hosts.shut_down("h2", "systemctl reboot")
    hosts.boot("h2")
    hosts.site["h2"].wait(LIMIT_S)
    assert hosts.wait_restart("wiki", writer) == "h2"


def power_cut(hosts, back):
    """Returns who wrote on each disk before."""
    hosts.site.cut_power()
    hosts.off.update(NAMES)
    writers = {name: disk.writer() for name, disk in hosts.disks.items()}
    for name in back:
        hosts.boot(name)
    for name in back:
        hosts.site[name].wait_init(LIMIT_S)
    return writers


def test_a_power_cut_after_which_a_host_is_slow(hosts):
    hosts.start("h1", "shop")
    hosts.start("h2", "blog")
    homes = {name: hosts.where(name) for name in hosts.disks}
    writers = power_cut(hosts, ["h1", "h3"])
    hosts.wait(lambda: "startup_grace to boot" in hosts.type(
        "h1", "journalctl --boot -u masakari-hostmonitor"), "the grace period of h2")
    hosts.boot("h2")
    hosts.site["h2"].wait(LIMIT_S)
    assert {name: [hosts.wait_restart(name, writer)] for name, writer in writers.items()} == homes
    assert hosts.fenced() == set()


def test_a_host_is_shut_down_and_stays_off(hosts):
    """Its monitor has to say why the instances stop before the API on that host stops too."""
    hosts.configure_monitors("absence_wait = 20")
    hosts.start("h2", "chat")
    writer = hosts.disks["chat"].writer()
    hosts.shut_down("h2", "systemctl poweroff")
    assert hosts.wait_restart("chat", writer) != "h2"
    hosts.take_back("h2")


def test_a_power_cut_after_which_a_host_stays_dead(hosts):
    hosts.configure_monitors("startup_grace = 30")
    hosts.start("h1", "dns")
    hosts.start("h2", "news")
    writers = power_cut(hosts, ["h1", "h3"])
    hosts.wait(lambda: "mariadb.service is not running" in hosts.type(
        "h1", "masakari-status doctor --only host || true"), "doctor to name the database")
    positions = {name: hosts.wait(lambda name=name: hosts.type(
        name, "journalctl --boot -u mariadb | grep 'Recovered position'"), "Galera's position")
        for name in hosts.live()}
    newest = max(positions, key=lambda name: int(positions[name].rpartition(":")[2]))
    stop, bootstrap, join = shell_blocks(PAGE, "After a power cut")
    for name in hosts.live():
        hosts.type(name, stop)
    hosts.type(newest, bootstrap)
    for name in set(hosts.live()) - {newest}:
        hosts.type(name, join)
    for name, writer in writers.items():
        hosts.wait_restart(name, writer)
    for name in hosts.live():
        hosts.wait(lambda name=name: "Synced" in hosts.type(
            name, "mariadb -e \"SHOW STATUS LIKE 'wsrep_local_state_comment'\""), "Galera")
    hosts.take_back("h2")
