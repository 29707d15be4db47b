# SPDX-License-Identifier: Apache-2.0
"""The driver `nova` against a model Nova that fails in each way there is."""
import time

import pytest

from fakes.nova import ModelNova
from kit.host import wait_until
from kit.product.nova_driver import Driver
from kit.servers.pki import Authority


@pytest.fixture(name="nova")
def fixture_nova():
    with ModelNova(max_limit=3) as made:
        yield made


@pytest.fixture(name="driver")
def fixture_driver(nova):
    return Driver(nova.options())


@pytest.fixture(name="hasty")
def fixture_hasty(nova):
    """One that waits for Nova for a short time."""
    return Driver({**nova.options(), "nova.call_timeout": 5})


@pytest.fixture(name="guest")
def fixture_guest(nova):
    """A VM whose host is dead and known to be."""
    guest = nova.boot("cmp1")
    nova.kill_host("cmp1")
    nova.hosts["cmp1"].forced_down = True
    return guest


def refusal(answer):
    """What a caller decides on."""
    return answer["code"], answer["status"], answer["unknown"]


def test_lists_are_read_to_their_last_page(nova, driver):
    guests = [nova.boot("cmp1") for _ in range(8)]
    assert sorted(server["uuid"] for server in driver.takes("servers", "cmp1")) == sorted(guests)
    nova.kill_host("cmp1")
    driver.takes("fence", "cmp1", "dead")
    answers = driver.many([f"evacuate {guest}" for guest in guests])
    assert all(answer["ok"] for answer in answers)
    wait_until(lambda: all(record.updated for record in nova.migrations), 60, "all to have begun")
    for words in (("migrations", "cmp1"), ("changed", 1)):
        listed = [entry["instance_uuid"] for entry in driver.takes(*words)]
        assert sorted(listed) == sorted(guests), words
    # Eight in pages of three; a page that is not full is the last.
    assert (nova.calls["servers"], nova.calls["migrations"]) == (3, 6)


@pytest.mark.parametrize(("status", "code", "unknown"), [
    (409, "conflict", False), (429, "unavailable", False), (413, "unavailable", False),
    (500, "unavailable", True), (502, "unavailable", True), (503, "unavailable", True),
    (504, "unavailable", True), (403, "denied", False), (501, "internal", False)])
def test_a_refused_order_was_sent_once(nova, driver, guest, status, code, unknown):
    nova.fault("evacuate", "status", status=status, retry_after=7)
    answer = driver("evacuate", guest)
    assert refusal(answer) == (code, status, unknown)
    assert answer["retry_after"] == 7
    assert "as told" in answer["message"]
    assert nova.calls["evacuate"] == 1 and nova.evacuations(guest) == []


@pytest.mark.parametrize(("kind", "records"), [
    ("cut_before", 0), ("cut_after", 1), ("hang", 0), ("hang_after", 1)])
def test_nobody_knows_what_became_of_an_order_without_an_answer(nova, hasty, guest, kind, records):
    nova.fault("evacuate", kind)
    assert refusal(hasty("evacuate", guest)) == ("unavailable", 0, True)
    assert nova.calls["evacuate"] == 1, "an order was repeated"
    assert len(nova.evacuations(guest)) == records


def test_a_status_that_came_through_is_an_answer(nova, driver, guest):
    nova.fault("evacuate", "half")
    driver.takes("evacuate", guest)
    assert len(nova.evacuations(guest)) == 1


def test_an_order_may_take_effect_after_its_connection_has_ended(nova, driver, guest):
    nova.fault("evacuate", "late", delay_s=0.5)
    assert refusal(driver("evacuate", guest)) == ("unavailable", 0, True)
    wait_until(lambda: nova.evacuations(guest) == ["done"], 60, "the evacuation")


@pytest.mark.parametrize("kind", ["cut_before", "half", "hang", "page"])
@pytest.mark.parametrize("words", ["server {}", "servers cmp1", "changed 1", "migrations cmp1",
                                   "service cmp1 nova-compute", "aggregates"])
def test_a_look_that_fails_tells_so(nova, hasty, guest, words, kind):
    nova.fault("*", "slow", times=2, delay_s=0)  # the token and the version
    nova.fault("*", kind, times=9)  # libcurl repeats a GET on a connection that was kept
    answer = hasty(*words.format(guest).split())
    assert (answer["code"], answer["unknown"]) == ("unavailable", False)


def test_a_token_that_has_ended_is_replaced_once(nova, driver, guest):
    assert driver.takes("server", guest)["uuid"] == guest
    nova.fault("server", "status", status=401)
    assert driver.takes("server", guest)["uuid"] == guest
    assert nova.calls["token"] == 3
    nova.fault("server", "status", status=401, times=9)
    assert refusal(driver("server", guest)) == ("denied", 401, False)


def test_a_second_evacuation_breaks_the_vm_as_it_does_in_nova(nova, driver, guest):
    nova.holds_rebuilds = True
    assert [answer["ok"] for answer in driver.many([f"evacuate {guest}"] * 2)] == [True, True]
    nova.holds_rebuilds = False
    broken = driver.takes("server", guest)
    assert (broken["vm_state"], broken["task_state"]) == ("error", "rebuilding")
    assert "accepted" in nova.evacuations(guest) and "done" not in nova.evacuations(guest)
    driver.takes("reset", guest, "error")
    driver.takes("evacuate", guest)
    wait_until(lambda: nova.servers[guest].host != "cmp1", 60, "the VM to be elsewhere")
    assert "accepted" in nova.evacuations(guest), "the record of the order that came too often"


def test_no_valid_host_comes_out_after_the_answer(nova, driver, guest):
    for name in ("cmp2", "cmp3"):
        nova.hosts[name].enabled = False
    driver.takes("evacuate", guest)
    wait_until(lambda: nova.evacuations(guest) == ["error"], 60, "the evacuation's error")
    seen = driver.takes("server", guest)
    assert (seen["vm_state"], seen["task_state"], seen["host"]) == ("error", None, "cmp1")
    assert "No valid host" in seen["fault"]


def test_a_host_is_taken_back_after_its_return_only(nova, driver, guest):
    driver.takes("evacuate", guest)
    wait_until(lambda: nova.evacuations(guest) == ["done"], 60, "the evacuation")
    assert refusal(driver("unforce", "cmp1"))[0] == "conflict"
    nova.start_host("cmp1")
    driver.takes("unforce", "cmp1")
    assert nova.evacuations(guest) == ["completed"]


@pytest.mark.parametrize("words", ["find cmp1", "server {}", "lock {}", "evacuate {}",
                                   "service cmp1 nova-compute", "migrations cmp1"])
@pytest.mark.parametrize("status", [301, 302, 307, 308, 404])
def test_a_keystone_elsewhere_says_nothing_of_what_there_is(nova, driver, guest, words, status):
    nova.fault("token", "status", status=status)
    answer = driver(*words.format(guest).split())
    assert refusal(answer) == ("unavailable", 0, False)
    assert ("https://elsewhere.invalid/v3: set" in answer["message"]) == (status != 404), answer
    assert " of [DEFAULT] os_privileged_user_* (" in answer["message"]
    assert " [DEFAULT] os_privileged_user_auth_url" in answer["message"]
    assert nova.evacuations(guest) == []


@pytest.mark.parametrize("label", ["version", "server"])
def test_a_proxy_that_finds_nova_not_says_nothing_of_a_vm(nova, driver, guest, label):
    nova.fault(label, "status", status=404)
    assert refusal(driver("server", guest)) == ("unavailable", 404, False)
    nova.delete(guest)
    assert refusal(driver("server", guest)) == ("not found", 404, False)


def test_a_catalogue_without_nova_says_nothing_of_a_vm(nova, guest):
    answer = Driver({**nova.options(), "os_region_name": "elsewhere"})("server", guest)
    assert refusal(answer) == ("unavailable", 0, False)
    assert "in region elsewhere" in answer["message"]


def test_with_a_file_of_authorities_those_of_the_system_do_not_count(tmp_path):
    """Debian's libcurl looks into /etc/ssl/certs besides, where a hashed name is enough."""
    ours, system = Authority(tmp_path / "ours", "ours"), Authority(tmp_path / "system", "system")
    certs = system.ca_dir()
    (certs / "ca-certificates.crt").write_bytes(system.ca_file.read_bytes())
    prefix = ("unshare", "--mount", "--propagation", "private", "sh", "-c",
              f'mount --bind {certs} /etc/ssl/certs && exec "$@"', "sh")
    nova = ModelNova()
    nova.tls = system.issue("nova")
    with nova:
        for cafile, ok in (("", True), (system.ca_file, True), (ours.ca_file, False),
                           (ours.ca_dir(), False)):
            options = {**nova.options(), "nova_ca_certificates_file": cafile}
            answer = Driver(options, prefix)("aggregates")
            assert answer["ok"] == ok, (cafile, answer)
            assert ok or answer["code"] == "denied", answer
        assert nova.calls["token"] == 2


# ---- Nova as it is deployed --------------------------------------------------------------------

@pytest.mark.parametrize("minor", [93, 60])
@pytest.mark.parametrize("words", ["servers cmp1", "migrations cmp1", "service cmp1 nova-compute",
                                   "find cmp1", "server {}"])
def test_a_cell_that_does_not_answer_is_no_empty_one(nova, driver, guest, minor, words):
    """Nova leaves out what is in it, with status 200."""
    nova.minor = minor
    nova.evacuation_s = 600
    driver.takes("evacuate", guest)
    nova.silent = {"cmp1"}
    assert driver(*words.format(guest).split())["code"] == "unavailable"
    nova.silent = set()
    assert driver(*words.format(guest).split())["ok"]


def test_a_cell_that_answers_in_between_hides_no_server(nova, driver, guest):
    """The list is made while it is silent, and it answers again when the host is asked for."""
    plain = nova.answer

    def answer(request):
        nova.silent = {"cmp1"} if "/servers/detail" in request.target else set()
        return plain(request)

    nova.answer = answer
    assert [server["uuid"] for server in driver.takes("servers", "cmp1")] == [guest]


@pytest.mark.parametrize("minor", [93, 60])
def test_what_is_not_there_is_told_while_all_cells_answer(nova, driver, minor):
    nova.minor = minor
    assert driver.takes("servers", "cmp2") == []
    assert driver.takes("migrations", "cmp2") == []
    assert driver("service", "cmp9", "nova-compute")["code"] == "not found"
    assert driver.takes("servers", "cmp9") == []


def test_a_host_of_another_cell_is_recovered_meanwhile(nova, driver, guest):
    nova.silent = {"cmp3"}
    assert len(driver.takes("servers", "cmp1")) == 1
    assert driver.takes("migrations", "cmp1") == []
    assert driver.takes("service", "cmp1", "nova-compute")["host"] == "cmp1"
    driver.takes("evacuate", guest)


def test_migrations_without_hosts_are_not_none(nova, driver, guest):
    driver.takes("evacuate", guest)
    nova.tells_hosts = False
    answer = driver("migrations", "cmp1")
    assert answer["code"] == "denied" and "os-migrations:index:host" in answer["message"]


def test_without_a_date_changes_are_found(nova, driver, guest):
    """Nova's clock is four minutes behind, and it does not say so."""
    nova.tells_time = False
    driver.takes("evacuate", guest)
    wait_until(lambda: nova.evacuations(guest) == ["done"], 60, "the evacuation to be done")
    nova.migrations[0].updated = time.time() - 240
    changed = driver.takes("changed", int(time.time() * 1_000_000))
    assert [evacuation["instance_uuid"] for evacuation in changed] == [guest]


@pytest.mark.parametrize("name", ["", "nova-legacy"])
def test_the_name_in_the_catalogue_does_not_matter(nova, driver, name):
    nova.catalogue["name"] = name
    assert driver.takes("aggregates") == []


def test_another_availability_zone_is_not_membership(nova, driver):
    nova.aggregates = {1: {"name": "a", "hosts": ["cmp1"], "metadata": {"availability_zone": "z1"}},
                       2: {"name": "b", "hosts": [], "metadata": {"availability_zone": "z2"}}}
    assert driver("join", 1, "cmp1")["code"] == "conflict"
    answer = driver("join", 2, "cmp1")
    assert answer["code"] == "invalid" and "another availability zone" in answer["message"]


def test_a_redirect_to_another_host_is_told(nova, driver, guest):
    nova.fault("server", "status", status=301)
    answer = driver("server", guest)
    assert not answer["ok"] and "it has moved to https://elsewhere.invalid" in answer["message"]
