# SPDX-License-Identifier: Apache-2.0
"""The outage of a host that no monitor reports includes the time that its detection takes."""
import contextlib
import sqlite3
import time
from datetime import datetime, timezone

import pytest

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.pacemaker.fencing import Agents, Machine, write_devices
from kit.product.ops import Ops
from kit.product.recovery_site import Site

VERIFIED = "SELECT 1 FROM masakari_c_device_checks WHERE trust = 'verified'"


@pytest.mark.full
def test_it_begins_at_the_last_heartbeat():
    with Machine() as machine, ModelNova() as nova, Site(nova) as site:
        services = site.services
        agents = Agents(services.dir / "agents")
        services.options["fencing"] = {"agents_dir": agents.dir, "devices_file": write_devices(
            services.dir / "fencing.conf", {"cmp1": agents.device(machine)})}
        site.segment_of("auto", "cmp1", "cmp2", "cmp3")
        nova.boot("cmp1", "web")
        started = time.time()
        site.engine()
        with contextlib.closing(sqlite3.connect(services.dir / "masakari.sqlite")) as database:
            wait_until(lambda: database.execute(VERIFIED).fetchall(), 120, "the device check", 0.5)
        polls = nova.calls["services"]
        wait_until(lambda: nova.calls["services"] >= polls + 3, 120, "heartbeats to be seen", 0.5)
        machine.popen.kill()
        nova.kill_host("cmp1")
        cut = time.time()

        failure, = wait_until(lambda: [one for one in Ops(site.rest).get("outages")["failures"]
                                       if one["result"] == "recovered"], 300, "the recovery", 1)
        outage, = failure["instances"]
        began = datetime.fromisoformat(outage["failed_at"]).replace(tzinfo=timezone.utc)
        assert started < began.timestamp() <= cut and failure["began_at"] == outage["failed_at"]
        assert outage["outage_seconds"] > nova.down_s
