# SPDX-License-Identifier: Apache-2.0
"""Notifications that keep arriving on booted hosts, and the proof that none was lost."""
import json
import pathlib
import subprocess

from kit.host import wait_until
from kit.machines.booted import BootedHost

SCRIPT = pathlib.Path(__file__).resolve().parent / "steady_crashes.py"


class Crashes:
    """Runs steady_crashes.py on the host with the model of Nova."""

    def __init__(self, host: BootedHost, compute: str, token: str, *apis: str) -> None:
        self.host = host
        self.instances: list[str] = []
        self._process = subprocess.Popen(host.argv([SCRIPT, compute, token, *apis]), text=True,
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def __enter__(self) -> "Crashes":
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._process.communicate()

    def wait_for(self, count: int) -> None:
        """Waits until so many more notifications were accepted."""
        assert self._process.stdout is not None
        for _ in range(count):
            line = self._process.stdout.readline()
            assert line, "steady_crashes.py has ended"
            self.instances.append(line.strip())

    def not_recovered(self) -> dict[str, list[str]]:
        """The instances that were not stopped and started exactly once, with their requests."""
        requests = json.loads(self.host.run(
            ["curl", "--silent", "--fail", "--data", "[]",
             "http://127.0.0.1:8774/test/requests_by_server"]).stdout)["result"]
        return {instance: requests.get(instance, []) for instance in self.instances
                if requests.get(instance) != ["os-stop", "os-start"]}

    def finish(self) -> None:
        """Ends the crashes, and waits until each instance was recovered once."""
        assert self._process.stdin is not None and self._process.stdout is not None
        self._process.stdin.close()
        self._process.stdin = None
        self.instances += self._process.stdout.read().split()
        assert self._process.wait() == 0
        wait_until(lambda: all(len(requests) >= 2 for requests in self.not_recovered().values()),
                   300, "all instances to be recovered", interval=1)
        assert self.not_recovered() == {}
