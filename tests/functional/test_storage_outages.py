# SPDX-License-Identifier: Apache-2.0
"""A real guest whose storage fills up: nothing is restarted meanwhile, and it runs afterwards."""
import json
import time

import pytest

from kit import guest
from kit.host import wait_until
from kit.kvm_hosts import KvmHosts
from kit.services import Rest, free_port
from kit.witness import Witness


@pytest.fixture(name="site")
def fixture_site():
    """One host, and an engine with metrics."""
    with KvmHosts(("h1",)) as made:
        made.services.options["metrics"] = {"engine_port": free_port()}
        made.services.options["instance_failure"] = {"process_all_instances": "true"}
        made.engine()
        yield made


def start_on_full_storage(site, policy):
    """Its first write needs a new cluster. Returns the file that takes up all room."""
    host = site.hosts["h1"]
    base = Witness(site.dir / "shared" / "base.img").path
    host.run(["sh", "-ec", f"""mkdir /run/small; mount -t tmpfs -o size=4m,mode=777 none /run/small
        qemu-img create -q -f qcow2 -b {base} -F raw /run/small/disk.qcow2
        cat /dev/zero >/run/small/filler || true"""])
    host.start_guest(guest.firmware("guest", devices=[
        f"<disk type='file' device='disk'><driver name='qemu' type='qcow2' {policy}/>"
        "<source file='/run/small/disk.qcow2'/><target dev='hda' bus='ide'/></disk>"]))
    return host.path("/run/small/filler")


def wait_failed(site, count):
    port = site.services.options["metrics"]["engine_port"]
    wait_until(lambda: f'masakari_instances_down{{state="storage_failed"}} {count}\n' in Rest(
        port, prefix="").call("GET", "/metrics")[2].decode(), 90, f"{count} without storage", 0.1)


def test_a_paused_guest_is_resumed(site):
    monitor = site.monitor("h1")
    filler = start_on_full_storage(site, "")
    wait_failed(site, 1)
    assert "its storage has failed" in " ".join(site.status("hosts").split())
    host, = json.loads(site.status("hosts", "--json"))["hosts"]
    assert [one["state"] for one in host["down"]] == ["storage_failed"]
    wait_until(lambda: "DOWN NOW: its storage has failed" in site.status("instances"), 60,
               "the guest to be listed as down")
    monitor.stop()  # the next one knows of the outage
    site.monitor("h1").wait_log("disk.qcow2: its file system is full")
    assert site.where("guest") == {"h1": "paused"}
    filler.unlink()
    wait_until(lambda: site.where("guest") == {"h1": "running"}, 90, "the guest to go on", 0.1)
    assert site.n_starts("guest") == 1
    wait_failed(site, 0)


def test_a_guest_that_had_errors_is_restarted_afterwards(site):
    site.monitor("h1")
    filler = start_on_full_storage(site, "error_policy='report'")
    wait_failed(site, 1)
    time.sleep(3)  # a restart would have come within milliseconds
    assert site.n_starts("guest") == 1
    filler.unlink()
    wait_until(lambda: site.n_starts("guest") == 2 and site.where("guest") == {"h1": "running"},
               90, "its restart", 0.1)
    assert len(site.rest.notifications()) < 10  # of thousands of errors
