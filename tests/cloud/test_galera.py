# SPDX-License-Identifier: Apache-2.0
"""A Galera cluster: an API and an engine on each of two nodes write at once, and a node is killed.
Conflicts of the nodes are tried again, every report is recovered once, and nothing is lost."""
import collections
import contextlib
import random
import threading
import time

import pymysql
import pytest

from fakes.nova import ModelNova
from kit.host import KitError, wait_until
from kit.product.load import TIMEOUT, Load, use_model, wait_all_recovered
from kit.servers.galera import Galera
from kit.services import Services


def conflicts(cluster):
    """How many transactions were refused as those of another node came first."""
    return sum(int(cluster.status(node, name)) for node in cluster.nodes
               for name in ("local_cert_failures", "local_bf_aborts"))


def sync_at_once(sites):
    """`db sync` on all nodes at the same time: each sees what another has done, and goes on."""
    failures = []

    def sync(site):
        try:
            site.db_sync()
        except KitError as error:
            failures.append(error)

    threads = [threading.Thread(target=sync, args=(site,)) for site in sites]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert not failures, failures


def engines_at_work(node):
    """How many engines have taken something."""
    return int(node.sql("SELECT COUNT(DISTINCT engine_uuid) FROM masakari_c_claims",
                        "masakari")[0][0])


def take_turn(execute):
    """What every write of a program does, and what aborts the writer of another node."""
    with contextlib.suppress(pymysql.OperationalError):  # it has lost the conflict
        execute("UPDATE masakari_c_lock SET turn = turn + 1 WHERE id = 1")


@pytest.mark.full
def test_a_write_that_is_aborted_while_it_prepares_a_statement_is_run_again():
    """The moment is left to chance here; test_database_faults.py tries each one."""
    names = [f"h{number}" for number in range(300)]
    with Galera(2) as cluster, ModelNova(hosts=names) as nova, Services() as site:
        first, second = cluster.nodes
        first.create("masakari")
        use_model(site, nova, first.url("masakari"))
        site.db_sync()
        site.api()
        segment, _ = site.rest.segment_with_host(names[0])
        statuses, took_s = collections.Counter(), 0
        with first.rows("mysql") as on_first, second.rows("mysql") as on_second:
            for execute in on_first, on_second:
                execute("SET autocommit = 1, wsrep_sync_wait = 15")
            on_second("SELECT 1 FROM masakari.hosts")
            on_second("USE masakari")
            for name in names[1:]:
                on_first("SELECT 1 FROM masakari.masakari_c_lock")
                on_first("KILL USER masakari")  # a new connection prepares each statement
                other = threading.Timer(random.uniform(0, took_s), take_turn, [on_second])
                other.start()
                start = time.monotonic()
                statuses[site.rest.call("POST", f"/segments/{segment}/hosts", {"host": {
                    "name": name, "type": "KVM", "control_attributes": "none"}})[0]] += 1
                took_s = min(time.monotonic() - start, 0.2)
                other.join()
        print(conflicts(cluster), statuses)
        assert statuses == {201: len(names) - 1} and conflicts(cluster) > 0
        assert sorted(first.sql("SELECT name FROM masakari.hosts")) == sorted(zip(names))


def test_writers_on_two_nodes_and_the_death_of_one():
    with Galera(2) as cluster, ModelNova(hosts=["h1"]) as nova, contextlib.ExitStack() as stack:
        first, second = cluster.nodes
        first.create("masakari")
        sites = []
        for number, node in enumerate(cluster.nodes):
            site = stack.enter_context(Services(name=f"c{number}"))
            use_model(site, nova, node.url("masakari"))
            site.options["database"]["sqlite_busy_timeout"] = 1
            sites.append(site)
        wait_until(lambda: second.ask("SHOW GRANTS FOR masakari@127.0.0.1").returncode == 0,
                   TIMEOUT, "the user of the database on the second node")
        sync_at_once(sites)
        sites[1].db_sync()
        for site in sites:
            site.api()
        # Before the engines start, as a write may wait only one second for theirs.
        sites[0].rest.segment_with_host("h1")
        engines = [site.engine() for site in sites]
        with Load([site.rest for site in sites], nova, threads=4) as load:
            wait_until(lambda: conflicts(cluster) > 10 and engines_at_work(second) == 2, TIMEOUT,
                       "two engines at work, and conflicts of the two nodes")
            load.wait_for(20)
            engines[0].stop()
            first.kill()
            load.wait_for(20)
        assert set(load.statuses) <= {202, 409, 503} and load.statuses[202] > 0, load.statuses
        wait_all_recovered(sites[1].rest, nova, load.accepted)
        assert engines[1].alive()
