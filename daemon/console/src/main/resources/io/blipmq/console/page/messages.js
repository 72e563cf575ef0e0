// The messages of a topic, newest first, read by their position: looking takes nothing from anybody.
import { html } from './lit-html.js';
import * as api from './api.js';
import { field, moment } from './fields.js';
import { number, time } from './format.js';
import { messageView } from './message.js';
import { summary } from './payload.js';
import { Scroll, table } from './table.js';

const PAGE = 100;

/** So many messages from a time on come first: the first of them is in sight, and what was before it. */
const FROM_A_TIME = 8;

/** Where a message is: 0:17 is offset 17 of partition 0. @param {any} message */
export const place = message => `${message.partition}:${message.offset}`;

/** @type {import('./table.js').Column<any>} */
export const payloadColumn = { title: 'Payload', wide: true, cell: message => html`<span class="mono">${summary(message)}</span>` };

/** Partitions come one after the other. @param {any[]} messages */
const newestFirst = messages => messages.sort((a, b) => b.created.localeCompare(a.created) || b.offset - a.offset);

/**
 * @param {import('./app.js').app} app
 * @param {string} topic
 * @param {{ columns?: import('./table.js').Column<any>[], actions?: (message: any) => unknown, empty?: unknown, forbidden?: () => boolean }} [more]
 *   `forbidden` is called if the key may not read the topic, and returns whether it has dealt with that
 */
export function messageBrowser(app, topic, { columns, actions, empty, forbidden } = {}) {
  const scroll = new Scroll(app);
  /** @type {any[]} */
  let messages = [];
  /** @type {any} */
  let chosen;
  let loading = false;
  /** How many have been looked at for what was found. */
  let searched = 0;
  /** Where older ones end, and newer ones begin. */
  let before = '';
  let after = '';
  let ended = false;
  let failed = false;
  let turn = 0;
  let asked = '';

  /** @param {Record<string, string | number>} where */
  async function load(where) {
    loading = true;
    const mine = turn;
    const page = await app.attempt(api.get(api.path('topics', topic, 'messages'), { ...parameters(), max: PAGE, ...where })
      .catch(error => (error.status === 403 && mine === turn && forbidden?.() ? undefined : Promise.reject(error))));
    if (mine !== turn) {
      return undefined;
    }
    loading = false;
    // Nobody asks again by themselves for what was refused.
    failed = !page;
    ended ||= failed;
    searched += page?.searched ?? 0;
    app.draw();
    return page;
  }

  const parameters = () => ({
    filter: app.query.get('filter'),
    text: app.query.get('text'),
    partition: app.query.get('partition'),
  });

  const isFiltered = () => Object.values(parameters()).some(Boolean);

  async function older() {
    if (loading || ended) {
      return;
    }
    const page = await load({ before });
    if (page) {
      ended = page.before === before || page.searched === 0;
      before = page.before;
      after ||= page.after;
      messages = messages.concat(newestFirst(page.messages));
      chosen ??= messages[0];
    }
  }

  /** Begins with the first messages from a time on, and shows the first of them. @param {string} from */
  async function since(from) {
    const page = await load({ after: `time:${from}`, max: FROM_A_TIME });
    if (page) {
      ({ before, after } = page);
      messages = newestFirst(page.messages);
      chosen = messages.at(-1);
      older();
    }
  }

  async function newer() {
    const page = await load({ after });
    if (page) {
      after = page.after;
      messages = newestFirst(page.messages).concat(messages);
    }
  }

  function reload() {
    const at = app.query.get('at');
    const from = app.query.get('from');
    const wanted = JSON.stringify([parameters(), at, from]);
    if (wanted === asked) {
      return;
    }
    asked = wanted;
    turn++;
    messages = [];
    chosen = undefined;
    searched = 0;
    before = at ? `offset:${Number(at) + 1}` : '';
    after = '';
    ended = false;
    loading = false;
    from ? since(from) : older();
  }

  reload();

  return {
    changed: reload,
    /** Loads all anew, because something has changed. */
    again() {
      asked = '';
      reload();
    },
    view: () => html`
      <div class="filters message-search" role="search">
        ${app.about?.payloads === false ? '' : field(app, 'text', 'Text in the payload')}
        ${field(app, 'filter', "Filter: key == 'eu' && header.kind ^= 'order.'", { wide: true })}
        ${app.query.get('from') ? '' : field(app, 'at', 'Up to offset', { type: 'number' })}
        ${moment(app, 'from', 'From')}
        <button @click=${newer} ?disabled=${loading || after === ''}>Newer</button>
        <span class="muted" role="status">${loading ? 'Searching …' : isFiltered() ? `${number(messages.length)} found among ${number(searched)}` : ''}</span>
      </div>
      <div class="beside fill">
        ${table({
          label: 'Messages',
          rows: messages,
          key: place,
          scroll,
          more: older,
          selected: message => message === chosen,
          choose: message => {
            chosen = message;
            app.draw();
          },
          empty: loading ? '' : failed ? html`<strong>The messages could not be loaded</strong>` : empty ?? html`<strong>No messages</strong>${isFiltered() ? 'Nothing here matches the filter.' : 'The topic is empty.'}`,
          columns: columns ?? [
            { title: 'Offset', right: true, cell: message => (messages.some(each => each.partition > 0) ? place(message) : message.offset) },
            { title: 'Time', cell: message => time(message.created) },
            { title: 'Key', minor: true, cell: message => message.key ?? '' },
            payloadColumn,
          ],
        })}
        ${chosen ? messageView(app, chosen, actions) : ''}
      </div>`,
  };
}
