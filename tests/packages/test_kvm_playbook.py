# SPDX-License-Identifier: Apache-2.0
"""The playbook deploy/kvm-hosts.yml on booted Debian machines, with the inventory and the commands
of docs/install/libvirt.md.

Everything is real but the BMCs, which ipmi_sim simulates, and the shared storage, which is a
directory of this machine. Each case starts the instances that it needs, and leaves three hosts in
service with the playbook's configuration.
"""
import contextlib
import json
import re
import shutil
import subprocess
import time

import pytest
import yaml

from kit.host import KitError, ROOT, short_directory, wait_until
from kit.kvm import guest
from kit.kvm.witness import NovaWitness, Witness
from kit.machines.booted import NETWORK, Site
from kit.machines.debian import Debian, IMAGES
from kit.machines.packages import Machine, build
from kit.product.pages import code_blocks, shell_blocks
from kit.servers.bmc import PASSWORD, Bmc, Chassis
from role.osa_cloud import Play

pytestmark = [pytest.mark.xdist_group("packages"), pytest.mark.timeout(3600), pytest.mark.full]
PAGE = "install/libvirt.md"
NAMES = ("h1", "h2", "h3")
SPARE = "h4"
STORAGE = "/srv/kvm"
MONITORS_CONF = "/etc/masakarimonitors/masakarimonitors.conf"
LIMIT_S = 400
OPERATOR_S = 45  # longer than Galera's own time-outs
NOT_IN_IMAGE = {
    "trixie": ["libvirt-daemon-lock", "libvirt-daemon-plugin-lockd", "fence-agents-ipmilan",
               "ipmitool"],
    "bookworm": ["fence-agents", "ipmitool"],
}
DOCTOR = "runuser -u masakari -- masakari-status doctor; masakari-status doctor --only host"
FILES = "find /etc /var/lib/dpkg/status /var/cache/masakari-c -type f -exec cksum {} + | sort"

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
apt-get update
"""


class Hosts:
    """The hosts, and an operator on a machine of their network."""

    def __init__(self, site, packages, storage):
        self.site = site
        self.packages = packages
        self.storage = storage
        self.off = set()
        self.names = NAMES
        self.machines = {name: Machine(site[name]) for name in (*NAMES, SPARE)}
        self.bmcs = {}
        self.disks = {}
        self.monitor_line = ""
        self.refusals = {}

    def add_bmc(self, name, directory):
        address = f"{NETWORK}.10{name[1:]}"
        subprocess.run(["nsenter", f"--net=/proc/{self.site.switch.pid}/ns/net", "ip", "address",
                        "add", f"{address}/24", "dev", "site"], check=True)
        self.bmcs[name] = Bmc(
            directory / name, Chassis(lambda: name not in self.off, lambda: self.crash(name),
                                      lambda: self.boot(name)), address, 623, self.site.switch.pid)
        return self.bmcs[name]

    def type(self, name, commands):
        return self.machines[name].run(commands)

    def play(self, ok=True, hosts=None, password=PASSWORD, **variables):
        """Runs the page's command. `hosts`: variables of single hosts."""
        inventory = yaml.safe_load(code_blocks(PAGE, "Install", "yaml")[0])
        group = inventory["kvm"]
        group["hosts"] = {name: {"bmc": self.bmcs[name].address, **(hosts or {}).get(name, {})}
                          for name in self.names}
        group["vars"]["masakari_fence_device"].update(password=password, cipher=3)
        group["vars"].update(masakari_kvm_packages=str(self.packages), **variables)
        self.site["admin"].run(["sh", "-c", "cat >~/hosts.yml"], input=yaml.safe_dump(inventory))
        command = shell_blocks(PAGE, "Install")[0].splitlines()[-1]
        play = Play(self.site["admin"].run(
            ["env", f"--chdir={ROOT}", "ANSIBLE_PIPELINING=true", "sh", "-c", f"{command} --diff"],
            check=False, timeout=3000, input=""))
        assert (play.status == 0) == ok, play.text[-8000:]
        return play

    def files(self):
        return {name: self.type(name, FILES) for name in self.names}

    def refuse(self, case, **mistakes):
        """Keeps what a run with mistakes has said, and whether it has changed a file."""
        before = self.files()
        self.refusals[case] = self.play(ok=False, **mistakes).text, self.files() != before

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
        """Gives the monitors the playbook's configuration, and this line in [host]."""
        if line == self.monitor_line:
            return
        self.monitor_line = line
        added = f"# test\n[host]\n{line}\n" if line else ""
        for name in NAMES:
            self.type(name, f"sed -i '/^# test$/,$d' {MONITORS_CONF}\n"
                            f"printf '{added}' >>{MONITORS_CONF}\n"
                            "systemctl restart masakari-hostmonitor masakari-instancemonitor")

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
        return [name for name in self.names if name not in self.off]

    def fenced(self):
        return {name for name, bmc in self.bmcs.items() if bmc.switched()}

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
        """What doctor finds wrong. To the storage probe, this machine's directory is no mount."""
        said = self.type(name, f"set +e; {DOCTOR}; true")
        assert "OK      virtlockd: " in said, said
        return [line for line in said.splitlines()
                if not line.startswith(("OK ", "SKIPPED "))
                and "the host's own BMC" not in line and "(nothing is mounted there)" not in line]

    def wait_ready(self):
        for name in self.names:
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
def fixture_installed(request):
    release = getattr(request, "param", "trixie")
    image, packages, more = Debian(release).make(), build(release), IMAGES / f"{release}-kvm-hosts"
    image.fetch(NOT_IN_IMAGE[release], more)
    storage, bmc = short_directory("storage"), short_directory("bmc")
    storage.chmod(0o755)
    with contextlib.ExitStack() as stack:
        for directory in (storage, bmc):
            stack.callback(shutil.rmtree, directory)
        site = stack.enter_context(
            Site(image, [*NAMES, SPARE, "admin"], [packages, more], {STORAGE: storage}))
        hosts = Hosts(site, packages, storage)
        for name in (*NAMES, SPARE):
            stack.enter_context(hosts.add_bmc(name, bmc))
            site[name].write("/etc/apt/sources.list", f"deb [trusted=yes] file:{more} ./\n")
            hosts.type(name, AS_INSTALLED)
        hosts.type("h2", "mkdir /srv/own; mount -t tmpfs tmpfs /srv/own")
        hosts.type("h3", "mkdir /srv/own")
        hosts.refuse("inventory", masakari_kvm_storage="/srv/own",
                     hosts={"h2": {"bmc": f"{NETWORK}.254"}})  # the switch, which is no BMC
        hosts.refuse("password", password="wrong")
        hosts.first = hosts.play()
        yield hosts


@pytest.fixture(name="hosts")
def fixture_hosts(installed):
    installed.configure_monitors()
    installed.wait_ready()
    for bmc in installed.bmcs.values():
        bmc.commands.clear()
    yield installed
    print(installed.journal())  # pytest shows it with a failure
    assert not [name for name, disk in installed.disks.items() if disk.twice()]


def test_a_wrong_bmc_and_a_wrong_storage_path_are_named_before_any_change(installed):
    said, has_changed = installed.refusals["inventory"]
    assert [words for words in (
        "h1: /srv/own is no directory. Correct masakari_kvm_storage",
        "h3: /srv/own is on the host's own root file system",
        f"h2: its BMC does not answer h1, h3 ({NETWORK}.254, UDP port 623",
        "Nothing was changed.") if words not in said] == [], said
    assert not has_changed and not list(installed.storage.glob(".masakari-*"))


def test_a_wrong_password_is_named_before_a_service_is_changed(installed):
    said, _ = installed.refusals["password"]
    assert "h2: fence_ipmilan on h1 cannot read its power status" in said, said
    assert "Only the fence agents were installed." in said


def test_the_first_run_ends_with_doctor_and_shows_no_password(installed):
    said = installed.first.text
    assert re.search(r"(?s)WARNING fencing: [^\n]*own BMC.*All hosts are protected", said), said
    assert "PROBLEM" not in said
    assert PASSWORD not in said
    assert installed.type("h1", "cat /etc/kvm-ca/database-password").strip() not in said


def test_a_second_run_changes_nothing(hosts):
    before = hosts.files()
    play = hosts.play(masakari_require_protection=True)
    assert set(play.changed.values()) == {0}, play.changes()
    assert hosts.files() == before


def test_a_host_is_added_and_removed_again(hosts):
    hosts.start("h1", "erp")
    writer = hosts.disks["erp"].writer()
    hosts.names = (*NAMES, SPARE)
    hosts.play(masakari_require_protection=True)
    hosts.wait_ready()
    assert hosts.disks["erp"].writer() == writer
    hosts.start(SPARE, "crm")
    hosts.names = NAMES
    assert f"{SPARE}: it is in the cluster or in a segment, but not" in hosts.play(ok=False).text
    hosts.type(SPARE, shell_blocks(PAGE, "Add or remove")[0])
    hosts.play(masakari_require_protection=True)
    hosts.wait_ready()
    assert len(hosts.where("crm")) == 1 and hosts.fenced() == set()
    assert SPARE not in hosts.type("h1", "cibadmin --query --scope configuration")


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
    reboot, finish = shell_blocks(PAGE, "Drain")
    hosts.shut_down("h3", reboot)
    assert len(hosts.where("mail")) == 1
    hosts.boot("h3")
    hosts.site["h3"].wait(LIMIT_S)
    hosts.type("h3", finish)
    hosts.wait_ready()
    assert hosts.where("mail") == ["h3"] and hosts.disks["mail"].writer() == writer
    assert hosts.fenced() == set()


def test_an_instance_is_migrated_by_hand(hosts):
    hosts.start("h3", "ldap")
    command = re.search("`(virsh migrate .*?)`", (ROOT / "docs" / PAGE).read_text("utf-8"))[1]
    hosts.type("h3", f"{command} ldap qemu+tls://h2/system")
    hosts.wait_known("h2", "ldap")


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
    time.sleep(OPERATOR_S)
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
        assert "exception from gcomm" not in hosts.type(name, "journalctl --boot -u mariadb")
    hosts.take_back("h2")


@pytest.mark.parametrize("installed", ["bookworm"], indirect=True)
def test_debian_12(hosts):
    test_the_first_run_ends_with_doctor_and_shows_no_password(hosts)
    test_a_second_run_changes_nothing(hosts)
    test_virtlockd_refuses_a_second_start(hosts)
    test_a_host_dies_with_its_api_its_engine_and_its_database(hosts)
