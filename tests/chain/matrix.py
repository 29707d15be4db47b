# SPDX-License-Identifier: Apache-2.0
"""Runs cases of cases.py side by side, each on an instance of its own.

The restart of a service and a power cut hit a whole host, so the cases run in batches, one after
the other:

* All cases without either are one batch.
* Cases whose crash can wait share one outage of their service.
* A case whose moment is brief has an outage of its own, and its host to itself. If it involves
  other hosts, it has the whole cloud.
* Evacuations are batched in the same way among themselves, with one power cut for each batch.

The next batch begins when all instances have reached their outcome. Whether they keep it is
checked in the background.
"""
import collections
import concurrent.futures
import contextlib
import signal
import threading
import time
import typing

from cases import OPERATIONS, Case
from kit.host import Process, wait_until
from kit.real_chain.chain import HOSTS, LIMIT_S, Chain
from kit.real_chain.chain_instance import Instance

OUTAGE_S = 3
SIDE_BY_SIDE = 6  # more would only slow each other down, and blur the moments
FAILING_HOST = HOSTS[-1]


class Meeting:
    """A barrier that a failed case can leave. The last case to arrive or leave runs `action`."""

    def __init__(self, cases: typing.Iterable[Case], action: typing.Callable[[], object]) -> None:
        self._missing = set(cases)
        self._action = action
        self._lock = threading.Lock()
        self._done: concurrent.futures.Future = concurrent.futures.Future()

    def leave(self, case: Case) -> None:
        """The others no longer wait for this case."""
        with self._lock:
            is_last = self._missing == {case}
            self._missing.discard(case)
        if is_last:
            try:
                self._done.set_result(self._action())
            except Exception as error:  # raised in every case that waits
                self._done.set_exception(error)

    def arrive(self, case: Case) -> None:
        """Returns when the action has run."""
        self.leave(case)
        self._done.result()


class Outage:
    """A service is down on the hosts of some cases while these kill their QEMUs."""

    def __init__(self, chain: Chain, cases: list[Case]) -> None:
        self._chain = chain
        self._service = cases[0].service
        self._hosts: set[str] = set()
        self._begin = Meeting(cases, self._kill)
        self._end = Meeting(cases, self._start)

    @contextlib.contextmanager
    def on(self, case: Case, host: str) -> typing.Iterator[None]:
        """The service is down inside this block."""
        self._hosts.add(host)
        self._begin.arrive(case)
        yield
        self._end.arrive(case)

    def leave(self, case: Case) -> None:
        """For a case that has failed; does nothing after on()."""
        self._begin.leave(case)
        self._end.leave(case)

    def _kill(self) -> None:
        for host in self._hosts:
            self._chain.hosts[host].kill(self._service)

    def _start(self) -> None:
        time.sleep(OUTAGE_S)
        for host in self._hosts:
            self._chain.hosts[host].start(self._service)


class Freezer:
    """Keeps a program stopped for as long as any case wants that."""

    def __init__(self) -> None:
        self._holders: collections.Counter[Process] = collections.Counter()
        self._lock = threading.Lock()

    @contextlib.contextmanager
    def frozen(self, process: Process) -> typing.Iterator[None]:
        """SIGSTOP before the block, SIGCONT after the last one."""
        with self._lock:
            self._holders[process] += 1
            process.signal(signal.SIGSTOP)
        try:
            yield
        finally:
            with self._lock:
                self._holders[process] -= 1
                if self._holders[process] == 0:
                    process.signal(signal.SIGCONT)


class Batch:
    """Cases that run at the same time."""

    def __init__(self, chain: Chain, cases: list[Case]) -> None:
        self.chain = chain
        self.cases = cases
        self.cuts_power = cases[0].operation == "evacuation"
        self.ready = Meeting(cases, lambda: None)
        self.power_cut = Meeting(cases, self._cut_power)
        self.freezer = Freezer()
        self.outages: dict[Case, Outage] = {}
        if cases[0].service is not None:
            for group in [cases] if cases[0].can_wait else [[case] for case in cases]:
                self.outages.update(dict.fromkeys(group, Outage(chain, group)))
        # Cases that meet must all be under way.
        meet = self.cuts_power or self.outages
        self.slots = threading.Semaphore(len(cases) if meet else SIDE_BY_SIDE)
        self.reached = {case: threading.Event() for case in cases}

    def _cut_power(self) -> None:
        if self.cuts_power:
            self.chain.power_cut(FAILING_HOST)

    def run_case(self, case: Case) -> None:
        """Raises if the case fails."""
        host = FAILING_HOST if self.cuts_power else HOSTS[self.cases.index(case) % len(HOSTS)]
        with contextlib.ExitStack() as until_deleted:
            try:
                with self.slots:
                    instance = until_deleted.enter_context(Instance(self.chain, case.name, host))
                    outcome = case.play(instance, CaseFaults(self, case, instance))
                instance.settle(outcome, quiet_s=2, extra_s=case.extra_s)
            finally:
                self.ready.leave(case)
                self.power_cut.leave(case)
                if case in self.outages:
                    self.outages[case].leave(case)
                self.reached[case].set()
            instance.settle(outcome)

    def wait(self) -> None:
        """Waits until all cases have reached their outcome or failed, and the cloud is whole."""
        for event in self.reached.values():
            event.wait()
        if self.cuts_power:
            self.chain.return_host(FAILING_HOST)
        if self.outages:
            self.chain.reconnect_nova()


class CaseFaults:
    """The Faults of cases.py."""

    def __init__(self, batch: Batch, case: Case, instance: Instance) -> None:
        self._batch = batch
        self._case = case
        self._instance = instance

    def frozen(self, host: str, program: str) -> typing.ContextManager[None]:
        return self._batch.freezer.frozen(self._batch.chain.hosts[host].programs[program])

    def outage(self, host: str) -> typing.ContextManager[None]:
        outage = self._batch.outages.get(self._case)
        return outage.on(self._case, host) if outage else contextlib.nullcontext()

    def crash(self, host: str, then: typing.Callable[[], object] | None = None) -> None:
        with self.outage(host):
            if then is None:
                self._instance.kill_qemu(host)
                return
            with self.frozen(host, "instancemonitor"):
                self._instance.kill_qemu(host)
                then()

    def wait_for_others(self) -> None:
        self._batch.ready.arrive(self._case)

    def cut_power(self) -> None:
        self.wait_for_others()
        self._batch.power_cut.arrive(self._case)


def batches(cases: list[Case]) -> typing.Iterator[list[Case]]:
    """See the top of this file."""
    groups = collections.defaultdict(list)
    for case in cases:
        if case.service is None or case.can_wait:
            size = len(cases)
        else:
            size = 1 if OPERATIONS[case.operation].moves else len(HOSTS)
        is_brief = case.service is not None and not case.can_wait
        groups[case.operation == "evacuation", case.service, is_brief, size].append(case)
    for (*_, size), group in groups.items():
        yield from (group[first:first + size] for first in range(0, len(group), size))


class Matrix:
    """Runs the cases in the background; `results` has a future for each."""

    def __init__(self, chain: Chain, cases: list[Case]) -> None:
        self.results = {case: concurrent.futures.Future() for case in cases}
        self._chain = chain
        self._closed = False
        self._pool = concurrent.futures.ThreadPoolExecutor(len(cases) + 1)
        self._batches = self._pool.submit(self._run_batches, cases)

    def close(self) -> None:
        """Begins no further batch, and waits for the one that is running."""
        self._closed = True
        try:
            self._batches.result()
        finally:
            self._pool.shutdown()
        wait_until(self._delete_leftovers, LIMIT_S, "the instances of all cases to be deleted", 2)

    def _delete_leftovers(self) -> bool:
        """A deletion fails if it meets the outage of a later batch. True once none is left."""
        names = {case.name for case in self.results}
        servers = self._chain.admin.get("/servers/detail?all_tenants=True")["servers"]
        left = [server["id"] for server in servers if server["name"] in names]
        for uuid in left:
            self._chain.admin.call("DELETE", f"/servers/{uuid}")
        return not left

    def _run_case(self, batch: Batch, case: Case) -> None:
        try:
            self.results[case].set_result(batch.run_case(case))
        except Exception as error:  # raised by the test of the case
            self.results[case].set_exception(error)

    def _run_batches(self, cases: list[Case]) -> None:
        waiting = set(cases)
        try:
            for group in batches(cases):
                if self._closed:
                    return
                batch = Batch(self._chain, group)
                if batch.cuts_power:  # it would take the instances of earlier cases along
                    concurrent.futures.wait([self.results[case] for case in set(cases) - waiting])
                for case in group:
                    self._pool.submit(self._run_case, batch, case)
                    waiting.remove(case)
                batch.wait()
        except Exception as error:  # the cloud is broken, so no other case can run
            for case in waiting:
                self.results[case].set_exception(error)
            raise
