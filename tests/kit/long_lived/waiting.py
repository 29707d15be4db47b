# SPDX-License-Identifier: Apache-2.0
"""An instance that waits for ever, so that each event happens while an incident is open."""
from kit.long_lived.cloud import HOST_MIB
from kit.long_lived.scene import CHECK_IN_S, Scene
from kit.long_lived.site import RACKS, Waiting


def leave_instance_waiting(scene: Scene) -> None:
    """A further host dies with an instance that fits nowhere else, and is never repaired."""
    site, cloud = scene.site, scene.cloud
    machine = scene.runbook.add(RACKS[0])
    scene.judge.after_repair()
    cloud.hosts[machine.name].memory = 12 * HOST_MIB
    large = cloud.create(machine, 8 * HOST_MIB)
    scene.judge.let_pass(CHECK_IN_S)
    machine.cut_power()
    scene.wait_for_state(machine, "evacuating")
    scene.judge.wait_for_call(machine)

    # From here on, the events and the repairs leave both alone.
    site.waiting = Waiting(large, machine.name)
    cloud.wanted.remove(large)
    site.hosts.remove(machine)
    site.retired.append(machine)
    site.deploy([])  # a dead member must not cost the cluster its quorum in later events
    scene.judge.after_repair()
