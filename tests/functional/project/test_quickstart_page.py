# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/install/quickstart.md, as they stand, on a host with a real libvirtd. The
programs come from the build folder; tests/bare covers `make install`."""
import pytest

from kit.host import BUILD, ROOT, Host, wait_until
from kit.kvm import guest
from kit.product.pages import shell_blocks

pytestmark = pytest.mark.plain_build

PAGE = "install/quickstart.md"
INSTALL = f"""
rm -rf /etc/masakari /etc/masakarimonitors /var/lib/masakari /var/log/masakari
cp -r {ROOT}/deploy/examples/masakari {ROOT}/deploy/examples/masakarimonitors /etc
PATH={BUILD}/src/cmd:$PATH
"""


def test_a_killed_instance_is_restarted():
    with Host("kvm1") as host:
        host.libvirtd()
        name = host.start_guest(guest.firmware("vm1"))
        killed = host.qemu_pid(name)
        shell = host.spawn(["sh", "-ec", INSTALL + shell_blocks(PAGE, "Configure")[0] + "wait"])
        saved = host.path("/var/lib/masakarimonitors/instancemonitor/running.json")
        wait_until(lambda: shell.must_live() or saved.exists(), 60, "the monitor to see the guest")
        host.run(["sh", "-ec", shell_blocks(PAGE, "Try it")[0].replace("NAME", name)])
        wait_until(lambda: host.qemu_pid(name) not in (None, killed), 60, "a new QEMU process")
