# SPDX-License-Identifier: Apache-2.0
"""A Linux guest whose guest agent is the test: what libvirt writes to the agent's virtio port comes
out of a socket of the host, and back.

    kernel, initramfs = image()
    guest = AgentGuest(host, "vm")       # started, with its agent answering
    guest.mode = "hang"                  # see AgentGuest.reply
    guest.run("echo >/dev/vda")          # it leaves its disk and its interface alone otherwise
"""
import contextlib
import importlib
import json
import socket
import sys
import threading
import zlib
from collections.abc import Iterator

from kit.host import BUILD, ROOT, wait_until
from kit.kvm import guest as kit_guest

sys.path.insert(0, str(ROOT / "demo"))
guest_image = importlib.import_module("guest_image")  # of the demo

CACHE = BUILD / "kit-cache"
MODULES = ("virtio_ring", "virtio", "virtio_pci_legacy_dev", "virtio_pci_modern_dev", "virtio_pci",
           "virtio_console", "virtio_blk", "failover", "net_failover", "virtio_net")
INIT = """\
#!/bin/busybox sh
/bin/busybox mount -t devtmpfs dev /dev
/bin/busybox mount -t proc proc /proc
for name in {modules}; do /bin/busybox insmod /$name.ko; done
while port=$(echo /dev/vport?p2); test ! -e "$port"; do /bin/busybox sleep 0.05; done
exec 3<>"${{port%2}}1" 4<>"$port"
shell() {{ while :; do /bin/busybox sh </dev/ttyS1; /bin/busybox sleep 0.05; done; }}
shell 3>&- 4>&- &
while :; do /bin/busybox cat <&3 >&4; /bin/busybox sleep 0.05; done &
echo "agent ready" >/dev/ttyS0
while test -e "$port"; do /bin/busybox cat <&4 >&3; /bin/busybox sleep 0.05; done
/bin/busybox kill -9 -1  # all processes of this guest but init
exec 3>&-
shell
"""
CHANNEL = """\
<channel type='unix'><source mode='bind' path='{path}'/>\
<target type='virtio' name='{name}'/><address type='virtio-serial' port='{port}'/></channel>"""

DEVICES = """\
<serial type='unix'><source mode='bind' path='{shell}'/></serial>
<disk type='file'><driver type='raw'/><source file='{disk}'/><target dev='vda' bus='virtio'/></disk>
<interface type='ethernet'><model type='virtio'/><driver name='qemu'/><rom enabled='no'/>
</interface>
"""


def image():
    """Kernel and initramfs; made once for a build."""
    modules = " ".join(MODULES)
    init = INIT.format(modules=modules)
    kernel = CACHE / f"agent-kernel-{zlib.crc32(modules.encode()):08x}"
    initramfs = CACHE / f"agent-initramfs-{zlib.crc32(init.encode()):08x}.gz"
    if not initramfs.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        if not kernel.exists():
            guest_image.download_kernel(kernel, MODULES)
        part = initramfs.with_suffix(".part")
        guest_image.write_initramfs(part, kernel, init)
        part.rename(initramfs)
    return kernel / "vmlinuz", initramfs


class AgentGuest:
    """See above."""

    def __init__(self, host, name, mode="answer"):
        kernel, initramfs = image()
        self.host = host
        self.name = name
        self.uuid = kit_guest.new_uuid()
        self.mode = mode
        self.asked = 0  # pings
        self._serial = host.dir / f"{name}.serial"
        self._socket = host.dir / f"{name}.agent"
        self._shell = host.dir / f"{name}.shell"
        disk = host.dir / f"{name}.raw"
        disk.write_bytes(bytes(1 << 20))
        agent = f"/var/lib/libvirt/qemu/org.qemu.guest_agent.0.instance-{name}.sock"
        devices = [CHANNEL.format(path=agent, name="org.qemu.guest_agent.0", port=1),
                   CHANNEL.format(path=self._socket, name="test", port=2),
                   DEVICES.format(shell=self._shell, disk=disk)]
        accel = "kvm" if guest_image.kvm_boots(kernel, initramfs, CACHE) else "qemu"
        host.start_guest(kit_guest.linux(name, kernel, initramfs, self._serial, uuid=self.uuid,
                                         devices=devices, accel=accel))
        self.wait_booted()

    def wait_booted(self):
        """Until the guest passes on what is written to its ports; then the test is its agent."""
        wait_until(lambda: self._serial.exists() and "agent ready" in self._serial.read_text(), 240,
                   f"{self.name} to boot")
        threading.Thread(target=self._serve, daemon=True).start()

    def restart(self):
        """As its owner does, with the power button; its agent keeps its mode."""
        self.host.virsh("destroy", self.name)
        self._serial.unlink()
        self.host.virsh("start", self.name)
        self.wait_booted()

    def reset(self) -> None:
        """Reboots the guest within the same QEMU, whose serial file and socket stay open."""
        n_boots = self._serial.read_text().count("agent ready")
        self.host.virsh("reset", self.name)
        wait_until(lambda: self._serial.read_text().count("agent ready") > n_boots, 240,
                   f"{self.name} to boot again")

    def run(self, command: str) -> None:
        """Has a shell of the guest run the command, with or without an agent, and waits."""
        ready, mark = kit_guest.new_uuid(), kit_guest.new_uuid()
        with socket.socket(socket.AF_UNIX) as connection:
            def is_listening() -> bool:
                connection.sendall(f"\necho {ready} >/dev/ttyS0\n".encode())
                return ready in self._serial.read_text()

            connection.connect(str(self._shell))
            # The serial port drops what arrives before a shell has opened it.
            wait_until(is_listening, 60, f"the shell of {self.name}", 0.5)
            connection.sendall(f"{command}\necho {mark} >/dev/ttyS0\n".encode())
            wait_until(lambda: mark in self._serial.read_text(), 60,
                       f"{self.name} to run {command}")

    @contextlib.contextmanager
    def without_agent(self) -> Iterator[None]:
        """Has the guest close the agent's channel, which it does when the test's port is
        unplugged. Afterwards the guest is restarted."""
        channel = self.host.dir / f"{self.name}.channel.xml"
        channel.write_text(CHANNEL.format(path=self._socket, name="test", port=2))
        self.host.virsh("detach-device", self.name, str(channel), "--live")
        try:
            # The test's port is disconnected first, before the guest has killed its processes.
            wait_until(lambda: "name='org.qemu.guest_agent.0' state='disconnected'"
                       in self.host.virsh("dumpxml", self.name), 60,
                       f"{self.name} to close the channel of its agent")
            yield
        finally:
            self.restart()

    def _serve(self):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self._socket))
            try:
                for line in connection.makefile("rb"):
                    if b"{" in line:  # libvirt ends what it gave up on with a byte that is none
                        connection.sendall(self.reply(line[line.index(b"{"):]))
            except OSError:
                return  # the guest was ended

    def reply(self, line):
        """What the agent says to a line."""
        request = json.loads(line)
        self.asked += request["execute"] == "guest-ping"
        if self.mode == "hang":
            return b""
        if self.mode == "half":
            return b'{"return": {'
        if self.mode == "garbage":
            return b"\x00\x01 what?\n"
        if request["execute"] == "guest-sync-delimited":
            return b"\xff" + json.dumps({"return": request["arguments"]["id"]}).encode() + b"\n"
        if request["execute"] == "guest-sync":
            return json.dumps({"return": request["arguments"]["id"]}).encode() + b"\n"
        if self.mode == "error":
            return b'{"error": {"class": "GenericError", "desc": "not allowed"}}\n'
        return b'{"return": {}}\n'
