# SPDX-License-Identifier: Apache-2.0
"""From the released programs to today's and back, on MariaDB; tests/functional/test_upgrade.py has
SQLite."""
import pytest

from fakes.nova import ModelNova
from kit import upgrade
from kit.mariadb import MariaDb
from kit.upgrade import DIRECTIONS, Upgrade


@pytest.fixture(scope="module", name="server")
def fixture_server():
    with MariaDb() as made:
        yield made


@pytest.fixture(name="database")
def fixture_database(server):
    """The connection string of an empty database."""
    server.drop("masakari")
    server.create("masakari")
    return server.url("masakari", query="charset=utf8mb4")


@pytest.fixture(name="back", params=DIRECTIONS.values(), ids=DIRECTIONS)
def fixture_back(request):
    """Whether today's programs are left for the released ones."""
    return request.param


# Where an order has had its effect and nobody knows, which is what the database has to tell.
@pytest.mark.parametrize(("kind", "label"), [
    ("host", "evacuate"), pytest.param("instance", "os-stop", marks=pytest.mark.full),
    pytest.param("process", "service", marks=pytest.mark.full)])
def test_the_other_engine_finishes_what_one_left_half_done(old, database, back, kind, label):
    with ModelNova() as nova, Upgrade(nova, old, back, database) as site:
        upgrade.check_half_done(site, kind, label, "hang_after")


@pytest.mark.full
def test_engines_of_both_releases_share_the_work(old, database, back):
    dead = [f"cmp{number}" for number in range(1, 6)]
    with ModelNova((*dead, "alive"), evacuation_s=2, spread_s=2) as nova, \
            Upgrade(nova, old, back, database) as site:
        upgrade.check_rolling(site, dead)


def test_the_database_opens_whole(old, database, back):
    with ModelNova([f"cmp{number}" for number in range(1, 6)]) as nova, \
            Upgrade(nova, old, back, database) as site:
        upgrade.check_whole(site)
