# SPDX-License-Identifier: Apache-2.0
"""A second cell for the Nova of kit.nova, with its own database, virtual host and nova-conductor.

    with second_cell(cloud.nova, "cmp5", "cmp6") as conductor:
        conductor.kill()        # the hosts of the cell live, and their heartbeats stop
"""
import contextlib
from collections.abc import Iterator

from kit.daemon import Daemon, entry_point, run
from kit.host import wait_until
from kit.keystone import PASSWORD
from kit.nova import PYTHON, SCRIPTS, Nova
from kit.servers.rabbitmq import USER
from kit.services import write_config

NAME = "cell2"


def _register(nova: Nova) -> list[object]:
    """Makes the cell known to Nova. Returns the arguments of its programs."""
    nova.database.create(NAME, "nova", PASSWORD)
    nova.broker.ctl("add_vhost", NAME)
    nova.broker.ctl("set_permissions", "-p", NAME, USER, ".*", ".*", ".*")
    own = write_config(nova.dir / f"{NAME}.conf", {
        "DEFAULT": {"host": NAME,
                    "transport_url": f"{nova.broker.url().rpartition('/')[0]}/{NAME}"},
        "database": {"connection": nova.database.url(NAME, "nova", PASSWORD)}})
    arguments = ["--config-file", nova.config, "--config-file", own]
    manage = nova.openstack.command(entry_point("nova.cmd.manage", "nova-manage"))
    for command in (["db", "sync", "--local_cell"], ["cell_v2", "create_cell", "--name", NAME]):
        run([*manage, *arguments, *command], nova.dir, f"{NAME}-{command[0]}")
    return arguments


@contextlib.contextmanager
def second_cell(nova: Nova, *hosts: str) -> Iterator[Daemon]:
    """Yields the cell's conductor once its hosts take instances. Nova keeps the cell afterwards."""
    arguments = _register(nova)
    conductor, computes = (
        Daemon(f"{NAME}-{name}", nova.openstack.command([*argv, *arguments]), nova.dir,
               lambda: True)
        for name, argv in {
            "conductor": entry_point("nova.cmd.conductor", "nova-conductor"),
            "computes": [*PYTHON, SCRIPTS / "nova_computes.py", nova.dir / f"{NAME}.socket", *hosts,
                         "--"]}.items())

    def are_mapped() -> bool:
        listed = nova.call("GET", "/os-hypervisors")["hypervisors"]
        return set(hosts) <= {entry["hypervisor_hostname"] for entry in listed}

    try:
        conductor.launch()
        computes.launch()
        for name in ("nova-scheduler", "nova-api"):  # they read the cells once
            nova.daemons[name].kill()
            nova.daemons[name].start()
        wait_until(are_mapped, 240, f"the hosts of {NAME}", 0.5)
        yield conductor
    finally:
        computes.kill()
        conductor.kill()


@contextlib.contextmanager
def hanging(nova: Nova) -> Iterator[None]:
    """The database of the second cell answers no query inside this block."""
    with nova.database.rows(NAME) as execute:
        tables = [f"`{name}` WRITE" for name, in execute("SHOW TABLES").fetchall()]
        execute(f"LOCK TABLES {', '.join(tables)}")
        yield
