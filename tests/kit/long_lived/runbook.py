# SPDX-License-Identifier: Apache-2.0
"""The operator, who does what docs/operate says and nothing else. Each method names its section."""
import contextlib
import functools
import subprocess
import time
import typing

from kit.long_lived.judge import Fault, Judge
from kit.long_lived.machine import ComputeHost
from kit.long_lived.modes import Mode
from kit.long_lived.site import CONTROL_SERVICES, Site

AFTER_CONFIRMATION_S = 180  # until a fencing that Pacemaker had begun is over


class Runbook:
    """A command that the manual prescribes has to succeed."""

    def __init__(self, site: Site, judge: Judge) -> None:
        self._site = site
        self._judge = judge
        self._unfinished: list[tuple[float, typing.Callable[[], None]]] = []

    def finish_later(self, seconds: float, finish: typing.Callable[[], None]) -> None:
        """Leaves the end of some work to the next repair, which waits until that time is over."""
        self._unfinished.append((time.monotonic() + seconds, finish))

    def repair(self) -> None:
        """Repairs all hardware, and follows runbooks.md, "A host has been repaired"."""
        while self._unfinished:
            due, finish = self._unfinished.pop()
            if (left := due - time.monotonic()) > 0:
                self._site.timeline.progress(f"  work on a host takes another {left:.0f} s")
                self._judge.let_pass(left)
            finish()
        for control in self._site.controls:
            if not control.is_healthy:
                control.power_on()
        for machine in self._site.hosts:
            if not machine.bmc_answers:
                machine.connect_bmc(True)
            if not machine.is_connected:
                machine.connect(True)
            if not machine.reaches_storage:
                machine.connect_storage(True)
        self.start(*self._site.hosts)
        for machine in self._site.hosts:
            if self._site.shown(machine)["state"] != "in_service":
                self.take_back(machine)

    def start(self, *machines: ComputeHost) -> None:
        """Presses the power button of those that are off, and waits until all have booted."""
        for machine in machines:
            if not machine.is_healthy:
                machine.power_on()
        self._judge.wait("the hosts to boot", lambda: all(
            machine.is_running and self._site.cloud.hears(machine) for machine in machines))

    def take_back(self, machine: ComputeHost) -> None:
        """`host return`, which says what is missing, and is then run again."""
        def refusal() -> list[str]:
            done = self._site.manage(f"host return {machine.name} --move-back", check=False)
            if "restart nova-compute on this one" in done.stderr:
                self._site.cloud.restart_compute(machine)
            if "take that one back first" in done.stdout:
                for other in self._site.hosts:
                    if self._site.shown(other)["state"] == "returning":
                        self._site.manage(f"host return {other.name}", check=False)
            return [(done.stderr or done.stdout).strip()] if done.returncode else []

        self._judge.insist("Does the runbook lead back to green?", refusal)

    def answer_call(self, machine: ComputeHost, instance: str | None = None) -> None:
        """Runs the first command that the last message offers for a host, or for its instance."""
        self._judge.wait_for_call(machine)
        subject = instance or machine.name
        command = self._judge.reader.first_command(machine.name, subject)
        if command is None:
            raise Fault(f"the call about {machine.name} offers no command for {subject}")
        if command.startswith("host confirm-off"):
            self.confirm_off(machine, command)
        else:
            self._site.manage(command)
        waiting = {instance} if instance else set(self._site.cloud.instances_on(machine))
        self._judge.wait(f"'{command}' to bring the instances back",
                         lambda: not waiting & self._site.cloud.down())

    def confirm_off(self, machine: ComputeHost, command: str | None = None) -> None:
        """runbooks.md, "Fencing failed"."""
        self._site.manage(f"{command or f'host confirm-off {machine.name}'} --yes")
        if self._site.mode is Mode.PACEMAKER:
            self._site.on_member(f"stonith_admin --confirm {machine.name}")
            self.finish_later(AFTER_CONFIRMATION_S, machine.power_on)

    def correct_suspect_device(self, failed: ComputeHost, victim: ComputeHost) -> None:
        """runbooks.md, "A fence device is suspect"."""
        failed.cut_power()
        self._site.write_devices()
        self.start(victim)
        self._judge.wait(f"{victim.name} to be back in service",
                         lambda: self._site.shown(victim)["state"] == "in_service")
        self._site.manage(f"recovery release {failed.name}")

        def is_evacuated() -> bool:
            return self._site.shown(failed)["state"] in ("down", "returning")

        def is_unverified() -> bool:
            return "is not verified" in (self._site.shown(failed)["reason"] or "")

        self._judge.wait(f"the engine to try the corrected device of {failed.name}",
                         lambda: is_evacuated() or is_unverified())
        if is_unverified():
            self.confirm_off(failed)
        self._judge.wait(f"{failed.name} to be evacuated", is_evacuated)

    @contextlib.contextmanager
    def paused(self) -> typing.Iterator[None]:
        """runbooks.md, "Planned work" and "If the network failed": around work on the network."""
        self._site.manage("recovery pause --for 2h")
        self._set_maintenance_mode("true")
        yield
        self.wait_for_cluster()
        self._wait_until_none_is_suspected()
        self._set_maintenance_mode("false")
        self._site.manage("recovery resume")

    def wait_for_cluster(self) -> None:
        """Waits until all running hosts are members, if there is a cluster."""
        if cluster := self._site.cluster:
            running = [machine for machine in self._site.hosts if machine.is_running]
            self._judge.wait("the hosts to rejoin their cluster",
                             lambda: cluster.count_members(running[0]) == len(running))

    def _set_maintenance_mode(self, value: str) -> None:
        if self._site.mode is Mode.PACEMAKER:
            self._site.on_member(f"crm_attribute --name maintenance-mode --update {value}")

    def _wait_until_none_is_suspected(self) -> None:
        running = {machine.name for machine in self._site.hosts if machine.is_running}
        self._judge.wait("the running hosts to leave the states suspect and fencing", lambda: all(
            shown["state"] not in ("suspect", "fencing")
            for shown in self._site.view("hosts")["hosts"] if shown["name"] in running))

    def reboot(self, machine: ComputeHost, off_s: float) -> None:
        """runbooks.md, "Planned work": a host is rebooted with its instances."""
        self._site.manage(f"host maintenance {machine.name} on")
        machine.shut_down()
        self._judge.let_pass(off_s)
        self.start(machine)
        self._site.manage(f"host maintenance {machine.name} off")

    def retire(self, machine: ComputeHost) -> None:
        """hosts.md, "Retire a host"."""
        self._site.manage(f"host drain {machine.name} --move-stopped")
        self._site.manage(f"host remove {machine.name}")
        machine.shut_down()
        self._site.manage(f"monitor forget {machine.name}")
        self._site.hosts.remove(machine)
        self._site.retired.append(machine)
        self._site.deploy([])
        self._site.cloud.delete_compute(machine)

    def add(self, rack: str) -> ComputeHost:
        """hosts.md, "Add a host"."""
        machine = self._site.add_host(rack)
        self._site.deploy([machine])
        self._site.install_monitors(machine)
        return machine

    def move_to_segment(self, machines: list[ComputeHost], segment: str) -> None:
        """hosts.md, "Retire a host", its last paragraph. A host cannot be removed until its last
        notification has ended."""
        def refusal(name: str) -> list[str]:
            done = self._site.manage(f"host remove {name}", check=False)
            return [done.stderr.strip()] if done.returncode else []

        def is_known_again(machine: ComputeHost) -> bool:
            shown = self._site.shown(machine)
            return shown["verified"] and any(device["state"] == "verified"
                                             for device in shown["fence_devices"])

        for machine in machines:
            self._judge.insist("Can the host be moved?", functools.partial(refusal, machine.name))
            self._site.manage(f"host add {machine.name} --segment {segment}")
        self._judge.wait("a check-in of each moved host, and the check of its fence devices",
                         lambda: all(map(is_known_again, machines)))

    def back_up(self) -> str:
        """upgrade.md, "Back up"."""
        return subprocess.run(
            ["mariadb-dump", "--no-defaults", "-uroot", "-S", self._site.database.socket,
             "--single-transaction", "--add-drop-database", "--databases", "masakari"],
            capture_output=True, text=True, check=True).stdout

    def restore(self, backup: str) -> None:
        """upgrade.md, "Restore"."""
        for control in self._site.controls:
            control.stop(*CONTROL_SERVICES)
        self._site.database.sql(backup)
        self._site.manage("db sync")
        self._site.manage("recovery pause")
        for control in self._site.controls:
            control.start(*CONTROL_SERVICES)
        self._wait_until_none_is_suspected()
        self._site.manage("recovery resume")
        self._judge.let_pass(120)
        waiting = self._site.waiting
        wanted = self._site.cloud.wanted | ({waiting.instance} if waiting else set())
        for shown in self._site.status("instances")["instances"]:
            if shown["down"] and shown["uuid"] not in wanted:
                self._site.manage(f"instance give-up {shown['uuid']}")
