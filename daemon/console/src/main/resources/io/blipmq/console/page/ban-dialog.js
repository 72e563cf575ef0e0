// Bans a login, after showing how many connections share it.
import { html } from './lit-html.js';
import * as api from './api.js';
import { ask } from './dialog.js';
import { count } from './format.js';

const TYPING_MILLIS = 250;

const DURATIONS = [['', 'until it is readmitted'], ['3600000', 'for an hour'], ['86400000', 'for a day'], ['604800000', 'for a week']];

/** Clients without a login have these names, and nobody can ban their own login. @param {string} login */
export const canBeBanned = login => !['', 'anyone', 'nobody', api.me.name].includes(login);

/** The search also finds parts of names, and client IDs. @param {string} login */
async function connectionsOf(login) {
  let found = 0;
  /** @type {string | undefined} */
  let after;
  do {
    const page = await api.get('/connections', { search: login, after, limit: 1_000 });
    found += page.connections.filter((/** @type {any} */ each) => each.principal === login).length;
    after = page.next;
  } while (after !== undefined);
  return found;
}

/** Says whom a ban shuts out. @param {string} login */
async function reach(login) {
  if (login.startsWith('claim:')) {
    return html`This shuts out <b>every token with this claim</b>. The console cannot count their connections.`;
  }
  return connectionsOf(login).then(
    found => html`This shuts out every client that logs in as ${login}. That login has <b>${count(found, 'connection')}</b> now.`,
    error => html`This shuts out every client that logs in as ${login}. Its connections could not be counted: ${error.message}`);
}

/**
 * @param {typeof import('./app.js').app} app
 * @param {() => unknown} banned
 * @param {string} [given] the login; without it, the dialog asks for one
 */
export function ban(app, banned, given) {
  let login = given ?? '';
  /** What a ban of that login does. @type {unknown} */
  let preview;
  let typing = 0;

  async function look() {
    const asked = login;
    const found = asked ? await reach(asked) : undefined;
    if (asked === login) {
      preview = found;
      draw();
    }
  }

  /** @param {Event} event */
  function typed(event) {
    login = /** @type {HTMLInputElement} */ (event.target).value.trim();
    preview = undefined;
    clearTimeout(typing);
    typing = setTimeout(look, TYPING_MILLIS);
  }

  const draw = ask({
    title: given ? `Ban ${given}` : 'New ban',
    button: 'Ban',
    danger: true,
    ready: () => preview !== undefined,
    body: () => html`
      ${given ? '' : html`<label>Login <small>a key’s name, user:NAME, cert:NAME, jwt:ISSUER#SUBJECT or claim:NAME=VALUE</small>
        <input required autofocus autocomplete="off" autocapitalize="off" spellcheck="false" @input=${typed}></label>`}
      <p class="notice" role="status"><span>${preview ?? (login ? 'Counting its connections …' : 'A preview of the result appears here.')}</span></p>
      <label>Duration<select name="duration">${DURATIONS.map(([millis, text]) => html`<option value=${millis}>${text}</option>`)}</select></label>
      <label>Reason <small>optional; the client does not see it</small><input name="reason" maxlength="256" autocomplete="off"></label>
      <p class="hint">Its sessions and groups keep their messages. This replaces any earlier ban of the login.</p>`,
    submit: async data => {
      const made = await api.change('PUT', api.path('bans', login), undefined,
        { duration_ms: data.get('duration') || undefined, reason: data.get('reason') || undefined });
      app.say(`${made.login} was banned.`);
      banned();
    },
  });
  look();
}
