# SPDX-License-Identifier: Apache-2.0
"""The commands below /ops/v1: each does what masakari-manage does, once, in its caller's name."""
import concurrent.futures
import json
import re
import signal
import subprocess
import threading

import pytest

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.pacemaker.fencing import Machine
from kit.product.commands import command, done, host_of, status, wait_for
from kit.product.fenced_site import FencedSite
from kit.product.findings import check_in
from kit.product.ops_commands import REASON, events, ops, post, refusal, send, settle
from kit.product.recovery_site import HOST_BACK, OurSite, Site, site_with
from kit.product.situations import fail_for_lack_of_room, report_storage
from kit.services import Services

VARYING = re.compile(r"[0-9a-f]{8}-[0-9a-f-]{27}|\d{4}-\d\d-\d\d[T ][\d:.]+|\w{3} +\d+ \d\d:[\d:]+")
DOORS = ("rest", "masakari-manage")


def events_of(site, request_id):
    return [one for one in events(site) if (one["caller"] or {}).get("request_id") == request_id]


def failure_of(site, name):
    return host_of(site, name)["failure_id"]


class SiteOfAna(FencedSite):
    """Its client has the token of the operator ana."""
    machine = None  # that the fence device of cmp1 switches

    def __enter__(self):
        self.services.db_sync()
        self.services.use_tokens("ana")
        self.services.api()
        return self


class Door:
    """Gives commands through one door, and keeps what has to be the same for both."""

    def __init__(self, name, site):
        self.name = name
        self.site = site
        self.transcript = []

    def _run(self, line, path, body):
        if self.name == "rest":
            answer = post(self.site, path, reason=REASON, **body)[1]
            return answer.get("error", {}).get("message") or answer
        result = subprocess.run(
            ["env", "SUDO_USER=ana", *command(self.site.services, line), "--json", "--reason",
             REASON], capture_output=True, text=True, check=False, timeout=120)
        return json.loads(result.stdout) if result.returncode == 0 else \
            result.stderr.strip().removeprefix("masakari-manage: ")

    def _keep(self, value):
        self.transcript.append(json.loads(VARYING.sub("*", json.dumps(value))))

    def does(self, line, path, result="done", **body):
        answer = self._run(line, path, body)
        assert isinstance(answer, dict) and answer["result"] == result, answer
        stored = events_of(self.site, answer["request_id"])
        assert bool(stored) == (result in ("done", "accepted")), stored
        for event in stored:
            assert [event["caller"][key] for key in ("user", "door", "reason")] == [
                "ana", self.name, REASON]
        shown = dict(answer, messages=[one for one in answer["messages"]
                                       if not re.match(r"Host \w+: (watching|waiting)", one)])
        if result == "accepted":  # an engine is changing it
            shown["work"] = [answer["work"][key] for key in ("kind", "host", "user")]
        self._keep([shown, [event["kind"] for event in stored]])
        return answer

    def refuses(self, line, path, words, **body):
        message = self._run(line, path, body)
        assert words in message, message
        self._keep(message)


def finish_work(site):
    wait_until(lambda: all(one["state"] != "open" for one in
                           json.loads(status(site, "work", "--json").stdout)), 90, "the work")


def steer_records(door, site, _nova):
    door.does("recovery pause --segment rack1 --for 2h", "recovery/pause",
              **{"segment": "rack1", "for": "2h"})
    assert json.loads(status(site, "pauses", "--json").stdout)["pauses"][0]["reason"] == REASON
    door.does("recovery resume --segment rack1", "recovery/resume", segment="rack1")
    door.refuses("recovery resume", "recovery/resume", "no recovery is paused")
    door.does("host maintenance cmp2 on", "hosts/cmp2/maintenance", state="on")
    assert REASON in host_of(site, "cmp2")["cause"]
    door.does("host maintenance cmp2 on", "hosts/cmp2/maintenance", "unchanged", state="on")
    door.does("host maintenance cmp2 off", "hosts/cmp2/maintenance", state="off")
    door.does("finding acknowledge host_down --host cmp2 --for 2h",
              "findings/host_down/acknowledge", **{"host": "cmp2", "for": "2h"})
    door.does("finding unacknowledge host_down", "findings/host_down/unacknowledge")
    check_in(site.services, "cmp2", "processmonitor")
    door.does("monitor forget cmp2 --monitor processmonitor", "monitors/cmp2/forget",
              monitor="processmonitor")


def steer_work(door, site, nova):
    web, busy = nova.boot("cmp1", "web"), nova.boot("cmp2", "busy", never_converges=True)
    site.engine()
    for verb in ("start", "stop"):
        door.refuses(f"instance {verb} web", f"instances/web/{verb}", f"server {verb} web")
    door.refuses("instance move web cmp2", "instances/web/move", "--host cmp2", host="cmp2")
    door.does("host drain cmp1 --dry-run", "hosts/cmp1/drain", "dry_run", dry_run=True)
    door.does("host drain cmp1 --no-wait", "hosts/cmp1/drain", "accepted")
    finish_work(site)
    assert nova.servers[web].host != "cmp1" and REASON in host_of(site, "cmp1")["cause"]
    site.machine.popen.kill()
    door.does("host power-on cmp1 --no-wait", "hosts/cmp1/power-on", "accepted")
    finish_work(site)
    assert "on" in site.agents.verbs()
    door.does("host return cmp1 --move-back --no-wait", "hosts/cmp1/return", "accepted",
              move_back=True)
    finish_work(site)
    assert nova.servers[web].host == "cmp1" and nova.hosts["cmp1"].enabled
    work = door.does("host drain cmp2 --no-wait", "hosts/cmp2/drain", "accepted")["work"]["id"]
    wait_until(lambda: nova.servers[busy].migrating_to, 60, "the migration")
    door.does(f"work cancel {work} --no-wait", f"work/{work}/cancel", "accepted")
    finish_work(site)
    assert nova.servers[busy].host == "cmp2"


def steer_fencing(door, site, nova):
    web = nova.boot("cmp1", "web")
    site.engine()
    door.refuses("host fence cmp1 --yes", "hosts/cmp1/fence", "has not lost a storage",
                 confirm="cmp1")
    done(site.services, "recovery pause")
    report_storage(site, "cmp2", "ok")
    report_storage(site, "cmp1", "hung", [web])
    assert "also ends its instances" in post(site, "hosts/cmp1/fence", dry_run=True)[1]["warning"]
    door.does("host fence cmp1 --yes", "hosts/cmp1/fence", confirm="cmp1")
    door.does("recovery cancel cmp1", "hosts/cmp1/cancel")


def steer_failure(door, site, nova):
    web, db = nova.boot("cmp1", "web"), nova.boot("cmp1", "db")
    nova.kill_host("cmp1", ago_s=90)
    site.engine()
    done(site.services, "recovery pause")
    nova.hosts["cmp2"].enabled = nova.hosts["cmp3"].enabled = False
    report = site.report()
    wait_for(site, "cmp1", "suspect", "paused")
    failure = failure_of(site, "cmp1")
    door.does("recovery release cmp1", "hosts/cmp1/release", failure_id=failure)
    door.does("host fence cmp1 --yes --force", "hosts/cmp1/fence", confirm="cmp1",
              failure_id=failure, force=True)
    door.does("host confirm-off cmp1 --yes --force", "hosts/cmp1/confirm-off", confirm="cmp1",
              failure_id=failure, force=True)
    done(site.services, "recovery resume")
    assert "Next try: " in site.end(report)["message"]
    door.does(f"recovery cancel {report}", f"notifications/{report}/cancel")
    assert REASON in site.show(report)["message"]
    door.refuses(f"recovery retry {db}", f"instances/{db}/retry", "is recovered with its host")
    door.does("instance give-up web", "instances/web/give-up")
    nova.hosts["cmp2"].enabled = True
    door.does("recovery retry cmp1", "hosts/cmp1/retry")
    wait_until(lambda: host_of(site, "cmp1")["state"] == "down", 90, "the evacuation")
    assert (nova.servers[web].host, nova.servers[db].host) == ("cmp1", "cmp2")
    door.does("host maintenance cmp1 on", "hosts/cmp1/maintenance", state="on")
    door.does("host maintenance cmp1 off", "hosts/cmp1/maintenance", state="off")


@pytest.mark.parametrize("story", [steer_records, steer_work, steer_fencing, steer_failure])
def test_both_doors_give_the_same_answers_and_events(story):
    def tell(name):
        with Machine() as machine, ModelNova() as nova, SiteOfAna(nova) as site:
            site.machine = machine
            site.devices(cmp1=site.agents.device(machine))
            site.segment_of("auto", "cmp1", "cmp2", "cmp3", name="rack1")
            door = Door(name, site)
            story(door, site, nova)
            return door.transcript

    with concurrent.futures.ThreadPoolExecutor() as pool:
        rest, manage = pool.map(tell, DOORS)
    assert rest == manage


def test_the_recovery_of_an_instance_is_steered_by_its_uuid():
    with ModelNova() as nova, site_with(nova, wait_period_after_power_on=1) as site:
        web, db = nova.boot("cmp1", "web"), nova.boot("cmp2", "db")
        site.engine()
        fail_for_lack_of_room(nova, site)
        assert post(site, "hosts/cmp1/cancel")[0] == 200
        assert post(site, f"instances/{web}/give-up")[0] == 200
        assert host_of(site, "cmp1")["down"] == []

        nova.crash(db)
        nova.fault("os-start", "status", times=1000, status=400)
        report = site.report("cmp2", db)
        wait_until(lambda: post(site, f"instances/{db}/retry")[0] == 200, 120, "a failed attempt")
        wait_until(lambda: post(site, f"instances/{db}/cancel")[0] == 200, 60, "the cancellation")
        nova.heal()
        wait_until(lambda: post(site, f"notifications/{report}/retry")[0] == 200, 60, "its end")
        wait_until(lambda: nova.runs(db), 90, "the restart")


def test_a_request_that_is_sent_twice_acts_once():
    with ModelNova() as nova, site_with(nova) as site:
        nova.boot("cmp1")
        nova.boot("cmp2", never_converges=True)
        site.engine()
        for path, body, kind in (
                ("recovery/pause", {"for": "2h"}, "paused"),
                ("findings/host_down/acknowledge", {"for": "2h", "reason": "x"}, "command"),
                ("hosts/cmp2/drain", {}, "work_ordered"),
                ("work/cmp2/cancel", {}, "work_cancelling"),
                ("hosts/cmp1/confirm-off", {"confirm": "cmp1", "failure_id": None},
                 "confirmed_off"),
                ("hosts/cmp2/maintenance", {"state": "on"}, "host_maintenance"),
                ("recovery/resume", {}, "resumed")):
            together = threading.Barrier(4)

            def click(_, path=path, body=body, together=together):
                together.wait()
                return post(site, path, **body)[0]

            with concurrent.futures.ThreadPoolExecutor(4) as pool:
                codes = set(pool.map(click, range(4)))
            assert codes <= {200, 202, 409} and codes != {409}, (path, codes)
            assert [one["kind"] for one in events(site)].count(kind) == 1, path


def test_a_confirmation_names_the_host_and_its_present_failure():
    with ModelNova() as nova, site_with(nova, duplicate_notification_detection_interval=0) as site:
        guest = nova.boot("cmp1")
        done(site.services, "recovery pause")
        engine = site.engine()
        site.report()
        wait_for(site, "cmp1", "suspect", "paused")
        earlier = failure_of(site, "cmp1")
        nova.start_host("cmp1")
        site.post("COMPUTE_HOST", "cmp1", HOST_BACK)
        wait_for(site, "cmp1", "in_service")
        assert failure_of(site, "cmp1") is None
        nova.kill_host("cmp1", ago_s=90)
        site.report()
        wait_for(site, "cmp1", "suspect", "paused")
        present = failure_of(site, "cmp1")
        path = "hosts/cmp1/confirm-off"

        code, preview = post(site, path, dry_run=True)
        asked = subprocess.run(command(site.services, "host confirm-off cmp1"), text=True,
                               stdin=subprocess.DEVNULL, capture_output=True, check=False)
        # Only masakari-manage can ask Nova for the disks while the engine has stored no list.
        warning = preview["warning"].partition(" Its instances are not listed yet.")[0]
        assert code == 200 and "run twice" in warning in asked.stderr
        for body, expected, words in (
                ({"failure_id": present}, 400, 'lacks "confirm"'),
                ({"confirm": "cmp1"}, 400, 'lacks "failure_id"'),
                ({"confirm": "cmp2", "failure_id": present}, 400, "not the name of host cmp1"),
                ({"confirm": "cmp1", "failure_id": earlier}, 409, "has failed anew"),
                ({"confirm": "cmp1", "failure_id": present[:-1]}, 409, "failure_id is mistyped"),
                ({"confirm": "cmp1", "failure_id": None}, 409, "has gone missing")):
            code, message = refusal(site, path, **body)
            assert code == expected and words in message, body
        assert refusal(site, "hosts/cmp1/release")[0] == 400
        assert refusal(site, "hosts/cmp1/release", failure_id=earlier)[0] == 409
        assert not {"confirmed_off", "released"} & {one["kind"] for one in events(site)}

        site.services.hang_between_writes(engine)
        pending = send(site, path, confirm="cmp1", failure_id=present)
        engine.signal(signal.SIGCONT)
        assert pending[2]["result"] == "pending" and nova.evacuations(guest) == []
        assert settle(site, pending)[1]["request_id"] == pending[2]["request_id"]
        assert [one["kind"] for one in events_of(site, pending[2]["request_id"])][-1] == \
            "confirmed_off"


def test_bad_requests_are_named_and_change_nothing():
    with ModelNova() as nova, Site(nova) as site:
        site.segment_of("auto", "cmp1", "cmp2")
        nova.boot("cmp1", "db", vm_state="paused")
        before = events(site)
        unknown = "00000000-0000-4000-8000-000000000000"
        for path, body, expected, words in (
                ("hosts/cmp1/drain", {"dryrun": True}, 400, "unknown key dryrun"),
                ("hosts/cmp1/drain", {"dry_run": "true"}, 400, "true or false"),
                ("hosts/cmp1/drain", {"host": "cmp2"}, 400, "unknown key host"),
                ("hosts/cmp1/drain", {}, 503, "no masakari-engine is running"),
                ("hosts/cmp9/drain", {}, 404, "cmp9"),
                ("hosts/cmp9/retry", {}, 404, "cmp9"),
                ("hosts/cmp1/maintenance", {"state": "soon"}, 400, "on or off"),
                ("recovery/pause", {"for": "soon"}, 400, "not a duration"),
                ("recovery/pause", {"for": 7200}, 400, "a string"),
                ("recovery/pause", {"segment": "rack9"}, 404, "rack9"),
                ("recovery/pause", {"reason": "é" * 1001}, 400, "1000 characters"),
                ("findings/host_down/acknowledge", {"for": "1h", "reason": " "}, 400, "a reason"),
                (f"instances/{unknown}/retry", {}, 409, "no instance"),
                ("notifications/cmp1/cancel", {}, 400, "not a notification UUID"),
                (f"notifications/{unknown}/cancel", {}, 404, "no notification"),
                (f"work/{unknown}/cancel", {}, 404, "no planned work")):
            code, message = refusal(site, path, **body)
            assert code == expected and words in message, (path, body, message)
        assert ops(site).call("GET", f"commands/{unknown}")[0] == 404
        site.engine()
        code, message = refusal(site, "hosts/cmp1/drain")
        assert code == 409 and "db: cannot move: it is paused" in message
        assert events(site) == before

        assert post(site, "recovery/pause", reason="a\n\x1b[2J" + "é" * 994)[0] == 200
        assert events(site)[-1]["caller"]["reason"] == "a  [2J" + "é" * 994


def test_changes_of_the_inventory_and_purges_name_their_user():
    with ModelNova() as nova, Site(nova) as site:
        for line, kind in (("segment add rack1", "segment_added"), ("host add cmp1", "host_added"),
                           ("host remove cmp1", "host_removed"),
                           ("segment remove rack1", "segment_removed"),
                           ("db purge --age_in_days 0", "command")):
            answer = json.loads(done(site.services, f"{line} --json --reason tidy",
                                     SUDO_USER="ana"))
            event, = events_of(site, answer["request_id"])
            assert (event["kind"], event["caller"]["user"], event["caller"]["reason"]) == (
                kind, "ana", "tidy")


def test_an_engine_queries_a_plain_kvm_host_for_the_api():
    """libvirt's own driver for tests has one domain, but can neither migrate nor stop it."""
    with OurSite(None, Services(name="control")) as site:
        site.services.options["libvirt"] = {"host_uris": "h1:test:///default"}
        site.segment_of("auto", "h1")
        engine = site.engine()
        wait_until(lambda: refusal(site, "instances/test/move")[0] != 404, 60, "the inventory", 0.3)
        assert "test: cannot move" in refusal(site, "hosts/h1/drain")[1]
        assert "signs of life" in refusal(site, "hosts/h1/confirm-off", confirm="h1",
                                          failure_id=None)[1]
        assert engine.stop() == 0


def test_each_route_takes_exactly_the_keys_that_are_described():
    with ModelNova() as nova, Site(nova) as site:
        for (method, path), operation in ops(site).operations().items():
            if method == "POST" and operation.get("tags") == ["commands"]:
                body = operation["requestBody"]["content"]["application/json"]["schema"]
                message = refusal(site, re.sub(r"\{\w+\}", "x", path[1:]), typo=True)[1]
                assert set(message.partition("takes: ")[2].split(", ")) == set(body["properties"])


def test_a_name_may_have_a_slash_and_an_outdated_step_gets_the_present_state():
    with ModelNova() as nova, Site(nova) as site:
        site.segment_of("auto", "cmp1", "cmp2", name="dc1/rack1")
        code, answer = post(site, "segments/dc1%2Frack1/unfollow")
        assert code != 404 and "dc1/rack1" in json.dumps(answer)
        assert refusal(site, "segments/dc1%2F%2Frack1/unfollow")[0] == 404
        for verb, body in (("maintenance", {"state": "on"}), ("cancel", {}), ("retry", {})):
            code, message = refusal(site, f"hosts/cmp1/{verb}", failure_id="f-1", **body)
            assert code == 409 and "Its state is now in_service" in message
