# SPDX-License-Identifier: Apache-2.0
"""What the operator sees of a dead uplink, with a model Nova. tests/simulator/scenarios/hosts/
uplinks.txt has what the engine does."""
from kit.host import wait_until
from kit.product.commands import done, host_of, refusal, status
from kit.product.findings import check_in, findings
from kit.product.fleet import HOSTS, fleet
from kit.product.forecast import what_if


def report(site, host, state):
    check_in(site.services, host, uplinks=[{"name": "bond0", "state": state},
                                           {"name": "eth0", "state": "works"}])


def wait_told(site, *wanted, level="problem"):
    def told():
        return {name: one for name, one in findings(site.services).items()
                if one["name"] == "uplink_dead"}

    wait_until(lambda: {name: one["level"] for name, one in told().items()}
               == dict.fromkeys(wanted, level), 60, f"the findings {wanted}", 0.3)
    return told()


def target_of_web(site):
    return what_if(site.services, "cmp1")[1]["web"]["target"]


def test_one_host_is_no_target_and_most_hosts_are_one_finding():
    """cmp2 has the most room, so it would be the first choice."""
    with fleet(checks=1) as site:
        for host, name in (("cmp1", "web"), ("cmp2", "db"), ("cmp3", "one"), ("cmp3", "two")):
            site.nova.boot(host, name)
        for host in HOSTS:
            report(site, host, "unknown")
        assert target_of_web(site) == "cmp2"

        report(site, "cmp2", "dead")
        assert host_of(site, "cmp2")["uplink"] == {"dead": "bond0", "common": False}
        assert target_of_web(site) == "cmp3"
        assert "cmp2" not in done(site.services, "host drain cmp1 --dry-run")
        assert "uplink" in refusal(site, "host drain cmp1 --target cmp2")
        assert "it has a dead uplink" in status(site, "room").stdout
        finding = wait_told(site, "uplink_dead@cmp2")["uplink_dead@cmp2"]
        assert [(one["command"], one["host"]) for one in finding["actions"]] == [
            ("host drain", "cmp2")]
        shown = " ".join(status(site, "hosts").stdout.split())
        assert "(uplink dead)" in shown and "the uplink bond0 of cmp2 has no carrier" in shown
        assert "masakari-manage host drain cmp2" in shown

        report(site, "cmp3", "dead")
        assert target_of_web(site) == "cmp2"
        assert wait_told(site, "uplink_dead")["uplink_dead"]["actions"] == []

        report(site, "cmp3", "works")
        done(site.services, "host drain cmp2")
        finding = wait_told(site, "uplink_dead@cmp2", level="warning")["uplink_dead@cmp2"]
        assert finding["actions"] == []
        done(site.services, "monitor forget cmp2")
        assert host_of(site, "cmp2")["uplink"]["dead"] is None
        wait_told(site)


def test_a_strange_list_costs_no_sign_of_life():
    with fleet() as site:
        for uplinks in ("dead", [1, {"state": "dead"}, {"name": "a\nb", "state": "dead"}],
                        [{"name": "bond0", "state": "degraded"}]):
            check_in(site.services, "cmp1", uplinks=uplinks)
            assert host_of(site, "cmp1")["uplink"]["dead"] is None
        check_in(site.services, "cmp1", "processmonitor", uplinks=[{"name": "a", "state": "dead"}])
        assert host_of(site, "cmp1")["uplink"]["dead"] is None
