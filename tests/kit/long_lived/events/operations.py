# SPDX-License-Identifier: Apache-2.0
"""What operators do in a year."""
from kit.long_lived.modes import Mode
from kit.long_lived.scene import Scene, event

SERVICE_S = 360  # longer than absence_wait and an evacuation


@event(hosts=1, needs_green=True, in_each_mode=True)
def host_is_serviced(scene: Scene) -> None:
    """A host is disabled, emptied and shut down with Nova alone. A stopped instance stays on it."""
    cloud, machine = scene.cloud, scene.host()
    cloud.set_service(machine, status="disabled", disabled_reason="new memory")
    stopped = scene.instance(machine)
    cloud.stop_instance(stopped)
    for instance in list(machine.hypervisor.running):
        cloud.migrate(instance)
    scene.judge.wait("the migrations", lambda: not machine.hypervisor.running)
    scene.judge.left_in_place[stopped] = machine.name
    scene.judge.reader.planned.add(machine.name)
    machine.shut_down()

    def finish() -> None:
        scene.site.record("hosts")
        scene.runbook.start(machine)
        cloud.set_service(machine, status="enabled")
        cloud.start_instance(stopped)
        del scene.judge.left_in_place[stopped]
        scene.judge.reader.planned.remove(machine.name)

    scene.runbook.finish_later(SERVICE_S, finish)


@event(hosts=1)
def host_is_rebooted(scene: Scene) -> None:
    """A host is drained, rebooted and taken back."""
    machine = scene.host()
    with scene.judge.planned_work(machine):
        scene.site.manage(f"host drain {machine.name}")
        machine.shut_down()
        scene.runbook.start(machine)
        scene.runbook.take_back(machine)


@event(hosts=1, in_each_mode=True)
def host_is_rebooted_on_maintenance(scene: Scene) -> None:
    """A host is rebooted with its instances, as the runbook says, and is off for two minutes."""
    machine = scene.host()
    scene.judge.let_pass(20)  # until its monitor has listed them
    with scene.judge.planned_work(machine):
        scene.runbook.reboot(machine, off_s=120)
        scene.judge.after_event()


@event(hosts=1, modes=(Mode.COROSYNC, Mode.PACEMAKER), in_each_mode=True)
def corosync_is_updated(scene: Scene) -> None:
    """A package update restarts Corosync on each host in turn, without a maintenance."""
    for machine in scene.working_hosts():
        # Pacemaker's unit requires that of Corosync, so systemd restarts both.
        services = [name for name in ("corosync", "pacemakerd") if name in machine.services]
        scene.site.timeline.note(f"Corosync restarts on {machine.name}")
        machine.stop(*reversed(services))
        scene.judge.let_pass(scene.dice.uniform(1, 8))
        machine.start(*services)
        scene.runbook.wait_for_cluster()
        scene.judge.let_pass(5)


@event(hosts=1)
def host_is_reinstalled(scene: Scene) -> None:
    """A host is drained, and comes back with an empty disk and a new machine ID."""
    machine = scene.host()
    with scene.judge.planned_work(machine):
        scene.site.manage(f"host drain {machine.name} --move-stopped")
        machine.shut_down()
        machine.wipe_disk()
        scene.runbook.start(machine)
        scene.runbook.take_back(machine)


@event(needs_green=True)
def host_is_replaced(scene: Scene) -> None:
    """A host is retired, and one with a new name takes its place in the rack."""
    # The old rack stays as it is, for pattern_is_shifted_on_old_bmcs.
    machine = scene.host([one for one in scene.working_hosts() if one.bmc_has_uuid])
    with scene.judge.planned_work(machine):
        scene.runbook.retire(machine)
    scene.cloud.create(scene.runbook.add(machine.switch))
    scene.judge.after_repair()  # the last step of "Add a host" is to check that it is protected
