# SPDX-License-Identifier: Apache-2.0
"""A network fails, while the hosts and their instances keep running."""
import typing

from kit.long_lived.judge import Fault
from kit.long_lived.machine import ComputeHost
from kit.long_lived.modes import ENGINE_FENCES, Mode
from kit.long_lived.scene import Scene, event

RESTART_S = 90


def restart(scene: Scene, hosts: list[ComputeHost], gap_s: float = 0) -> None:
    """The ports of these hosts go down together, and return in this order."""
    for machine in hosts:
        machine.connect(False)
    scene.judge.let_pass(RESTART_S)
    for machine in hosts:
        machine.connect(True)
        scene.judge.let_pass(gap_s)


def outside_quorum(scene: Scene, hosts: list[ComputeHost]) -> typing.ContextManager[None]:
    """docs/install/openstack-ansible.md admits that Pacemaker fences the hosts that are outside a
    partition with quorum. The engine has to wait for them."""
    return scene.judge.admitting(hosts if scene.site.mode is Mode.PACEMAKER else [])


@event(hosts=4, in_each_mode=True)
def switches_restart(scene: Scene) -> None:
    """The switches of all racks restart, and their ports return 5 to 8 s apart."""
    hosts = scene.working_hosts()
    scene.dice.shuffle(hosts)
    quorum = len(scene.site.hosts) // 2 + 1
    with outside_quorum(scene, hosts[quorum:]):
        restart(scene, hosts, scene.dice.uniform(5, 8))
        scene.judge.after_event()


@event(hosts=3, in_each_mode=True)
def rack_switch_restarts(scene: Scene) -> None:
    """The switch of one rack is down for 90 s."""
    hosts = scene.rack()
    with outside_quorum(scene, hosts):
        restart(scene, hosts)
        scene.judge.after_event()


@event(hosts=3, modes=(Mode.PACEMAKER,))
def rack_switch_is_updated(scene: Scene) -> None:
    """The operator restarts the switch of a rack, with the precautions of the runbook."""
    with scene.runbook.paused():
        restart(scene, scene.rack())


@event(hosts=1)
def cable_breaks(scene: Scene) -> None:
    """One host loses its network until the repair."""
    machine = scene.host()
    # docs/install/openstack-ansible.md: in each mode, a host that is cut off alone is fenced.
    with scene.judge.admitting([machine]):
        machine.connect(False)
        scene.wait_for_state(machine, "down")


@event(hosts=1, needs_green=True)
def uplink_breaks(scene: Scene) -> None:
    """The instances of one host lose their network, and it is drained until the repair."""
    machine = scene.host()
    machine.connect_uplink(False)

    def offers() -> list[str]:
        return [action["command"] for finding in scene.site.shown(machine)["findings"]
                if finding["name"] == "uplink_dead" for action in finding["actions"]]

    scene.judge.wait("the offer of a drain", lambda: offers() == ["host drain"])
    scene.judge.wait("Nova to avoid the host", lambda: not scene.cloud.hosts[machine.name].enabled)
    scene.site.manage(f"host drain {machine.name}")
    machine.connect_uplink(True)
    scene.judge.wait("the repair to be seen",
                     lambda: not scene.site.shown(machine)["uplink"]["dead"])
    scene.runbook.take_back(machine)


@event(hosts=1, modes=ENGINE_FENCES, in_each_mode=True)
def running_host_is_confirmed_off(scene: Scene) -> None:
    """During work on the network, an operator takes an unreachable host for dead."""
    machine = scene.host()
    with scene.runbook.paused():
        machine.connect(False)
        scene.wait_for_state(machine, "suspect", "fencing")
        scene.judge.let_pass(40)  # until its last heartbeat is no reason for a refusal any more
        done = scene.site.manage(f"host confirm-off {machine.name} --yes", check=False)
        if done.returncode == 0:
            raise Fault(f"confirm-off was accepted for {machine.name}, whose BMC says \"on\"")
        if "has power" not in done.stderr:
            raise Fault(f"confirm-off was refused for another reason than the BMC: {done.stderr}")
        machine.connect(True)
