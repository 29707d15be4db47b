# SPDX-License-Identifier: Apache-2.0
"""masakari-status doctor on plain KVM hosts. tests/packages/test_kvm_playbook.py has hosts with
systemd and Galera, on which it finds nothing wrong."""
from kit.host import wait_until
from kit.kvm import guest
from kit.kvm.kvm_hosts import KvmHosts
from kit.kvm.placements import guest_known
from kit.product.doctor import doctor, one
from kit.product.findings import watch
from kit.servers import pki
from kit.services import program, write_config

GUESTS = "/etc/default/libvirt-guests"
QEMU = "/etc/libvirt/qemu.conf"
LOCKD = "/etc/libvirt/qemu-lockd.conf"


def on_host(host, *arguments):
    """Returns (exit status, its lines)."""
    done = host.run([program("masakari-status"), *arguments], check=False, timeout=120)
    return done.returncode, done.stdout.splitlines()


def only_host(host):
    return on_host(host, "doctor", "--only", "host")


def append(host, path, text):
    with open(host.path(path), "a", encoding="utf-8") as file:
        file.write(f"{text}\n")


def define_with_uefi(host, name, variables):
    """Defines an instance, and returns its uuid."""
    uuid = guest.new_uuid()
    firmware = f"<loader readonly='yes' type='pflash'>/code.fd</loader><nvram>{variables}</nvram>"
    host.run(["virsh", "define", "/dev/stdin"],
             input=guest.firmware(name, uuid=uuid).replace("</os>", f"{firmware}</os>"))
    return uuid


def test_the_settings_of_a_host(host):
    one(only_host(host)[1], "PROBLEM", "libvirt", "see that its libvirtd runs")
    host.libvirtd()
    host.path(GUESTS).write_text('ON_BOOT="start"\nON_SHUTDOWN=suspend\n')
    status, lines = only_host(host)
    assert status == 2
    one(lines, "PROBLEM", "libvirt-guests", "both copies", f"set ON_BOOT=ignore in {GUESTS}")
    one(lines, "WARNING", "libvirt-guests", "set ON_SHUTDOWN=shutdown")
    one(lines, "WARNING", "virtlockd", "does not lock disks")

    host.path(GUESTS).write_text("#ON_BOOT=start\n")
    append(host, QEMU, 'lock_manager = "lockd"')
    one(only_host(host)[1], "WARNING", "virtlockd", "block device")
    append(host, LOCKD, 'file_lockspace_dir = "/srv/kvm/locks"')
    define_with_uefi(host, "local", "/var/lib/libvirt/qemu/nvram/local.fd")
    define_with_uefi(host, "shared", "/srv/kvm/shared.fd")
    one(only_host(host)[1], "PROBLEM", "virtlockd", "/srv/kvm/locks is not on shared storage")
    append(host, QEMU, 'shared_filesystems = ["/srv/kvm"]')
    one(only_host(host)[1], "PROBLEM", "disks", "UEFI variables",
        "host: local (/var/lib/libvirt/qemu/nvram/local.fd); remedy")
    host.virsh("undefine", "--keep-nvram", "local")
    status, lines = only_host(host)
    assert status == 0, lines
    for subject in ("libvirt-guests", "virtlockd", "disks"):
        one(lines, "OK", subject)


def test_the_certificates_of_a_host(host, tmp_path):
    authority = pki.Authority(tmp_path)

    def install(role, days):
        cert, key = authority.issue(role, days=days)
        host.path("/etc/pki/libvirt/private").mkdir(parents=True, exist_ok=True)
        host.path(f"/etc/pki/libvirt/{role}cert.pem").write_bytes(cert.read_bytes())
        host.path(f"/etc/pki/libvirt/private/{role}key.pem").write_bytes(key.read_bytes())

    install("server", 40)
    install("client", 20)
    _, lines = only_host(host)
    one(lines, "OK", "TLS", "servercert.pem expires on")
    one(lines, "WARNING", "TLS", "clientcert.pem expires on", "remedy: renew it")
    install("client", 0)
    host.path("/etc/pki/libvirt/private/serverkey.pem").write_text("none")
    _, lines = only_host(host)
    one(lines, "PROBLEM", "TLS", "clientcert.pem expired on")
    one(lines, "PROBLEM", "TLS", "serverkey.pem")


def test_the_hosts_together():
    with KvmHosts(("h1", "h2")) as site:
        services = site.services
        services.options["DEFAULT"]["host"] = "h1"
        site.engine()
        uuid = define_with_uefi(site.hosts["h2"], "efi", "/var/lib/libvirt/qemu/nvram/efi.fd")
        wait_until(lambda: guest_known(services, "h2", uuid) is not None, 60, "the inventory")
        _, lines = doctor(services)
        one(lines, "WARNING", "redundancy", "an engine runs only on host h1")
        one(lines, "WARNING", "redundancy", "the database has 1 node and stops when host h1 fails")
        one(lines, "WARNING", "disks", "UEFI variables", "efi (/var/lib/libvirt/qemu/nvram/efi.fd)")
        one(lines, "SKIPPED", "hosts", "not checked", "doctor --only host")
        one(lines, "WARNING", "access", "every user of its machine", "auth_strategy = token")

        services.options["DEFAULT"]["host"] = "control"
        site.engine()
        watch(services, "h1", "h2")
        services.use_tokens()
        services.restart_api()
        status, lines = doctor(services, "--shared-storage")
        one(lines, "OK", "redundancy", "an engine survives")
        assert status == 0, lines

        site.guest("h2", "unmarked")
        services.options["host_failure"] = {"evacuate_all_instances": "false"}
        _, lines = doctor(services)
        assert "openstack" not in one(lines, "WARNING", "protection", "unmarked")
        site.change_host("h1", on_maintenance=True)
        site.change_segment(enabled=False)
        _, lines = doctor(services)
        one(lines, "WARNING", "segments", "masakari-manage host maintenance h1 off")
        one(lines, "WARNING", "segments", "segment update SEGMENT --enable")
        assert not [line for line in lines if "openstack" in line]


def test_a_machine_that_is_one_of_the_hosts(host):
    """The other hosts are closed ports in its own network namespace."""
    host.run(["ip", "address", "add", "10.77.0.2/32", "dev", "lo"])
    host.path(GUESTS).write_text("ON_BOOT=start\n")
    config = write_config(host.dir / "masakari.conf", {
        "DEFAULT": {"compute_driver": "libvirt", "auth_strategy": "noauth2",
                    "transport_url": "local://", "state_path": host.dir},
        "database": {"connection": f"sqlite:///{host.dir}/masakari.sqlite"},
        "libvirt": {"host_uris": "h2:qemu+tcp://10.77.0.2/system,h3:qemu+tls://10.77.0.2/system,"
                                 "h4:qemu+tls://10.77.0.2/system?no_verify=1"}})
    for command in ("db sync", "segment add kvm", f"host add {host.name}", "host add h2",
                    "host add h3", "host add h4"):
        host.run([program("masakari-manage"), "--config-file", config, *command.split()])
    _, lines = on_host(host, "--config-file", config, "doctor")
    one(lines, "PROBLEM", "libvirt-guests", "ON_BOOT=start")
    one(lines, "WARNING", "access", "auth_strategy = token")
    assert "h3" not in one(lines, "WARNING", "TLS", "plain TCP", "h2", "h4")
