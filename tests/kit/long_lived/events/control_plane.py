# SPDX-License-Identifier: Apache-2.0
"""The services fail on which masakari-c depends."""
from kit.long_lived.modes import WITHOUT_CLUSTER
from kit.long_lived.scene import Scene, event


def kill_control_host(scene: Scene) -> None:
    """Cuts the power of one, unless an earlier event has left only one."""
    if all(control.is_running for control in scene.site.controls):
        scene.dice.choice(scene.site.controls).cut_power()


@event(hosts=1)
def control_host_dies(scene: Scene) -> None:
    """An API, an engine and a nova-conductor die during an evacuation."""
    machine = scene.host()
    machine.cut_power()
    scene.wait_for_state(machine, "evacuating", "down", "returning")
    kill_control_host(scene)


@event(hosts=1, modes=WITHOUT_CLUSTER)
def host_freezes_with_conductor(scene: Scene) -> None:
    """A host freezes just when a control host with a nova-conductor dies."""
    kill_control_host(scene)
    scene.host().freeze()


@event(hosts=1, modes=WITHOUT_CLUSTER)
def host_freezes_without_nova_api(scene: Scene) -> None:
    """A host freezes at the start of two minutes without nova-api."""
    scene.cloud.outages = {"nova-api"}
    scene.host().freeze()
    scene.judge.let_pass(120)
    scene.cloud.outages = set()


@event()
def database_crashes(scene: Scene) -> None:
    """MariaDB is down for 70 s, and an instance crashes meanwhile."""
    scene.site.database.kill()
    scene.cloud.crash(scene.instance())
    scene.judge.let_pass(70)
    scene.site.database.start()


@event()
def rabbitmq_is_down(scene: Scene) -> None:
    """No service of Nova reports for 90 s, so that Nova shows all hosts as down."""
    scene.cloud.outages = {"rabbitmq"}
    scene.judge.let_pass(90)
    scene.cloud.outages = set()
    scene.judge.wait("nova-compute to reconnect",
                     lambda: all(map(scene.cloud.hears, scene.working_hosts())))


@event(hosts=1, modes=WITHOUT_CLUSTER)
def host_freezes_without_rabbitmq(scene: Scene) -> None:
    """A host freezes two minutes into an outage of RabbitMQ, which lasts another minute."""
    machine = scene.host()
    scene.cloud.outages = {"rabbitmq"}
    scene.judge.let_pass(120)
    machine.freeze()
    scene.judge.let_pass(60)
    scene.cloud.outages = set()


@event()
def openstack_is_upgraded(scene: Scene) -> None:
    """Keystone and nova-api are down for a minute, and an instance crashes meanwhile."""
    scene.cloud.outages = {"keystone", "nova-api"}
    scene.cloud.crash(scene.instance())
    scene.judge.let_pass(60)
    scene.cloud.outages = set()
