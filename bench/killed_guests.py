# SPDX-License-Identifier: Apache-2.0
"""The QEMU of a guest is killed: until the report is accepted (the 202 of masakari-api, as the
monitor logs it), and until the guest runs again (libvirt's event), without OpenStack.
"""
import datetime
import re
import time

from kit.host import Host, wait_until
from kit.kvm import guest
from kit.services import Services

STAMP = r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3})"


def times_of(path, pattern):
    """The times (UTC seconds) of the lines that match."""
    if not path.exists():
        return []
    text = path.read_text(encoding="utf-8", errors="replace")
    return [datetime.datetime.fromisoformat(stamp).replace(tzinfo=datetime.timezone.utc)
            .timestamp() for stamp in re.findall(rf"(?m)^{STAMP}.*{pattern}", text)]


def first_after(path, pattern, moment, what):
    """The first such time that is not before the moment (logs have whole milliseconds)."""
    def look():
        return next((at for at in times_of(path, pattern) if at >= moment - 0.001), None)
    return wait_until(look, 60, what, 0.01)


def settled(notifications):
    """Whether the engine has ended them all."""
    return all(item["status"] not in ("new", "running", "error") for item in notifications)


def measure(host, services, kills):
    """[(seconds to the 202, seconds to running again), …]"""
    monitor_log = host.dir / "log" / "masakari-instancemonitor.log"
    events = host.spawn(["env", "TZ=UTC", "virsh", "-q", "event", "--all", "--loop", "--timestamp"],
                        name="events")
    rows = []
    for number in range(kills):
        # A new one each time: a guest that dies again and again is started at growing intervals.
        name = f"vm{number}"
        host.start_guest(guest.firmware(name, metadata=guest.ha_metadata(HA_Enabled="True")))
        wait_until(lambda: monitor_log.read_text("utf-8").count("watching QEMU") > 2 * number,
                   20, "the monitor to watch the guest")
        wait_until(lambda: settled(services.rest.notifications()), 60, "the engine to finish")
        time.sleep(0.3)
        killed = host.kill_guest(name)
        accepted = first_after(monitor_log, "is accepted", killed, "the report to be accepted")
        started = first_after(events.log, f"'{name}'.*Started", killed, "the guest to run again")
        rows.append((accepted - killed, started - killed))
    return rows


def crashes(kills):
    """Seconds from the end of QEMU until its report is accepted, and until the guest runs again."""
    with Host("h1") as host, Services(host.dir, host=host) as services:
        host.libvirtd()
        services.db_sync()
        services.api()
        services.rest.segment_with_host("h1")
        services.engine()
        services.monitor()
        return zip(*measure(host, services, kills))
