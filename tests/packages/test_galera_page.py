# SPDX-License-Identifier: Apache-2.0
"""The database of docs/install/libvirt.md alone, under a real systemd: after a power cut one host
stays dead, and the page's commands have to bring both others into one cluster."""
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from kit.host import wait_until
from kit.machines.booted import Site
from kit.machines.debian import Debian
from kit.machines.packages import Machine
from kit.product.pages import shell_blocks
from kit.servers.pki import Authority

pytestmark = [pytest.mark.xdist_group("packages"), pytest.mark.timeout(3600), pytest.mark.full]
PAGE = "install/libvirt.md"
NAMES = ("h1", "h2", "h3")
VARIABLES = f"HOSTS='{' '.join(NAMES)}'; DB_PASS=sesame\n"
OPERATOR_S = 45  # longer than Galera's own time-outs


def set_up(site, directory):
    authority = Authority(directory)
    each_host, first_host = shell_blocks(PAGE, "6.")
    machines = {name: Machine(site[name]) for name in NAMES}
    for name, machine in machines.items():
        certificate, key = authority.issue(name, usage="serverAuth,clientAuth")
        machine.run(f"mkdir ~/kvm-keys; echo '{key.read_text()}' >~/kvm-keys/host.key")
        site[name].write("/etc/pki/libvirt/servercert.pem", certificate.read_text())
        site[name].write("/etc/pki/CA/cacert.pem", authority.ca_file.read_text())
        machine.run(f"{VARIABLES}systemctl enable mariadb\n{each_host}")
    machines["h1"].run(VARIABLES + first_host)
    return machines


def journal(machine):
    return machine.try_run("journalctl --boot --unit=mariadb")[1]


def count_nodes(machine):
    """Ends with an error message unless the node has the table, and serves it."""
    query = "SELECT * FROM kept; SHOW STATUS LIKE 'wsrep_cluster_size'"
    return machine.try_run(f'mariadb masakari -e "{query}"')[1].split()[-1]


def test_both_hosts_that_are_left_form_one_cluster(tmp_path):
    with Site(Debian().make(), NAMES) as site:
        machines = set_up(site, tmp_path)
        machines["h2"].run("mariadb masakari -e 'CREATE TABLE kept (id INT PRIMARY KEY)'")
        site.cut_power()
        left = [machines["h1"], machines["h3"]]
        for machine in left:
            machine.host.forget()
            machine.host.power_on()
        for machine in left:
            machine.host.wait_init()
            wait_until(lambda one=machine: "Recovered position" in journal(one), 300,
                       "Galera's position", 1)
        time.sleep(OPERATOR_S)
        stop, bootstrap, join = shell_blocks(PAGE, "After a power cut")
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda one: one.run(stop), left))
        left[0].run(bootstrap)
        left[1].run(join)
        for machine in left:
            wait_until(lambda one=machine: count_nodes(one) == "2", 60, "two nodes", 1)
            assert "exception from gcomm" not in journal(machine)
