# SPDX-License-Identifier: Apache-2.0
"""The crash matrix: each operation of an owner or of Nova, the moments at which QEMU is killed, and
the service that restarts at that moment. matrix.py runs the cases; test_matrix.py reports them.

A case is named OPERATION-MOMENT or OPERATION-MOMENT-SERVICE, such as resize-after-libvirtd.
"""
import contextlib
import re
import signal
import time
import typing

from kit.host import wait_until
from kit.real_chain.chain import BIGGER_FLAVOR_ID, LIMIT_S
from kit.real_chain.chain_instance import OFF, RUNNING, Instance, Outcome

SERVICES = ("libvirtd", "nova-compute")
# When QEMU dies at the moment "starting", Nova waits for it for ever. A reboot holds the lock of
# the instance meanwhile, so no request to Nova helps: nova-compute has to be restarted.
STUCK_FOR_GOOD = ("soft_reboot", "hard_reboot")
REFUSAL_S = 30
POWER_SYNC_S = 660  # Nova's sync_power_state_interval, and a minute
RETRY_S = 120  # between two attempts of an evacuation
STUCK_TASK_S = 240  # the engine gives a task of Nova some minutes before it takes it for stuck


class Faults(typing.Protocol):
    """What matrix.py provides for one case."""

    def crash(self, host: str, then: typing.Callable[[], object] | None = None) -> None:
        """Kills the QEMU on `host`, while the service of the case is down, if it has one. `then`
        runs before the monitor can report the crash, and before the service is back."""

    def outage(self, host: str) -> typing.ContextManager[None]:
        """The service of the case, if it has one, is down inside this block."""

    def frozen(self, host: str, program: str) -> typing.ContextManager[None]:
        """A program of a host makes no progress inside this block."""

    def wait_for_others(self) -> None:
        """Returns when all cases that share a power cut are ready for it."""

    def cut_power(self) -> None:
        """Cuts the power of the instance's host."""


class Operation(typing.NamedTuple):
    """Something that is done to a running instance."""
    request: typing.Callable[[Instance, Faults], object]
    moments: tuple[str, ...]
    prepare: typing.Callable[[Instance], None] | None = None
    follow_up: typing.Callable[[Instance], None] | None = None  # after the crash
    ends_in: str = "active"  # vm_state, when nothing disturbs it
    stopping_task: str | None = None  # task_state while Nova waits for the guest to shut down
    outcome: Outcome = RUNNING
    moves: bool = False  # involves other hosts


def action(name: str, values: dict | None = None,
           as_admin: bool = False) -> typing.Callable[[Instance, Faults], object]:
    """A request to Nova."""
    return lambda instance, _: instance.request(name, values, as_admin)


def complete_stop(instance: Instance) -> None:
    """Nova drops a stop while libvirtd is down, and shows the dead instance as active for up to ten
    minutes. The engine must leave it off all the same; then its owner repeats the request."""
    instance.wait_record("without a task", lambda now: now.task_state is None)
    if instance.record.vm_state != "stopped":
        wait_until(lambda: {each.status for each in instance.notifications()} - {"ignored"}
                   == {"finished"}, LIMIT_S, "the engine's decision", 0.2)
        assert not instance.qemus(), "it was started against its owner's wish"
        # 409 if nova-compute has noticed by now.
        instance.chain.owner.call("POST", f"/servers/{instance.id}/action", {"os-stop": None})
    instance.wait_idle("stopped")


def start_again(instance: Instance) -> None:
    """The owner starts it once the stop is complete."""
    complete_stop(instance)
    instance.request("os-start")


def resize(instance: Instance) -> None:
    """The owner resizes it, and has not confirmed that yet."""
    instance.request("resize", {"flavorRef": BIGGER_FLAVOR_ID})
    instance.wait_idle("resized")


def rebuild(instance: Instance, _: Faults) -> None:
    """The owner rebuilds it from the same image."""
    instance.request("rebuild", {"imageRef": instance.chain.image})


def crash_and_recover(instance: Instance, _: Faults) -> None:
    """The crash whose recovery is the operation."""
    instance.kill_qemu()


def power_off_once_running(instance: Instance) -> None:
    """The guest powers itself off, whether or not the engine is done with an earlier crash."""
    instance.wait_idle("active")
    count = instance.disk.count()
    wait_until(lambda: instance.disk.count() > count, LIMIT_S, "the guest to count", 0.1)
    # If the reboot has failed, this is the engine's start, which nova-compute has yet to see run.
    instance.wait_idle("active")
    instance.power_off_from_inside()


HARD_REBOOT = action("reboot", {"type": "HARD"})
OPERATIONS = {
    "recovery": Operation(crash_and_recover, ("starting", "finishing", "after")),
    "start": Operation(action("os-start"), ("starting", "finishing", "after"),
                       prepare=Instance.stop),
    "stop": Operation(action("os-stop"), ("before", "stopping"), stopping_task="powering-off",
                      follow_up=complete_stop, outcome=OFF),
    "stop_and_start": Operation(action("os-stop"), ("before",), follow_up=start_again),
    "soft_reboot": Operation(action("reboot", {"type": "SOFT"}),
                             ("before", "stopping", "starting", "finishing", "after"),
                             stopping_task="reboot_started"),
    "hard_reboot": Operation(HARD_REBOOT, ("before", "starting", "finishing", "after")),
    "live_migration": Operation(
        action("os-migrateLive", {"host": None, "block_migration": "auto"}, as_admin=True),
        ("before", "source", "target", "after"), moves=True),
    "resize": Operation(action("resize", {"flavorRef": BIGGER_FLAVOR_ID}),
                        ("before", "stopping", "starting", "finishing", "after"),
                        ends_in="resized", stopping_task="resize_migrating", moves=True),
    "confirm_resize": Operation(action("confirmResize"), ("before", "requested", "after"),
                                prepare=resize, moves=True),
    "snapshot": Operation(action("createImage", {"name": "snapshot"}),
                          ("before", "copying", "after")),
    "rebuild": Operation(rebuild, ("before", "stopping", "starting", "finishing", "after"),
                         stopping_task="rebuilding"),
    "evacuation": Operation(lambda _, faults: faults.cut_power(),
                            ("reported", "starting", "finishing", "after"), moves=True),
    "idle": Operation(lambda *_: None, ("requested", "refused")),
    "reboot_and_power_off": Operation(HARD_REBOOT, ("before",), follow_up=power_off_once_running,
                                      outcome=OFF),
}


# -- The moments. Each requests the operation and crashes the instance at its point.

def before(instance: Instance, operation: Operation, faults: Faults) -> None:
    """Nova accepts the request for an instance that is dead, which nobody has noticed yet."""
    # nova-compute may still be handling libvirt's events of the last start. It would find the
    # crash then, and stop the instance ahead of the request.
    instance.settle(RUNNING)
    faults.crash(instance.record.host, then=lambda: operation.request(instance, faults))


def reported(instance: Instance, operation: Operation, faults: Faults) -> None:
    """The operation begins when the crash has just been reported. Any later, and the engine's
    start could be left in RabbitMQ for the dead host, which needs an operator."""
    faults.wait_for_others()
    faults.crash(instance.record.host)
    wait_until(instance.notifications, LIMIT_S, "the notification")
    operation.request(instance, faults)


def requested(instance: Instance, operation: Operation, faults: Faults) -> None:
    """Nova has just accepted the request."""
    operation.request(instance, faults)
    faults.crash(instance.record.host)


def refused(instance: Instance, _operation: Operation, faults: Faults) -> None:
    """libvirtd stays down until Nova has accepted the engine's request and failed it. On an old
    kernel the monitor needs libvirtd to tell a crash, so that request may never come."""
    with faults.outage(instance.record.host):
        instance.kill_qemu()
        deadline = time.monotonic() + REFUSAL_S
        while (instance.id not in instance.chain.timeline.with_failed_action
               and time.monotonic() < deadline):
            time.sleep(0.1)


def stopping(instance: Instance, operation: Operation, faults: Faults) -> None:
    """Nova waits for the guest to shut down. QEMU is frozen, so that the guest cannot be first."""
    host = instance.record.host
    instance.freeze_qemu()
    operation.request(instance, faults)
    instance.wait_record("stopping", lambda now: now.task_state == operation.stopping_task)
    time.sleep(1)
    faults.crash(host)


def starting(instance: Instance, operation: Operation, faults: Faults) -> None:
    """libvirt has started the new QEMU, which dies before nova-compute has seen it run. Nova then
    waits for it without a time limit, and its task does not end."""
    began, old = time.time(), set(instance.qemus())
    operation.request(instance, faults)
    (host, _), = wait_until(lambda: set(instance.qemus()) - old, LIMIT_S, "the new QEMU", 0.03)
    with faults.frozen(host, "nova-compute"):
        instance.wait_event("started", began)
        faults.crash(host)
        wait_until(lambda: instance.chain.cluster[host].virsh("domstate", instance.id) != "running",
                   LIMIT_S, "libvirt to notice the crash", 0.1)


def finishing(instance: Instance, operation: Operation, faults: Faults) -> None:
    """nova-compute has just seen the new QEMU run, and is about to end its task."""
    logs = {name: host.dir / "log" / "nova-compute.log"
            for name, host in instance.chain.hosts.items()}
    ends = {name: log.stat().st_size for name, log in logs.items()}
    success = re.compile(rf"{instance.id}\] Instance (rebooted|running|spawned) successfully")

    def host_with_success() -> str | None:
        for name, log in logs.items():
            with open(log, "rb") as lines:
                lines.seek(ends[name])
                if success.search(lines.read().decode(errors="replace")):
                    return name
        return None

    operation.request(instance, faults)
    faults.crash(wait_until(host_with_success, LIMIT_S, "nova-compute to log its success", 0.03))


def copying(instance: Instance, operation: Operation, faults: Faults) -> None:
    """The disk is being copied for a snapshot."""
    operation.request(instance, faults)
    instance.wait_record("copied", lambda now: now.task_state not in ("image_snapshot_pending",
                                                                      "image_snapshot"))
    faults.crash(instance.record.host)


def migrate_slowly(instance: Instance, operation: Operation, faults: Faults) -> str:
    """Returns the target of a live migration once memory is being sent, at 1 MiB/s."""
    began = time.time()
    instance.virsh("migrate-setspeed", "1")
    operation.request(instance, faults)
    host = instance.wait_event("started migrated", began).host
    wait_until(lambda: "Memory processed" in instance.virsh("domjobinfo"), LIMIT_S,
               "the migration to send memory", 0.2)
    return host


def source(instance: Instance, operation: Operation, faults: Faults) -> None:
    """The QEMU that sends its memory dies."""
    migrate_slowly(instance, operation, faults)
    faults.crash(instance.first_host)


def target(instance: Instance, operation: Operation, faults: Faults) -> None:
    """The QEMU that receives the memory dies."""
    host = migrate_slowly(instance, operation, faults)
    with faults.outage(host):
        # When its libvirtd dies, the migration is aborted and that QEMU may exit first.
        for pid in instance.chain.hosts[host].qemus(instance.id):
            instance.note(f"TEST kills QEMU on {host}")
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                instance.chain.hosts[host].signal(pid, signal.SIGKILL)


def after(instance: Instance, operation: Operation, faults: Faults) -> None:
    """The operation is complete, and the guest runs."""
    began = time.time()
    operation.request(instance, faults)
    if operation in (OPERATIONS["recovery"], OPERATIONS["evacuation"]):
        instance.wait_event("started", began)  # until then Nova's record may not show any task
    instance.wait_idle(operation.ends_in)
    instance.wait_running()
    faults.crash(instance.record.host)


MOMENTS = {moment.__name__: moment for moment in (
    before, reported, requested, refused, stopping, starting, finishing, copying, source, target,
    after)}


class Case(typing.NamedTuple):
    """One cell of the matrix."""
    operation: str
    moment: str
    service: str | None = None

    @property
    def name(self) -> str:
        """The id of its test."""
        return "-".join(filter(None, self))

    @property
    def can_wait(self) -> bool:
        """Whether its crash may be delayed until other cases are ready for theirs."""
        return self.moment in ("before", "after") or self.operation == "idle"

    @property
    def is_possible(self) -> bool:
        """Whether the case can be played and recovered."""
        if self.moment == "reported":
            return self.service is None  # the services of a host without power do not restart
        if self.moment == "refused":
            return self.service == "libvirtd"
        if self.moment == "starting" and self.operation in STUCK_FOR_GOOD:
            return self.service == "nova-compute"
        if self.operation == "reboot_and_power_off" and self.service == "nova-compute":
            return False  # the restarted service reboots twice, and fails once; see limits.md
        # libvirtd would be back before the frozen nova-compute could miss it.
        return (self.moment, self.service) != ("starting", "libvirtd")

    @property
    def extra_s(self) -> float:
        """Time for the waits of the engine or of Nova that this case must sit out."""
        if self.operation in ("rebuild", "resize") and self[1:] == ("before", "nova-compute"):
            # The request can collide with the engine's start. The instance runs then, but Nova
            # corrects its power state only when it compares the states next time.
            return POWER_SYNC_S
        if self == ("evacuation", "finishing", "libvirtd"):
            # The target can keep the domain, and refuse the second attempt. The third avoids it.
            return RETRY_S
        is_stuck = (self.moment in ("starting", "copying") or self.service == "nova-compute"
                    or (self.operation, self.moment) == ("soft_reboot", "before"))
        return STUCK_TASK_S if is_stuck else 0

    def play(self, instance: Instance, faults: Faults) -> Outcome:
        """Does everything to the instance, and returns how it must end up."""
        operation = OPERATIONS[self.operation]
        if operation.prepare is not None:
            operation.prepare(instance)
        MOMENTS[self.moment](instance, operation, faults)
        if operation.follow_up is not None:
            operation.follow_up(instance)
        return operation.outcome


CASES = [case for service in (None, *SERVICES) for name, operation in OPERATIONS.items()
         for moment in operation.moments if (case := Case(name, moment, service)).is_possible]

# What `make check` runs: a first crash, and the kinds of fault that have left instances down or
# started them against their owner's wish.
ESSENTIAL = {
    Case("idle", "requested"),
    Case("recovery", "after"),
    Case("start", "after"),
    Case("live_migration", "source"),
    Case("live_migration", "after"),
    Case("stop", "before"),
    Case("reboot_and_power_off", "before"),
}
