// The broker's HTTP API. The server decides what is permitted; its refusals are shown as they are.

const API = new URL('../api/v1', document.baseURI).href;
const LOGIN = new URL('login', document.baseURI).href;
const LOGOUT = new URL('logout', document.baseURI).href;

let token = '';

/**
 * Who has logged in, and what they may do.
 * @type {{ name?: string, manage: boolean, watch: boolean, changes: boolean, token?: string, key_required?: boolean }}
 */
export let me = { manage: false, watch: false, changes: false };

/** Called when the login is over. */
let loggedOut = () => {};

/** What the server has refused, or that it can't be reached. */
export class ApiError extends Error {
  /** @param {number} status @param {string} detail */
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }
}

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
  } catch (e) {
    if (/** @type {Error} */ (e).name === 'AbortError') {
      throw e;
    }
    throw unanswered(options);
  }
  // A proxy answers for a broker that is down, but not with JSON.
  const body = response.status === 204 ? {} : await response.json().catch(() => Promise.reject(unanswered(options)));
  if (!response.ok) {
    if (response.status === 401 && url.startsWith(API)) {
      loggedOut();
    }
    throw new ApiError(response.status, body.detail ?? response.statusText);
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

/** @param {string} path @param {Record<string, any>} [parameters] @param {AbortSignal} [signal] */
export const get = (path, parameters = {}, signal = undefined) => send(url(path, parameters), { signal });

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
  const answer = pending.get(key)
    ?? send(address, { method, headers: { 'X-CSRF-Token': token, ...headers }, body: text }).finally(() => pending.delete(key));
  pending.set(key, answer);
  return answer;
}

/**
 * Goes on with the login of this browser. Where no key is required, there is one without asking.
 * @param {() => void} onLoggedOut
 * @returns {Promise<boolean>} whether there is one
 */
export async function resume(onLoggedOut) {
  loggedOut = onLoggedOut;
  me = await send(LOGIN, {});
  token = me.token ?? '';
  if (!token && !me.key_required) {
    await login('');
  }
  return token !== '';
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
  me = await send(LOGIN, { method: 'POST', headers });
  token = me.token ?? '';
}

export async function logout() {
  await send(LOGOUT, { method: 'POST', headers: { 'X-CSRF-Token': token } });
  token = '';
}
