# SPDX-License-Identifier: Apache-2.0
"""BMCs that are slow, busy, read-only or have several systems, with Debian's fence agents."""
import json

import pytest

from kit.host import wait_until
from kit.product.fenced_site import checking_engine, living_host, run
from kit.product.ops import Ops
from kit.product.rack import UUIDS, Rack, wait_device


def wait_answer(site, answer):
    Ops(site.rest).until("health", lambda health: [
        device["answer"] for device in health["devices"]] == [answer])


def check_confirmation_is_refused(site, nova):
    nova.kill_host("cmp1", ago_s=90)
    done = run(site, "masakari-manage", "host", "confirm-off", "cmp1", "--yes")
    assert done.returncode == 1 and "has power according to" in done.stderr, done


@pytest.mark.full
@pytest.mark.parametrize("kind", ["ipmi", "redfish"])
def test_a_slow_bmc_refuses_a_confirmation(kind):
    with living_host() as (site, nova), Rack(site) as rack:
        if kind == "ipmi":
            site.devices(cmp1=rack.ipmi(None).device(is_slow=True))
        else:
            bmc = rack.redfish(None)
            bmc.takes_s = 2
            site.devices(cmp1=bmc.device())
        engine = checking_engine(site)
        wait_answer(site, "on")
        engine.stop()
        check_confirmation_is_refused(site, nova)


@pytest.mark.parametrize("kind", [Rack.redfish, pytest.param(Rack.ipmi, marks=pytest.mark.full)])
def test_a_busy_bmc_refuses_a_confirmation(kind):
    with living_host() as (site, nova), Rack(site) as rack:
        bmc = kind(rack, None)
        site.devices(cmp1=bmc.device())
        engine = checking_engine(site)
        wait_answer(site, "on")
        engine.stop()
        bmc.n_busy = 1
        check_confirmation_is_refused(site, nova)
        assert bmc.n_busy == 0


@pytest.mark.full
@pytest.mark.parametrize("kind", [Rack.redfish, Rack.ipmi])
def test_a_read_only_bmc_is_not_shown_as_silent(kind):
    def steps():
        incidents = json.loads(run(site, "masakari-status", "incidents", "--json").stdout)
        return [host for one in incidents["incidents"] for host in one["hosts"]
                if one["state"] == "needs_operator"]

    with living_host() as (site, nova), Rack(site) as rack:
        bmc = kind(rack, UUIDS["cmp1"])
        bmc.is_read_only = True
        site.devices(cmp1={**bmc.device(), "power_timeout": 2})
        checking_engine(site)
        wait_device(site, "cmp1", state="verified")
        uuid = site.report()
        host = wait_until(steps, 120, "the call for an operator", 0.5)[0]
        said = [one["text"] for one in host["evidence"] if one["source"] == "device"]
        assert sorted(said) == ["Its BMC failed to switch the power", 'Its BMC said "on"']
        assert host["power"] == "on" and "confirm-off" not in str(host["steps"])
        assert nova.evacuations(nova.guest) == []
        bmc.is_read_only = False
        site.finish(uuid)
