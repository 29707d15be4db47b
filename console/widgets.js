// SPDX-License-Identifier: Apache-2.0
// The small parts that the pages share.

import { queryText } from "./api.js";
import { h, redraw } from "./dom.js";
import { summaryFeed } from "./feed.js";
import { duration, moment, nowMs, toMs, words } from "./format.js";

/** @type {Record<Level, Tone>} */
export const LEVEL_TONES = { critical: "failed", problem: "failed", warning: "held" };

/** @type {Record<HostState, Tone>} */
const STATE_TONES = { in_service: "done", suspect: "failed", fencing: "failed",
                      evacuating: "running", down: "held", returning: "held", degraded: "held",
                      maintenance: "step" };

/**
 * A host is green only if it is known to be well.
 * @param {{state: HostState, missing: boolean, isolated: boolean, verified: boolean,
 *     finding: Level | null, unprotected?: number | null, isDraining?: boolean,
 *     uplink_dead: boolean}} host
 * @returns {{tone: Tone, text: string}}
 */
export function hostLook({ state, missing, isolated, verified, finding, unprotected, isDraining,
                           uplink_dead: isUplinkDead }) {
    if (isolated && state !== "maintenance") {
        return { tone: "held", text: "isolated" };
    }
    if (missing && ["in_service", "maintenance", "degraded", "returning"].includes(state)) {
        return { tone: state === "maintenance" ? "held" : "failed",
                 text: state === "in_service" ? "missing" : `${words(state)}, missing` };
    }
    if (state !== "in_service") {
        return { tone: STATE_TONES[state], text: words(state) };
    }
    if (isDraining) {
        return { tone: "running", text: "draining" };
    }
    if (isUplinkDead) {
        return { tone: "failed", text: "uplink dead" };
    }
    if (finding !== null) {
        return { tone: finding === "critical" ? "failed" : "held", text: `has a ${
            finding === "critical" ? "critical finding" : finding}` };
    }
    if (summaryFeed.data?.observe_only) {
        return { tone: "ignored", text: "only observed" };
    }
    if (unprotected) {
        return { tone: "held", text: "not fully protected" };
    }
    return verified ? { tone: "done", text: "in service" }
                    : { tone: "ignored", text: "not verified" };
}

/** @param {Summary} summary @returns {Set<string>} the hosts that are being drained */
export function drainingHosts({ work }) {
    return new Set(work.filter(({ kind }) => kind === "drain").map(({ host }) => host));
}

/** @param {string} page @param {import("./api.js").Query} [query] @returns {string} */
export function address(page, query = {}) {
    return `#/${page}${queryText(query)}`;
}

/** @param {string | null} text a name, whose writing direction must not spread */
export function name(text) {
    return h("bdi", null, text);
}

/** @param {string} host */
export function hostLink(host) {
    return h("a", { href: address("host", { name: host }) }, name(host));
}

/** @param {Tone} tone @param {string} text */
export function pill(tone, text) {
    return h("span.pill", { class: tone }, text);
}

/** @param {Time} at */
export function time(at) {
    return h("time", { dateTime: `${at.slice(0, 19)}Z`, title: `${at.slice(0, 19)} UTC` },
             moment(at));
}

/** @param {Time} at */
export function age(at) {
    const ms = nowMs() - toMs(at);

    return h("time", { dateTime: `${at.slice(0, 19)}Z`, title: moment(at) },
             ms < 3000 ? "just now" : `${duration(ms)} ago`);
}

/** @param {Evidence[]} evidence */
export function evidenceList(evidence) {
    return h("ul.evidence", null, evidence.map(
        (one) => h("li", null, one.text, one.time !== null && [" ", age(one.time)], ".")));
}

/** @param {Child} title @param {...Child} content folded until the user opens it */
export function details(title, ...content) {
    return h("details", { key: "details" }, h("summary", null, title), content);
}

/** @param {string} label @param {string | null} text nothing is drawn without it */
export function labelled(label, text) {
    return text !== null && h("p", null, h("strong", null, `${label}: `), text);
}

/** @param {string} command one click selects it */
export function commandLine(command) {
    return h("code.command", null, command);
}

/** @param {string} title @param {Child} beside @param {...Child} content */
export function section(title, beside, ...content) {
    return h("section", { key: title, "aria-label": title },
             h("div.head.section-head", null, h("h2", null, title), beside), content);
}

/** @param {string} text what stands in place of an empty list */
export function nothing(text) {
    return h("p.card.soft", null, text);
}

/**
 * A table, whose rows become blocks on a phone.
 * @param {string[]} columns @param {Child[][]} rows
 */
export function table(columns, rows) {
    return h("table.list", null,
        h("thead", null, h("tr", null, columns.map((title) => h("th", { scope: "col" }, title)))),
        h("tbody", null, rows.map((cells) => h("tr", null, cells.map(
            (cell, i) => h("td", { "data-title": columns[i] }, cell))))));
}

/**
 * What a feed has brought. After a failure that is grey, below the cause.
 * @template T
 * @param {import("./feed.js").Feed<T>} feed @param {(data: T) => Child} draw
 */
export function fed(feed, draw) {
    return h("div", { class: feed.error !== null && "stale" },
        feed.error !== null && h("p.notice.held", { role: "status" }, feed.error.message),
        feed.data !== null ? draw(feed.data) : feed.error === null && nothing("Loading…"));
}

/**
 * @typedef {object} Field
 * @property {string} key
 * @property {string} label
 * @property {string} [type] of the input; "text" by default
 * @property {[string, string][]} [choices] value and text
 * @property {Record<string, unknown>} [attributes]
 */

/**
 * An input that edits values[key]. A checkbox has the values "" and "true".
 * @param {Field} field @param {Record<string, string>} values @param {() => void} [changed]
 */
export function input({ key, label, type = "text", choices, attributes }, values, changed) {
    const value = values[key] ?? "";
    /** @param {{target: HTMLInputElement}} event */
    const take = ({ target }) => {
        values[key] = type === "checkbox" ? (target.checked ? "true" : "") : target.value;
        changed?.();
        redraw();
    };
    const common = { "data-field": key, ...attributes };

    if (type === "checkbox") {
        return h("label.check", { key },
                 h("input", { type, checked: value !== "", onChange: take, ...common }), label);
    }
    return h("label.field", { key }, h("span", null, label), choices !== undefined
        ? h("select", { onChange: take, ...common }, choices.map(([choice, text]) =>
            h("option", { value: choice, selected: choice === value }, text)))
        : h("input", { type, value, onInput: take, autocomplete: "off", autocapitalize: "none",
                       spellCheck: "false", ...common }));
}

/**
 * A form that the page handles itself.
 * @param {string} classes @param {() => unknown} submit @param {...Child} content
 */
export function form(classes, submit, ...content) {
    /** @param {Event} event */
    const onSubmit = (event) => {
        event.preventDefault();
        submit();
    };

    return h("form", { class: classes, onSubmit }, content);
}

/**
 * Filters that are a part of the address, so that a result can be passed on as a link.
 * @param {string} page @param {Field[]} fields @param {Record<string, string>} values
 */
export function filters(page, fields, values) {
    const apply = () => {
        const before = location.hash;

        location.hash = address(page, Object.fromEntries(
            fields.map(({ key }) => [key, values[key]?.trim()])));
        if (location.hash === before) {
            dispatchEvent(new Event("hashchange"));
        }
    };

    return form("filters card", apply, fields.map((field) => input(field, values)),
                h("button.primary", null, "Search"));
}

/**
 * Links to the first and the next page of a list.
 * @param {string} page @param {Record<string, string>} query @param {Page} answer
 */
export function pager(page, query, answer) {
    return h("p.buttons", null,
        query.marker !== undefined &&
            h("a.button", { href: address(page, { ...query, marker: null }) }, "First page"),
        answer.next_marker !== null && h("a.button", {
            href: address(page, { ...query, marker: answer.next_marker }) }, "Next page"));
}

/** @type {[string, string][]} */
export const PERIODS = [["1h", "Last hour"], ["24h", "Last 24 hours"], ["7d", "Last 7 days"],
                        ["30d", "Last 30 days"], ["365d", "Last year"]];
