# SPDX-License-Identifier: Apache-2.0
"""The disk of a running instance fails, and works again later."""
import subprocess
import time

import pytest

from kit.real_chain.chain_instance import RUNNING, Instance

pytestmark = pytest.mark.full
OUTAGE_S = 25  # the monitor takes 10 s without errors as a sign that the outage is over


def test_a_guest_that_got_errors_is_restarted_afterwards(chain):
    """The kernel refuses each write to an immutable file, also through an open descriptor."""
    with Instance(chain, "errors", "cmp1") as instance:
        writer, qemus = instance.disk.writer(), instance.qemus()
        subprocess.run(["chattr", "+i", instance.disk.path], check=True)
        try:
            instance.wait_notified("STORAGE_FAILED")
            time.sleep(OUTAGE_S)
            chain.masakari.wait_for_turns()
            assert instance.qemus() == qemus
        finally:
            subprocess.run(["chattr", "-i", instance.disk.path], check=True)
        assert instance.wait_restarted(writer) == "cmp1"


def test_a_guest_on_a_full_disk_is_resumed_afterwards(chain):
    """Its writes go to a new overlay, on a file system without room."""
    host = chain.cluster["cmp1"]
    with Instance(chain, "full", "cmp1") as instance:
        qemus = instance.qemus()
        host.run(["sh", "-ec", "mkdir /run/small; mount -t tmpfs -o size=4m,mode=777 x /run/small"])
        instance.virsh("suspend")
        instance.virsh("snapshot-create-as", "--disk-only", "--no-metadata",
                       "--diskspec", "vda,file=/run/small/top")
        host.run(["sh", "-c", "cat /dev/zero >/run/small/filler"], check=False)
        instance.virsh("resume")
        instance.wait_notified("STORAGE_FAILED")
        time.sleep(OUTAGE_S)
        chain.masakari.wait_for_turns()
        assert instance.virsh("domstate", "--reason") == "paused (I/O error)"
        host.path("/run/small/filler").unlink()
        instance.wait_notified("RESUME_AFTER_IO_ERRORS")
        instance.virsh("blockcommit", "vda", "--active", "--shallow", "--pivot")
        instance.settle(RUNNING, quiet_s=3)
        assert instance.qemus() == qemus
