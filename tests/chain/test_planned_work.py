# SPDX-License-Identifier: Apache-2.0
"""A drain and the move back, with Nova's own live migrations."""
import contextlib

import pytest

from kit.chain_instance import RUNNING, Instance
from kit.least_privilege import least_privileged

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
