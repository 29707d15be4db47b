# SPDX-License-Identifier: Apache-2.0
"""What owners and operators do by hand while a recovery is held, with the model of Nova."""
import time

import pytest

from fakes.nova import POWER_OFF, POWER_ON, Answer, ModelNova
from kit.host import KitError, wait_until
from test_host_commands import status, wait_for
from test_manage_inventory import done, manage
from test_planned_work import living_site

POWER_PAUSED = 3


def notify(site, server, detail, event="LIFECYCLE"):
    return site.post("VM", "cmp1", {"event": event, "instance_uuid": server,
                                    "vir_domain_event": detail})


def refused():
    return pytest.raises(KitError, match="409")


def end_maintenance_of_dead_host(nova, site):
    nova.kill_host("cmp1", ago_s=90)
    with refused():
        site.report()
    done(site.services, "host maintenance cmp1 off")
    wait_for(site, "cmp1", "down")


class PausingNova(ModelNova):
    """Maintenance begins between the engine's pause and its unpause."""
    site = None

    def _order_pause(self, server, _):
        done(self.site.services, "host maintenance cmp1 on")
        self._change(server, vm_state="paused", power_state=POWER_PAUSED)
        return Answer(202)


@pytest.mark.parametrize("host_dies", [False, True])
def test_the_engines_own_pause_is_not_the_owners(host_dies):
    with PausingNova() as nova, living_site(nova) as site:
        nova.site = site
        server = nova.boot("cmp1")
        nova.servers[server].power_state = POWER_PAUSED
        engine = site.engine()
        site.end(notify(site, server, "STORAGE_FAILED", "IO_ERROR"))
        notify(site, server, "STORAGE_RESTORED", "IO_ERROR")
        engine.wait_log("its host is on maintenance")
        if host_dies:
            end_maintenance_of_dead_host(nova, site)
        else:
            nova.crash(server)
            with refused():
                notify(site, server, "STOPPED_FAILED")
            done(site.services, "host maintenance cmp1 off")
        wait_until(lambda: nova.servers[server].vm_state == "active" and nova.runs(server), 60,
                   "the instance to run")


def test_a_guest_that_has_powered_off_since_the_boot_of_its_host_stays_off():
    with ModelNova() as nova, living_site(nova) as site:
        server = nova.boot("cmp1")
        done(site.services, "host maintenance cmp1 on")
        nova.notice_crash(server)
        with refused():
            notify(site, server, "HOST_BOOTED")
        site.engine().wait_log("its host is on maintenance")
        nova.owner_did(server, "start", vm_state="active", power_state=POWER_ON)
        time.sleep(3)  # a stop in the second of a start is part of a reboot
        with refused():
            notify(site, server, "STOPPED_SHUTDOWN")
        nova.notice_crash(server)
        end_maintenance_of_dead_host(nova, site)
        assert nova.evacuations(server) == ["done"] and not nova.runs(server)


def test_a_stop_by_its_owner_ends_the_wait_of_a_crashed_instance():
    with ModelNova() as nova, living_site(nova) as site:
        server = nova.boot("cmp1")
        done(site.services, "host maintenance cmp1 on")
        nova.crash(server)
        with refused():
            notify(site, server, "STOPPED_FAILED")
        nova.owner_did(server, "stop", vm_state="stopped", power_state=POWER_OFF)
        site.engine()
        wait_until(lambda: "stopped on purpose" in status(site, "events").stdout, 90,
                   "the end of the outage", 0.5)


def test_a_finished_notification_is_not_replayed():
    with ModelNova() as nova, living_site(nova) as site:
        site.engine()
        notification = notify(site, nova.boot("cmp1"), "STOPPED_SHUTDOWN")
        site.end(notification)
        result = manage(site.services, f"recovery retry {notification}")
        assert result.returncode == 1 and "it is finished" in result.stderr


def test_the_failure_of_a_host_that_is_back_is_not_replayed():
    with ModelNova() as nova, living_site(nova) as site:
        site.engine()
        nova.kill_host("cmp1", ago_s=90)
        notification = site.report()
        site.end(notification)
        nova.start_host("cmp1")
        done(site.services, "host return cmp1")
        result = manage(site.services, f"recovery retry {notification}")
        assert result.returncode == 1 and "is outdated" in result.stderr


def test_the_end_of_an_outage_does_not_take_up_an_instance_that_was_given_up():
    with ModelNova() as nova, living_site(nova) as site:
        server = nova.boot("cmp1")
        site.engine()
        site.end(notify(site, server, "STORAGE_FAILED", "IO_ERROR"))
        done(site.services, f"instance give-up {server}")
        time.sleep(2)  # a notification of the same second would count as a repetition
        site.end(notify(site, server, "IO_ERROR_REPORT", "IO_ERROR"))
        assert not nova.orders and "No instance is known to be down" in status(site, "hosts").stdout
