// SPDX-License-Identifier: Apache-2.0
// What an engine that only observes would have done, and when.

import { queryText } from "../api.js";
import { h } from "../dom.js";
import { Feed, summaryFeed } from "../feed.js";
import { instanceName } from "../forecast.js";
import { count, number } from "../format.js";
import {
    PERIODS, address, fed, filters, hostLink, labelled, nothing, pager, pill, section, table, time,
} from "../widgets.js";

const PAGE = 20;
const LATEST = 3;
const MAX_INSTANCES = 6; // of the latest ones

/** @type {import("../widgets.js").Field[]} */
const FILTERS = [
    { key: "host", label: "Host" },
    { key: "since", label: "Period", choices: [["", "Any time"], ...PERIODS] },
];

/** @type {Record<Instance["outcome"], [Tone, string]>} None is green: nothing was recovered. */
const OUTCOMES = { stays: ["failed", "would stay down"], uncertain: ["held", "uncertain"],
                   recovered: ["step", "would be evacuated"] };

/**
 * It asks nothing of a deployment that acts.
 * @extends {Feed<Observations>}
 */
export class LatestObservations extends Feed {
    /** @param {string} [host] */
    constructor(host) {
        super(`observations${queryText({ host, limit: LATEST })}`);
        this.host = host;
    }

    async load() {
        if (summaryFeed.data?.observe_only) {
            await super.load();
        }
    }

    /** @returns {Child} */
    draw() {
        return section("What the engine would have done",
            h("a", { href: address("observations", { host: this.host }) }, "All"),
            fed(this, (answer) => drawObservations(answer, MAX_INSTANCES)));
    }
}

/** @param {Observation} one @param {number} maxInstances @returns {Child} */
function drawPlan({ action, instances }, maxInstances) {
    const order = Object.keys(OUTCOMES);

    if (instances === null || instances.length === 0) {
        return instances !== null &&
            h("p.soft", null, "No instance was on it when it went missing.");
    }
    const shown = [...instances]
        .sort((a, b) => order.indexOf(a.outcome) - order.indexOf(b.outcome)).slice(0, maxInstances);

    return [
        table([count(instances.length, "instance"), "Should be",
               action === "wait" ? "After that wait" : "Result"], shown.map((instance) => [
            instanceName(instance), instance.should_run ? "running" : "stopped",
            [pill(...OUTCOMES[instance.outcome]),
             instance.target !== null && [" to ", hostLink(instance.target)],
             instance.reason !== null && h("p.soft", null, instance.reason)]])),
        shown.length < instances.length &&
            h("p.soft", null, `${number(instances.length - shown.length)} more are not shown.`),
    ];
}

/** @param {Observations} answer @param {number} maxInstances @returns {Child} */
function drawObservations({ observations }, maxInstances) {
    return observations.length === 0 ? nothing("No failure was observed.")
        : observations.map((one) => h("article.card.marked.observation",
            { key: one.id, class: one.missing ? "failed" : "step" },
            h("div.head", null,
                h("h3", null,
                  h("a.plain", { href: address("host", { name: one.host }) }, one.text)),
                h("small", null, one.decided_at !== null ? "at " : "from ",
                  time(one.decided_at ?? one.noticed_at))),
            labelled("Why", one.reason),
            h("p.soft", null,
              one.last_heard_at !== null && ["Last heard at ", time(one.last_heard_at), ". "],
              "Noticed at ", time(one.noticed_at), ".",
              one.missing && " The host is still missing.",
              one.back_at !== null && [" The host was back at ", time(one.back_at), "."]),
            drawPlan(one, maxInstances)));
}

/** @param {Record<string, string>} query @returns {View} */
export function openObservations(query) {
    const { host, since, marker } = query;
    const values = { ...query };
    /** @type {Feed<Observations>} */
    const feed = new Feed(`observations${queryText({ host, since, marker, limit: PAGE })}`);

    return {
        title: "Observations",
        feeds: [feed],
        draw: () => [
            h("h1", null, "What the engine would have done"),
            filters("observations", FILTERS, values),
            fed(feed, (answer) => [drawObservations(answer, Infinity),
                                   pager("observations", query, answer)]),
        ],
    };
}
