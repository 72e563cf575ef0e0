// The messages of a topic as they come: once a second the latest ones, and how many others there were.
// So a topic with a hundred thousand messages a second costs no more than a quiet one.
import { html } from './lit-html.js';
import * as api from './api.js';
import { failure, notRead } from './fields.js';
import { number, time } from './format.js';
import { messageView } from './message.js';
import { place } from './messages.js';
import { nameColumns, nameField, outside, wantedNames } from './names.js';
import { summary } from './payload.js';
import { Scroll, table } from './table.js';

/** Messages that are shown of each second, and altogether. */
const PER_SECOND = 20;
const MOST = 500;

/** How many pages one look at some names may read, before it skips to the end. */
const MAX_PAGES = 10;

/** A position behind every message. */
const END = `offset:${Number.MAX_SAFE_INTEGER}`;

/** @param {string} position */
const offsets = position => position.split(',').map(Number);

/**
 * What one look has found.
 * @typedef {object} Look
 * @property {any[]} fresh the new messages, oldest first
 * @property {number[]} next the next offset of each partition
 * @property {number} missed how many it has left out; NaN if that is unknown
 */

/** Reads the newest messages. @param {string} path @param {number[] | undefined} seen @returns {Promise<Look>} */
async function newest(path, seen) {
  const page = await api.get(path, { before: '', max: PER_SECOND });
  const next = offsets(page.after);
  const fresh = page.messages.filter((/** @type {any} */ message) => message.offset >= (seen?.[message.partition] ?? 0));
  return { fresh, next, missed: seen ? next.reduce((sum, offset, i) => sum + offset - (seen[i] ?? 0), 0) - fresh.length : 0 };
}

/**
 * Reads on from the last look. The offsets of a pattern topic do not tell how many messages some of its names have.
 * @param {string} path
 * @param {number[]} seen
 * @returns {Promise<Look>}
 */
async function following(path, seen) {
  const end = offsets((await api.get(path, { after: END, max: 1 })).after);
  const fresh = [];
  let next = seen;
  const isBehind = () => next.some((offset, i) => offset < end[i]);
  for (let pages = 0; isBehind() && pages < MAX_PAGES && fresh.length <= PER_SECOND; pages++) {
    const page = await api.get(path, { after: next.join(), max: PER_SECOND + 1 - fresh.length });
    fresh.push(...page.messages);
    next = offsets(page.after);
  }
  return isBehind() ? { ...(await newest(path, seen)), missed: NaN } : { fresh, next, missed: 0 };
}

/** @param {import('./app.js').app} app @param {string} topic */
export function tail(app, topic) {
  const scroll = new Scroll(app);
  /** @type {any[]} */
  let messages = [];
  /** @type {any} */
  let chosen;
  let skipped = 0;
  /** The next offset of each partition. @type {number[] | undefined} */
  let seen;
  let looking = false;
  /** Why the last look has failed. @type {api.ApiError | undefined} */
  let error;
  let names = wantedNames(app, topic);
  let turn = 0;

  async function tick() {
    if (looking || names === undefined) {
      return;
    }
    looking = true;
    const mine = turn;
    const path = api.path('topics', names, 'messages');
    const look = await (seen && names !== topic ? following(path, seen) : newest(path, seen)).catch((/** @type {api.ApiError} */ e) => e);
    if (mine !== turn) {
      return;
    }
    if (look instanceof Error) {
      error = look;
    } else {
      [seen, error] = [look.next, undefined];
      skipped += look.missed;
      messages = look.fresh.reverse().concat(messages).slice(0, MOST);
    }
    looking = false;
    app.draw();
  }

  function changed() {
    if (wantedNames(app, topic) !== names) {
      names = wantedNames(app, topic);
      turn++;
      [messages, chosen, skipped, seen, looking, error] = [[], undefined, 0, undefined, false, undefined];
      tick();
    }
  }

  tick();

  return {
    tick,
    changed,
    view: (search = nameField(app, topic)) => html`
      ${search && html`<div class="filters" role="search">${search}</div>`}
      <p class="muted" role="status">${error && messages.length > 0 ? failure(app, error, tick) : skipped > 0 || Number.isNaN(skipped)
        ? html`<b>${Number.isNaN(skipped) ? 'Some may be missing' : `${number(skipped)} not shown`}:</b> this is a sample of at most ${PER_SECOND} messages a second.`
        : 'New messages appear at the top. To pause, choose Frozen above.'}</p>
      <div class="beside fill">
        ${table({
          label: 'Incoming messages',
          rows: messages,
          key: place,
          scroll,
          selected: message => message === chosen,
          choose: message => {
            chosen = message;
            app.draw();
          },
          empty: names === undefined ? outside(app, topic) : error ? notRead(app, topic, error, tick) : html`<strong>Waiting for messages${names === topic ? '' : ` named ${names}`}</strong>They appear here as soon as they are published.`,
          columns: [
            { title: 'Time', cell: message => time(message.created) },
            ...nameColumns(topic),
            { title: 'Key', minor: true, cell: message => message.key ?? '' },
            { title: 'Payload', wide: true, cell: message => html`<span class="mono">${summary(message)}</span>` },
          ],
        })}
        ${chosen ? messageView(app, chosen, topic) : ''}
      </div>`,
  };
}
