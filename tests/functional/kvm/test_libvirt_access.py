# SPDX-License-Identifier: Apache-2.0
"""How engine and instance monitor get to a libvirtd: one that is not there, and one that asks for a
name and a password."""

import pytest

from kit.host import Host, wait_until
from kit.services import Services

SASL = "mech_list: scram-sha-256\nsasldb_path: /etc/libvirt/passwd.db\n"
AUTH = """[credentials-masakari]
authname = masakari
password = {password}

[auth-libvirt-default]
credentials = masakari
"""


@pytest.fixture
def host():
    with Host("h1") as host:
        yield host


@pytest.fixture
def services(host):
    with Services(host.dir, host=host) as services:
        services.db_sync()
        yield services


def wait_for_line(process, text):
    return process.wait_log(text)[0]


def test_the_engine_says_at_once_what_it_cannot_reach(host, services):
    engine = services.engine()
    line = wait_for_line(engine, "cannot connect to qemu:///system")
    assert " WARNING " in line and "No such file or directory" in line
    host.libvirtd()
    wait_for_line(engine, "connected to qemu:///system")
    assert len(engine.wait_log("No such file or directory")) == 1  # not once more for each try


def test_a_misspelt_uri_is_told(services):
    services.options["libvirt"]["connection_uri"] = "qemu:///sys"
    assert " WARNING " in wait_for_line(services.engine(), "cannot connect to qemu:///sys")


def ask_for_a_password(host, password):
    host.libvirtd().stop()
    conf = host.path("/etc/libvirt/libvirtd.conf")
    conf.write_text(conf.read_text().replace('"none"', '"sasl"'))
    host.path("/etc/sasl2").mkdir(exist_ok=True)
    host.path("/etc/sasl2/libvirt.conf").write_text(SASL)
    host.run(["saslpasswd2", "-p", "-a", "libvirt", "-f", "/etc/libvirt/passwd.db", "masakari"],
             input="sesame")
    host.path("/etc/libvirt/auth.conf").write_text(AUTH.format(password=password))


def test_engine_and_monitor_give_the_same_password(host, services):
    ask_for_a_password(host, "sesame")
    host.libvirtd()
    wait_for_line(services.engine(), "connected to qemu:///system")
    services.api()
    wait_for_line(services.monitor(), "connected to libvirt at qemu:///system")


def test_a_wrong_password_is_told(host, services):
    ask_for_a_password(host, "wrong")
    host.spawn(["/usr/sbin/libvirtd"])
    wait_until(host.libvirtd_listens, 60, "libvirtd to listen")
    line = wait_for_line(services.engine(), "cannot connect to qemu:///system: auth")
    assert " WARNING " in line and "sesame" not in line
