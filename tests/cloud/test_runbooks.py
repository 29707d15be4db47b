# SPDX-License-Identifier: Apache-2.0
"""The commands of the runbooks, as they stand there, on a real cloud: a dead host is confirmed off,
there is no room for its instance, then there is some, and the host is repaired."""
import json
import re
import subprocess

from kit.host import ROOT, KitError, wait_until
from kit.product.recovery_site import cloud_site
from kit.services import program

DEAD, OTHER = "cmp1", "cmp2"


def commands(heading, host=DEAD, uuid=""):
    """The arguments of each masakari-manage that stands on a line of its own in that section."""
    text = (ROOT / "docs/operate/runbooks.md").read_text(encoding="utf-8")
    section = text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    found = re.findall(r"^ {4,}masakari-manage (.+)", section, re.MULTILINE)
    assert found, heading
    return [line.replace("HOST", host).replace("UUID", uuid).split() for line in found]


def overview(site):
    """What masakari-status hosts shows, with the hosts by name."""
    done = subprocess.run([program("masakari-status"), "--config-file", site.services.config_file(),
                           "hosts", "--json"], capture_output=True, check=True, timeout=120)
    shown = json.loads(done.stdout)
    return {**shown, "hosts": {host["name"]: host for host in shown["hosts"]}}


def succeeds(site, arguments):
    """Whether masakari-manage has done all that it was asked for."""
    try:
        site.services.manage(*arguments)
    except KitError as error:
        print(error)
        return False
    return True


def do_planned_work(site):
    """Begins and ends a maintenance and a pause."""
    maintenance, pause, resume = commands("Planned work", OTHER)
    site.services.manage(*maintenance)
    site.services.manage(*pause)
    shown = overview(site)
    assert (shown["hosts"][OTHER]["state"], len(shown["pauses"])) == ("maintenance", 1)
    site.services.manage(*maintenance[:-1], "off")
    site.services.manage(*resume)
    shown = overview(site)
    assert (shown["hosts"][OTHER]["state"], shown["pauses"]) == ("in_service", [])


def test_a_host_is_confirmed_off_retried_and_taken_back(cloud):
    nova = cloud.nova
    guest = nova.boot("runbook", DEAD)
    others = [name for name in nova.services() if name != DEAD]
    try:
        with cloud_site(cloud) as site:
            site.engine()
            site.segment_of("auto", DEAD, OTHER)
            do_planned_work(site)

            for name in others:
                nova.enable(name, False)
            nova.kill_host(DEAD)
            confirm, = commands("Fencing failed")
            site.services.manage(*confirm, "--yes")
            report = wait_until(lambda: overview(site)["hosts"][DEAD]["notification"], 120,
                                "the recovery to begin", 1)
            assert "no other host is in service" in site.end(report, ("error", "failed"))["message"]
            assert nova.server(guest)["status"] == "ACTIVE"

            retry, _give_up = commands("A recovery failed", uuid=report)
            shown = overview(site)["hosts"][DEAD]
            assert (shown["state"], shown["command"].split()[1:]) == ("evacuating", retry)
            site.services.manage(*retry)
            nova.enable(OTHER)  # after the command, as the engine notices the room by itself
            wait_until(lambda: site.is_over(report, ("finished",)), 400, "the next try")
            assert nova.server(guest)["OS-EXT-SRV-ATTR:host"] == OTHER
            assert overview(site)["hosts"][DEAD]["state"] == "down"

            nova.start_host(DEAD)
            take_back, = commands("A host has been repaired")
            wait_until(lambda: succeeds(site, take_back), 300, "the host's return", 1)
            seen = nova.services()[DEAD]
            assert (seen["state"], seen["status"], seen["forced_down"]) == ("up", "enabled", False)
            assert overview(site)["hosts"][DEAD]["state"] == "in_service"
    finally:
        for name in others:
            nova.enable(name)
        nova.revive(DEAD)
        nova.delete(guest)
