# SPDX-License-Identifier: Apache-2.0
"""The programs of 0.4.0 and later releases beside today's, on SQLite."""
import json

import pytest

from fakes.nova import ModelNova
from kit.host import BUILD, wait_until
from kit.product.monitoring import Monitoring
from kit.product.tight_cloud import fill
from kit.upgrades import released, rolling
from kit.upgrades.release_cases import only, since
from kit.upgrades.upgrade import Upgrade, fail, transaction
from kit.upgrades.upgrade_states import run

pytestmark = pytest.mark.plain_build


@since(released.FOURTH)
@pytest.mark.parametrize("check", [
    rolling.check_rolling, rolling.check_storage_outage,
    pytest.param(rolling.check_silent_host, marks=pytest.mark.full)])
def test_a_rolling_upgrade(release, check):
    with ModelNova(rolling.HOSTS) as nova, Upgrade(nova, release) as site:
        check(site)


@since(released.FIFTH)
def test_a_host_that_the_old_engine_held_waits_for_the_network(release):
    with ModelNova(rolling.HOSTS) as nova, Upgrade(nova, release) as site:
        rolling.check_held_host(site)


@only(released.LATEST)
def test_doctor_names_an_engine_that_was_not_restarted(release):
    def said_of_engines():
        printed = run(site.services, "masakari-status", "doctor", build=BUILD).stdout
        return " ".join(printed.split()).partition("OK engine: ")[2]

    with ModelNova() as nova, Upgrade(nova, release) as site:
        old = site.engine(build=release)
        site.services.db_sync()
        site.engine()
        assert said_of_engines().startswith("2 run, but an earlier release still runs on ")
        old.stop()
        assert said_of_engines().startswith("1 runs ")


@pytest.mark.full
@since(released.FIFTH)
def test_an_old_engine_does_not_take_work_for_room_for_a_drain(release):
    with ModelNova() as nova, Upgrade(nova, release) as site:
        services = site.services
        site.segment_of("auto", *nova.hosts)
        db = fill(nova)["db"]
        services.db_sync()
        engine = site.engine()
        nova.kill_host("cmp1", ago_s=90)
        site.report()
        engine.wait_log("instances are left on the host")
        engine.stop()
        services.manage("instance", "make-room", db, "--no-wait")
        engine = site.engine(build=release)
        site.finish(fail(site, "instance", "cmp3")[0])
        engine.stop()
        site.engine()
        services.manage("work", "follow", "db")
        assert nova.servers[db].host == "cmp2"


def keys_of(value, path=""):
    """The paths of all keys in JSON."""
    if isinstance(value, list):
        return {key for one in value for key in keys_of(one, path)}
    if isinstance(value, dict):
        return {key for name, one in value.items()
                for key in (f"{path}.{name}", *keys_of(one, f"{path}.{name}"))}
    return set()


@only(released.FOURTH)  # test_same_results.py has the latest release
def test_every_json_key_of_the_status_is_there(release):
    with ModelNova(rolling.HOSTS) as nova, Upgrade(nova, release) as site:
        services = site.services
        site.segment_of("auto", *rolling.HOSTS)
        site.engine(build=release)
        site.finish(fail(site, "host")[0])
        site.finish(fail(site, "instance", "cmp2")[0])
        services.manage("recovery", "pause", build=release)
        services.db_sync()
        for command in ("hosts", "instances", "what-if cmp2", "report", "doctor"):
            before, now = (keys_of(json.loads(run(
                services, "masakari-status", *command.split(), "--json", build=build).stdout))
                for build in (release, BUILD))
            assert len(before) > 3 and not before - now, command


def start_site(it, build):
    """The database and the API of a build, with the host of a monitor that probes a directory."""
    it.options["storage"] = {"probes": f"dir:{it.dir}"}
    it.services.db_sync(build=build)
    api = it.services.api(build=build)
    it.services.rest.segment_with_host("h1")
    return api


def wait_storage_report(it):
    def is_stored():
        with transaction(it.services) as execute:
            return execute("SELECT 1 FROM masakari_c_storage_reports WHERE instr(storages, ?)",
                           (f"dir:{it.dir}",)).fetchone()

    wait_until(is_stored, 60, "the storage report")


def wait_verified(it):
    wait_until(lambda: rolling.described(it.services, "h1")["verified"], 60, "a check-in", 0.3)


@since(released.FIFTH)
@pytest.mark.parametrize("is_api_old", [False, True], ids=["old monitor", "old API"])
def test_a_monitor_checks_in_with_the_api_of_the_other_release(release, is_api_old, host):
    """The machine's UUID arrives once both are upgraded."""
    def uuids():
        with transaction(it.services) as execute:
            return execute("SELECT system_uuid FROM masakari_c_system_uuids").fetchall()

    host.libvirtd()
    with Monitoring(host) as it:
        services = it.services
        services.db_sync(build=release)
        services.db_sync()
        api = start_site(it, release if is_api_old else BUILD)
        monitor = services.monitor(build=BUILD if is_api_old else release, log_name="first")
        wait_storage_report(it)
        wait_verified(it)
        assert (api if is_api_old else monitor).stop() == 0
        if is_api_old:
            services.api()
        else:
            it.start_monitor()
        assert wait_until(uuids, 60, "the machine's UUID", 0.2) == [(host.system_uuid,)]


@only(released.FOURTH)  # it has no check-ins
def test_an_old_monitor_reports_its_storage_and_its_host_is_not_verified(release):
    with Monitoring() as it:
        start_site(it, BUILD)
        old = it.services.monitor(build=release, log_name="old")
        wait_storage_report(it)
        assert not rolling.described(it.services, "h1")["verified"]
        assert "not verified" in run(it.services, "masakari-status", "hosts").stdout
        assert old.stop() == 0
        it.start_monitor()
        wait_verified(it)


@only(released.FOURTH)
def test_a_new_monitor_reports_its_storage_to_an_old_api(release):
    with Monitoring() as it:
        api = start_site(it, release)
        it.start_monitor()
        wait_storage_report(it)
        assert any("POST /v1/check-ins" in line and "404" in line
                   for line in api.log.read_text("utf-8").splitlines())
        it.services.db_sync()
        api.stop()
        it.services.api()
        wait_verified(it)
        it.stop_cleanly()
