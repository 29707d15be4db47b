# SPDX-License-Identifier: Apache-2.0
"""What happens to single instances."""
from kit.long_lived.modes import ENGINE_FENCES
from kit.long_lived.scene import Scene, event

# A host that froze sooner after a fencing would rightly put a BMC without a UUID under suspicion.
GUEST_BOOT_S = 40
SUSPICION_S = 600  # evacuation.md, "Guests that freeze their hosts"


@event(in_each_mode=True)
def instance_crashes(scene: Scene) -> None:
    """The QEMU process of an instance dies."""
    scene.cloud.crash(scene.instance())


@event(in_each_mode=True)
def owners_work(scene: Scene) -> None:
    """Owners create, stop and delete instances, and a guest powers itself off."""
    for action in (scene.cloud.stop_instance, scene.cloud.delete, scene.cloud.power_off_guest):
        machine = scene.host()
        action(scene.instance(machine))
        scene.cloud.create(machine)


@event(needs_green=True)
def many_instances_crash(scene: Scene) -> None:
    """The QEMU processes of 100 instances die within a minute."""
    hosts = scene.working_hosts()
    instances = [scene.cloud.create(hosts[number % len(hosts)], 1) for number in range(100)]
    scene.judge.after_event()
    for instance in instances:
        scene.cloud.crash(instance)
        scene.judge.let_pass(0.5)
    scene.judge.after_event()
    for instance in instances:
        scene.cloud.delete(instance)


@event(hosts=3, modes=ENGINE_FENCES, needs_green=True)
def guest_freezes_its_hosts(scene: Scene) -> None:
    """A guest freezes each host on which it starts, until the operator has removed the cause."""
    site, cloud = scene.site, scene.cloud
    guest = scene.instance()

    def waiting() -> set[str]:
        return {one["uuid"] for host in site.view("hosts")["hosts"] for one in host["down"]
                if "recovery retry" in one["reason"] and one["uuid"] in cloud.wanted}

    for _ in range(3):
        scene.judge.after_event()
        scene.judge.let_pass(GUEST_BOOT_S)
        machine = next(one for one in site.hosts if cloud.hosts_of(guest) == [one.name])
        machine.freeze()
        scene.wait_until_evacuated(machine)
    scene.judge.wait("the guest, and what has travelled with it, to wait for the operator",
                     lambda: guest in waiting() and cloud.down() == waiting())
    scene.judge.check_views()
    for instance in waiting():
        scene.runbook.answer_call(machine, instance)
    # If the next event froze one of their new hosts sooner, they would rightly wait again.
    scene.judge.let_pass(SUSPICION_S)
