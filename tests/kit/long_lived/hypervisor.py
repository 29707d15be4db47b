# SPDX-License-Identifier: Apache-2.0
"""The instances of one host, and a model of libvirtd that shows them to the real instance monitor.

It speaks libvirt's remote protocol. libvirt's test driver cannot migrate, and thirty real libvirtd
with their QEMU processes would not fit on two cores.
"""
import base64
import contextlib
import enum
import io
import pathlib
import socket
import struct
import threading
import uuid

from kit.long_lived import sockets
from kit.storage.ceph import INSTANCE_POOL, VOLUME_POOL, Ceph
from kit.storage.ceph_hosts import rbd_disk

REMOTE_PROGRAM, KEEPALIVE_PROGRAM = 0x20008086, 0x6b656570
REPLY, MESSAGE = 1, 2
PONG = 2
FEATURES = (10, 14, 15)  # keepalive, event callbacks, close callback
NO_SUPPORT, NO_DOMAIN = 3, 42  # virErrorNumber
RUNNING, SHUT_OFF = 1, 5  # virDomainState
LIST_ACTIVE, LIST_INACTIVE = 1, 2
DEFINED, UNDEFINED, STARTED, SUSPENDED, RESUMED, STOPPED, SHUTDOWN = range(7)  # virDomainEventType

CAPABILITIES = "<capabilities><host><uuid>{uuid}</uuid></host></capabilities>"
DOMAIN = """<domain type='kvm'><name>{name}</name><uuid>{uuid}</uuid>
<devices>{disk}</devices></domain>"""
FILE = """<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='{path}'/>
<target dev='vda' bus='virtio'/></disk>"""
CEPH_SECRET = 2  # virSecretUsageType


class Disk(enum.Enum):
    """Where the one disk of an instance is."""
    SHARED_FILE = enum.auto()  # a volume on a share
    RBD_VOLUME = enum.auto()
    RBD_IMAGE = enum.auto()  # Nova does not tell it from a local disk
    LOCAL = enum.auto()


class Call(enum.IntEnum):
    """The procedures of the protocol that the monitor uses."""
    OPEN = 1
    CLOSE = 2
    GET_CAPABILITIES = 7
    GET_XML = 14
    GET_AUTOSTART = 15
    LOOKUP_BY_UUID = 24
    SUPPORTS_FEATURE = 60
    AUTH_LIST = 66
    LOOKUP_SECRET = 141
    GET_SECRET = 145
    IS_ACTIVE = 150
    GET_STATE = 212
    LIST_DOMAINS = 273
    SUBSCRIBE = 316
    UNSUBSCRIBE = 317
    LIFECYCLE_EVENT = 318
    REGISTER_CLOSE = 360
    UNREGISTER_CLOSE = 361


class End(enum.Enum):
    """How a domain stops: the detail of the event, and the reason of its state afterwards."""
    SHUT_DOWN = (0, 1)
    DESTROYED = (1, 2)
    MIGRATED = (3, 4)
    CRASHED = (5, 3)


class CallError(Exception):
    """Its argument is a virErrorNumber."""


def _xdr(*values: bytes | str | int) -> bytes:
    """Bytes are taken as already encoded."""
    encoded = b""
    for value in values:
        if isinstance(value, str):
            encoded += struct.pack(">i", len(value)) + value.encode() + bytes(-len(value) % 4)
        else:
            encoded += value if isinstance(value, bytes) else struct.pack(">i", value)
    return encoded


def _packet(program: int, call: int, kind: int, serial: int = 0, body: bytes = b"",
            failed: bool = False) -> bytes:
    return _xdr(28 + len(body), program, 1, call, kind, serial, failed, body)


def _name(instance: str) -> str:
    return f"instance-{instance[:8]}"


class Hypervisor:
    """`running` is the truth by which the judge goes. `lock` is that of the whole cloud."""

    def __init__(self, path: pathlib.Path, disks: pathlib.Path, machine_uuid: str,
                 lock: threading.RLock) -> None:
        self.uri = f"qemu+unix:///system?socket={path}"
        self.running: dict[str, int] = {}  # the domain ID, by UUID
        self.defined: dict[str, int] = {}  # why it is shut off, by UUID
        self.ceph: Ceph | None = None
        self.disk_kinds: dict[str, Disk] = {}  # by UUID; the cloud shares one among all hosts
        self._disks = disks
        self._local_disks = path.parent / "disk" / "instances"
        self._machine_uuid = machine_uuid
        self._lock = lock
        self._last_id = 0
        self._subscribers: set[socket.socket] = set()
        sockets.serve(path, self._talk)

    def start(self, instance: str, migrated: bool = False) -> None:
        """Defines and starts a domain, or receives it by a live migration."""
        with self._lock:
            if instance in self.running:
                return
            self._last_id += 1
            self.running[instance], self.defined[instance] = self._last_id, 0
            for event in (STARTED, RESUMED) if migrated else (DEFINED, RESUMED, STARTED):
                self._emit(instance, event, int(migrated))

    def stop(self, instance: str, end: End) -> None:
        """Stops a domain if it runs."""
        with self._lock:
            if instance not in self.running:
                return
            if end in (End.SHUT_DOWN, End.MIGRATED):
                self._emit(instance, SHUTDOWN if end is End.SHUT_DOWN else SUSPENDED, 1)
            del self.running[instance]
            detail, self.defined[instance] = end.value
            self._emit(instance, STOPPED, detail)

    def remove(self, instance: str, end: End = End.DESTROYED) -> None:
        """Stops and undefines a domain."""
        with self._lock:
            self.stop(instance, end)
            if self.defined.pop(instance, None) is not None:
                self._emit(instance, UNDEFINED, 0)

    def die(self) -> None:
        """All domains end without an event, and libvirt forgets why any of them is off."""
        with self._lock:
            self.running.clear()
            self.defined = dict.fromkeys(self.defined, 0)
            self._subscribers.clear()
            self._last_id = 0

    def _domain(self, instance: str) -> bytes:
        return _xdr(_name(instance), uuid.UUID(instance).bytes, self.running.get(instance, -1))

    def _emit(self, instance: str, event: int, detail: int) -> None:
        packet = _packet(REMOTE_PROGRAM, Call.LIFECYCLE_EVENT, MESSAGE,
                         body=_xdr(1, self._domain(instance), event, detail))
        for client in self._subscribers:
            with contextlib.suppress(OSError):
                client.sendall(packet)

    def _find(self, raw_uuid: bytes) -> str:
        instance = str(uuid.UUID(bytes=raw_uuid))
        if instance not in self.defined:
            raise CallError(NO_DOMAIN)
        return instance

    def _list(self, flags: int) -> bytes:
        wanted = flags & (LIST_ACTIVE | LIST_INACTIVE) or LIST_ACTIVE | LIST_INACTIVE
        found = [self._domain(instance) for instance in self.defined
                 if wanted & (LIST_ACTIVE if instance in self.running else LIST_INACTIVE)]
        return _xdr(len(found), *found, len(found))

    def _disk(self, instance: str) -> str:
        kind = self.disk_kinds[instance]
        if kind is Disk.LOCAL:
            self._local_disks.mkdir(exist_ok=True)
            (self._local_disks / instance).touch()
            return FILE.format(path=self._local_disks / instance)
        if self.ceph is None:
            return FILE.format(path=self._disks / instance)
        pool = VOLUME_POOL if kind is Disk.RBD_VOLUME else INSTANCE_POOL
        return rbd_disk(self.ceph, f"{pool}/{instance}", self.ceph.address)

    def _answer(self, call: int, body: bytes, client: socket.socket) -> bytes:
        domain = body[24:40]  # its UUID follows its name, which always has the same length
        match call:
            case (Call.OPEN | Call.CLOSE | Call.UNSUBSCRIBE | Call.REGISTER_CLOSE
                  | Call.UNREGISTER_CLOSE):
                return b""
            case Call.AUTH_LIST:
                return _xdr(1, 0)  # one method: none
            case Call.SUPPORTS_FEATURE:
                return _xdr(body[3] in FEATURES)
            case Call.GET_CAPABILITIES:
                return _xdr(CAPABILITIES.format(uuid=self._machine_uuid))
            case Call.SUBSCRIBE:
                if body[3] == 0:  # lifecycle events, which thus get the callback ID 1
                    self._subscribers.add(client)
                return _xdr(body[3] + 1)
            case Call.LIST_DOMAINS:
                return self._list(body[7])
            case Call.LOOKUP_BY_UUID:
                return self._domain(self._find(body[:16]))
            case Call.GET_XML:
                found = self._find(domain)
                return _xdr(DOMAIN.format(name=_name(found), uuid=found, disk=self._disk(found)))
            case Call.LOOKUP_SECRET:
                return _xdr(body[:16], CEPH_SECRET, "ceph")
            case Call.GET_SECRET if self.ceph:
                key = base64.b64decode(self.ceph.key)
                return _xdr(len(key), key, bytes(-len(key) % 4))
            case Call.GET_AUTOSTART:
                return _xdr(False)
            case Call.IS_ACTIVE:
                return _xdr(self._find(domain) in self.running)
            case Call.GET_STATE if self._find(domain) in self.running:
                return _xdr(RUNNING, 1)
            case Call.GET_STATE:
                return _xdr(SHUT_OFF, self.defined[self._find(domain)])
        raise CallError(NO_SUPPORT)

    def _talk(self, source: io.BufferedIOBase, client: socket.socket) -> None:
        while True:
            size, program, _, call, _, serial, _ = struct.unpack(">7i", source.read(28))
            body = source.read(size - 28)
            with self._lock:
                if program == KEEPALIVE_PROGRAM:
                    client.sendall(_packet(program, PONG, MESSAGE))
                    continue
                try:
                    answer, failed = self._answer(call, body, client), False
                except CallError as error:
                    # code, origin (QEMU), message, level (error), and seven empty fields
                    answer = _xdr(error.args[0], 10, 1, f"call {call} has failed", 2, *[0] * 7)
                    failed = True
                client.sendall(_packet(program, call, REPLY, serial, answer, failed))
