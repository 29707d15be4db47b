# SPDX-License-Identifier: Apache-2.0
"""The host monitor with the configurations of Pacemaker that operators have: its defaults, fencing
levels, two outlets for one host, two nodes, and an upgrade; with Pacemaker 2.1 and 3.0."""
import time

import pytest

from kit.host import wait_until
from kit.pacemaker.host_monitoring import HostMonitoring
from kit.pacemaker.watching import FULL, PACEMAKER_3, fencings, monitoring, stays
from kit.services import Rest

FENCED = "h3 STOPPED NORMAL fenced"
METRICS_PORT = 9868
ALL = {"pcmk_host_list": "h1 h2 h3"}


@pytest.mark.parametrize("release", [None, PACEMAKER_3])
def test_with_pacemakers_defaults_a_slow_reboot_happens_once(release):
    """The fencing takes longer than stonith_wait, and the device then says that the host is on."""
    with monitoring(release, properties={},
                    options={"stonith_wait": 1, "monitoring_interval": 2}) as it:
        it.start_monitors()
        it.cluster.power.delay_s = 5
        it.cluster.power.stays_on = True
        it.cluster.power.order = "hang"
        it.cluster.cut("h3")
        it.wait_reports("h3 STOPPED UNKNOWN")
        it.cluster.power.order = "obey"
        it.wait_reports("h3 STOPPED UNKNOWN", FENCED)
        stays(it, "h3 STOPPED UNKNOWN", FENCED)
        assert it.proofs() == ["rebooted"]
        assert fencings(it) == [("reboot", "h3")]


@pytest.mark.parametrize("release", [FULL, PACEMAKER_3])
def test_a_rolling_upgrade_after_an_earlier_fencing(release):
    """A restarted Pacemaker gets the history from a peer, which has stamped the fencing itself."""
    with monitoring(release, options={"monitoring_interval": 2}) as it:
        cluster = it.cluster
        it.start_monitors()
        cluster.crash("h3")
        it.wait_reports(FENCED)
        cluster.boot("h3")
        it.wait_reports(FENCED, "h3 STARTED NORMAL")
        cluster.programs["pacemakerd h3"].stop()
        for name in ("h1", "h2"):
            count = it.log(name).count("is known again")
            cluster.programs[f"pacemakerd {name}"].stop()
            it.wait_log(name, "no host is monitored")
            cluster.start_pacemaker(name)
            cluster.wait_members([name])
            it.wait_log(name, "is known again", count + 1)
        stays(it, FENCED, "h3 STARTED NORMAL")
        cluster.start_pacemaker("h3")
        cluster.wait_members(cluster.names)
        for name in cluster.names:  # now with Corosync, and with the monitor
            cluster.leave(name)
            cluster.start_corosync(name)
            cluster.start_pacemaker(name)
            cluster.wait_members(cluster.names)
            if name != "h3":
                it.monitors[name].stop()
            it.start_monitor(name)
        stays(it, FENCED, "h3 STARTED NORMAL")
        assert fencings(it) == [("off", "h3")]


@pytest.mark.full
def test_a_monitor_that_starts_does_not_believe_an_old_reboot():
    with HostMonitoring(properties={"dc-deadtime": "2s"}, options={"stonith_wait": 1,
                                                                   "absence_wait": 1}) as it:
        it.cluster.power.stays_on = True
        it.cluster.cut("h3")
        wait_until(lambda: fencings(it), 120, "the reboot", 0.1)
        time.sleep(32)  # long enough for a host to boot
        it.start_monitors(["h1", "h2"])
        it.wait_reports("h3 STOPPED UNKNOWN")
        stays(it, "h3 STOPPED UNKNOWN")
        assert fencings(it) == [("reboot", "h3")]


@pytest.mark.parametrize("release", [FULL, PACEMAKER_3])
@pytest.mark.parametrize("devices, levels", [
    ({"pdu": {"pcmk_host_map": "h1:h1.a;h2:h2.a;h3:h3.a,h3.b"}}, []),
    ({"bmc": {**ALL, "broken": 1}, "a": {"pcmk_host_map": "h3:h3.a"},
      "b": {"pcmk_host_map": "h3:h3.b"}}, ["bmc", "a,b"])], ids=["one PDU", "levels"])
def test_a_host_with_two_outlets_is_off_only_when_both_are(release, devices, levels):
    with monitoring(release, devices=devices, levels=levels, options={
            "absence_wait": 1, "monitoring_interval": 2, "ipmi_retry_max": 0}) as it:
        power = it.cluster.power
        power.outlets["h3"] = {"h3.a", "h3.b"}
        power.off_outlets.add("h3.a")
        it.start_monitors()
        it.cluster.leave("h3")
        it.wait_reports("h3 STOPPED UNKNOWN")
        stays(it, "h3 STOPPED UNKNOWN")
        it.cluster.crash("h3")
        power.off_outlets.add("h3.b")
        it.wait_reports("h3 STOPPED UNKNOWN", FENCED)
        assert fencings(it) == []


def test_a_broken_device_is_found_without_switching_anything():
    with monitoring(None, devices={"bmc": {"pcmk_host_list": "h3", "broken": 1}, "pdu": ALL},
                    options={"fence_check_interval": 1, "monitoring_interval": 1}) as it:
        it.metrics_port = METRICS_PORT
        it.start_monitors(["h1"])
        it.wait_log("h1", "a fence device of host h3, fails: no answer")
        metrics = Rest(METRICS_PORT, it.cluster["h1"], prefix="")
        wait_until(lambda: all(
            f'masakari_fence_devices{{result="{result}"}} {count}\n'.encode()
            in metrics.call("GET", "/metrics")[2] for result, count in (("ok", 3), ("failed", 1))),
            60, "the gauges", 0.2)
        wait_until(lambda: [host.get("lone_bmc") for one in it.check_ins("h1")[-1:]
                            for host in one.get("cluster", {}).get("hosts", ())] == [False] * 3,
                   60, "a check-in that knows of the outlets")
        assert fencings(it) == [] and it.reports() == []


@pytest.mark.parametrize("release", [FULL, PACEMAKER_3])
def test_the_second_level_fences_when_the_bmc_is_dead(release):
    with monitoring(release, devices={"bmc": {**ALL, "broken": 1}, "pdu": ALL},
                    levels=["bmc", "pdu"], options={"stonith_wait": 120}) as it:
        it.start_monitors()
        it.cluster.cut("h3")
        it.wait_reports(FENCED)
        assert it.proofs() == ["powered_off"] and not it.cluster.is_on("h3")


@pytest.mark.parametrize("release", [FULL, PACEMAKER_3])
def test_two_nodes(release):
    """Both keep their quorum and try to fence each other. Only the loser is reported."""
    with monitoring(release, ["h1", "h2"], devices={"power": {
            "pcmk_host_list": "h1 h2", "pcmk_delay_base": "h1:10s;h2:0s"}}) as it:
        it.start_monitors()
        it.cluster.cut("h2")
        it.wait_reports("h2 STOPPED NORMAL fenced")
        stays(it, "h2 STOPPED NORMAL fenced")
        assert fencings(it) == [("off", "h2")]


@pytest.mark.full
def test_a_confirmation_is_reported_where_the_engine_does_the_fencing():
    with HostMonitoring(fencing=False, options={"disable_ipmi_check": True}) as it:
        it.start_monitors()
        it.cluster.crash("h3")
        it.wait_reports("h3 STOPPED NORMAL")
        it.wait_log("h2", "another monitor has reported host h3")
        time.sleep(1)  # Pacemaker's time is in whole seconds, and has to be after the report
        it.cluster["h2"].run(["stonith_admin", "--confirm", "h3"])
        it.wait_reports("h3 STOPPED NORMAL", FENCED)
        stays(it, "h3 STOPPED NORMAL", FENCED)
        assert it.proofs() == ["confirmed"]
