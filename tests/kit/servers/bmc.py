# SPDX-License-Identifier: Apache-2.0
"""A BMC that speaks IPMI over LAN: OpenIPMI's ipmi_sim, on a UDP port of the loopback.

    with Bmc(directory, Chassis(is_on, power_off, power_on)) as bmc:
        write_devices(path, {"h1": bmc.device()})    # for Debian's fence_ipmilan
        bmc.run_agent("status")                      # its exit status: 0 is on, 2 is off
        bmc.switched()                               # ["off", "on"]: the power commands so far

ipmi_sim passes each chassis command to a program, which passes it on to the Chassis of the test.
Several BMCs can share a port, each on an address of its own in 127.0.0.0/8.
These attributes give it the traits of real ones, and can be changed at any time:

    n_busy = 1                   so many of the next chassis commands fail
    is_read_only = True          it refuses to switch the power

With device(is_slow=True), each run of the agent takes ten seconds.
"""
import contextlib
import pathlib
import socket
import subprocess
import threading
import time
import typing
from uuid import UUID

from kit.daemon import Daemon
from kit.host import environment
from kit.services import free_port

AGENT = "fence_ipmilan"
USER, PASSWORD = "admin", "bmc-secret"
FACTORY_UUID = "674523a1-ab89-efcd-a123-456789abcdef"
LAN_CONF = """\
name "bmc"
set_working_mc 0x20
startlan 1
  addr {address} {port}
  priv_limit admin
  allowed_auths_admin md5
  guid {guid}
endlan
chassis_control "{program}"
user 2 true "{user}" "{password}" admin 32 md5
"""
COMMANDS = """\
mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_enable 0x20
"""
# Called as `PROGRAM get power` or `PROGRAM set power 0`.
CHASSIS_PROGRAM = """\
#!/usr/bin/python3 -IS
import socket, sys

with socket.socket(socket.AF_UNIX) as chassis:
    chassis.connect({socket!r})
    chassis.sendall(" ".join(sys.argv[1:]).encode() + b"\\n")
    answer = chassis.makefile().readline()
print(answer.strip())
sys.exit(not answer)
"""
COMMAND_NAMES = {"get power": "status", "set power 0": "off", "set power 1": "on"}


class Chassis(typing.NamedTuple):
    """What a BMC controls. The functions are called by a thread of the BMC, which answers no other
    request meanwhile."""
    is_on: typing.Callable[[], bool]
    power_off: typing.Callable[[], object]
    power_on: typing.Callable[[], object]


class Command(typing.NamedTuple):
    """`name` is "status", "off", "on", or ipmi_sim's words for another chassis command."""
    at: float
    name: str


class Bmc:
    """See above. `commands` has all chassis commands, and so has log/bmc.log in the directory.
    `beside`: the ID of a process in whose network it listens. `uuid`: that of its machine, such as
    Host.system_uuid; by default it has one that no host has."""

    def __init__(self, directory: pathlib.Path, chassis: Chassis, address: str = "127.0.0.1",
                 port: int | None = None, beside: int | None = None,
                 uuid: str | None = None) -> None:
        self.uuid = uuid
        self.dir = directory
        self.address = address
        self.port = port or free_port()
        self.commands: list[Command] = []
        self.n_busy = 0
        self.is_read_only = False
        self._chassis = chassis
        self._listener = socket.socket(socket.AF_UNIX)
        self._process = f"/proc/{beside or 'self'}"
        enter = ["nsenter", f"--net={self._process}/ns/net"] if beside else []
        self._daemon = Daemon(
            "ipmi_sim", [*enter, "/usr/bin/ipmi_sim", "-n", "-c", directory / "lan.conf",
                         "-f", directory / "commands", "-s", directory],
            directory, self._listens)

    def __enter__(self) -> "Bmc":
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def start(self) -> None:
        """Starts it and waits until it listens. It ends with the calling thread."""
        self.dir.mkdir(parents=True, exist_ok=True)
        program, path = self.dir / "chassis", str(self.dir / "chassis.socket")
        program.write_text(CHASSIS_PROGRAM.format(socket=path), encoding="utf-8")
        program.chmod(0o755)
        (self.dir / "commands").write_text(COMMANDS, encoding="ascii")
        (self.dir / "lan.conf").write_text(LAN_CONF.format(
            address=self.address, port=self.port, program=program, user=USER, password=PASSWORD,
            guid=UUID(self.uuid or FACTORY_UUID).bytes_le.hex()), encoding="utf-8")
        self._listener.bind(path)
        self._listener.listen()
        threading.Thread(target=self._serve, daemon=True).start()
        self._daemon.start()

    def close(self) -> None:
        """Ends it; safe to call twice."""
        self._daemon.kill()
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)  # ends the thread that accepts
        self._listener.close()

    def unplug(self) -> None:
        """It answers nothing until plug_in()."""
        self._daemon.kill()

    def plug_in(self) -> None:
        """Undoes unplug(), if that was called."""
        if not self._daemon.alive():
            self._daemon.start()

    def device(self, is_slow: bool = False) -> dict[str, object]:
        """Its section of fencing.conf."""
        # Without a cipher, ipmitool spends seconds on a request that ipmi_sim does not answer.
        return {"agent": AGENT, "ip": self.address, "ipport": self.port, "username": USER,
                "password": PASSWORD, "lanplus": 1} | ({} if is_slow else {"cipher": 3})

    def run_agent(self, action: str) -> int:
        """Runs fence_ipmilan as an operator would, and returns its exit status."""
        options = {**self.device(), "action": action}
        return subprocess.run(
            [f"/usr/sbin/{options.pop('agent')}"], env=environment(), timeout=120, check=False,
            input="".join(f"{name}={value}\n" for name, value in options.items()).encode(),
            capture_output=True).returncode

    def switched(self, since: float = 0) -> list[str]:
        """The commands after that time.time() that were not queries of the power."""
        return [name for at, name in list(self.commands) if at > since and name != "status"]

    def _listens(self) -> bool:
        local = f" {socket.inet_aton(self.address)[::-1].hex().upper()}:{self.port:04X} "
        return local in pathlib.Path(self._process, "net/udp").read_text(encoding="ascii")

    def _serve(self) -> None:
        while True:
            try:
                peer, _ = self._listener.accept()
            except OSError:
                return
            with peer, peer.makefile() as lines:
                words = lines.readline().strip()
                if (answer := self._execute(COMMAND_NAMES.get(words, words))) is not None:
                    with contextlib.suppress(OSError):  # ipmi_sim was killed
                        peer.sendall(f"{answer}\n".encode())

    def _execute(self, name: str) -> str | None:
        """The answer for ipmi_sim, or None for a command that fails."""
        self.commands.append(Command(time.time(), name))
        with open(self.dir / "log" / "bmc.log", "a", encoding="utf-8") as log:
            log.write(f"{time.strftime('%F %T')} {name}\n")
        if self.n_busy > 0:
            self.n_busy -= 1
            return None
        if name == "status":
            return f"power:{int(self._chassis.is_on())}"
        if name not in ("off", "on") or self.is_read_only:
            return None
        if (name == "on") != self._chassis.is_on():
            (self._chassis.power_on if name == "on" else self._chassis.power_off)()
        return ""
