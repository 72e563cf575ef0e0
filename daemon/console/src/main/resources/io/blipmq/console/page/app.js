// The program: which screen there is, when it is drawn, and what all screens can ask for.
import { html, render } from './lit-html.js';
import * as api from './api.js';
import { ignoreRepeats } from './clicks.js';
import { outdateDialogs, tell, unconfirmed } from './dialog.js';
import { applyTyped, dropTyped } from './fields.js';
import { problems } from './findings.js';
import { frame, mayOpen } from './frame.js';
import { shortcut } from './jump.js';
import { Live } from './live.js';
import { login } from './login.js';
import unavailable from './screens/unavailable.js';

/**
 * A screen that is open.
 * @typedef {object} Screen
 * @property {string} title
 * @property {{ path: string, list: string }} [subject] the API's path of the one thing that it shows, and the screen that follows its deletion
 * @property {() => unknown} view what it looks like now
 * @property {() => Record<string, any>} [watch] which topics the live figures are to have, as `/live` takes it
 * @property {(figures: any) => void} [live] takes the figures of each second
 * @property {() => void} [changed] the parameters in the address are others
 * @property {() => void} [close]
 */

const RETRY_MILLIS = 2_000;
const REPEAT_MILLIS = 1_000;

const root = /** @type {HTMLElement} */ (document.getElementById('app'));

/** The screens by the first part of the address, with their file; `one` for what has a name behind it. */
const screens = {
  '': 'overview',
  topics: 'topics',
  'topics/one': 'topic',
  groups: 'groups',
  'groups/one': 'group',
  'dead-letters': 'dead-letters',
  'dead-letters/one': 'letters',
  delayed: 'delayed',
  schedules: 'schedules',
  retained: 'retained',
  publish: 'publish',
  connections: 'connections',
  sessions: 'sessions',
  connectors: 'connectors',
  keys: 'keys',
  bans: 'bans',
  cluster: 'cluster',
  journal: 'journal',
  settings: 'settings',
  audit: 'audit',
};

let drawing = false;
let place = '';
let opening = 0;
/** @type {Screen | undefined} */
let screen;
let loggedIn = false;
let starting = false;
/** Whether it is not known yet if there is a login. */
let undecided = true;
let nextStart = 0;
/** Whether a login has ended by itself. */
let expired = false;
/** Whether the screen was opened while the broker did not answer, and so lacks its data. */
let incomplete = false;
/** How many findings the live figures had last, including those that are no problems. */
let reported = 0;
/** What the last drawing has asked {@link app.repeat} for. @type {Set<() => unknown>} */
const repeats = new Set();

export const app = {
  /** What the whole broker does, once a second. @type {any} */
  broker: undefined,
  /** What there is to know of it, and of whoever looks. @type {any} */
  about: undefined,
  /** The nodes, if there are several. @type {any} */
  cluster: undefined,
  /** What can be done here; the server refuses the rest, whatever the page shows. */
  may: { watch: true, manage: true, change: true, publish: true },
  /** @type {{ text: string, error: boolean }[]} */
  notes: [],
  menu: false,
  /** A message that somebody wants to publish again. @type {any} */
  draft: undefined,
  /** How many things are wrong. */
  findings: 0,
  live: new Live(figures => {
    app.broker = figures.broker;
    if (figures.findings !== reported) {
      reported = figures.findings;
      api.get('/explain').then(report => (app.findings = problems(report.findings)), () => (reported = -1));
    }
    screen?.live?.(figures);
    app.draw();
  }, () => app.draw()),

  /** The parameters in the address: filters live there, so that a view can be sent to a colleague. */
  query: new URLSearchParams(),

  /** Draws everything again, soon and once. */
  draw() {
    if (!drawing) {
      drawing = true;
      requestAnimationFrame(() => {
        drawing = false;
        show();
      });
    }
  },

  /**
   * Runs something within a second, unless the page is drawn again without asking for it. A view calls
   * this while it shows what must not stay unchecked, such as a failure or an empty list.
   * @param {() => unknown} look
   */
  repeat(look) {
    repeats.add(look);
  },

  /**
   * Changes parameters in the address, and tells the screen.
   * @param {Record<string, string | undefined>} values
   */
  set(values) {
    for (const [name, value] of Object.entries(values)) {
      value ? app.query.set(name, value) : app.query.delete(name);
    }
    const query = app.query.toString();
    history.replaceState(null, '', `#${place}${query ? `?${query}` : ''}`);
    screen?.changed?.();
    app.draw();
  },

  /** Goes to another screen. @param {string} hash */
  go(hash) {
    location.hash = hash;
  },

  /** Says something for a while. @param {string} text @param {boolean} [error] */
  say(text, error = false) {
    const note = { text, error };
    app.notes = [...app.notes.filter(each => each.text !== text).slice(-2), note];
    app.draw();
    setTimeout(() => app.hush(note), error ? 12_000 : 4_000);
  },

  /** @param {object} note */
  hush(note) {
    app.notes = app.notes.filter(each => each !== note);
    app.draw();
  },

  hushErrors() {
    app.notes = app.notes.filter(note => !note.error);
  },

  /**
   * Waits for something, and says why it failed if it did.
   * @template T
   * @param {Promise<T>} promise
   * @returns {Promise<T | undefined>}
   */
  async attempt(promise) {
    try {
      return await promise;
    } catch (e) {
      app.say(/** @type {Error} */ (e).message, true);
      return undefined;
    } finally {
      app.draw();
    }
  },

  logout() {
    api.logout();
    start();
  },
};

function show() {
  repeats.clear();
  render(loggedIn ? frame(app, place, screen) : undecided ? '' : login(app, entered, expired), root);
}

/** The repeated reads that have not been answered yet. @type {Set<unknown>} */
const repeating = new Set();

function runRepeats() {
  const due = [...repeats];
  repeats.clear();
  due.filter(look => !repeating.has(look)).forEach(async look => {
    repeating.add(look);
    try {
      await look();
    } finally {
      repeating.delete(look);
    }
  });
}

/** A name of the address. One with a percent sign that begins no escape stands for itself. @param {string} part */
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** @param {boolean} [sameLogin] whether a dialog may stay whose contents cannot be shown again */
function leave(sameLogin = false) {
  const dialogs = [...document.querySelectorAll('dialog')];
  dialogs.filter(dialog => !sameLogin || dialog.getAttribute('closedby') !== 'none').forEach(dialog => dialog.close());
  closeScreen();
}

function closeScreen() {
  dropTyped();
  screen?.close?.();
  screen = undefined;
  repeats.clear();
  api.dropWaitingReads();
}

/** A screen whose subject has been deleted closes at once, so that it asks for nothing more. @param {Event} event */
function afterChange(event) {
  const { method, path } = /** @type {CustomEvent} */ (event).detail;
  const subject = screen?.subject;
  if (method === 'DELETE' && subject && subject.path === path) {
    leave(true);
    history.replaceState(null, '', `#${subject.list}`);
    navigate();
  } else {
    app.live.refresh();
  }
}

/** Opens the screen of the address, unless it is open. A later call cancels one that is still loading. */
async function navigate() {
  if (!loggedIn) {
    return;
  }
  const [path, query] = location.hash.replace(/^#?\/?/, '').split('?');
  const here = `/${path}`;
  const parameters = new URLSearchParams(query);
  const turn = ++opening;
  app.menu = false;
  root.ariaBusy = 'false';
  if (here === place && screen) {
    if (parameters.toString() !== app.query.toString()) {
      dropTyped();
      app.query = parameters;
      screen.changed?.();
    }
    app.draw();
    return;
  }
  dropTyped();
  const [name, ...names] = path.split('/').map(decoded);
  const wanted = screens[/** @type {keyof typeof screens} */ (names.length > 0 ? `${name}/one` : name)] ?? 'missing';
  const file = mayOpen(app, wanted) ? wanted : 'limited';
  root.ariaBusy = 'true';
  const open = await import(`./screens/${file}.js`).then(module => module.default, () => unavailable);
  if (turn !== opening) {
    return;
  }
  root.ariaBusy = 'false';
  if (!loggedIn) {
    return;
  }
  if (place) {
    leave(true);
    // An error is about the screen that caused it.
    app.hushErrors();
  } else {
    // A dialog may have been opened from the old screen while the login was renewed.
    outdateDialogs();
    closeScreen();
  }
  place = here;
  incomplete = !app.live.connected;
  app.query = parameters;
  screen = /** @type {Screen} */ (open(app, ...names));
  document.title = `${screen.title} – BlipMQ`;
  if (app.may.watch) {
    app.live.watch(screen.watch?.() ?? { limit: 1 });
  }
  show();
  document.querySelector('main')?.scrollTo(0, 0);
}

/** @param {boolean} [keep] whether the screen stays as it is, with its dialog and what has been typed */
async function entered(keep = false) {
  loggedIn = true;
  app.live.connected = true;
  if (keep && app.may.watch) {
    app.live.start();
  } else {
    place = '';
    outdateDialogs();
  }
  app.may = { watch: api.me.watch, manage: api.me.manage, change: api.me.manage && api.me.changes, publish: api.me.changes };
  [app.about, app.cluster] = app.may.watch
    ? await Promise.all([app.attempt(api.get('/broker')), api.get('/cluster').catch(() => undefined)]) : [];
  if (app.about) {
    app.about.received = performance.now();
  }
  await navigate();
}

/** Goes on with the login that there is, or asks for one; waits for a broker that does not answer. */
async function start() {
  if (api.isLoggingOut()) {
    [loggedIn, expired] = [false, false];
    leave();
    show();
  }
  if (starting) {
    return;
  }
  starting = true;
  clearTimeout(nextStart);
  app.live.stop();
  try {
    const { token, name } = api.me;
    const resumed = await api.resume(start);
    starting = false;
    if (resumed) {
      if (loggedIn && api.me.name !== name) {
        // Nothing that was begun with one key may be confirmed with another.
        leave();
        show();
      }
      await entered(loggedIn && api.me.token === token && !incomplete);
    } else {
      const wasLoggedIn = loggedIn;
      expired ||= loggedIn;
      loggedIn = false;
      app.live.connected = true;
      // A late refusal comes here again, and must not close the warnings.
      if (wasLoggedIn) {
        const warnings = unconfirmed();
        leave();
        warnings.forEach(warning => tell('Not confirmed', warning));
      }
    }
  } catch (e) {
    starting = false;
    if (api.isTemporary(e)) {
      if (await api.moved()) {
        location.reload();
        return;
      }
      app.live.connected = false;
      nextStart = setTimeout(start, RETRY_MILLIS);
    } else {
      app.say(/** @type {Error} */ (e).message, true);
    }
  }
  undecided = false;
  show();
}

app.live.lost = start;
api.events.addEventListener('change', afterChange);
setInterval(runRepeats, REPEAT_MILLIS);
ignoreRepeats();
// A button acts on the search as it has been typed, even if the list does not show its result yet.
addEventListener('click', event => /** @type {Element} */ (event.target).closest('button') && applyTyped(app), { capture: true });
addEventListener('hashchange', navigate);
addEventListener('keydown', event => shortcut(app, event));
render(html``, root);
start();
