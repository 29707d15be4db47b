# SPDX-License-Identifier: Apache-2.0
"""The Debian packages, built and used as users do, on booted Debian machines."""
import functools
import json
import re
import shutil
import subprocess
import types

import pytest

from kit.host import BUILD, KitError, ROOT, release_version, short_directory, tail, wait_until
from kit.machines.booted import Site
from kit.machines.debian import Debian, IMAGES
from kit.machines.packages import Machine, SingleMachine, build, tarball
from kit.upgrades import released
from role.crashes import Crashes

# The first case waits until the image is made and the packages are built, which all others use.
pytestmark = [pytest.mark.xdist_group("packages"), pytest.mark.timeout(2400)]
PAGE = ROOT / "docs/install/packages.md"
API = "http://127.0.0.1:15868/v1"
GUEST = ("<domain type='qemu'><name>vm</name><memory unit='MiB'>32</memory>"
         "<os><type arch='x86_64'>hvm</type></os></domain>")
PYTHON = ["masakari-api", "masakari-engine", "masakari-common", "python3-masakari",
          "masakari-host-monitor", "masakari-instance-monitor", "masakari-process-monitor",
          "masakari-introspective-instance-monitor", "masakari-monitors-common",
          "python3-masakari-monitors"]
EXPOSURE = {"masakari-api": 3.0, "masakari-engine": 3.0}  # of 10; monitors 5.0
RELEASES = ["trixie", pytest.param("bookworm", marks=pytest.mark.full)]


def services():
    """{program: package} of services.txt."""
    lines = (ROOT / "deploy/packages/services.txt").read_text(encoding="utf-8").splitlines()
    rows = [line.split() for line in lines if line and not line.startswith("#")]
    return {program: python.replace("masakari-", "masakari-c-", 1) for program, python, *_ in rows}


@functools.cache
def debian(release):
    """The image of all machines here."""
    return Debian(release).make()


@pytest.fixture(name="debs", scope="session", params=RELEASES)
def built_packages(request):
    """(a release, the directory of its packages)."""
    return request.param, build(request.param)


def test_lintian_finds_nothing(debs):
    release, packages = debs
    with SingleMachine(debian(release), [packages]) as machine:
        machine.run("lintian --allow-root --fail-on error,warning --tag-display-limit 0"
                    f" {packages}/*.changes")
    assert list(packages.glob(f"masakari-c-api_{release_version()}-*.deb"))


def documented(heading):
    """The commands of a section of the page for operators."""
    section = PAGE.read_text(encoding="utf-8").partition(f"\n## {heading}\n")[2]
    commands = re.findall(r"^    (.+)$", section.partition("\n## ")[0], re.MULTILINE)
    assert commands, heading
    return "\n".join(commands)


def add_repository(machine, packages):
    """The machine reaches no mirror, and has all that the packages need."""
    machine.run(f"""cp -r {packages} /srv/masakari-c; : >/etc/apt/sources.list
                    {documented('Add the repository')}""")


def test_an_instance_that_dies_is_started_again(debs):
    """The main job, with nothing but the packages and the commands of the page."""
    release, packages = debs
    with SingleMachine(debian(release), [packages]) as machine:
        # There is no cgroup to give to a guest.
        machine.run("""printf '%s\\n' 'cgroup_controllers = []' 'security_driver = "none"' \
                           >>/etc/libvirt/qemu.conf
                       systemctl start libvirtd""")
        add_repository(machine, packages)
        machine.run(documented("A KVM host"))
        group = machine.run("id -g masakari").strip()
        assert machine.run("cat /proc/sys/net/ipv4/ping_group_range").split() == [group, group]
        machine.run(f'echo "{GUEST}" >vm.xml; virsh define vm.xml; virsh start vm')
        before = machine.run("cat /run/libvirt/qemu/vm.pid")
        machine.run(f"kill -9 {before}")

        def runs_again():
            """The file is gone in between."""
            status, pid = machine.try_run("cat /run/libvirt/qemu/vm.pid")
            return (status == 0 and pid != before
                    and "running" in machine.try_run("virsh domstate vm")[1])

        wait_until(runs_again, 300, "the guest to run again", interval=1)
        assert machine.run(f"curl -so /dev/null -w '%{{http_code}}' {API}/notifications") == "401"
        token = machine.run("runuser -u masakari -- masakari-manage token create me"
                            " --role operator 2>/dev/null").strip()
        wait_until(lambda: statuses(machine, token) == ["finished"], 120,
                   "its notification to end", interval=1)
        wanted = [(machine.run("hostname").strip(), "instancemonitor", "ok", release_version())]
        wait_until(lambda: monitors(machine) == wanted, 120, "the monitor's check-in", interval=1)

        assert "<!doctype html" in machine.run(f"curl -sf {API[:-3]}/console/").lower()
        machine.run("apt-get install -y masakari-c-client")
        assert machine.run(
            f"openstack --os-auth-type admin_token --os-endpoint {API} --os-token {token}"
            " ha host list -f value -c name 2>/dev/null") == machine.run("hostname")


def test_a_failed_upgrade_check_leaves_the_old_services_running(debs):
    release, packages = debs
    with SingleMachine(debian(release), [packages]) as machine:
        add_repository(machine, packages)
        machine.run(f"systemctl start libvirtd\n{documented('A KVM host')}")
        old = running_programs(machine)
        machine.run("echo '{}' >/etc/masakari/policy.yaml")  # the check refuses JSON
        status, said = machine.try_run(documented("Check before you install"))
        assert status == 2 and "Result: Failure" in said, said

        status, said = machine.try_run(
            "apt-get install -y --reinstall masakari-c-common masakari-c-api masakari-c-engine")
        assert status != 0 and "Result: Failure" in said and "dpkg --configure -a" in said, said
        assert running_programs(machine) == old and not is_upgraded(machine)

        machine.run("rm /etc/masakari/policy.yaml")
        machine.run("MASAKARI_DEPLOYING=instancemonitor dpkg --configure -a")
        assert is_upgraded(machine)


# The settings of libvirt-guests are libvirt's own defaults. ramfs stands for a shared file system.
TWO_GUESTS = f"""
printf '%s\\n' 'cgroup_controllers = []' 'security_driver = "none"' >>/etc/libvirt/qemu.conf
printf '%s\\n' ON_BOOT=start ON_SHUTDOWN=suspend >>/etc/default/libvirt-guests
echo 'none /srv/shared ramfs defaults 0 0' >>/etc/fstab
echo 'f /srv/shared/disk 0666' >/etc/tmpfiles.d/disk.conf
mkdir /srv/shared /srv/local
mount /srv/shared
systemctl enable --now libvirtd libvirt-guests
for name in shared local; do
    install -m 0666 /dev/null /srv/$name/disk
    disk="<disk type='file'><source file='/srv/$name/disk'/><target dev='vda'/></disk>"
    echo "{GUEST}" | sed "s|>vm<|>$name<|; s|</os>|&<devices>$disk</devices>|" >vm.xml
    virsh define vm.xml
    virsh start $name
done
"""


@pytest.mark.full
def test_libvirt_guests_starts_no_instance_that_may_have_been_evacuated(debs):
    release, packages = debs
    with SingleMachine(debian(release), [packages]) as machine:
        def running_after(command):
            if command == "reboot":
                # In this container, systemd would stop libvirtd first, and no guest would be saved.
                machine.run("systemctl stop libvirt-guests")
                machine.try_run("systemctl poweroff")  # which may end the shell too
                machine.host.wait_off()
                machine.host.forget()
                machine.host.boot()
                command = "systemctl start libvirt-guests"
            return sorted(machine.run(f"{command}; virsh list --name").split())

        machine.run(f"cd {packages}; apt-get install -y ./*-monitors-common_* ./*-c-instance-m*")
        machine.run(TWO_GUESTS)
        assert running_after("reboot") == ["local", "shared"], "the monitor is not set up yet"

        machine.run("""cd /usr/share/doc/masakari-c-monitors-common/examples
                       cp masakarimonitors-embedded.conf /etc/masakarimonitors/masakarimonitors.conf
                       """)
        assert running_after("systemctl restart libvirt-guests") == ["local", "shared"]
        assert running_after("reboot") == ["local"]
        assert "only masakari-engine starts it" in machine.run("journalctl -b -u libvirt-guests")

        machine.run("""virsh start shared; mkdir /etc/masakari
                       echo 'connection = sqlite:////a' >/etc/masakari/masakari.conf""")
        assert running_after("reboot") == ["local", "shared"], "a single host is never evacuated"


def monitors(machine):
    """Those that have checked in."""
    _, said = machine.try_run("runuser -u masakari -- masakari-status monitors --json 2>/dev/null")
    return [(one["host"], one["monitor"], one["state"], one["version"])
            for one in json.loads(said)["monitors"]]


def statuses(machine, token):
    """Those of all notifications."""
    said = machine.run(f"curl -sf -H 'X-Auth-Token: {token}' {API}/notifications")
    return [each["status"] for each in json.loads(said)["notifications"]]


@functools.cache
def with_python(release):
    """The image with Debian's Python Masakari, as a layer on top of it, and the directory of the
    packages to go back to."""
    image = debian(release)
    layer = IMAGES / f"{release}-python-{image.fingerprint()}"
    if not (layer / "made").exists():
        print(f"installing Python Masakari on top of {image.path} ...", flush=True)
        shutil.rmtree(layer, ignore_errors=True)
        for part in ("upper", "work", "root", "debs"):
            (layer / part).mkdir(parents=True)
        with open(layer / "log", "wb") as log:
            done = subprocess.run(["unshare", "--mount", "sh", "-exc", f"""
                mount -t overlay overlay root \
                    -o lowerdir={image.path},upperdir={layer}/upper,workdir={layer}/work
                cp /etc/resolv.conf root/etc/
                mount -t proc proc root/proc
                export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
                chroot root eatmydata apt-get install -y --no-install-recommends {' '.join(PYTHON)}
                chroot root sh -c 'cd /tmp && apt-get download {' '.join(PYTHON)}'
                mv root/tmp/*.deb debs
                chroot root apt-get clean
                """], cwd=layer, stdout=log, stderr=log, stdin=subprocess.DEVNULL, check=False)
        if done.returncode != 0:
            raise KitError(f"{layer}/log ends:\n{tail(layer / 'log')}")
        (layer / "made").touch()
    return types.SimpleNamespace(path=f"{layer}/upper:{image.path}"), layer / "debs"


PYTHON_DEPLOYMENT = """
systemctl start mariadb
mariadb -e "CREATE DATABASE masakari;
            GRANT ALL ON masakari.* TO masakari@127.0.0.1 IDENTIFIED BY 'secret'"
cat >/etc/masakari/masakari.conf <<'END'
[DEFAULT]
auth_strategy = noauth2
masakari_api_listen = 127.0.0.1
os_privileged_user_auth_url = http://127.0.0.1:5000
os_privileged_user_name = masakari
os_privileged_user_password = secret
os_privileged_user_tenant = service
[database]
connection = mysql+pymysql://masakari:secret@127.0.0.1/masakari?charset=utf8
END
echo '"os_masakari_api:extensions:index": "@"' >>/etc/masakari/policy.d/00_default_policy.yaml
runuser -u masakari -- masakari-manage db sync
mariadb masakari -e "INSERT INTO failover_segments
        (uuid, name, service_type, recovery_method, deleted, created_at)
        VALUES (UUID(), 'kept', 'COMPUTE', 'auto', 0, NOW())"
systemctl enable --now masakari-api masakari-engine
"""
# What belongs to the operator.
OWNED = """
ls -l /etc/masakari/masakari.conf /etc/masakari/api-paste.ini
md5sum /etc/masakari/masakari.conf /etc/masakari/policy.d/*.yaml /etc/masakarimonitors/*.yaml
id -u masakari
mariadb masakari -Ne 'SELECT uuid, name FROM failover_segments'
"""
RULES = "cat /etc/logrotate.d/masakari* /etc/sudoers.d/masakari*"


@pytest.mark.full
def test_it_takes_the_place_of_debians_python_packages_and_gives_it_back(debs):
    release, packages = debs
    image, python = with_python(release)
    with SingleMachine(image, [packages, python]) as machine:
        machine.run(PYTHON_DEPLOYMENT)
        owned = machine.run(OWNED)
        rules = machine.run(RULES)

        machine.run(f"apt-get install -y {packages}/*.deb")
        assert machine.run(OWNED) == owned
        assert served_segments(machine) == ["kept"]
        machine.run("logrotate --debug /etc/logrotate.conf")
        # It let the user masakari become root.
        assert machine.try_run("ls /etc/sudoers.d/masakari_monitors_sudoers")[0] != 0

        machine.run(f"apt-get install -y {python}/*.deb")
        machine.run("apt-get purge -y 'masakari-c-*'; systemctl restart masakari-api")
        assert machine.run("systemctl is-enabled masakari-api masakari-engine") == "enabled\n" * 2
        assert machine.run(OWNED) == owned
        assert machine.run(RULES) == rules
        wait_until(lambda: machine.try_run("curl -sm 30 http://127.0.0.1:15868/")[0] == 0, 300,
                   "the Python API to answer", interval=1)

        machine.run(f"apt-get install -y {packages}/*.deb")
        machine.run(f"apt-get purge -y {' '.join(PYTHON)}")
        assert machine.run(OWNED) == owned
        machine.run("systemctl restart masakari-api masakari-engine")
        assert served_segments(machine) == ["kept"]


def served_segments(machine):
    """What our API lists; both services run, now and after the next boot."""
    for program in ("masakari-api", "masakari-engine"):
        state = machine.run(f"systemctl is-active {program}; systemctl is-enabled {program}")
        assert state.split() == ["active", "enabled"]
    said = machine.run("curl -sf http://127.0.0.1:15868/v1/segments")
    return [segment["name"] for segment in json.loads(said)["segments"]]


SEGMENT = {"segment": {"name": "kept", "recovery_method": "auto", "service_type": "COMPUTE"}}
TABLES = """runuser -u masakari -- python3 -c "import sqlite3
database = sqlite3.connect('/var/lib/masakari/masakari.sqlite')
print(*(name for name, in database.execute('SELECT tbl_name FROM sqlite_master')))"
"""


@pytest.mark.full
def test_installed_upgraded_removed_and_purged(debs, old):
    release, packages = debs
    older = short_directory("older")
    for path in packages.glob("*.deb"):
        write_older(path, old, older)
    traces = "find / -xdev -iname '*masakari*' -not -path '/sys/*'"
    with SingleMachine(debian(release), [packages, older]) as machine:
        before = machine.run(traces)
        machine.run(f"apt-get install -y {older}/*.deb")
        assert machine.try_run("systemctl is-active masakari-api")[1].strip() == "inactive"
        machine.run("""cd /usr/share/doc/masakari-c-common/examples
                       install -g masakari masakari-embedded.conf /etc/masakari/masakari.conf
                       sed -i '/^auth_strategy/s/token/noauth2/' /etc/masakari/masakari.conf
                       runuser -u masakari -- masakari-manage db sync
                       systemctl enable --now masakari-api.socket
                       systemctl start masakari-api""")
        machine.run(f"curl -sf -H 'Content-Type: application/json' -d '{json.dumps(SEGMENT)}'"
                    " http://127.0.0.1:15868/v1/segments")
        old_pid = machine.run("systemctl show -P MainPID masakari-api")
        old_tables = machine.run(TABLES).split()
        machine.run(f"apt-get install -y {packages}/*.deb")
        assert machine.run("systemctl is-active masakari-api").strip() == "active"
        assert machine.run("systemctl show -P MainPID masakari-api") != old_pid
        assert set(machine.run(TABLES).split()) > set(old_tables)
        assert '"kept"' in machine.run("curl -sf http://127.0.0.1:15868/v1/segments")
        assert "127.0.0.1:15868" in machine.run("systemctl show -P Listen masakari-api.socket")
        for program in services():
            said = machine.run(f"systemd-analyze security --no-pager {program}")
            level = re.search(r"Overall exposure level for \S+: ([\d.]+)", said)
            assert float(level[1]) <= EXPOSURE.get(program, 5.0), said
        machine.run("apt-get remove -y 'masakari-c-*'")
        assert machine.try_run("systemctl is-active masakari-api")[0] != 0
        machine.run("ls /etc/masakari/masakari.conf /var/lib/masakari/masakari.sqlite")
        machine.run("apt-get purge -y 'masakari-c-*'")
        assert machine.run(traces) == before
    shutil.rmtree(older)


CONTROL_HOST = """
apt-get install -y {older}/masakari-c-common_* {older}/masakari-c-api_* {older}/masakari-c-engine_*
cat >/etc/masakari/masakari.conf <<END
[DEFAULT]
auth_strategy = noauth2
masakari_api_listen = 0.0.0.0
transport_url = local://
os_privileged_user_auth_url = http://127.0.0.1:8774/v3
os_privileged_user_name = masakari
os_privileged_user_password = pw
os_privileged_user_tenant = service
nova_catalog_admin_info = compute:nova:publicURL
[database]
connection = mysql+pymysql://masakari:secret@control1/masakari
END
timeout 60 sh -c 'until curl -so /dev/null http://127.0.0.1:8774/; do sleep 0.2; done'
runuser -u masakari -- masakari-manage db sync
systemctl start masakari-api masakari-engine
"""
DATABASE_AND_NOVA = f"""
printf '[mysqld]\\nbind-address = 0.0.0.0\\n' >/etc/mysql/mariadb.conf.d/99-site.cnf
systemd-run {ROOT}/tests/role/model_nova.py 8774 compute1
systemctl start mariadb
mariadb -e "CREATE DATABASE masakari;
            GRANT ALL ON masakari.* TO masakari@'%' IDENTIFIED BY 'secret'"
"""


def running_programs(machine):
    """The process IDs of the API and the engine."""
    return machine.run("systemctl show -P MainPID masakari-api masakari-engine").split()


def is_upgraded(machine):
    """Whether the API and the engine run the programs that are installed."""
    return [machine.try_run(f"readlink /proc/{pid}/exe")[1].strip()
            for pid in running_programs(machine)] == ["/usr/bin/masakari-api",
                                                      "/usr/bin/masakari-engine"]


@pytest.mark.full
def test_two_control_hosts_are_upgraded_while_notifications_arrive(debs, tmp_path):
    release, packages = debs
    upgrade = f"cd {packages}; apt-get install -y ./*-c-common_* ./*-api_* ./*-engine_*"
    programs = released.build(released.LATEST)
    for name in ("common", "api", "engine"):
        write_older(*packages.glob(f"masakari-c-{name}_*.deb"), programs, tmp_path)
    with Site(debian(release), ["control1", "control2"], [packages, tmp_path]) as site:
        first, second = map(Machine, site.hosts.values())
        first.run(DATABASE_AND_NOVA)
        second.run("systemd-run --uid=root ssh -N -L 8774:127.0.0.1:8774 control1")
        for machine in (first, second):
            machine.run(CONTROL_HOST.format(older=tmp_path))
        apis = [f"http://{name}:15868/v1" for name in site.hosts]
        post = "curl -sf -H 'Content-Type: application/json' -d"
        segment = json.loads(first.run(f"{post} '{json.dumps(SEGMENT)}' {apis[0]}/segments"))
        host = {"host": {"name": "compute1", "type": "COMPUTE", "control_attributes": "SSH"}}
        first.run(f"{post} '{json.dumps(host)}'"
                  f" {apis[0]}/segments/{segment['segment']['uuid']}/hosts")

        with Crashes(first.host, "compute1", "admin", *apis) as crashes:
            crashes.wait_for(3)
            old = running_programs(second)
            first.run(upgrade)
            assert is_upgraded(first) and running_programs(second) == old
            crashes.wait_for(3)
            second.run(upgrade)
            assert is_upgraded(second)
            crashes.wait_for(3)
            crashes.finish()


def write_older(path, old, directory):
    """The package of an earlier version, without compiling it again: its programs, in the build
    directory `old`, take the place of today's."""
    inside = directory / path.stem
    subprocess.run(["dpkg-deb", "-R", path, inside], check=True)
    for program in inside.glob("usr/bin/*"):
        if (old / "src/cmd" / program.name).exists():
            shutil.copy(old / "src/cmd" / program.name, program)
    control = inside / "DEBIAN/control"
    text = control.read_text(encoding="utf-8")
    version = re.search(r"^Version: (.*)$", text, re.MULTILINE)[1]
    control.write_text(text.replace(version, "0.0.1-1"), encoding="utf-8")
    subprocess.run(["dpkg-deb", "--root-owner-group", "-b", inside, directory], check=True)
    shutil.rmtree(inside)


@pytest.mark.full
def test_the_rpms_build():
    source = tarball()
    top = BUILD / "packages/rpm"
    shutil.rmtree(top, ignore_errors=True)
    (top / "SOURCES").mkdir(parents=True)
    shutil.copy(source, top / "SOURCES")
    subprocess.run(f"""tar -xf {source}; masakari-c-*/deploy/packages/prepare rpm
                       rpmbuild -bb --nodeps --define '_topdir {top}' \
                           masakari-c-*/masakari-c.spec
                       """, shell=True, cwd=top, check=True)
    names = {path.name.split("-0.")[0] for path in top.glob("RPMS/*/*.rpm")}
    assert names >= {"masakari-c-common", "masakari-c-monitors-common", *services().values()}
