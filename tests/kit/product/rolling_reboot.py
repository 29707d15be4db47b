# SPDX-License-Identifier: Apache-2.0
"""The role's playbook for rolling reboots, on this machine. The test carries out each reboot.

    run = rolling_reboot(services, tmp_path, ["cmp1", "cmp2"], reboot)   # reboot(host)
    assert run.status == 0, run.log
"""
import contextlib
import dataclasses
import json
import os
import pathlib
import signal
import subprocess
import typing

from kit.host import ROOT, wait_until
from kit.services import Services, program

PLAYBOOK = ROOT / "deploy" / "os_masakari" / "examples" / "rolling-reboot.yml"


class Interrupt(Exception):
    """Raised by a test's reboot, it kills the playbook at that point."""


@dataclasses.dataclass
class Run:
    """What one run of the playbook did."""
    status: int
    rebooted: list[str]
    log: str


def _write_programs(services: Services, folder: pathlib.Path) -> None:
    """The playbook asks systemd where the engine is, and takes masakari-manage from there."""
    (folder / "bin").mkdir(exist_ok=True)
    for name, line in {
            "bin/systemctl": f"echo 'ExecStart={{ path={folder}/masakari-engine ; pid=0 }}'",
            "masakari-manage": f"exec {program('masakari-manage')} \"$@\""
                               f" --config-file {services.config_file()}"}.items():
        (folder / name).write_text(f"#!/bin/sh\n{line}\n")
        (folder / name).chmod(0o755)


def rolling_reboot(services: Services, folder: pathlib.Path, hosts: typing.Sequence[str],
                   reboot: typing.Callable[[str], object], **variables: object) -> Run:
    """`variables` lack their prefix masakari_reboot_. The playbook asks for a reboot by a file."""
    asked, tasks, log = folder / "reboot", folder / "tasks.yml", folder / "playbook.log"
    tasks.write_text(json.dumps([
        {"copy": {"dest": str(asked), "content": "{{ inventory_hostname }}"}},
        {"wait_for": {"path": str(asked), "state": "absent", "timeout": 900}}]))
    _write_programs(services, folder)
    variables = {"hosts": "all", "control_host": hosts[0], "tasks": str(tasks), "become": False,
                 **variables}
    extra = {"ansible_python_interpreter": "/usr/bin/python3",
             **{f"masakari_reboot_{name}": value for name, value in variables.items()}}
    rebooted = []
    with open(log, "w", encoding="utf-8") as output, subprocess.Popen(
            ["ansible-playbook", "-i", ",".join(hosts) + ",", "-c", "local", "-e",
             json.dumps(extra), PLAYBOOK],
            stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True,
            env={**os.environ, "LC_ALL": "C.UTF-8", "HOME": str(folder),
                 "PATH": f"{folder}/bin:{os.environ['PATH']}"}) as ansible:
        try:
            with contextlib.suppress(Interrupt):
                while wait_until(lambda: asked.exists() or ansible.poll() is not None, 900,
                                 "the playbook") and asked.exists():
                    rebooted.append(asked.read_text())
                    reboot(rebooted[-1])
                    asked.unlink()
        finally:
            if ansible.poll() is None:
                os.killpg(ansible.pid, signal.SIGKILL)
            asked.unlink(missing_ok=True)
    return Run(ansible.returncode, rebooted, log.read_text(encoding="utf-8"))
