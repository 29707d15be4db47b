# SPDX-License-Identifier: Apache-2.0
"""masakari-hostmonitor with several networks of Consul, and with a watch of Kubernetes whose events
come in pieces. tests/cloud/test_consul.py and test_kubernetes.py have the real servers."""
import re
import statistics

import pytest

from fakes.membership import ALIVE, FAILED, LEFT, Server, agent, see
from kit.host import environment, start as start_process, wait_until
from kit.product.monitor_steps import start
from kit.product.monitoring import Monitoring
from kit.servers import pki
from kit.services import program


@pytest.fixture(name="it")
def monitoring():
    with Monitoring() as made:
        made.start_api()
        made.options["host"] = {"monitoring_interval": 1, "absence_wait": 2}
        yield made


@pytest.fixture(name="agents")
def two_networks(it):
    """The networks for management and storage."""
    made = {"manage": agent(h1=ALIVE, h2=ALIVE, h3=ALIVE),
            "storage": agent(h1=ALIVE, h2=ALIVE, h3=ALIVE)}
    it.options["host"]["monitoring_driver"] = "consul"
    it.options["consul"] = {f"agent_{name}": f"127.0.0.1:{server.server_port}"
                            for name, server in made.items()}
    yield made
    for server in made.values():
        server.close()


def test_consul_by_default_storage_decides(it, agents):
    monitor = start(it)
    see(agents["manage"], "h2", FAILED)
    see(agents["storage"], "h3", FAILED)
    it.wait_host_reports(("h3", "STOPPED"))
    see(agents["storage"], "h3", ALIVE)
    it.wait_host_reports(("h3", "STOPPED"), ("h3", "STARTED"))
    assert monitor.stop() == 0


def test_consul_only_a_client_that_has_left_counts_as_shut_down_cleanly(it, agents):
    it.options["host"]["absence_wait"] = 3600
    for member, role in zip(agents["storage"].answers["/v1/agent/members"],
                            ("consul", "node", "consul"), strict=True):
        member["Tags"] = {"role": role}
    monitor = start(it)
    see(agents["storage"], "h2", LEFT)
    monitor.wait_log("host h2: it was shut down cleanly")
    see(agents["storage"], "h3", LEFT)
    it.wait_host_reports(("h3", "STOPPED"))
    assert monitor.stop() == 0


@pytest.mark.parametrize("unknown", ["leader", "members"])
def test_consul_the_known_networks_decide_where_they_suffice(it, agents, unknown):
    """Storage decides alone, so the management network need not be known; the reverse is not so."""
    path, nothing = (("/v1/status/leader", "") if unknown == "leader"
                     else ("/v1/agent/members", []))
    monitor = start(it)
    agents["manage"].answers[path], before = nothing, agents["manage"].answers[path]
    monitor.wait_log("the Consul agent of the network 'manage'", "where the other networks suffice")
    see(agents["storage"], "h3", FAILED)
    it.wait_host_reports(("h3", "STOPPED"))
    agents["storage"].answers[path], storage = nothing, agents["storage"].answers[path]
    agents["manage"].answers[path] = before
    see(agents["manage"], "h2", FAILED)
    monitor.wait_log("the Consul agent of the network 'storage'")
    agents["storage"].answers[path] = storage
    see(agents["storage"], "h3", ALIVE)
    it.wait_host_reports(("h3", "STOPPED"), ("h3", "STARTED"))


def test_consul_after_a_boot_missing_hosts_get_time_to_boot(it, agents):
    monitor = start(it)
    saved = wait_until(lambda: next(it.dir.rglob("hosts.json"), None), 60, "the saved hosts")
    assert monitor.stop() == 0
    saved.write_text(saved.read_text().replace('"seen_in_boot": "', '"seen_in_boot": "earlier-'))
    see(agents["storage"], "h3", FAILED)
    start(it).wait_log("host h3: it has not joined since the cluster started")
    see(agents["storage"], "h2", FAILED)
    it.wait_host_reports(("h2", "STOPPED"))


def test_a_host_that_is_missing_after_its_maintenance_is_reported(it, agents):
    """Also by a monitor that was restarted meanwhile."""
    it.mode("maintenance")
    monitor = start(it)
    see(agents["storage"], "h3", FAILED)
    monitor.wait_log("host h3 is on maintenance")
    assert monitor.stop() == 0
    it.mode("maintenance 202")
    monitor = start(it)
    posts = it.wait_posts(3)
    assert it.host_reports() == [("h3", "STOPPED")] * 3
    assert posts[2]["status"] == "202" and posts[2]["t"] - posts[1]["t"] >= 15
    monitor.wait_log("is accepted")
    assert monitor.log.read_text(encoding="utf-8").count("h3 is reported as") == 1


def test_a_delayed_report_is_not_sent_after_the_host_is_back(it, agents):
    """The API returns with its host, long before the next poll."""
    it.options["host"].update(monitoring_interval=3600, api_retry_interval=2)
    it.options["DEFAULT"]["hostname"] = "a"  # the first to report
    it.mode("503")
    see(agents["storage"], "h3", FAILED)
    monitor = start(it)
    it.wait_posts(3)
    see(agents["storage"], "h3", ALIVE)
    it.wait_idle(2)  # for an attempt that the last poll had allowed
    it.mode("202")
    monitor.wait_log("is accepted")
    assert [post["body"]["notification"]["payload"]["event"] for post in it.posts()
            if post["status"] == "202"] == ["STARTED"]


def test_an_empty_host_name_is_refused_with_its_line(it, agents):
    it.options.setdefault("DEFAULT", {})["hostname"] = ""
    process = it.services.start("masakari-hostmonitor", monitor=True, ready=False, args=["--check"])
    assert process.popen.wait(60) == 78
    assert re.search(r"\.conf:\d+: \[DEFAULT\] hostname.*remove the line",
                     process.log.read_text(encoding="utf-8"))


def test_consul_with_a_matrix(it, agents):
    matrix = it.dir / "matrix.yaml"
    matrix.write_text("sequence: [manage, storage]\nmatrix:\n- health: [down, down]\n"
                      "  action: [recovery]\n", encoding="ascii")
    it.options["consul"]["matrix_config_file"] = matrix
    monitor = start(it)
    matrix.write_text("sequence: [storage]\nsequence: [manage]\n", encoding="ascii")
    monitor.wait_log("ERROR", "matrix.yaml:2", "stays in force")
    see(agents["storage"], "h3", FAILED)
    see(agents["storage"], "h2", FAILED)
    see(agents["manage"], "h2", FAILED)
    it.wait_host_reports(("h2", "STOPPED"))


@pytest.mark.parametrize("is_dead", [False, True])
def test_names_that_differ_from_those_of_the_segment(it, agents, is_dead):
    """The real API takes reports under the segment's names alone. A host that is dead when the
    monitor starts is reported before these are known, and then again."""
    it.api.stop()
    it.services.db_sync()
    it.services.api()
    segment, _ = it.services.rest.segment_with_host("H3.example.org")
    for number in range(200):  # more than 64 KiB
        it.services.rest.post(f"/segments/{segment}/hosts", {"host": {
            "name": f"other{number}", "type": "auto", "control_attributes": "none"}})
    if is_dead:
        see(agents["storage"], "h3", FAILED)
    monitor = start(it)
    monitor.wait_log("host h2 of the cluster is in no failover segment")
    monitor.wait_log("has the name H3.example.org in its failover segment")
    see(agents["storage"], "h3", FAILED)
    wait_until(it.services.rest.notifications, 60, "the report")
    assert it.services.rest.notifications()[0]["payload"]["event"] == "STOPPED"


def test_hosts_that_are_lost_together_have_the_names_of_the_segment(it, agents):
    it.api.stop()
    it.services.db_sync()
    it.services.api()
    segment, _ = it.services.rest.segment_with_host("H3.example.org")
    it.services.rest.post(f"/segments/{segment}/hosts", {"host": {
        "name": "h2", "type": "auto", "control_attributes": "none"}})
    start(it).wait_log("has the name H3.example.org in its failover segment")
    agents["storage"].answers["/v1/agent/members"] = [
        {"Name": name, "Status": ALIVE if name == "h1" else FAILED} for name in ("h1", "h2", "h3")]
    wait_until(lambda: len(it.services.rest.notifications()) == 2, 60, "both reports")
    assert {found["payload"]["lost_with"] for found in it.services.rest.notifications()} == {
        "h2", "H3.example.org"}


@pytest.mark.full
def test_consul_after_an_outage_a_spooled_report_waits_for_the_host_to_rejoin(it, agents):
    """The switch takes h3 first, and then the monitor's own host. The port of h3 returns last."""
    it.options["host"]["api_retry_interval"] = 1
    monitor = start(it)

    def wait_polls(count):
        asked = agents["storage"].asked
        asked.clear()
        wait_until(lambda: sum("members" in path for path, _ in asked) >= count, 300, "the polls")

    it.mode("503")
    see(agents["storage"], "h3", FAILED)
    it.wait_posts(1)
    for server in agents.values():
        server.answers["/v1/status/leader"] = ""
    monitor.wait_log("has no quorum")
    wait_polls(32)
    it.mode("202")
    for server in agents.values():
        server.answers["/v1/status/leader"] = "10.0.0.1:8300"
    wait_polls(5)
    see(agents["storage"], "h3", ALIVE)
    monitor.wait_log("is accepted")
    assert [post["body"]["notification"]["payload"]["event"] for post in it.posts()
            if post["status"] == "202"] == ["STARTED"]


def test_a_short_name_in_the_segment_that_fits_two_hosts_is_used_for_neither(it, agents):
    """Otherwise the failure of h3.b would have the instances of h3, which is alive, evacuated."""
    it.api.stop()
    it.services.db_sync()
    it.services.api()
    it.services.rest.segment_with_host("h3")
    for server in agents.values():
        server.answers["/v1/agent/members"].append({"Name": "h3.b", "Status": ALIVE})
    monitor = start(it)
    monitor.wait_log("host h2 of the cluster is in no failover segment")
    see(agents["storage"], "h3.b", FAILED)
    monitor.wait_log("for h3.b on host h3.b is dropped")
    assert it.services.rest.notifications() == []


def test_consul_matrix_that_names_no_agent(it, agents):
    matrix = it.dir / "matrix.yaml"
    matrix.write_text("sequence: [tenant]\nmatrix: []\n", encoding="ascii")
    it.options["consul"]["matrix_config_file"] = matrix
    process = it.services.start("masakari-hostmonitor", monitor=True, ready=False)
    assert process.popen.wait(60) == 78
    assert "[consul] agent_tenant is unset" in process.log.read_text(encoding="utf-8")


def node(name, ready, version):
    """A node as Kubernetes shows it."""
    return {"metadata": {"name": name, "resourceVersion": str(version)},
            "status": {"conditions": [{"type": "MemoryPressure", "status": "False"},
                                      {"type": "Ready", "status": ready}]}}


def kubernetes(it, directory, *names):
    """An API server with these nodes, and the environment of a pod that reaches it."""
    authority = pki.Authority(directory)
    server = Server({"/api/v1/nodes": {"metadata": {"resourceVersion": "7"},
                                       "items": [node(name, "True", 6) for name in names]}},
                    authority.issue("127.0.0.1"))
    account = directory / "account"
    account.mkdir()
    (account / "token").write_text("geheim-5\n", encoding="ascii")
    (account / "ca.crt").write_bytes(authority.ca_file.read_bytes())
    it.options["host"]["monitoring_driver"] = "kubernetes"
    it.options["kubernetes"] = {"monitoring_node_labels": "compute=enabled,zone=a",
                                "service_account_dir": account}
    return server, {"KUBERNETES_SERVICE_HOST": "127.0.0.1",
                    "KUBERNETES_SERVICE_PORT": str(server.server_port)}


@pytest.mark.threads
def test_kubernetes_watches_its_nodes(it, tmp_path):
    """The interval is long: only the watch can be this quick."""
    server, env = kubernetes(it, tmp_path, "h2", "h3", "h4")
    it.options["host"]["monitoring_interval"] = 3600
    start(it, env=env)
    server.tell({"type": "MODIFIED", "object": node("h2", "True", 8)},
                {"type": "DELETED", "object": node("h2", "Unknown", 9)},
                {"type": "MODIFIED", "object": node("h4", "False", 10)},
                {"type": "MODIFIED", "object": node("h3", "Unknown", 11)})
    it.wait_host_reports(("h3", "STOPPED"))  # the kubelet of h4 says itself that it is not ready
    path, token = server.asked[0]
    assert path == "/api/v1/nodes?labelSelector=compute%3Denabled%2Czone%3Da"
    assert token == "Bearer geheim-5"
    assert "resourceVersion=7" in server.asked[1][0]
    server.close()


def test_kubernetes_without_the_right_to_watch_keeps_the_interval(it, tmp_path):
    server, env = kubernetes(it, tmp_path, "h2", "h3")
    server.may_watch = False
    it.options["host"]["monitoring_interval"] = 3600
    monitor = start(it, env=env)
    monitor.wait_log("may list nodes but not watch them")
    it.wait_idle(7)  # whoever lists them again and again needs time to do it
    lists = [path for path, _ in server.asked if "watch=true" not in path]
    assert len(lists) <= 2  # the second one follows the reading of the segments
    assert monitor.log.read_text(encoding="utf-8").count("may list nodes") == 1
    server.close()


def large_cluster(it, directory, driver, count):
    """(server, environment, a function that kills a0000); the monitor's own h1 sorts last."""
    names = [*(f"a{number:04}" for number in range(count - 1)), "h1"]
    if driver == "kubernetes":
        server, env = kubernetes(it, directory, *names)
        server.may_watch = False  # so that every poll lists all nodes
        items = server.answers["/api/v1/nodes"]["items"]
        return server, env, lambda: items[0].update(node("a0000", "Unknown", 8))
    server = agent(**dict.fromkeys(names, ALIVE))
    it.options["host"]["monitoring_driver"] = "consul"
    it.options["consul"] = {"agent_storage": f"127.0.0.1:{server.server_port}"}
    return server, {}, lambda: see(server, "a0000", FAILED)


@pytest.mark.parametrize("driver", ["consul", "kubernetes"])
def test_the_last_of_2000_monitors_does_not_wait_for_the_others(it, tmp_path, driver):
    """test-host_decision.c has the exact wait."""
    server, env, kill = large_cluster(it, tmp_path, driver, 2000)
    it.options["host"]["monitoring_interval"] = 3
    start(it, env=env)
    kill()
    it.wait_host_reports(("a0000", "STOPPED"))
    server.close()


def instructions_per_poll(directory, driver, count):
    """Callgrind writes its counts at the end of each poll."""
    directory.mkdir()
    with Monitoring() as it:
        it.start_api()
        it.options["host"] = {"monitoring_interval": 1}
        server, env, _ = large_cluster(it, directory, driver, count)
        monitor = start_process("callgrind", [
            "valgrind", "--tool=callgrind", "--dump-after=on_state",
            f"--callgrind-out-file={directory}/counts", program("masakari-hostmonitor"),
            "--config-file", it.services.config_file(True)], directory / "log", environment(**env))
        try:
            wait_until((directory / "counts.7").exists, 600, "seven polls", 0.2)
        finally:
            monitor.kill()
            server.close()
    return statistics.median(
        int(re.search(r"^(?:summary|totals): (\d+)", text, re.MULTILINE)[1])
        for text in ((directory / f"counts.{poll}").read_text() for poll in range(4, 7)))


@pytest.mark.full
@pytest.mark.plain_build
@pytest.mark.parametrize("driver", ["consul", "kubernetes"])
def test_the_cost_of_a_poll_grows_with_the_nodes_and_no_faster(tmp_path, driver):
    small, large = (instructions_per_poll(tmp_path / str(count), driver, count)
                    for count in (200, 2000))
    print(f"{driver}: {small} instructions for 200 nodes, {large} for 2000: {large / small:.1f}")
    assert large <= 12 * small
