# SPDX-License-Identifier: Apache-2.0
"""No text of a tenant stops a recovery, whatever the character set of the database. A real MariaDB,
and a model of Nova."""
import contextlib

import pytest

from fakes.nova import ModelNova, Refusal
from kit.host import wait_until
from kit.product.recovery_site import Site
from kit.servers.mariadb import MariaDb

MAIL = "\u043f\u043e\u0447\u0442\u0430"
ROCKET = "\U0001f680"
ESCAPED_MAIL = r"\u043f\u043e\u0447\u0442\u0430"


class WordyNova(ModelNova):
    """It refuses to evacuate the server "refused", with more text than a TEXT column takes."""

    def _order_evacuate(self, server, values):
        if server.name == "refused":
            raise Refusal(400, (MAIL + ROCKET) * 6000)
        return super()._order_evacuate(server, values)


@pytest.fixture(scope="module", name="server")
def _server():
    with MariaDb() as made:
        yield made


@contextlib.contextmanager
def site_on(server, charset):
    """A site whose host cmp1 is dead."""
    server.drop("masakari")
    server.sql(f"CREATE DATABASE masakari CHARACTER SET {charset}")
    server.create("masakari")
    with WordyNova() as nova:
        site = Site(nova)
        site.services.options["database"]["connection"] = server.url("masakari")
        with site:
            site.segment_of("auto", "cmp1", "cmp2")
            nova.kill_host("cmp1", ago_s=90)
            yield site


@pytest.mark.parametrize("charset, stored", [
    ("latin1", {"B\u00fcro": "B\u00fcro", MAIL: ESCAPED_MAIL, ROCKET: r"\U0001f680",
                MAIL * 51: (ESCAPED_MAIL * 9)[:255], "x" * 300: "x" * 255}),
    ("utf8mb3", {MAIL + ROCKET: MAIL + r"\U0001f680", MAIL * 51: MAIL * 51}),
    pytest.param("utf8mb4", {ROCKET * 300: ROCKET * 255}, marks=pytest.mark.full),
], ids=["latin1", "utf8mb3", "utf8mb4"])
def test_names_and_faults_stop_no_evacuation(server, charset, stored):
    with site_on(server, charset) as site:
        guests = {site.nova.boot("cmp1", name): shown for name, shown in stored.items()}
        refused = site.nova.boot("cmp1", "refused")
        engine = site.engine()
        uuid = site.report()
        site.end(uuid, ("error", "failed"))
        assert all(site.nova.runs(guest) for guest in guests)
        moves = site.moves(uuid)
        assert {guest: moves[guest]["instance_name"] for guest in guests} == guests
        wait_until(lambda: (ESCAPED_MAIL if charset == "latin1" else MAIL)
                   in (site.moves(uuid)[refused]["message"] or ""), 60, "Nova's message")
        assert "The database" not in engine.log.read_text(encoding="utf-8")


def test_a_refused_value_ends_the_attempt_and_is_no_outage(server):
    with site_on(server, "utf8mb3") as site:
        guest = site.nova.boot("cmp1", "web-server")
        server.sql("ALTER TABLE vmoves MODIFY instance_name VARCHAR(3) NOT NULL", "masakari")
        engine = site.engine()
        uuid = site.report()
        assert "instance_name" in site.end(uuid, ("failed",))["message"]
        log = engine.log.read_text(encoding="utf-8")
        assert log.count("please report this") == 1 and "is unavailable" not in log
        server.sql("ALTER TABLE vmoves MODIFY instance_name VARCHAR(255) NOT NULL", "masakari")
        site.services.manage("recovery", "retry", uuid)
        wait_until(lambda: site.nova.runs(guest), 120, "the evacuation")
