# SPDX-License-Identifier: Apache-2.0
"""The reader of the messages objects to those that are late or untrue, and to no others."""
import pytest

from kit.long_lived.reader import NOT_RUNNING, Reader

DOWN = {"u1": ("vm1", "cmp1"), "u2": ("vm2", "cmp2")}


def message(event, hosts, down=0, level="warning", lines=()):
    return {"event": f"incident_{event}", "hosts": hosts, "level": level, "summary": event,
            "needs_operator": level == "problem", "lines": list(lines),
            "counts": dict.fromkeys(NOT_RUNNING, 0) | {"down": down, "hosts_not_counted": 0}}


@pytest.mark.parametrize("hosts, down, untold", [
    (["cmp1", "cmp2"], 2, 0), (["cmp1"], 1, 1), (["cmp1", "cmp2"], 1, 2), (["cmp3"], 2, 2)])
def test_each_instance_has_to_be_counted(hosts, down, untold):
    reader = Reader()
    reader.note_truth(0, DOWN)
    reader.note_knowledge(1, {"cmp1", "cmp2"}, set())
    reader.read(10, message("began", hosts, down))
    reader.note_truth(30, DOWN)
    assert len(reader.faults) == untold


def test_a_later_failure_may_wait_for_two_minutes():
    reader = Reader()
    reader.read(0, message("began", ["cmp3"], 1))
    reader.note_truth(10, DOWN)
    reader.note_knowledge(10, {"cmp1"}, set())
    reader.note_truth(130, DOWN)
    assert not reader.faults
    reader.note_truth(150, DOWN)
    assert len(reader.faults) == 1


@pytest.mark.parametrize("line, untold", [
    ("The power-off is due at 2027-01-04 23:12 UTC.", 0), ("cmp1 is isolated.", 1)])
def test_an_announced_power_off_needs_no_further_message(line, untold):
    reader, call = Reader(), message("needs_operator", ["cmp1"], level="problem", lines=[line])
    call["counts"]["unreachable"] = 1
    reader.read(0, call)
    reader.note_truth(300, {"u1": DOWN["u1"]})
    reader.note_knowledge(300, {"cmp1"}, set())
    reader.note_truth(330, {"u1": DOWN["u1"]})
    assert len(reader.faults) == untold


@pytest.mark.parametrize("began, n_faults", [(0, 1), (40, 0)])
def test_an_all_clear_covers_what_has_failed_together(began, n_faults):
    reader = Reader()
    reader.note_truth(0, {"u1": DOWN["u1"]})
    reader.note_truth(began, DOWN)
    reader.note_truth(50, {"u2": DOWN["u2"]})
    reader.read(60, message("ended", ["cmp1"], level="info"))
    assert len(reader.faults) == n_faults


def test_planned_work_is_no_problem():
    reader = Reader()
    reader.planned.add("cmp1")
    reader.read(0, message("began", ["cmp2"], 1, "problem"))
    assert not reader.faults
    reader.read(1, message("began", ["cmp1"], 1, "problem"))
    assert len(reader.faults) == 1
