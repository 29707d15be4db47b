# SPDX-License-Identifier: Apache-2.0
"""An observer of hosts with real libvirt and QEMU."""
import pytest

from kit.kvm.kvm_hosts import KvmHosts
from kit.product.observer import make_observer, wait_observed


@pytest.mark.full
def test_an_observer_reads_libvirt_and_changes_nothing():
    hosts = KvmHosts(names=("h1", "h2"))
    make_observer(hosts.services)
    (hosts.services.dir / "masakari.sqlite").symlink_to("observer.sqlite")  # where the kit looks
    with hosts as site:
        engine = site.engine()
        site.guest("h1", "a")
        site.hosts["h1"].virsh("autostart", "a")
        site.crash("h1")
        assert site.end(site.report("h1"))["status"] == "finished"
        seen = wait_observed(site.services, "fence", host="h1")
        assert [(one["name"], one["target"]) for one in seen["instances"]] == [("a", "h2")]
        assert site.where("a") == {}

        site.boot("h1")
        wait_observed(site.services, "fence", missing=False)
        assert site.where("a") == {"h1": "running"} and site.autostarts("h1") == ["a"]
        assert set(site.agents.verbs()) == {"status"}
        assert "read only" not in engine.log.read_text()
