// SPDX-License-Identifier: Apache-2.0
// What to do about something: the advice, the command, and its button. Findings have one too.

import { commandButton } from "./dialog.js";
import { h } from "./dom.js";
import { summaryFeed } from "./feed.js";
import { findingTitle, moment } from "./format.js";
import { LEVEL_TONES, commandLine, hostLink, labelled, name, pill, time } from "./widgets.js";

/**
 * Binds an action to the failure that the page shows for its host. The API refuses it once the
 * host has another.
 * @param {Action} action @returns {Action}
 */
function forShownFailure(action) {
    for (const segment of action.failure_id === undefined ? summaryFeed.data?.segments ?? [] : []) {
        const tile = segment.hosts.find((host) => host.name === action.host);

        if (tile !== undefined) {
            return { ...action, failure_id: tile.failure_id };
        }
    }
    return action;
}

/**
 * @param {{advice: string | null, command?: string | null}} remedy
 * @param {(Action | null)[]} actions
 * @returns {Child}
 */
export function drawRemedy(remedy, actions) {
    // The remedy of a finding is one text, which may end with its command.
    const [, advice = remedy.advice, command = remedy.command] =
        /^(.*): (masakari-\w+ [^,;]*)$/.exec(remedy.command ? "" : remedy.advice ?? "") ?? [];

    return [
        labelled("To do", advice !== null && command ? `${advice}:` : advice),
        h("div.remedy", null, command && commandLine(command), h("div.buttons", null,
            actions.map((action) => action !== null &&
                commandButton(forShownFailure(action), { isRemedy: true })))),
    ];
}

/**
 * Whether a finding only repeats the advice for its host.
 * @param {Finding} finding @param {string | null} command of that advice
 */
export function repeats({ remedy }, command) {
    return command !== null && remedy !== null && remedy.endsWith(command);
}

/** @param {Finding} finding @returns {Child} */
export function drawFinding(finding) {
    const { acknowledged, host, segment } = finding;
    const tone = acknowledged === null ? LEVEL_TONES[finding.level] : "ignored";
    const ofHost = finding.actions.length > 0 ? undefined : summaryFeed.data?.needs.find(
        (need) => need.host === host && repeats(finding, need.command));

    return h("article.card.marked", { class: tone },
        h("div.head", null,
            h("h3", { title: finding.name }, findingTitle(finding.name),
              host !== null ? [": ", hostLink(host)]
                            : segment !== null && [": segment ", name(segment)]),
            h("span.buttons.compact", null,
                finding.since !== null && h("small", null, "since ", time(finding.since)),
                pill(tone, acknowledged === null ? finding.level : "acknowledged"),
                commandButton({ finding: finding.name, host, command: acknowledged === null
                    ? "finding acknowledge" : "finding unacknowledge" }))),
        labelled("Cause", finding.text),
        acknowledged !== null && h("p.soft", null, "Acknowledged by ", name(acknowledged.user),
            acknowledged.until !== null && ` until ${moment(acknowledged.until)}`, ": ",
            name(acknowledged.reason)),
        drawRemedy({ advice: finding.remedy }, [...finding.actions, ...ofHost?.actions ?? []]));
}
