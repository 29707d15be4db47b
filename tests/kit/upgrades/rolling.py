# SPDX-License-Identifier: Apache-2.0
"""An upgrade from a release whose records need no conversion. The programs of the latest one go on
working beside today's.

    with ModelNova(HOSTS) as nova, Upgrade(nova, release) as site:
        check_rolling(site)
"""
import json
import pathlib
from typing import Any

from kit.host import BUILD, wait_until
from kit.pacemaker.fencing import Agents, Machine, write_devices
from kit.product.findings import check_in
from kit.product.recovery_site import HOST_GONE
from kit.services import Services
from kit.upgrades.released import FOURTH, is_one_of
from kit.upgrades.upgrade import DEAD, Upgrade, check_recovered, expire_leases, fail, transaction
from kit.upgrades.upgrade_states import run, wait_state

HOSTS = ("cmp1", "cmp2", "cmp3")


def described(services: Services, name: str, build: pathlib.Path = BUILD) -> dict[str, Any]:
    """What `masakari-status hosts` says of a host."""
    done = run(services, "masakari-status", "hosts", "--json", build=build)
    assert done.returncode == 0, done.stderr
    return next(host for host in json.loads(done.stdout)["hosts"] if host["name"] == name)


def check_rolling(site: Upgrade) -> dict[str, str]:
    """The steps of the manual, during an evacuation. Each mix of engines recovers something, and
    the old services restart after `db sync`. Returns why each instance was down."""
    nova, services = site.nova, site.services
    site.segment_of("auto", *HOSTS)
    services.options["DEFAULT"]["graceful_shutdown_timeout"] = 1
    old = site.engine(build=site.release)
    for name, *words in (("api",), ("engine",), ("status", "hosts"),
                         ("manage", "recovery", "pause")):
        early = run(services, f"masakari-{name}", *words)
        assert early.returncode != 0 and "run 'masakari-manage db sync'" in early.stderr, early

    services.db_sync()
    report, by_old = fail(site, "instance", "cmp2")
    check_recovered(site, "instance", report, by_old)
    old.stop()
    site.replace_api(site.release)
    old = site.engine(build=site.release)
    nova.fault("evacuate", "hang_after")
    report, guests = fail(site, "host")
    wait_until(lambda: nova.calls["evacuate"] > 0, 120, "an evacuation")

    site.engine()
    site.replace_api()
    crash, by_either = fail(site, "instance", "cmp3")
    check_recovered(site, "instance", crash, by_either)
    old.kill()
    nova.heal()
    # The new engine would take over 12 s later.
    site.engines[-1].stop()
    expire_leases(services, site.server)
    site.engine()
    check_recovered(site, "host", report, guests)
    return dict.fromkeys(by_old + by_either, "crash") | dict.fromkeys(guests, "host")


def check_outages(site: Upgrade, causes: dict[str, str]) -> None:
    """Whichever release has recovered an instance, today's engine stores its one outage, with the
    length that the report gives. On SQLite."""
    def listed() -> list[dict[str, Any]]:
        said = json.loads(run(site.services, "masakari-status", "report", "--json").stdout)
        return [one for failure in said["failures"] for one in failure["instances"]]

    def stored() -> list[Any]:
        # The model of Nova can be so quick that an outage has no length. The report then has 1 us.
        with transaction(site.services) as execute:
            return sorted(execute("SELECT instance_uuid, cause, MAX(ended_at - began_at, 1)"
                                  " FROM masakari_c_outages WHERE result = 'back'").fetchall())

    wait_until(lambda: [one["result"] for one in listed()] == ["back"] * len(causes), 60,
               "the report to have each instance back", 0.3)
    site.engines[-1].stop()
    site.engine()  # it stores them at its start, and then only every five minutes
    wait_until(lambda: len(stored()) == len(causes), 60, "the stored outages", 0.3)
    assert stored() == sorted(
        (one["uuid"], causes[one["uuid"]], round(one["outage_seconds"] * 1e6)) for one in listed())


def check_held_host(site: Upgrade) -> None:
    """Two hosts lose their network while recovery is paused for the upgrade. Today's engine has to
    leave their power on, even if the old one has stored no time of their loss."""
    nova, services = site.nova, site.services
    site.segment_of("auto", *HOSTS)
    guest = nova.boot(DEAD)
    agents = Agents(services.dir / "agents")
    # The storm gate is on, but the number of failed hosts does not close it.
    services.options["host_failure"].update(storm_percent=100, storm_segment_percent=100,
                                            majority_needs_release="false")
    with Machine() as first, Machine() as second:
        machines = {DEAD: first, "cmp2": second}
        services.options["fencing"] |= {"agents_dir": agents.dir, "devices_file": write_devices(
            services.dir / "fencing.conf",
            {name: agents.device(machine) for name, machine in machines.items()})}
        services.manage("recovery", "pause", build=site.release)
        old = site.engine(build=site.release)
        reports = {}
        for name in machines:
            nova.kill_host(name, ago_s=90)
            reports[name] = site.post("COMPUTE_HOST", name, HOST_GONE)
            wait_state(services, name, "suspect", site.release)
        old.kill()
        site.convert()
        site.engine()
        services.manage("recovery", "resume")

        def are_held() -> bool:
            assert first.runs() and second.runs() and not nova.evacuations(guest)
            return all("lost together with" in (described(services, name)["reason"] or "")
                       for name in machines)

        wait_until(are_held, 60, "both hosts to wait for the network", 0.3)
        services.manage("recovery", "release", DEAD)
        check_recovered(site, "host", reports[DEAD], [guest])
        assert not first.runs()


def _report_storage(site: Upgrade, host: str, health: str, *instances: str,
                    checks_in: bool = True) -> None:
    said: dict[str, Any] = {
        "instances": [{"uuid": uuid, "storages": [0], "runs": True} for uuid in instances],
        "storages": [{"name": "rbd:vms", "health": health, "seconds": 20, "source": "probe"}]}
    if checks_in:
        check_in(site.services, host, **said)
    else:
        site.rest.post("/storage-reports", {"storage_report": {"hostname": host, **said}})


def check_storage_outage(site: Upgrade) -> None:
    """An outage that the old API has stored lasts until today's API hears of its end."""
    services = site.services
    site.segment_of("auto", *HOSTS)
    guest = site.nova.boot(DEAD)
    checks_in = not is_one_of(site.release, FOURTH)
    _report_storage(site, "cmp2", "ok", checks_in=checks_in)
    _report_storage(site, DEAD, "hung", guest, checks_in=checks_in)
    before = described(services, DEAD, site.release)["storage"]
    assert before and "rbd:vms" in json.dumps(before)

    services.db_sync()
    assert described(services, DEAD)["storage"].items() >= before.items()
    site.engine()
    site.replace_api()
    for health, n_down, result in (("hung", 1, "needs_operator"), ("ok", 0, "recovered")):
        _report_storage(site, "cmp2", "ok")
        _report_storage(site, DEAD, health, guest)
        said = json.loads(run(services, "masakari-status", "report", "--json").stdout)
        assert said["instances_down"] == n_down, said
        assert [(one["kind"], one["result"]) for one in said["failures"]] == [("storage", result)]
    assert not site.nova.evacuations(guest)
