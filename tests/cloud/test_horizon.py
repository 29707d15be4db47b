# SPDX-License-Identifier: Apache-2.0
"""Masakari's dashboard in Horizon, unchanged, against our API with real Keystone and Nova."""
from kit.keystone import PASSWORD
from kit.openstack.horizon import Horizon
from kit.product.recovery_site import cloud_site

SEGMENTS = "/masakaridashboard/segments/"
HOSTS = "/masakaridashboard/hosts/"
NOTIFICATIONS = "/masakaridashboard/notifications/"


def text(page, table):
    """The text of a table."""
    return page.get_element_by_id(table).text_content()


def test_the_dashboard_manages_segments_and_hosts_and_shows_notifications(cloud):
    with cloud_site(cloud) as site, Horizon(cloud.keystone) as horizon:
        cloud.keystone.register("masakari", "instance-ha",
                                f"http://127.0.0.1:{site.services.port}/v1/%(tenant_id)s")
        horizon.log_in("admin", PASSWORD)

        page = horizon.submit(f"{SEGMENTS}create_segment", name="rack1",
                              recovery_method="reserved_host")
        assert "rack1" in text(page, "failover_segment")
        (segment,) = site.rest.get("/segments")["segments"]
        assert (segment["name"], segment["recovery_method"]) == ("rack1", "reserved_host")
        page = horizon.submit(f"{SEGMENTS}{segment['uuid']}/update", name="rack2")
        assert "rack2" in text(page, "failover_segment")
        (changed,) = site.rest.get("/segments")["segments"]
        assert changed == {**segment, "name": "rack2", "updated_at": changed["updated_at"]}

        page = horizon.submit(f"{SEGMENTS}{segment['uuid']}/addhost", name="cmp3", type="KVM",
                              control_attributes="SSH")
        assert "cmp3" in text(page, "host")
        hosts = f"/segments/{segment['uuid']}/hosts"
        (host,) = site.rest.get(hosts)["hosts"]
        assert (host["name"], host["reserved"], host["on_maintenance"]) == ("cmp3", False, False)
        row = f"{host['uuid']},{segment['uuid']}"
        horizon.submit(f"{HOSTS}{row}/update", reserved="True")
        assert site.rest.get(hosts)["hosts"][0]["reserved"] is True

        horizon.submit(HOSTS, button=("action", "host__delete"), object_ids=row)
        assert site.rest.get(hosts)["hosts"] == []
        horizon.submit(SEGMENTS, button=("action", "failover_segment__delete"),
                       object_ids=segment["uuid"])
        assert site.rest.get("/segments")["segments"] == []

        site.segment_of("auto", "cmp1")
        report = site.report("cmp1")
        assert report in text(horizon.open(NOTIFICATIONS), "notifications")
        horizon.open(f"{NOTIFICATIONS}{report}/detail"
                     "?tab=notification_details__notification_progress_details")
