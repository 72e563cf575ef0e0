// The dead letters of a group. They can be sent back, edited first, or thrown away.
import { html } from '../lit-html.js';
import { time } from '../format.js';
import { head } from '../frame.js';
import { letterActions } from '../group-dialogs.js';
import { topicAddress } from '../group-table.js';
import { again } from '../message.js';
import { messageBrowser, payloadColumn, place } from '../messages.js';
import { nameColumns } from '../names.js';
import { isPattern } from '../topic-search.js';
import { patternLetters } from './pattern-letters.js';

/** The API takes no more dead letters by their offsets. */
const MAX_LISTED = 10_000;

/** What the worker said when it failed. @param {any} message */
const detail = message => message.headers?.['blip-dead-detail'] ?? '';

/** The name under which a dead letter was published. @param {any} message */
const origin = message => message.headers?.['blip-dead-topic'];

/**
 * @param {import('../app.js').app} app
 * @param {string} topic
 * @param {string} group
 * @param {string} [shared] is given for the dead letters that a pattern's names share in one topic
 */
export default function letters(app, topic, group, shared) {
  if (isPattern(topic) && !shared) {
    return patternLetters(app, topic, group);
  }
  /** @type {Set<string>} */
  const marked = new Set();
  const actions = letterActions(app, topic, group, () => {
    marked.clear();
    browser.again();
  });

  /** Selects the dead letters in the list. */
  async function listed() {
    const letters = (await browser.found()).slice(0, MAX_LISTED).map(place);
    if (letters.length === 0) {
      throw new Error('The search has found no dead letters.');
    }
    return { letters };
  }

  /** Those that are marked; without any, those that the search has left. The API can select by a filter, but by no other search. */
  function meant() {
    const filter = app.query.get('filter');
    if (marked.size > 0) {
      return { words: `${marked.size} selected`, select: () => ({ letters: [...marked] }) };
    }
    if (['text', 'at', 'from', 'partition'].some(name => app.query.has(name))) {
      return { words: `${Math.min(browser.shown().length, MAX_LISTED)} shown`, select: listed };
    }
    return filter ? { words: 'all that match', select: () => ({ filter }) } : { words: 'all', select: () => ({}) };
  }

  const browser = messageBrowser(app, `$dlq/${topic}/${group}`, {
    empty: html`<strong>No dead letters</strong>This group has no failed messages from ${topic} to resend or discard.`,
    columns: [
      { title: '', cell: message => html`<input type="checkbox" aria-label=${`Select ${place(message)}`} .checked=${marked.has(place(message))}
        @click=${(/** @type {Event} */ e) => e.stopPropagation()}
        @change=${() => { marked.delete(place(message)) || marked.add(place(message)); app.draw(); }}>` },
      ...nameColumns(topic, origin),
      { title: 'Cause', minor: isPattern(topic), cell: message => html`<span class="tag">${message.headers?.['blip-dead-cause'] ?? message.headers?.['blip-dead-reason']}</span>` },
      { title: 'Failed', minor: true, cell: message => time(message.headers?.['blip-dead-time'] ?? message.created) },
      { title: 'Key', minor: true, cell: message => message.key ?? '' },
      { title: 'Error', wide: true, cell: message => html`<span title=${detail(message)}>${detail(message)}</span>` },
      { ...payloadColumn, minor: true },
    ],
    actions: message => (app.may.change ? html`
      <button class="small" @click=${() => actions.resendOne(place(message))}>Resend</button>
      <button class="small" @click=${() => again(app, { ...message, topic: origin(message) ?? topic, deadLetterOf: group })}>Edit a copy</button>` : ''),
  });

  return {
    title: `Dead letters of ${group}`,
    close: browser.close,
    changed() {
      const shown = browser.shown();
      browser.changed();
      if (browser.shown() !== shown) {
        marked.clear();
      }
    },
    view: () => html`
      ${head(app, group, {
        crumb: html`<a href="#/dead-letters">Dead letters</a> of <a href=${topicAddress(topic)}>${topic}</a>`,
        actions: app.may.change && browser.shown().length > 0 ? html`
          <button class="primary" @click=${() => actions.resend(meant().select())}>Resend ${meant().words}</button>
          <button class="danger" @click=${() => actions.discard(meant().select())}>Discard ${meant().words}</button>` : '',
      })}
      ${browser.view()}`,
  };
}
