# SPDX-License-Identifier: Apache-2.0
"""An instance that boots from an encrypted volume, with the real Barbican and Cinder: the forecast
is true without and with the rules of docs/install/encrypted-volumes.md."""
import pytest

from fakes.volumes import NO_KEY
from kit.host import wait_until
from kit.product.forecast import fates, what_if
from kit.real_chain.chain import LIMIT_S
from kit.real_chain.least_privilege import PROJECT, USER, least_privileged
from kit.storage.ceph_chain import VolumeInstance
from kit.storage.encrypted_chain import EncryptedChain, EncryptedInstance, keys_granted

pytestmark = [pytest.mark.full, pytest.mark.timeout(2400)]
BACK, UNCERTAIN = ("recovered", None), ("uncertain", "encrypted_volume")


@pytest.fixture(scope="module", name="chain")
def fixture_chain():
    with EncryptedChain(say=print) as made:
        yield made


def fate_of(instance):
    return fates(what_if(instance.chain.masakari, instance.record.host)[1])[instance.name]


def key_readers(instance, *engine):
    """Who gets its key, among its owner, the engine's account and the cloud's administrator."""
    return {user for user, project in (("owner", "demo"), engine, ("admin", "admin"))
            if instance.read_key(user, project)[0] == 200}


def crash(instance):
    host, writer = instance.record.host, instance.disk.writer()
    instance.kill_qemu()
    assert instance.wait_restarted(writer) == host


def test_without_the_rules_it_survives_a_crash_and_its_evacuation_waits_for_them(chain):
    with (EncryptedInstance(chain, "secret", "cmp3") as secret,
          VolumeInstance(chain, "plain", "cmp3") as plain):
        assert (fate_of(secret), fate_of(plain)) == (UNCERTAIN, BACK)
        assert key_readers(secret, "masakari", "service") == {"owner"}
        crash(secret)

        writers = {each: each.disk.writer() for each in (secret, plain)}
        chain.power_cut("cmp3")
        try:
            wait_until(lambda: chain.nova.server(secret.id).get("fault", {}).get("message")
                       == NO_KEY, LIMIT_S, "the evacuation to fail for lack of the key", 2)
            assert secret.qemus() == []
            assert plain.wait_restarted(writers[plain]) != "cmp3"
            with keys_granted(chain):
                assert key_readers(secret, "masakari", "service") == {"owner", "masakari"}
                assert secret.wait_restarted(writers[secret]) != "cmp3"
        finally:
            chain.return_host("cmp3")


def test_with_the_rules_it_comes_back_even_without_the_role_admin(chain):
    with least_privileged(chain), EncryptedInstance(chain, "granted", "cmp2") as instance:
        assert fate_of(instance) == UNCERTAIN
        with keys_granted(chain, new_defaults=True):
            assert fate_of(instance) == BACK
            assert key_readers(instance, USER, PROJECT) == {"owner", USER}
            writer = instance.disk.writer()
            chain.power_cut("cmp2")
            try:
                assert instance.wait_restarted(writer) != "cmp2"
                chain.wait_state("cmp2", "down")  # the guest runs before its migration is done
                assert chain.nova.evacuations(instance.id, "cmp2") == ["done"]
                crash(instance)
            finally:
                chain.return_host("cmp2")


def test_a_drain_leaves_it_running_without_the_rules_and_migrates_it_with_them(chain):
    def drain():
        chain.masakari.manage("host", "drain", "cmp2", "--unmovable", "leave", "--no-wait")
        chain.wait_state("cmp2", "maintenance")
        instance.wait_running()
        chain.masakari.manage("host", "return", "cmp2")
        chain.wait_in_service("cmp2")
        return instance.record.host

    with EncryptedInstance(chain, "drained", "cmp2") as instance:
        writer = instance.disk.writer()
        assert drain() == "cmp2"
        with keys_granted(chain):
            assert drain() != "cmp2"
        assert instance.disk.writer() == writer
