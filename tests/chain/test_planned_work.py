# SPDX-License-Identifier: Apache-2.0
"""A drain and the move back, with Nova's own live migrations."""
import contextlib

import pytest

from kit.host import wait_until
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.chain_instance import RUNNING, Instance
from kit.real_chain.least_privilege import least_privileged

pytestmark = pytest.mark.full


@pytest.mark.parametrize("account", [
    pytest.param(contextlib.nullcontext, id="admin"),
    pytest.param(least_privileged, id="least-privileged", marks=pytest.mark.current_openstack)])
def test_instances_leave_and_come_back_without_a_restart(chain, account):
    with (Instance(chain, "web", "cmp2") as web, Instance(chain, "db", "cmp2") as db,
          account(chain)):
        writers = [each.disk.writer() for each in (web, db)]
        chain.masakari.manage("host", "drain", "cmp2")
        assert chain.state_of("cmp2") == "maintenance"
        assert chain.nova.services()["cmp2"]["status"] == "disabled"
        assert "cmp2" not in [host for each in (web, db) for host, _ in each.qemus()]

        chain.masakari.manage("host", "return", "cmp2", "--move-back")
        chain.wait_in_service("cmp2")
        for each in (web, db):
            each.settle(RUNNING)
            assert [host for host, _ in each.qemus()] == ["cmp2"]
        assert [each.disk.writer() for each in (web, db)] == writers


def test_a_drain_waits_for_an_instance_that_is_arriving(chain):
    """Nova does not list it on the host until its migration has ended."""
    with Instance(chain, "arriving", "cmp1") as instance:
        writer = instance.disk.writer()
        instance.request("os-migrateLive", {"host": "cmp2", "block_migration": "auto"},
                         as_admin=True)
        wait_until(lambda: any(each["dest_compute"] for each in chain.admin.get(
            f"/os-migrations?instance_uuid={instance.id}")["migrations"]), LIMIT_S, "a target", 0.1)
        with chain.hosts["cmp1"].frozen("nova-compute"):
            chain.masakari.manage("host", "drain", "cmp2", "--no-wait")
            chain.engine.wait_log(f"instance {instance.id} is on its way")
        chain.masakari.manage("work", "follow", "cmp2")
        instance.settle(RUNNING, quiet_s=3)
        assert instance.record.host != "cmp2" and instance.disk.writer() == writer
        chain.masakari.manage("host", "return", "cmp2")
        chain.wait_in_service("cmp2")
