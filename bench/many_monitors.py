# SPDX-License-Identifier: Apache-2.0
"""Plays the monitors of many hosts for bench/scale, in a process of its own.

    many_monitors.py PORT HOSTS check-ins|storage-reports

Each monitor keeps a connection, posts at its real interval, and repeats a failed post within 5 s.
The line "ready" says that each has posted once. After SIGUSR1 all hosts lose their storage within
ten seconds, as their probes would find. At SIGTERM it prints how many posts have failed.
"""
import asyncio
import contextlib
import json
import random
import resource
import signal
import sys
import time
import uuid
from typing import Any

KINDS = ("instancemonitor", "hostmonitor", "processmonitor", "introspectiveinstancemonitor")
INSTANCES_PER_HOST, CLUSTER_SIZE, PROBE_S = 25, 16, 10
FSID = "6f1c0a52-7d1e-4f0b-9c55-0b7f3f1d2a10"


class Monitor:
    """One monitor of one host; without a kind, the instance monitor of 0.4.0."""

    n_failed = 0

    def __init__(self, port: int, number: int, n_hosts: int, kind: str | None) -> None:
        self.port, self.kind, self.number = port, kind, number
        self.health, self.since = "ok", time.monotonic()
        self.changed = asyncio.Event()
        self.stream: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None
        self.fields: dict[str, Any] = {"hostname": f"cmp{number}"}
        self.has_storage = kind in (None, KINDS[0])
        if kind is not None:
            self.fields.update(kind=kind, machine=f"{number:032x}", machine_name=f"cmp{number}",
                               boot=str(uuid.UUID(int=number)), version="bench", counter=1,
                               interval=self.interval_s())
        if kind == "hostmonitor":
            first = number - number % CLUSTER_SIZE
            self.fields["cluster"] = {"quorate": True, "hosts": [
                {"name": f"cmp{other}", "state": "member", "own": other == number}
                for other in range(first, min(first + CLUSTER_SIZE, n_hosts))]}
        if self.has_storage:
            self.fields["instances"] = [{"uuid": str(uuid.uuid4()), "storages": [0], "runs": True}
                                        for _ in range(INSTANCES_PER_HOST)]

    def interval_s(self) -> int:
        return 15 if self.kind == KINDS[0] or self.health != "ok" else 60

    def lose_storage(self) -> None:
        self.health, self.since = "hung", time.monotonic()
        if self.kind is not None:
            self.fields["counter"] += 1
        self.changed.set()

    def request(self) -> bytes:
        if self.has_storage:
            self.fields["storages"] = [{
                "name": "rbd:vms", "health": self.health, "source": FSID,
                "seconds": int(time.monotonic() - self.since),
                "address": f"10.0.{self.number // 250}.{self.number % 250}"}]
        if self.kind is not None:
            self.fields["clock_us"] = int(time.time() * 10**6)
        key = "storage_report" if self.kind is None else "check_in"
        body = json.dumps({key: self.fields}, separators=(",", ":"))
        return (f"POST /v1/{key.replace('_', '-')}s HTTP/1.1\r\nHost: api\r\nX-Auth-Token: none\r\n"
                f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}"
                ).encode()

    async def exchange(self) -> int:
        if self.stream is None:
            self.stream = await asyncio.open_connection("127.0.0.1", self.port)
        reader, writer = self.stream
        writer.write(self.request())
        head = (await reader.readuntil(b"\r\n\r\n")).lower()
        await reader.readexactly(int(head.partition(b"content-length:")[2].split(b"\r")[0] or 0))
        return int(head.split()[1])

    async def post(self) -> bool:
        """As libcurl does, it opens a new connection if the API has closed the one it kept."""
        for _ in range(2):
            try:
                if await asyncio.wait_for(self.exchange(), 10) < 300:
                    return True
                break
            except (OSError, EOFError, asyncio.TimeoutError):
                if self.stream is not None:
                    self.stream[1].close()
                self.stream = None
        Monitor.n_failed += 1
        return False

    async def run(self) -> None:
        pause_s = random.uniform(0, self.interval_s())
        while True:
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(self.changed.wait(), pause_s)
            self.changed.clear()
            pause_s = self.interval_s() if await self.post() else random.uniform(2.5, 5)


async def play(port: int, n_hosts: int, checks_in: bool) -> None:
    kinds: tuple[str | None, ...] = KINDS if checks_in else (None,)
    monitors = [Monitor(port, number, n_hosts, kind) for kind in kinds for number in range(n_hosts)]
    loop, ended, turns = asyncio.get_running_loop(), asyncio.Event(), asyncio.Semaphore(8)
    running = []

    async def begin(monitor: Monitor) -> None:
        async with turns:
            if not await monitor.post():
                raise RuntimeError("the API has refused a first post")
        running.append(asyncio.create_task(monitor.run()))

    def lose_storage() -> None:
        for monitor in monitors:
            if monitor.has_storage:
                loop.call_later(random.uniform(0, PROBE_S), monitor.lose_storage)

    loop.add_signal_handler(signal.SIGUSR1, lose_storage)
    await asyncio.gather(*map(begin, monitors))
    loop.add_signal_handler(signal.SIGTERM, ended.set)
    print("ready", flush=True)
    await ended.wait()
    print(Monitor.n_failed, flush=True)


if __name__ == "__main__":
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    asyncio.run(play(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3] == "check-ins"))
