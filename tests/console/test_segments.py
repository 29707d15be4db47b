# SPDX-License-Identifier: Apache-2.0
"""A segment is made to follow Nova in the console."""
from console.cloud import Cloud


def test_a_segment_follows_an_aggregate_whose_name_stays_text(tab):
    name = "<b>rack</b>"
    with Cloud({"rack1": ["cmp1"]}) as cloud:
        cloud.nova.add_host("cmp2")
        cloud.nova.aggregate(name, "cmp1", "cmp2")
        cloud.start()
        tab.open(cloud.url, cloud.token)
        tab.press("Follow Nova")
        tab.wait_text("dialog", "Nova's aggregates", name)
        tab.fill("dialog", aggregate=name)
        tab.wait_text("dialog[data-phase=asking]", "Would add 1 host: cmp2",
                      "masakari-manage segment follow rack1 --aggregate")
        tab.press("Follow Nova", "dialog")
        tab.wait_dialog("done")
        tab.press("Close", "dialog")
        tab.wait_text(".segment", "cmp2", "Follows", name)

        tab.press("Stop following")
        tab.press("Stop following", "dialog")
        tab.wait_dialog("done")
        tab.wait_text(".segment", "cmp2", "Hosts are added by hand")
