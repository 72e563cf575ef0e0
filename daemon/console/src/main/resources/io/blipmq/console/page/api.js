// The broker's HTTP API. The server decides what is permitted; its refusals are shown with the forms' labels.
import { withLabel } from './labels.js';

const API = new URL('../api/v1', document.baseURI).href;
const LOGIN = new URL('login', document.baseURI).href;
const LOGOUT = new URL('logout', document.baseURI).href;

const READ_PATIENCE_MILLIS = 10_000;

/** Is in the browser's storage from a click on Log out until the broker has confirmed it. */
const LOGOUT_DUE = 'blipmq-logout-due';

/** The tabs of a browser share one cookie, so each tells the others when it changes the login. */
const tabs = new BroadcastChannel('blipmq-login');

/**
 * Who has logged in, and what they may do.
 * @type {{ name?: string, manage: boolean, watch: boolean, changes: boolean, token?: string, key_required?: boolean }}
 */
export let me = { manage: false, watch: false, changes: false };

/** Called when the login has ended, or another has replaced it. @type {() => unknown} */
let loginChanged = () => {};
tabs.onmessage = () => loginChanged();

/** Sends `change` whenever the broker has made a change for this page. Its detail has the method and the path. */
export const events = new EventTarget();

/** What the server has refused, or that it can't be reached. */
export class ApiError extends Error {
  /** @param {number} status @param {string} detail */
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }
}

/** Whether a request may succeed if it is repeated. 503 comes from a cluster without a leader. @param {unknown} error */
export const isTemporary = error => error instanceof ApiError && [0, 429, 503].includes(error.status);

/** @param {RequestInit} request */
const unanswered = request => new ApiError(0, `The broker is not responding${request.method ? ', so this may or may not have been done' : ''}.`);

/**
 * @param {string} url
 * @param {RequestInit} options
 */
async function send(url, options) {
  let response;
  try {
    response = await fetch(url, options);
  } catch {
    throw unanswered(options);
  }
  // A proxy answers for a broker that is down, but not with JSON.
  const body = response.status === 204 ? {} : await response.json().catch(() => Promise.reject(unanswered(options)));
  if (!response.ok) {
    if (response.status === 401 && url.startsWith(API)) {
      loginChanged();
    }
    throw new ApiError(response.status, withLabel(body.detail ?? response.statusText));
  }
  return body;
}

/** A path from its parts; topics have slashes. @param {string[]} parts */
export const path = (...parts) => '/' + parts.map(encodeURIComponent).join('/');

/** @param {Record<string, string | number | boolean | undefined | null>} parameters those without a value are left out */
function query(parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== null);
  return given.length === 0 ? '' : '?' + given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&');
}

/** A browser would remove the names . and .. from a path; the API takes them with a plus in front. @param {string} path */
const protectDots = path => path.replace(/\/(\.\.?)(?=\/|$)/g, '/+$1');

/** A proxy may decode %2F; behind "+~" the API takes ~ for %. @param {string} path */
const protectSlashes = path => path.replace(/[^/]*%2F[^/]*/g, name => '+~' + name.replaceAll('~', '%7E').replaceAll('%', '~'));

/** The address of something, for links and streams. @param {string} path @param {Record<string, any>} [parameters] */
export const url = (path, parameters = {}) => API + protectDots(protectSlashes(path)) + query(parameters);

/** The reads of single things that wait for their answers. @type {Set<Promise<unknown>>} */
const reads = new Set();

/** The deletions that wait for those reads, or for their own answers. @type {Set<Promise<unknown>>} */
const deletions = new Set();

let screensLeft = 0;

/** Drops the reads that wait for a deletion, because their screen has been closed. */
export function dropWaitingReads() {
  screensLeft++;
}

/**
 * Reads something. A read of a single thing never overlaps a deletion, which could take that thing away,
 * even under another name: a pattern topic takes its names with it.
 * @param {string} path
 * @param {Record<string, any>} [parameters]
 */
export async function get(path, parameters = {}) {
  const isList = path.lastIndexOf('/') === 0 && !parameters.topic;
  if (isList) {
    return send(url(path, parameters), {});
  }
  const asked = screensLeft;
  while (deletions.size > 0) {
    await Promise.allSettled(deletions);
  }
  if (asked !== screensLeft) {
    throw new ApiError(410, 'The screen has been closed.');
  }
  return during(reads, send(url(path, parameters), {}));
}

/** Keeps a request in a set until it has ended. @param {Set<Promise<unknown>>} requests @param {Promise<any>} request */
function during(requests, request) {
  requests.add(request);
  return request.finally(() => requests.delete(request));
}

/** A read that hangs must not hold up a deletion for good. */
const readsEnded = () => Promise.race([Promise.allSettled(reads), new Promise(late => setTimeout(late, READ_PATIENCE_MILLIS))]);

/** The changes that wait for their answers. @type {Map<string, Promise<any>>} */
const pending = new Map();

/**
 * Changes something. A change that is still on its way is not sent again.
 * @param {string} method
 * @param {string} path
 * @param {any} [body] sent as JSON, unless it is a text
 * @param {Record<string, any>} [parameters]
 * @param {Record<string, string>} [headers]
 */
export function change(method, path, body = undefined, parameters = {}, headers = {}) {
  const address = url(path, parameters);
  const text = body === undefined || typeof body === 'string' ? body : JSON.stringify(body);
  const key = `${method} ${address} ${text}`;
  const sender = me;
  const make = async () => {
    const done = await sendWithToken(address, { method, headers, body: text }, sender);
    if (!parameters.dry_run) {
      events.dispatchEvent(new CustomEvent('change', { detail: { method, path } }));
    }
    return done;
  };
  const answer = pending.get(key)
    ?? (method === 'DELETE' && !parameters.dry_run ? during(deletions, readsEnded().then(make)) : make()).finally(() => pending.delete(key));
  pending.set(key, answer);
  return answer;
}

/**
 * Sends a change. The broker refuses it if another tab has replaced the login, and with it the token.
 * It is then repeated, but only in the name of the same key.
 * @param {string} url
 * @param {RequestInit} options
 * @param {typeof me} sender the login with which the change was asked for
 * @returns {Promise<any>}
 */
async function sendWithToken(url, options, { name, token = '' }) {
  try {
    return await send(url, { ...options, headers: { 'X-CSRF-Token': token, ...options.headers } });
  } catch (e) {
    const now = /** @type {ApiError} */ (e).status === 403 ? await send(LOGIN, {}).catch(() => undefined) : undefined;
    if (!now?.token || now.token === token) {
      throw e;
    }
    if (now.name !== name) {
      await loginChanged();
      throw new ApiError(403, `Nothing was changed, because another tab has logged in as ${now.name}.`);
    }
    me = now;
    return sendWithToken(url, options, now);
  }
}

/** @type {Promise<unknown>} */
let lastStep = Promise.resolve();

/**
 * Takes the steps of logging in and out one at a time, because each answer may set or clear the cookie.
 * @param {() => Promise<void>} step
 */
function inTurn(step) {
  const result = lastStep.then(step);
  lastStep = result.catch(() => {});
  return result;
}

/**
 * Goes on with the login of this browser. Where no key is required, there is one without asking.
 * @param {() => unknown} onLoginChanged
 * @returns {Promise<boolean>} whether there is one
 */
export async function resume(onLoginChanged) {
  loginChanged = onLoginChanged;
  await inTurn(async () => {
    do {
      await finishLogout();
      me = await send(LOGIN, {});
    } while (isLoggingOut());
  });
  if (!me.token && !me.key_required) {
    // The broker refuses a login that brings another tab's new cookie. Only secure origins have locks.
    await (navigator.locks?.request('blipmq-login', joinOrLogin) ?? joinOrLogin());
  }
  return Boolean(me.token);
}

/** Logs in without a key, unless another tab has just done that. */
async function joinOrLogin() {
  await inTurn(async () => {
    me = await send(LOGIN, {});
  });
  if (!me.token) {
    await login('');
  }
}

/** Whether another node leads the cluster now: this one sends browsers there. */
export async function moved() {
  try {
    return (await fetch(document.baseURI, { redirect: 'manual' })).type === 'opaqueredirect';
  } catch {
    return false;
  }
}

/** Whether the page could be loaded again now. */
export const isReachable = () =>
  fetch(document.baseURI, { redirect: 'manual' }).then(page => page.ok || page.type === 'opaqueredirect', () => false);

/** Exchanges a key for a cookie. @param {string} key */
export async function login(key) {
  // A header is Latin-1; the key is UTF-8.
  const bytes = String.fromCharCode(...new TextEncoder().encode(key));
  const headers = { 'X-CSRF-Token': 'none', ...(key ? { Authorization: `Bearer ${bytes}` } : {}) };
  await inTurn(async () => {
    await finishLogout();
    me = await send(LOGIN, { method: 'POST', headers });
  });
  if (key) {
    tabs.postMessage('');
  }
}

/** Ends the login. The next {@link resume} or {@link login} of any tab that reaches the broker tells it. */
export function logout() {
  localStorage.setItem(LOGOUT_DUE, '1');
  tabs.postMessage('');
}

export const isLoggingOut = () => localStorage.getItem(LOGOUT_DUE) !== null;

async function finishLogout() {
  if (isLoggingOut()) {
    await send(LOGOUT, { method: 'POST', headers: { 'X-CSRF-Token': me.token ?? 'none' } });
    localStorage.removeItem(LOGOUT_DUE);
  }
}
