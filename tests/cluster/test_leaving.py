# SPDX-License-Identifier: Apache-2.0
"""A host that has only left its cluster says so in its check-ins."""
import pytest

from kit.host import wait_until
from kit.pacemaker.host_monitoring import HostMonitoring
from kit.pacemaker.watching import QUIET_S

HURRIED = 11  # one at once, and one each second


def outside(it, name, since):
    return [one for one in it.check_ins(name)[since:] if one.get("corosync") == "outside"]


def wait_inside(it, name):
    """Returns the number of its check-ins."""
    wait_until(lambda: [(one.get("corosync"), one["interval"]) for one in it.check_ins(name)[-1:]]
               == [("inside", 60)], 120, f"{name} to check in as a member")
    return len(it.check_ins(name))


@pytest.mark.parametrize("pacemaker", [False, pytest.param(True, marks=pytest.mark.full)],
                         ids=["corosync alone", "pacemaker"])
def test_a_monitor_that_loses_corosync_checks_in_again_and_again(pacemaker):
    with HostMonitoring(pacemaker=pacemaker, fencing=False,
                        options={"monitoring_interval": 60}) as it:
        it.start_monitors()
        before = {name: wait_inside(it, name) for name in it.cluster.names}
        it.cluster.programs["corosync h3"].kill()
        # An unchanged check-in would otherwise take an interval.
        wait_until(lambda: len(outside(it, "h3", before["h3"])) >= HURRIED // 2, 30,
                   "the repeated check-ins of h3")
        it.wait_idle(QUIET_S)
        sent = outside(it, "h3", before["h3"])
        assert len(sent) <= HURRIED + 4 and {one["interval"] for one in sent} == {15}
        assert len({one["counter"] for one in sent}) <= 3  # the API stores only these
        assert not outside(it, "h1", before["h1"])


@pytest.mark.full
@pytest.mark.parametrize("names, standing", [(("h1", "h2", "h3"), "outside"),
                                             (("h1", "h2"), "inside")],
                         ids=["without quorum", "both halves keep the quorum"])
def test_a_monitor_whose_corosync_is_cut_off_checks_in_again_and_again(names, standing):
    with HostMonitoring(names, pacemaker=False, options={"monitoring_interval": 60}) as it:
        it.start_monitors()
        wait_inside(it, "h2")
        it.wait_idle(2 * QUIET_S)  # the start of the cluster may have hurried it
        before, count = len(it.check_ins("h2")), it.log("h2").count("1 members")
        it.cluster.block_corosync("h2")
        wait_until(lambda: len(it.check_ins("h2")) - before >= HURRIED // 2, 45,
                   "the repeated check-ins of h2")
        # It has begun before it knew the result, which the others might have known first.
        assert it.check_ins("h2")[before]["cluster"] == it.check_ins("h2")[before - 1]["cluster"]
        it.wait_log("h2", "1 members", count + 1)
        it.wait_idle(2)
        assert it.check_ins("h2")[-1]["corosync"] == standing
        it.cluster.block_corosync("h2", False)
        wait_inside(it, "h2")
