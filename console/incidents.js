// SPDX-License-Identifier: Apache-2.0
// The parts of an incident that several pages show. The API words them, and chooses the steps.

import { commandButton } from "./dialog.js";
import { h } from "./dom.js";
import { summaryFeed } from "./feed.js";
import { duration, nowMs, toMs } from "./format.js";
import { address, commandLine, details, evidenceList, pill, time } from "./widgets.js";

/** @type {Record<IncidentHead["state"], [Tone, string]>} */
const STATES = { needs_operator: ["failed", "needs you"],
                 recovering: ["running", "the engine is at work"],
                 repair: ["held", "not urgent"], closed: ["done", "over"] };

/** @param {IncidentHead} incident @returns {[Tone, string]} */
export function incidentLook({ state, result, counts }) {
    if (state === "repair" && counts.down > 0) {
        return ["held", "instances are down"];
    }
    return state === "closed" && (result === "left_down" || result === "unknown")
        ? ["held", "over"] : STATES[state];
}

/** @param {IncidentHead} incident @returns {Child} a card that leads to its page */
export function drawIncidentLink(incident) {
    const [tone, state] = incidentLook(incident);
    const href = address("incident", { id: incident.id });

    return h("article.card.marked.incident-link", { class: tone },
        h("div.head", null, h("h3.grow", null, h("a.plain", { href }, incident.title)),
            h("span.buttons", null, h("small", null, "began ", time(incident.start)),
              pill(tone, state), h("a.button", { href }, "Open the incident"))));
}

/** @param {string | null} host @returns {Child} a link, if that host needs an operator */
export function linkToSteps(host) {
    const id = summaryFeed.data?.needs.find((need) => need.host === host && need.incident)
        ?.incident;

    return host !== null && id &&
        h("a.button", { href: address("incident", { id }) }, "Open the incident");
}

/** @param {NextStep} step @param {string | null} [instanceName] @returns {Child} */
function stepButton(step, instanceName) {
    return step.action !== null && commandButton(
        { instance_name: instanceName, ...step.action }, { isRemedy: step.recommended, step });
}

/** @param {NextStep} step @param {string | null} [instanceName] @returns {Child} */
function drawStep(step, instanceName) {
    const button = stepButton(step, instanceName);

    return h("li", { key: step.label }, h("div.head", null,
        h("div.grow", null,
            // The dialog of a button has its consequences.
            h("p", null, h("strong", null, `${step.label}. `), step.when, " ",
              !button && step.consequences),
            !button && step.line !== null && commandLine(step.line)),
        button));
}

/** @param {NextStep[]} steps @param {string | null} [instanceName] @returns {Child} */
export function drawSteps(steps, instanceName) {
    const [first, others] = [true, false].map((isWanted) => steps
        .filter(({ recommended }) => recommended === isWanted)
        .map((step) => drawStep(step, instanceName)));

    return h("div.steps", { key: "steps" },
        first.length > 0 && [h("h4", null, "What to do"), h("ol", null, first)],
        others.length > 0 && [h("h4", null, "You can also"), h("ul", null, others)]);
}

/** @param {IncidentHost} host @returns {Child} */
function drawOutlook({ next, next_at: at }) {
    const leftMs = at === null ? 0 : toMs(at) - nowMs();

    return next !== null && h("p.outlook", { key: "outlook" }, next, at !== null && leftMs > 0 &&
        h("strong", null, ` In ${duration(leftMs)}, at `, time(at), "."));
}

/** @param {IncidentHost} host @param {NextStep[]} shared @returns {NextStep[]} its other steps */
export function ownSteps(host, shared) {
    return host.steps.filter(
        (step) => !shared.some(({ label, line }) => label === step.label && line === step.line));
}

/**
 * The steps come first, unless a power-off is due.
 * @param {IncidentHost} host
 * @param {NextStep[]} shared steps that the page shows elsewhere
 * @returns {Child}
 */
export function drawIncidentHost(host, shared) {
    const technical = [host.details, ...host.evidence.map((one) => one.details)].filter(Boolean);
    const steps = ownSteps(host, shared);
    const isDue = host.prevention !== null || !steps.some(({ recommended }) => recommended);

    return [
        isDue && drawOutlook(host),
        drawSteps(steps),
        !isDue && drawOutlook(host),
        host.evidence.length > 0 && h("div", { key: "evidence" },
            h("h4", null, "What is known"), evidenceList(host.evidence)),
        technical.length > 0 &&
            details("Details", [...new Set(technical)].map((text) => h("p.soft", null, text))),
    ];
}
