# SPDX-License-Identifier: Apache-2.0
"""What an operator orders with masakari-manage: one recovery again, or its end."""
import uuid

import pytest

from fakes.nova import ModelNova
from kit.host import KitError, wait_until
from kit.product.recovery_site import site_with

CANCELLED = "Cancelled with masakari-manage."


def test_once_there_is_room_a_failed_recovery_is_retried():
    with ModelNova() as nova, site_with(nova) as site:
        guest = nova.boot("cmp1")
        for name in ("cmp2", "cmp3"):
            nova.hosts[name].enabled = False
        site.engine()
        report = site.report()
        failed = site.end(report)
        assert failed["status"] == "failed" and "Next try: " in failed["message"], failed
        site.services.manage("recovery", "cancel", report)
        assert site.show(report)["message"] == CANCELLED
        nova.hosts["cmp2"].enabled = True
        site.services.manage("recovery", "retry", report)
        site.end(report, ("finished",))
        assert nova.servers[guest].host == "cmp2"


def test_a_recovery_at_work_is_cancelled():
    with ModelNova(evacuation_s=2.0) as nova, \
            site_with(nova, host_failure_recovery_threads=1) as site:
        for _ in range(8):
            nova.boot("cmp1")
        site.engine()
        report = site.report()
        wait_until(lambda: nova.calls["evacuate"], 60, "the first evacuation")
        with pytest.raises(KitError, match="(?s)status 1:.*is already being processed"):
            site.services.manage("recovery", "retry", report)
        site.services.manage("recovery", "cancel", report)
        # The line depends on whether the engine's poll or the next permit sees it first.
        site.engines[0].wait_log(f"Notification {report} was ", "cancelled", "stops")
        ordered = nova.calls["evacuate"]
        shown = site.show(report)
        assert (shown["status"], shown["message"]) == ("failed", CANCELLED)
        assert ordered < 8
        # The engine goes on with its other work, and not with this.
        site.end(site.report("cmp2", nova.boot("cmp2")))
        assert nova.calls["evacuate"] == ordered


def test_what_cannot_be_ordered_is_told():
    with ModelNova() as nova, site_with(nova) as site:
        for order in ("retry", "cancel"):
            with pytest.raises(KitError, match="(?s)status 1:.*there is no notification"):
                site.services.manage("recovery", order, str(uuid.uuid4()))
            for wrong, said in (["7"], "not a notification UUID"), ([], "NOTIFICATION is missing"):
                with pytest.raises(KitError, match=f"(?s)status 2:.*{said}"):
                    site.services.manage("recovery", order, *wrong)


def test_a_command_without_effect_is_an_error():
    with ModelNova() as nova, site_with(nova) as site:
        guest = nova.boot("cmp1")
        site.engine()
        report = site.report()
        site.finish(report)
        for order, said in ("retry", "is outdated"), ("cancel", "has ended"):
            with pytest.raises(KitError, match=f"(?s)status 1:.*{said}.*nothing was changed"):
                site.services.manage("recovery", order, report)
        assert site.show(report)["status"] == "finished" and nova.evacuations(guest) == ["done"]
