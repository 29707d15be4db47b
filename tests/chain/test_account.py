# SPDX-License-Identifier: Apache-2.0
"""The account of docs/install/least-privilege.md may do what the engine needs, and no more."""
import pytest

from kit.product.doctor import doctor, one
from kit.real_chain.chain import NovaRest
from kit.real_chain.chain_instance import Instance
from kit.real_chain.least_privilege import PROJECT, USER, least_privileged, policy, rules_of

pytestmark = pytest.mark.current_openstack


def permissions(chain):
    _, lines = doctor(chain.masakari, "--timeout", "100")
    return [line for line in lines if line[8:].startswith("permissions: ")]


def test_the_account_restarts_an_instance_and_cannot_delete_it(chain):
    with Instance(chain, "restricted", "cmp1") as instance, least_privileged(chain):
        lines = permissions(chain)
        assert all(line.startswith(("OK", "SKIPPED")) for line in lines), lines
        one(lines, "OK", "permissions", "may read server groups")
        one(lines, "OK", "permissions", "refuses the account a call")

        engine, server = NovaRest(chain.nova, USER, PROJECT), f"/servers/{instance.id}"
        assert engine.call("GET", server)[0] == 200
        for method, path, body in (
                ("DELETE", server, None),
                ("POST", f"{server}/action", {"rebuild": {"imageRef": chain.image}}),
                ("POST", f"{server}/remote-consoles",
                 {"remote_console": {"protocol": "vnc", "type": "novnc"}}),
                ("DELETE", "/flavors/1", None)):
            assert engine.call(method, path, body)[0] == 403, (method, path)

        writer = instance.disk.writer()
        instance.kill_qemu()
        assert instance.wait_restarted(writer) == "cmp1"

        wrong = (rules_of("Nova").replace(" and not is_admin:True", "")
                 .replace('host_status": "rule:admin_or_recovery', 'host_status": "role:admin'))
        with (policy(chain.policy_files["Nova"], wrong),
              policy(chain.policy_files["Placement"], "{}")):
            lines = permissions(chain)
        one(lines, "WARNING", "permissions", "can probably also delete", "context_is_admin")
        one(lines, "WARNING", "permissions", ":servers:show:host_status in Nova's policy")
        for rule in ("resource_providers:inventories", "resource_providers:allocations",
                     "allocations"):
            one(lines, "WARNING", "permissions", "Placement refuses", f" placement:{rule}:list ")
