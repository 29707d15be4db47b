# SPDX-License-Identifier: Apache-2.0
"""Records what happens to instances in the real chain, for tests to wait on and to print when they
fail: libvirt's lifecycle events, and every change of Nova's records and of the notifications.

The records are read from the databases. Polling nova-api as often would load the machine more than
the work that is being watched.
"""
import functools
import json
import threading
import time
import typing

import libvirt

from kit.host import KitError, wait_until
from kit.servers.mariadb import MariaDb

POLL_S = 0.1
LIFECYCLE = {
    libvirt.VIR_DOMAIN_EVENT_STARTED: ("started", "booted", "migrated", "restored"),
    libvirt.VIR_DOMAIN_EVENT_SUSPENDED: ("suspended", "paused", "migrated", "ioerror"),
    libvirt.VIR_DOMAIN_EVENT_RESUMED: ("resumed", "unpaused", "migrated"),
    libvirt.VIR_DOMAIN_EVENT_STOPPED: ("stopped", "shutdown", "destroyed", "crashed", "migrated",
                                       "saved", "failed"),
    libvirt.VIR_DOMAIN_EVENT_SHUTDOWN: ("shutdown", "finished", "guest", "host"),
}
SERVERS = """SELECT uuid, vm_state, task_state, power_state, host FROM nova.instances
             WHERE deleted = 0"""
ACTIONS = """SELECT a.id, a.instance_uuid, a.action, u.name, a.message FROM nova.instance_actions a
             JOIN nova.instances i ON i.uuid = a.instance_uuid AND i.deleted = 0
             LEFT JOIN keystone.local_user u ON u.user_id = a.user_id"""
ACTION_EVENTS = """SELECT e.id, a.instance_uuid, e.event, e.host, e.result, e.details
                   FROM nova.instance_actions_events e
                   JOIN nova.instance_actions a ON a.id = e.action_id
                   JOIN nova.instances i ON i.uuid = a.instance_uuid AND i.deleted = 0
                   WHERE e.result IS NOT NULL"""
MIGRATIONS = """SELECT id, instance_uuid, migration_type, source_compute, dest_compute, status
                FROM nova.migrations WHERE deleted = 0"""
NOTIFICATIONS = """SELECT n.notification_uuid, h.name, n.payload, n.status, n.message
                   FROM masakari.notifications n
                   JOIN masakari.hosts h ON h.uuid = n.source_host_uuid"""


class Record(typing.NamedTuple):
    """Nova's record of an instance."""
    vm_state: str
    task_state: str | None
    power_state: int
    host: str | None

    def __str__(self) -> str:
        return (f"{self.vm_state}, task {self.task_state}, power state {self.power_state},"
                f" on {self.host}")


class Notification(typing.NamedTuple):
    """`subject` is the id of an instance or the name of a host."""
    subject: str
    event: str
    status: str
    message: str | None


class Event(typing.NamedTuple):
    """A lifecycle event of libvirt; `name` is for example "started booted"."""
    at: float
    instance: str
    host: str
    name: str


@functools.cache
def start_event_loop() -> None:
    """libvirt has one event loop for the whole process."""
    def loop() -> None:
        while True:
            libvirt.virEventRunDefaultImpl()

    libvirt.registerErrorHandler(lambda *_: None, None)  # libvirtd is killed on purpose
    libvirt.virEventRegisterDefaultImpl()
    threading.Thread(target=loop, daemon=True).start()


class Timeline:
    """The recorder. Times are those of time.time()."""

    def __init__(self, database: MariaDb) -> None:
        self.records: dict[str, Record] = {}
        self.with_failed_action: set[str] = set()  # ids of instances
        self.first_seen: dict[tuple[str, str], float] = {}  # {(instance, action): time}
        self._notifications: dict[str, Notification] = {}
        self._database = database
        self._lines: list[tuple[float, str, str]] = []
        self._last: dict[tuple[str, object], str] = {}
        self._events: list[Event] = []
        self._new_event = threading.Condition()
        self._connections: dict[str, libvirt.virConnect] = {}
        self._closed = threading.Event()
        self._polls = 0
        self._poller: threading.Thread | None = None

    def start(self) -> None:
        """Starts to poll the databases, also after close()."""
        self._closed.clear()
        self._poller = threading.Thread(target=self._poll, daemon=True)
        self._poller.start()

    def close(self) -> None:
        """Stops polling."""
        self._closed.set()
        if self._poller is not None:
            self._poller.join()

    def catch_up(self) -> None:
        """Waits until `records` is no older than this call."""
        wanted = self._polls + 2  # the poll that is under way may have begun earlier
        wait_until(lambda: self._polls >= wanted, 120, "the next poll of the databases")

    def note(self, subject: str, text: str) -> None:
        """Adds a line about an instance or a host."""
        self._lines.append((time.time(), subject, text))

    def text(self, subjects: typing.Container[str], since: float) -> str:
        """The lines about these instances and hosts."""
        return "\n".join(
            f"{time.strftime('%T', time.localtime(at))} {at - since:7.2f}  {text}"
            for at, subject, text in list(self._lines) if subject in subjects and at >= since)

    def notifications(self, subject: str) -> dict[str, Notification]:
        """The notifications about an instance or a host, by their uuid."""
        return {uuid: found for uuid, found in list(self._notifications.items())
                if found.subject == subject}

    # -- libvirt

    def listen(self, host: str, uri: str) -> None:
        """Records the events of a libvirtd that has just started."""
        def on_event(_connection: libvirt.virConnect, domain: libvirt.virDomain, kind: int,
                     detail: int, _data: None) -> None:
            if kind in LIFECYCLE:
                name, *details = LIFECYCLE[kind]
                event = Event(time.time(), domain.UUIDString(), host,
                              f"{name} {dict(enumerate(details)).get(detail, detail)}")
                self.note(event.instance, f"libvirt on {host}: {event.name}")
                with self._new_event:
                    self._events.append(event)
                    self._new_event.notify_all()

        start_event_loop()
        self._connections[host] = libvirt.openReadOnly(uri)
        self._connections[host].domainEventRegisterAny(
            None, libvirt.VIR_DOMAIN_EVENT_ID_LIFECYCLE, on_event, None)

    def wait_event(self, instance: str, name: str, since: float, timeout: float) -> Event:
        """The first event of an instance after `since` whose name begins with `name`."""
        def find() -> Event | None:
            return next((event for event in self._events if event.instance == instance
                         and event.at > since and event.name.startswith(name)), None)

        with self._new_event:
            found = self._new_event.wait_for(find, timeout)
        if found is None:
            raise KitError(f"libvirt did not report '{name}' for {instance} within {timeout:g} s")
        return found

    # -- the databases

    def _changed(self, key: tuple[str, object], subject: str, text: str) -> None:
        if self._last.get(key) != text:
            self._last[key] = text
            self.note(subject, text)

    def _poll(self) -> None:
        readers = {
            "nova.instance_actions": (ACTIONS, self._read_action),
            "nova.instance_actions_events": (ACTION_EVENTS, self._read_action_event),
            "nova.migrations": (MIGRATIONS, self._read_migration),
            "nova.instances": (SERVERS, self._read_server),
            "masakari.notifications": (NOTIFICATIONS, self._read_notification),
        }
        checksums: dict[str, int] = {}
        with self._database.rows("nova") as execute:
            execute("SET autocommit = 1")
            while not self._closed.wait(POLL_S):
                for table, checksum in execute(f"CHECKSUM TABLE {', '.join(readers)}").fetchall():
                    if checksums.get(table) != checksum:
                        checksums[table] = checksum
                        query, read = readers[table]
                        for row in execute(query).fetchall():
                            read(*row)
                self._polls += 1

    def _read_action(self, key: int, instance: str, action: str, user: str | None,
                     message: str | None) -> None:
        self.first_seen.setdefault((instance, action), time.time())
        if message:
            self.with_failed_action.add(instance)
        self._changed(("action", key), instance, f"action {action} by {user or 'nova-compute'}"
                      + (f": {message}" if message else ""))

    def _read_action_event(self, key: int, instance: str, event: str, host: str, result: str,
                           details: str | None) -> None:
        self._changed(("event", key), instance, f"action event {event} on {host}: {result}"
                      + (f" ({details})" if details else ""))

    def _read_migration(self, key: int, instance: str, kind: str, source: str, target: str | None,
                        status: str) -> None:
        self._changed(("migration", key), instance, f"{kind} {source} -> {target}: {status}")

    def _read_server(self, instance: str, *values: typing.Any) -> None:
        record = self.records[instance] = Record(*values)
        self._changed(("record", instance), instance, f"Nova: {record}")

    def _read_notification(self, uuid: str, host: str, text: str, status: str,
                           message: str | None) -> None:
        payload = json.loads(text)
        event = payload.get("vir_domain_event", payload["event"])
        found = self._notifications[uuid] = Notification(
            payload.get("instance_uuid", host), event, status, message)
        self._changed(("notification", uuid), found.subject,
                      f"notification {uuid[:8]} {event} from {host}: {status}"
                      + (", fenced" if payload.get("fenced") else "")
                      + (f" ({message})" if message else ""))
