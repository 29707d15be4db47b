// SPDX-License-Identifier: Apache-2.0
// A rolling reboot that is under way or was interrupted.

import { commandButton } from "./dialog.js";
import { h } from "./dom.js";
import { count } from "./format.js";
import { hostLink, name, pill, section, table, time } from "./widgets.js";

const MAX_DONE = 3; // the latest hosts that are listed

/** @type {Record<Reboot["stage"], string>} */
const STAGES = { draining: "being drained", drained: "drained, to be rebooted",
                 returning: "rebooted, returning to service", done: "done" };

/** @param {Reboot} turn @returns {Child[]} */
function cellsOf({ host, stage, since, user }) {
    return [hostLink(host), STAGES[stage], time(since), name(user),
            h("span.buttons.end", null, commandButton({ command: "reboot forget", host }))];
}

/**
 * @param {Summary} summary
 * @param {string} [host] shows only that host, and nothing if the run has not reached it
 * @returns {Child}
 */
export function drawReboots({ reboots }, host) {
    const done = reboots.filter(({ stage }) => stage === "done");
    const shown = host !== undefined ? reboots.filter((turn) => turn.host === host)
        : [...reboots.filter(({ stage }) => stage !== "done"), ...done.slice(-MAX_DONE).reverse()];
    const isStalled = reboots.some(({ stalled }) => stalled);

    return shown.length > 0 && section("Rolling reboot", null, h("article.card.reboot", null,
        h("div.head", null, h("h3", null, `${count(done.length, "host")} done`),
          isStalled ? pill("held", "interrupted") : pill("running", "under way")),
        isStalled && h("p.soft", null, "It has made no progress for over an hour. When you run " +
            "its playbook again, that skips the hosts that are done."),
        table(["Host", "Stage", "Since", "By", ""], shown.map(cellsOf))));
}
