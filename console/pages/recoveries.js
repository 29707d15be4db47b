// SPDX-License-Identifier: Apache-2.0
// The failures of a period and planned work, each on its timeline.

import { queryText } from "../api.js";
import { h } from "../dom.js";
import { Feed, WorkFeed } from "../feed.js";
import { drawFailure, drawWork, recentWork } from "../timeline.js";
import { PERIODS, fed, filters, nothing, pager, section } from "../widgets.js";

const PAGE = 20;

/** @type {import("../widgets.js").Field[]} */
const FILTERS = [
    { key: "host", label: "Host" },
    { key: "instance", label: "Instance" },
    { key: "project", label: "Project ID" },
    { key: "since", label: "Period", choices: PERIODS },
];

/** @param {Record<string, string>} query @returns {View} */
export function openRecoveries(query) {
    const { host, instance, project, marker, since = "24h" } = query;
    const values = { ...query, since };
    /** @type {Feed<Failures>} */
    const outages = new Feed(
        `outages${queryText({ host, instance, project, since, marker, limit: PAGE })}`);
    const planned = new WorkFeed(`work${queryText({ host })}`, recentWork(Infinity, PAGE));
    const hasWork = (instance ?? project ?? marker) === undefined;
    const maxInstances = host === undefined ? 12 : Infinity;

    /** @param {string} title @param {boolean} isOpen @returns {Child} */
    const drawPlanned = (title, isOpen) => {
        const work = planned.data?.filter(({ state }) => (state === "open") === isOpen) ?? [];

        return work.length > 0 && section(
            title, null, fed(planned, () => work.map((one) => drawWork(one, maxInstances))));
    };

    return {
        title: "Recoveries",
        feeds: hasWork ? [outages, planned] : [outages],
        draw: () => [
            h("h1", null, "Recoveries and planned work"),
            filters("recoveries", FILTERS, values),
            drawPlanned("Planned work", true),
            section("Failures", null, fed(outages, (answer) => [
                answer.failures.length === 0 && nothing("No failure is on record for this search."),
                answer.failures.map((failure) => drawFailure(
                    failure, { maxInstances, withRemedy: outages.isCurrent() })),
                pager("recoveries", query, answer)])),
            drawPlanned("Planned work that has ended", false),
        ],
    };
}
