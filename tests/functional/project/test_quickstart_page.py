# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/install/quickstart.md, and those that move a site from noauth2 to tokens, as
they stand, on a host with a real libvirtd. The programs come from the build folder; tests/bare
covers `make install`."""
import pytest

from kit.host import BUILD, ROOT, Host, wait_until
from kit.kvm import guest
from kit.product.pages import shell_blocks

pytestmark = pytest.mark.plain_build

PAGE = "install/quickstart.md"
PATH = f"PATH={BUILD}/src/cmd:$PATH\n"
INSTALL = f"""
rm -rf /etc/masakari /etc/masakarimonitors /var/lib/masakari /var/log/masakari
cp -r {ROOT}/deploy/examples/masakari {ROOT}/deploy/examples/masakarimonitors /etc
"""
# The samples of 0.4.0.
WITHOUT_TOKENS = """
sed -i '/^auth_strategy/s/token/noauth2/' /etc/masakari/masakari-embedded.conf
sed -i 's/^token_file.*/auth_type = none/' /etc/masakarimonitors/masakarimonitors-embedded.conf
"""


def crash(host, name):
    """Kills the instance once the monitor knows it, and waits until it runs again."""
    killed = host.qemu_pid(name)
    saved = host.path("/var/lib/masakarimonitors/instancemonitor/running.json")
    wait_until(saved.exists, 60, "the monitor to see the guest")
    host.run(["sh", "-ec", shell_blocks(PAGE, "Try it")[0].replace("NAME", name)])
    wait_until(lambda: host.qemu_pid(name) not in (None, killed), 60, "a new QEMU process")


def status(host, token):
    """That of the API's answer to a caller with this token."""
    return host.run(["curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code}",
                     "--header", f"X-Auth-Token: {token}",
                     "http://127.0.0.1:15868/v1/notifications"]).stdout


def test_a_killed_instance_is_restarted():
    with Host("kvm1") as host:
        host.libvirtd()
        name = host.start_guest(guest.firmware("vm1"))
        host.spawn(["sh", "-ec", PATH + INSTALL + shell_blocks(PAGE, "Configure")[0] + "wait"])
        crash(host, name)
        token = host.run(["sh", "-ec", PATH + shell_blocks(PAGE, "Try it")[1]]).stdout.strip()
        assert [status(host, token), status(host, "admin")] == ["200", "401"]


@pytest.mark.full
def test_instances_are_restarted_at_each_step_from_noauth2_to_tokens():
    setup = [line for line in shell_blocks(PAGE, "Configure")[0].splitlines(keepends=True)
             if "token" not in line and "&" not in line]
    with Host("kvm1") as host:
        host.libvirtd()
        names = [host.start_guest(guest.firmware(name)) for name in ("vm1", "vm2")]
        host.run(["sh", "-ec", PATH + INSTALL + WITHOUT_TOKENS + "".join(setup)])
        for name, step, answer in zip(names, shell_blocks("install/libvirt.md", "Move from"),
                                      ("200", "401"), strict=True):
            host.run(["sh", "-ec", f"{PATH}systemctl() {{ :; }}\n{step}"])
            host.run(["rm", "-f", "/var/lib/masakarimonitors/instancemonitor/running.json"])
            services = [host.spawn([BUILD / "src/cmd" / f"masakari-{service}"])
                        for service in ("api", "engine", "instancemonitor")]
            crash(host, name)
            assert status(host, "admin") == answer
            for service in services:
                service.stop()
