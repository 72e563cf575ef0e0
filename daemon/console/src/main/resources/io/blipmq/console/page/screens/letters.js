// The dead letters of a group. They can be sent back, edited first, or thrown away.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { ask, confirm } from '../dialog.js';
import { count, time } from '../format.js';
import { head } from '../frame.js';
import { again } from '../message.js';
import { messageBrowser, payloadColumn, place } from '../messages.js';

/** Headers that tell how a letter has died; a copy does not need them. */
const OF_LETTERS = 'blip-dead-';

/** What the worker said when it failed. @param {any} message */
const detail = message => message.headers?.['blip-dead-detail'] ?? '';

/** @param {import('../app.js').app} app @param {string} topic @param {string} group */
export default function letters(app, topic, group) {
  /** @type {Set<string>} */
  const marked = new Set();
  const path = api.path('topics', topic, 'groups', group, 'dead-letters');

  /** Those that are marked; without any, all that match the filter. */
  function meant() {
    const filter = app.query.get('filter');
    return marked.size > 0 ? { letters: [...marked] } : filter ? { filter } : undefined;
  }

  const which = () => (marked.size > 0 ? `${marked.size} selected` : app.query.get('filter') ? 'all that match' : 'all');

  /** @param {string} what @param {any} [wanted] */
  async function change(what, wanted = meant()) {
    const done = await api.change('POST', `${path}/${what}`, wanted);
    app.say(`${count(done.count, 'message')} ${what === 'resend' ? 'resent' : 'discarded'}.`);
    marked.clear();
    browser.again();
  }

  /** @param {string} what */
  const preview = what => api.change('POST', `${path}/${what}`, meant(), { dry_run: true });

  async function resend() {
    const found = await app.attempt(preview('resend'));
    if (found) {
      ask({
        title: `Resend ${count(found.count, 'message')} to ${group}?`,
        button: 'Resend',
        body: () => html`<p>The group will receive ${found.count === 1 ? 'it' : 'them'} again, as if for the first time.</p>`,
        submit: () => change('resend'),
      });
    }
  }

  const discard = () => confirm({
    title: `Discard dead letters of ${group}`,
    name: group,
    button: 'Discard',
    preview: () => preview('discard'),
    describe: found => html`<p><b>${count(found.count, 'message')}</b> will be discarded permanently.</p>`,
    act: () => change('discard'),
  });

  const browser = messageBrowser(app, `$dlq/${topic}/${group}`, {
    empty: html`<strong>No dead letters</strong>This group has no failed messages to resend or discard.`,
    columns: [
      { title: '', cell: message => html`<input type="checkbox" aria-label=${`Select ${place(message)}`} .checked=${marked.has(place(message))}
        @click=${(/** @type {Event} */ e) => e.stopPropagation()}
        @change=${() => { marked.delete(place(message)) || marked.add(place(message)); app.draw(); }}>` },
      { title: 'Cause', cell: message => html`<span class="tag">${message.headers?.['blip-dead-cause'] ?? message.headers?.['blip-dead-reason']}</span>` },
      { title: 'Failed', minor: true, cell: message => time(message.headers?.['blip-dead-time'] ?? message.created) },
      { title: 'Key', minor: true, cell: message => message.key ?? '' },
      { title: 'Error', wide: true, cell: message => html`<span title=${detail(message)}>${detail(message)}</span>` },
      { ...payloadColumn, minor: true },
    ],
    actions: message => (app.may.change ? html`
      <button class="small" @click=${() => app.attempt(change('resend', { letters: [place(message)] }))}>Resend</button>
      <button class="small" @click=${() => again(app, original(message))}>Edit a copy</button>` : ''),
  });

  /** The message as it was published. @param {any} message */
  const original = message => ({
    ...message,
    topic,
    deadLetterOf: group,
    headers: Object.fromEntries(Object.entries(message.headers ?? {}).filter(([name]) => !name.startsWith(OF_LETTERS))),
  });

  return {
    title: `Dead letters of ${group}`,
    changed: browser.changed,
    view: () => html`
      ${head(app, group, {
        crumb: html`<a href="#/dead-letters">Dead letters</a> of <a href=${`#${api.path('topics', topic)}`}>${topic}</a>`,
        actions: app.may.change ? html`
          <button class="primary" @click=${resend}>Resend ${which()}</button>
          <button class="danger" @click=${discard}>Discard ${which()}</button>` : '',
      })}
      ${browser.view()}`,
  };
}
