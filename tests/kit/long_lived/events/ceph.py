# SPDX-License-Identifier: Apache-2.0
"""What the recommended set-up does differently: the storage heartbeat tells whether a missing host
still works, Ceph fences where no BMC answers, and no local disk is given up."""
import time

from kit.long_lived import network
from kit.long_lived.events.switches import LONG_OUTAGE_S
from kit.long_lived.hypervisor import Disk
from kit.long_lived.judge import Fault
from kit.long_lived.machine import ComputeHost
from kit.long_lived.messages import Messages
from kit.long_lived.modes import WITH_CEPH
from kit.long_lived.scene import CHECK_IN_S, Scene, event

OUTAGE_S = 120  # twice as long as the engine takes to fence a silent host


def wait_for_isolation(scene: Scene, machine: ComputeHost) -> None:
    """The views have to say that a host still works, and the operator has to be called."""
    scene.judge.wait(f"{machine.name} to be shown as isolated",
                     lambda: scene.site.shown(machine)["isolated"])
    scene.judge.wait_for_call(machine)


def pull_power_cords(scene: Scene, *hosts: ComputeHost) -> None:
    """Their BMCs go off with them."""
    scene.judge.let_pass(CHECK_IN_S)  # the blocklist covers the disks that a monitor has reported
    for machine in hosts:
        machine.connect_bmc(False)
        machine.cut_power()


def wait_for_blocklist(scene: Scene, *hosts: ComputeHost) -> None:
    """Their instances have to come back without an operator, and Ceph has to refuse the hosts."""
    scene.judge.after_event()
    for machine in hosts:
        if not (machine.is_blocked
                and scene.storage.ceph.blocks(network.storage_address(machine.number))):
            raise Fault(f"{machine.name} was evacuated, but is not on the blocklist")


@event(hosts=1, modes=WITH_CEPH)
def management_cable_is_pulled(scene: Scene) -> None:
    """One host loses its management network for some minutes, and its instances go on."""
    machine = scene.host()
    machine.connect(False)
    wait_for_isolation(scene, machine)
    scene.judge.let_pass(OUTAGE_S)
    machine.connect(True)


@event(modes=WITH_CEPH, needs_green=True)
def management_switch_fails(scene: Scene) -> None:
    """All hosts lose their management network for longer than storm_window, and Ceph stalls."""
    hosts, end = scene.working_hosts(), time.monotonic() + LONG_OUTAGE_S
    messages = Messages(scene.site)
    for machine in hosts:
        machine.connect(False)
    # docs/reference/host-recovery.md: while no host is heard, none has to count as missing.
    scene.judge.wait("a message that no monitor checks in", lambda: any(
        "no_check_ins" in one["summary"] for one in messages.sent()))
    with scene.storage.ceph.stalled():
        scene.judge.let_pass(OUTAGE_S)
    scene.judge.let_pass(max(end - time.monotonic(), OUTAGE_S))
    for machine in hosts:
        machine.connect(True)


@event(hosts=1, modes=WITH_CEPH)
def isolated_host_freezes(scene: Scene) -> None:
    """A host has lost its management network, and hangs before that is repaired."""
    machine = scene.host()
    machine.connect(False)
    wait_for_isolation(scene, machine)
    machine.freeze()


@event(hosts=1, modes=WITH_CEPH)
def power_cords_are_pulled(scene: Scene) -> None:
    """A host goes off together with its BMC, and is evacuated without an operator."""
    machine, messages = scene.host(), Messages(scene.site)
    scene.cloud.create(machine, disk=Disk.RBD_IMAGE)
    pull_power_cords(scene, machine)
    wait_for_blocklist(scene, machine)
    for line in (line for one in messages.sent() for line in one.get("lines", [])):
        if "local disk" in line:
            raise Fault(f"all disks are in Ceph, but a message says: {line}")


@event(hosts=3, modes=WITH_CEPH)
def power_feed_of_rack_fails(scene: Scene) -> None:
    """The hosts of a rack go off together with their BMCs."""
    hosts = scene.rack()
    scene.cloud.dead_targets.clear()
    pull_power_cords(scene, *hosts)
    wait_for_blocklist(scene, *hosts)
    if scene.cloud.dead_targets:
        raise Fault("\n".join(scene.cloud.dead_targets))


@event(hosts=1, modes=WITH_CEPH, needs_green=True)
def blocked_host_returns(scene: Scene) -> None:
    """A running host loses both networks and its BMC. It is evacuated, and then they return."""
    machine = scene.host()
    scene.judge.let_pass(CHECK_IN_S)

    def connect(is_connected: bool) -> None:
        machine.connect_bmc(is_connected)
        machine.connect_storage(is_connected)
        machine.connect(is_connected)

    # docs/install/ceph.md: it is blocked, and powered off when it comes back without a boot.
    with scene.judge.admitting([machine, machine]):
        connect(False)
        scene.wait_until_evacuated(machine)
        wait_for_blocklist(scene, machine)
        connect(True)
        scene.judge.wait("the old copies to end", lambda: not machine.hypervisor.running)
        scene.judge.let_pass(CHECK_IN_S)


@event(hosts=1, modes=WITH_CEPH, needs_green=True)
def control_plane_is_cut_off(scene: Scene) -> None:
    """The engines lose Ceph and six hosts for longer than storm_window. One of those freezes."""
    frozen, *others = hosts = scene.dice.sample(scene.working_hosts(), 6)
    for control in scene.site.controls:
        control.connect_storage(False)
    for machine in hosts:
        machine.connect(False)
    scene.judge.let_pass(LONG_OUTAGE_S)
    scene.judge.wait_for_call(frozen)
    frozen.freeze()
    for machine in [*others, frozen]:
        machine.connect(True)
    scene.judge.let_pass(OUTAGE_S)
    if not frozen.has_power or frozen.is_healthy:
        raise Fault(f"{frozen.name} went missing with most hosts, and was fenced without a release")
    scene.judge.wait_for_call(frozen)
    scene.site.manage(f"recovery release {frozen.name}")
    scene.judge.wait("the evacuation", lambda: not scene.cloud.down())
    for control in scene.site.controls:
        control.connect_storage(True)


@event(hosts=1, modes=WITH_CEPH, needs_green=True)
def local_disk_outlasts_failures(scene: Scene) -> None:
    """The host of an instance with a local disk freezes, and later loses its power cords."""
    cloud, machine = scene.cloud, scene.host()
    local = cloud.create(machine, disk=Disk.LOCAL)
    scene.judge.left_in_place[local] = machine.name
    scene.judge.let_pass(CHECK_IN_S)
    machine.freeze()
    scene.judge.after_event()  # the engine has to power the host on
    scene.runbook.take_back(machine)
    scene.judge.after_event()
    pull_power_cords(scene, machine)
    scene.judge.wait("only that instance to stay down", lambda: cloud.down() == {local})
    scene.judge.check_views()
    scene.judge.wait_for_call(machine)  # the engine has failed to power the host on
    machine.connect_bmc(True)
    scene.runbook.start(machine)
    scene.judge.after_event()
    del scene.judge.left_in_place[local]
    cloud.delete(local)
