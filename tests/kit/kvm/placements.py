# SPDX-License-Identifier: Apache-2.0
"""What the engine has recorded of the guests of plain KVM hosts, read from its SQLite database."""
import sqlite3

from kit.services import Services


def guest_wish(services: Services, host: str, uuid: str) -> str | None:
    """What the database has of the guest on the host: "running", "stopped" (by its owner),
    "unknown" (it is off, as between its definition and its first start), or None."""
    with sqlite3.connect(services.dir / "masakari.sqlite", timeout=60) as database:
        row = database.execute(
            "SELECT p.wish FROM masakari_c_placements p JOIN hosts h ON h.uuid ="
            " p.host_uuid WHERE h.name = ? AND p.instance_uuid = ?", (host, uuid)).fetchone()
    return row[0] if row else None


def guest_known(services: Services, host: str, uuid: str) -> int | None:
    """Whether the database has the guest as running on the host: 1, 0, or None: not at all."""
    wish = guest_wish(services, host, uuid)
    return None if wish is None else int(wish == "running")
