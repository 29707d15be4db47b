# SPDX-License-Identifier: Apache-2.0
"""The role's playbook reboots hosts that have a real nova-compute, Pacemaker and monitors."""
import pytest

from kit.product.rolling_reboot import Interrupt, rolling_reboot
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.chain_instance import RUNNING, Instance

pytestmark = pytest.mark.full

HOSTS = ("cmp2", "cmp3")  # the cluster needs cmp1 for its quorum


def test_an_interrupted_rolling_reboot_ends_with_every_instance_at_home(chain, tmp_path):
    def reboot(name):
        assert all(host != name for each in instances for host, _ in each.qemus())
        chain.cluster.leave(name)
        chain.power_cut(name)
        chain.boot_host(name)

    def reboot_only_the_first(name):
        if name != HOSTS[0]:
            raise Interrupt
        reboot(name)

    with Instance(chain, "web", "cmp2") as web, Instance(chain, "db", "cmp3") as db:
        instances = (web, db)
        writers = [each.disk.writer() for each in instances]
        try:
            run = rolling_reboot(chain.masakari, tmp_path, HOSTS, reboot_only_the_first,
                                 wait=LIMIT_S)
            assert run.rebooted == list(HOSTS), run.log
            assert chain.state_of("cmp3") == "maintenance"
        finally:  # it also leaves the chain in service for the other tests
            run = rolling_reboot(chain.masakari, tmp_path, HOSTS, reboot, wait=LIMIT_S)
        assert (run.status, run.rebooted) == (0, ["cmp3"]), run.log
        chain.wait_in_service(*HOSTS)
        for each, home in zip(instances, HOSTS):
            each.settle(RUNNING)
            assert [host for host, _ in each.qemus()] == [home]
            assert chain.state_of(home) == "in_service"
        assert [each.disk.writer() for each in instances] == writers
