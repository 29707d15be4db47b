// SPDX-License-Identifier: Apache-2.0
// All instances, with their size and rank, and what happens to each after a failure.

import { h } from "../dom.js";
import { WholeList, drawInstances, loadButton, sortInstances } from "../forecast.js";
import { Search } from "../search.js";
import { fed, name, nothing } from "../widgets.js";

/** @extends {WholeList<Forecast>} */
class InstanceList extends WholeList {
    /** Sorting a large cloud would take too long for each key that is typed. */
    async fetch() {
        const answer = await super.fetch();

        return { ...answer, instances: sortInstances(answer.instances) };
    }
}

/** @param {Record<string, string | undefined>} query @returns {View} */
export function openInstances({ host }) {
    const feed = new InstanceList("instances", "instances");
    const search = new Search("Name, UUID, host or project");

    /** @param {Forecast} answer @param {Summary} summary @returns {Child} */
    const drawList = (answer, { backend }) => {
        const found = search.filter(
            answer.instances.filter((one) => host === undefined || one.host === host),
            (one) => [one.name, one.uuid, one.host, one.segment, one.project,
                      one.project_name ?? null]);
        const shown = { ...answer, instances: found.slice(0, search.limit) };

        if (found.length === 0) {
            const lacksNames = answer.instances.some((one) => one.project !== null) &&
                !answer.instances.some((one) => one.project_name);

            return nothing(`There is no such instance.${lacksNames
                ? " Keystone has not listed the projects' names, so search for a project's ID."
                : ""}`);
        }
        return [
            h("div.card.all-instances", null, drawInstances(
                shown, { withHost: true, withSizes: true, withCommands: backend === "libvirt" })),
            search.drawMore(found.length, "instance")];
    };

    void feed.load();
    return {
        title: "Instances",
        feeds: [],
        draw: (summary) => [
            h("div.head.page-head", { key: "heading" },
              h("h1.grow", null, "Instances", host !== undefined && [" on ", name(host)]),
              search.draw(), loadButton(feed, "Load")),
            fed(feed, (answer) => drawList(answer, summary)),
        ],
    };
}
