# SPDX-License-Identifier: Apache-2.0
"""The pages of room and instances, and the buttons for an instance that waits."""
import pytest

from console.cloud import Cloud
from console.steps import HOSTILE, IS_TOO_WIDE, take_step
from kit.product.recovery_site import HOST_GONE
from kit.product.tight_cloud import fill


@pytest.fixture(name="cloud")
def tight_cloud():
    """Its lists have several pages."""
    with Cloud({"rack1": ["cmp1", "cmp2", "cmp3"]}) as cloud:
        cloud.servers = fill(cloud.nova, web=HOSTILE)
        cloud.nova.servers[cloud.servers["db"]].project = "p9"
        cloud.nova.projects["p9"] = "Accounting"
        cloud.services.options["DEFAULT"]["osapi_max_limit"] = 2
        cloud.start()
        yield cloud


def check_idle(tab):
    calls = []
    tab.wait(lambda: calls.extend(tab.calls()) or calls.count("summary") >= 2, "two polls")
    assert set(calls) == {"summary"} and tab.texts("main img") == []
    assert not tab.browser.run(IS_TOO_WIDE)


def test_room_and_instances_are_loaded_once_and_searched_in_the_page(tab, cloud):
    tab.browser.look(390)
    tab.open(cloud.url, cloud.token)
    tab.press("Room", "nav")
    tab.wait_text(".segment-room", "no host may fail", "If cmp1 fails, db stays down")
    tab.wait_text(".host-room", "cmp3", "11 GiB used", "5 GiB free", "fits: 5 GiB of memory")
    tab.calls()
    tab.fill(search="CMP2")
    tab.wait(lambda: tab.texts(".host-room h3") == ["cmp2"], "one host")
    assert tab.browser.run("return document.querySelector('.meter div').style.width") == "75%"
    check_idle(tab)

    tab.press("Instances", "nav")
    tab.wait_text("tbody tr", "db", "8 GiB, 4 vCPUs", "9, marked", "restarted", "stays down")
    assert len(tab.texts("tbody tr")) == 4
    tab.calls()
    tab.fill(search="cmp2 <img")
    tab.wait(lambda: tab.texts("tbody b") == [HOSTILE], "one instance")
    tab.fill(search="accounting")
    tab.wait(lambda: tab.texts("tbody b") == ["db"], "the instance of that project")
    check_idle(tab)


@pytest.mark.full
def test_a_button_makes_room(tab, cloud):
    tab.open(cloud.url, cloud.token)
    cloud.check_in("cmp1", interval=1)
    cloud.nova.kill_host("cmp1", ago_s=90)
    cloud.site.post("COMPUTE_HOST", "cmp1", {**HOST_GONE, "fenced": True})
    tab.show("incident", host="cmp1")
    take_step(tab, "Make room", "Make room: db", "from cmp2 to cmp3", "--proposal")
    tab.wait_text(".instances tr", "db", "running", "evacuated to cmp2")
    assert cloud.nova.servers[cloud.servers["web"]].host == "cmp3"


@pytest.mark.full
def test_a_button_evacuates_an_excluded_instance(tab, cloud):
    cloud.nova.boot("cmp1", "amphora", ram=256, metadata={"HA_Exclude": "True"})
    tab.open(cloud.url, cloud.token)
    cloud.check_in("cmp1", interval=1)
    cloud.nova.kill_host("cmp1", ago_s=90)
    cloud.site.post("COMPUTE_HOST", "cmp1", {**HOST_GONE, "fenced": True})
    tab.show("incident", host="cmp1")
    take_step(tab, "Evacuate anyway", "Instance amphora", "meant to stay", confirm="amphora")
    tab.wait_text(".instances tr", "amphora", "running", "evacuated to")
