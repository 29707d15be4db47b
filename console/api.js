// SPDX-License-Identifier: Apache-2.0
// Calls of the routes below /ops/v1, and who makes them.
//
// The token is kept for this tab only, and is sent in a header. There is no cookie, so a browser
// adds nothing to a request that another site makes.

import { redraw } from "./dom.js";

const BASE = new URL("../ops/v1/", document.baseURI); // also behind a proxy's path prefix
const STORED = `masakari-c ${BASE.pathname}`;
const TIMEOUT_MS = 8000;
export const SLOW_MS = 90000; // for a call that waits for Nova, Keystone or an engine

export class ApiError extends Error {
    /**
     * @param {number} status 0 if there was no answer
     * @param {string} message
     */
    constructor(status, message) {
        super(message);
        this.status = status;
    }
}

/** @param {unknown} error @returns {ApiError} */
export function asApiError(error) {
    return error instanceof ApiError ? error : new ApiError(0, String(error));
}

/** @typedef {{token: string, isIssued: boolean}} Credential isIssued: made for this tab */

export const session = {
    /** @type {Credential | null} */
    credential: JSON.parse(sessionStorage.getItem(STORED) ?? "null"),
    /** @type {Caller | null} null until the API has accepted the credential */
    caller: null,
    /** Why the user has to sign in again. */
    notice: "",
};

/** @param {Credential | null} credential */
export function setCredential(credential) {
    session.credential = credential;
    session.caller = null;
    if (credential === null) {
        sessionStorage.removeItem(STORED);
    } else {
        sessionStorage.setItem(STORED, JSON.stringify(credential));
    }
    redraw();
}

/** @param {string} rule such as "hosts:drain" @returns {boolean} */
export function may(rule) {
    return session.caller?.rules[`masakari_c:${rule}`] === true;
}

/**
 * Errors have their message at the top, or in their only member.
 * @param {any} body @param {Response} response @returns {string}
 */
function messageOf(body, response) {
    const message = body?.message ?? Object.values(body ?? {})[0]?.message;

    return typeof message === "string" ? message : `The answer has status ${response.status}.`;
}

/**
 * @param {string} path
 * @param {{method?: string, body?: string}} request
 * @param {number} timeoutMs
 * @returns {Promise<any>}
 */
async function call(path, request, timeoutMs) {
    const { credential } = session;
    const stop = new AbortController();
    const timer = setTimeout(() => stop.abort(), timeoutMs);
    const headers = { "Content-Type": "application/json", "X-Masakari-Door": "console",
                      ...credential === null ? {} : { "X-Auth-Token": credential.token } };
    let response;
    let text;
    let body = null;

    try {
        response = await fetch(new URL(path, BASE).href, {
            ...request, headers, signal: stop.signal, cache: "no-store", redirect: "error" });
        text = await response.text();
    } catch {
        throw new ApiError(0, stop.signal.aborted
            ? `masakari-api has not answered within ${timeoutMs / 1000} s.`
            : "masakari-api is unreachable.");
    } finally {
        clearTimeout(timer);
    }
    try {
        body = JSON.parse(text);
    } catch {
        // A proxy's error page; it is refused below.
    }
    if (response.status === 401 && session.caller !== null && credential === session.credential) {
        session.notice = "Your token has expired or was revoked. Sign in again.";
        setCredential(null);
    }
    if (!response.ok || body === null) {
        throw new ApiError(response.status, messageOf(body, response));
    }
    return body;
}

/** @typedef {Record<string, string | number | boolean | null | undefined>} Query */

/** @param {Query} query its empty values are left out @returns {string} "" or "?a=b" */
export function queryText(query) {
    const parts = Object.entries(query)
        .filter(([, value]) => (value ?? "") !== "")
        .map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`);

    return parts.length > 0 ? `?${parts.join("&")}` : "";
}

/** @param {string} path @param {number} [timeoutMs] @returns {Promise<any>} */
export function get(path, timeoutMs = TIMEOUT_MS) {
    return call(path, {}, timeoutMs);
}

/** @param {string} path @param {object} body @returns {Promise<any>} */
export function post(path, body) {
    return call(path, { method: "POST", body: JSON.stringify(body) }, SLOW_MS);
}
