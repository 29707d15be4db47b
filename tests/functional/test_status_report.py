# SPDX-License-Identifier: Apache-2.0
"""masakari-status report: recoveries as a page, in a real browser."""
import contextlib
import pathlib
import re
import sqlite3
import subprocess

import pytest

from fakes.nova import ModelNova
from kit.browser import Browser
from kit.recovery_site import Site
from kit.services import program

pytestmark = [pytest.mark.one_thread, pytest.mark.xdist_group("browser")]

HOSTILE = "</script><b>x</b>\"'&<img src=x onerror=document.title='run'>"
TEXTS = "return [...document.querySelectorAll(arguments[0])].map(each => each.textContent.trim())"


@pytest.fixture(scope="module", name="browser")
def fixture_browser():
    """One browser for all cases."""
    with Browser() as browser:
        yield browser


def report(config, *arguments, status=0):
    """Runs the command; returns what it has written."""
    done = subprocess.run([program("masakari-status"), "--config-file", config, "report",
                           *arguments], text=True, capture_output=True, check=False, timeout=120)
    assert done.returncode == status, done.stderr
    return done.stdout if status == 0 else done.stderr


def check_page(browser, page):
    """It asks for nothing else, has no complaint, and fits a screen and a phone in both colours."""
    browser.complaints()
    browser.open(page)
    colours = set()
    for width in (1280, 390):
        for dark in (False, True):
            browser.look(width, dark)
            assert browser.run("return document.documentElement.scrollWidth") <= width
            colours.add(browser.run("return getComputedStyle(document.body).backgroundColor"))
    assert len(colours) == 2, colours
    browser.look(700, dark=True, media="print")  # on white paper
    assert browser.run("return getComputedStyle(document.body).color") == "rgb(26, 30, 36)"
    browser.look(1280)
    assert browser.run("return performance.getEntriesByType('resource').length") == 0
    assert browser.complaints() == []


@contextlib.contextmanager
def recovered(method="auto"):
    """(site, the reports): a dead host with servers, a server, one that cannot be fenced."""
    with ModelNova(hosts=("cmp1", "cmp2", "cmp3")) as nova, Site(nova) as site:
        devices = site.services.dir / "fencing.conf"
        devices.write_text("[cmp3]\nagent = fence_missing\n")
        devices.chmod(0o600)
        site.services.options["fencing"] = {"devices_file": devices}
        site.services.options["host_failure"]["hold_timeout"] = 2
        site.segment_of(method, "cmp1", "cmp2", "cmp3", name=HOSTILE)
        nova.boot("cmp1", HOSTILE)
        nova.boot("cmp1", "web")
        guest = nova.boot("cmp2", "db")
        nova.kill_host("cmp1", ago_s=90)
        site.engine()
        reports = [site.report("cmp1"), site.report("cmp2", guest),
                   site.post("PROCESS", "cmp2", {"event": "STOPPED", "process_name": HOSTILE})]
        for one in reports:
            site.end(one)
        nova.kill_host("cmp3", ago_s=90)
        reports.append(site.report("cmp3"))
        site.end(reports[-1])
        yield site, reports


def test_a_page_tells_what_happened(browser, tmp_path):
    with recovered() as (site, (host, guest, process, unfenced)):
        config = site.services.config_file()
        page = tmp_path / "report.html"
        assert report(config, "--output", page) == ""
        check_page(browser, page)

        titles = browser.run(TEXTS, "section h2")
        assert "Host cmp1 failed" in titles and "Host cmp3 failed" in titles
        assert browser.run(TEXTS, f"#n-{host} .pill") == ["recovered"]
        assert browser.run(TEXTS, f"#n-{guest} .pill") == ["recovered"]
        assert browser.run(TEXTS, f"#n-{unfenced} .pill") == ["failed"]
        assert browser.run(TEXTS, ".to-do li > a") == ["Host cmp3 failed"]
        assert "masakari-manage host confirm-off cmp3" in browser.run(TEXTS, ".to-do li")[0]
        held = browser.run(TEXTS, f"#n-{unfenced} tbody tr")
        assert any("Fence the host" in row and "fence_missing" in row for row in held), held

        # What users typed is text, and no part of the page.
        assert browser.run("return document.querySelectorAll('b b, img, script').length") == 0
        assert browser.run("return document.title") == "Failures and recoveries"
        names = browser.run(TEXTS, f"#n-{host} tbody th bdi:first-child")
        assert HOSTILE in names and "web" in names
        assert any(HOSTILE in text for text in browser.run(TEXTS, f"#n-{process} h2"))
        assert any(HOSTILE in text for text in browser.run(TEXTS, f"#n-{host} p.soft"))

        # Each server has a bar that is seen, and ends after it begins.
        bars = browser.run(
            "return [...document.querySelectorAll(arguments[0])].map(bar => "
            "[bar.getBoundingClientRect().width, bar.getBoundingClientRect().right])",
            f"#n-{host} rect.done")
        assert len(bars) == 2 and all(width >= 2 and right < 1280 for width, right in bars), bars

        one = report(config, "--notification", host)
        assert "web" in one and unfenced not in one
        assert "No failure was reported" in report(config, "--since", "2020-01-01 10:00", "--until",
                                                   "2020-01-02")


def test_servers_that_were_left_alone_are_not_back():
    with ModelNova() as nova, Site(nova) as site:
        site.services.options["instance_failure"]["process_all_instances"] = "false"
        site.segment_of("auto", "cmp1", "cmp2")
        marked = {"HA_Enabled": "True"}
        site.engine()
        unmarked, elsewhere, _ = [
            site.finish(site.report("cmp1", guest))["notification_uuid"]
            for guest in (nova.boot("cmp1"), nova.boot("cmp2", metadata=marked),
                          nova.boot("cmp1", metadata=marked))]
        config = site.services.config_file()
        assert "<b>1<small> of 1</small></b>instance back" in report(config)
        for uuid, why in (unmarked, "it is not Ha_Enabled"), (elsewhere, "it is on another host"):
            page = report(config, "--notification", uuid)
            assert ">left alone</span>" in page and f"The instance was left alone, as {why}" in page
            assert "median" not in page and "1 of 1" not in page


def test_a_server_that_the_flow_does_not_start_is_not_back():
    with ModelNova() as nova, Site(nova) as site:
        site.services.options["taskflow_driver_recovery_flows"] = {
            "instance_failure_recovery_tasks": "pre:['stop_instance_task'],main:[],post:[]"}
        site.segment_of("auto", "cmp1")
        site.engine()
        site.finish(site.report("cmp1", nova.boot("cmp1")))
        page = report(site.services.config_file())
    assert "the flow has no task that starts it" in page and "median" not in page


def test_a_host_that_may_be_on_waits_for_a_person():
    with ModelNova(hosts=("cmp1", "cmp2")) as nova, Site(nova) as site:
        site.segment_of("auto", "cmp1", "cmp2")
        site.engine()
        site.end(site.post("COMPUTE_HOST", "cmp1", {
            "event": "STOPPED", "cluster_status": "OFFLINE", "host_status": "UNKNOWN"}))
        config = site.services.config_file()
        remedy = "masakari-manage host confirm-off cmp1"
        assert remedy in report(config)

        site.end(site.post("COMPUTE_HOST", "cmp1", {
            "event": "STARTED", "cluster_status": "ONLINE", "host_status": "NORMAL"}))
        assert remedy not in report(config)


def copies(services, table, count, **values):
    """Adds copies of the rows of a table; `values` are SQL, with n from 1."""
    with contextlib.closing(sqlite3.connect(services.dir / "masakari.sqlite")) as database:
        columns = [row[1] for row in database.execute(f"PRAGMA table_info({table})")]
        columns.remove("id")
        database.execute(
            f"WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < {count})"
            f" INSERT INTO {table} ({', '.join(columns)})"
            f" SELECT {', '.join(values.get(each, each) for each in columns)} FROM {table}, c")
        database.commit()


def test_thousands_of_servers_stay_readable(browser, tmp_path):
    with ModelNova() as nova, Site(nova) as site:
        site.segment_of("auto", "cmp1", "cmp2")
        nova.boot("cmp1", "one")
        nova.kill_host("cmp1", ago_s=90)
        site.engine()
        host = site.report("cmp1")
        site.end(host)
        copies(site.services, "vmoves", 3000, uuid="printf('%08x', n)",
               instance_uuid="printf('%08x', n)", instance_name="'vm-' || n",
               status="CASE n WHEN 77 THEN 'failed' ELSE status END",
               end_time="datetime(end_time, '+' || (n % 500) || ' seconds')")
        page = tmp_path / "report.html"
        report(site.services.config_file(), "--notification", host, "--output", page)
    assert page.stat().st_size < 100_000
    check_page(browser, page)
    rows = browser.run(TEXTS, "tbody th")
    assert "Instances back3000 of 3001" in rows and len(rows) < 20
    assert [name for name in rows if name.startswith("vm-")][0].startswith("vm-77")
    assert "Of these 3001 instances" in browser.run(TEXTS, "section > p.soft")[-1]


def test_thousands_of_reports_stay_readable(browser, tmp_path):
    with ModelNova() as nova, Site(nova) as site:
        site.segment_of("auto", "cmp1")
        site.report("cmp1", nova.boot("cmp1"))
        copies(site.services, "notifications", 3000, notification_uuid="printf('%08x', n)",
               status="CASE n % 100 WHEN 0 THEN 'failed' ELSE 'finished' END", message="'Why not.'",
               generated_time="datetime(generated_time, '-' || n || ' seconds')")
        page = tmp_path / "report.html"
        report(site.services.config_file(), "--output", page)
    check_page(browser, page)
    assert browser.run(TEXTS, ".figures b")[::3] == ["3001", "30"]
    assert len(browser.run(TEXTS, "section h2")) < 140
    assert "Remove the cause: Why not." in browser.run(TEXTS, ".to-do li")[-1]
    assert browser.run("return [...document.querySelectorAll('a')].every(link => "
                       "document.getElementById(link.getAttribute('href').slice(1)))")


@pytest.mark.parametrize("arguments, words", [
    (("--since", "yesterday"), "--since 'yesterday' is not a time; write a date"),
    (("--since", "1h", "--until", "2h"), "--since has to be before --until"),
    (("--notification", "x"), "'x' is not a notification UUID"),
    (("--notification", "e" * 8, "--since", "1h"), "cannot be combined with --since"),
    (("--colour",), "--colour"), (("now",), "unexpected argument 'now'"),
])
def test_arguments_that_cannot_be_used(tmp_path, arguments, words):
    config = pathlib.Path(tmp_path, "m.conf")
    config.write_text(f"[database]\nconnection = sqlite:///{tmp_path}/m.sqlite\n")
    said = report(config, *arguments, status=2)
    assert words in said and said.count("\n") == 1, said


def test_what_cannot_be_read_or_written_is_named(tmp_path):
    config = pathlib.Path(tmp_path, "m.conf")
    config.write_text(f"[database]\nconnection = sqlite:///{tmp_path}/m.sqlite\n")
    assert re.search("masakari-manage db sync", report(config, status=255))
    subprocess.run([program("masakari-manage"), "--config-file", config, "db", "sync"], check=True,
                   timeout=60)
    missing = "11111111-2222-4333-8444-555555555555"
    assert f"there is no notification {missing}" in report(config, "--notification", missing,
                                                           status=255)
    said = report(config, "--output", tmp_path / "no" / "page", status=255)
    assert f"cannot write the page to {tmp_path}/no/page: No such file" in said
    assert "<title>" in report(config)
