// The messages of a topic, newest first, read by their position: looking takes nothing from anybody.
import { html } from './lit-html.js';
import { field, moment } from './fields.js';
import { time } from './format.js';
import { messageView } from './message.js';
import { nameColumns, nameField, outside, wantedNames } from './names.js';
import { MessagePages } from './pages.js';
import { summary } from './payload.js';
import { Scroll, table } from './table.js';
import { isPattern } from './topic-search.js';

const PAGE = 100;

/** Where a message is: 0:17 is offset 17 of partition 0. @param {any} message */
export const place = message => `${message.partition}:${message.offset}`;

/** @type {import('./table.js').Column<any>} */
export const payloadColumn = { title: 'Payload', wide: true, cell: message => html`<span class="mono">${summary(message)}</span>` };

/**
 * @param {import('./app.js').app} app
 * @param {string} topic
 * @param {{ columns?: import('./table.js').Column<any>[], actions?: (message: any) => unknown, empty?: unknown, forbidden?: () => void }} [more]
 *   `forbidden` is called if the key may not read the topic
 */
export function messageBrowser(app, topic, { columns, actions, empty, forbidden } = {}) {
  const scroll = new Scroll(app);
  /** @type {MessagePages} */
  let pages;
  /** The message that somebody has chosen. @type {any} */
  let picked;
  let asked = '';
  let firstOffsets = '';
  /** The first page of the current search. @type {Promise<unknown> | undefined} */
  let firstPage;

  /** What is wrong with the offset in the address, if anything. */
  function badOffset() {
    const at = app.query.get('at');
    return at && !/^\d{1,15}$/.test(at) ? html`<strong>“${at}” is not an offset</strong>Use a whole number from 0, of at most 15 digits.` : undefined;
  }

  /** Why the search cannot be made, if it cannot. */
  const badSearch = () => (wantedNames(app, topic) === undefined ? outside(app, topic) : badOffset());

  const nothing = () => empty ?? html`<strong>No messages</strong>${pages.isPart ? `The topic has no message named ${pages.topic}.` : 'The topic is empty.'}`;

  /** The message whose details are shown: by default the one at the offset in the address, or the newest. */
  const chosen = () => (picked = pages.messages.includes(picked) ? picked
    : pages.messages.find(message => String(message.offset) === app.query.get('at')) ?? pages.messages[0]);

  function reload() {
    const [filter, text, partition, at, from] = ['filter', 'text', 'partition', 'at', 'from'].map(name => app.query.get(name));
    const names = wantedNames(app, topic);
    const wanted = JSON.stringify([names, filter, text, partition, at, from]);
    if (wanted === asked) {
      return;
    }
    asked = wanted;
    pages?.close();
    const mine = new MessagePages(app, names ?? topic, {
      search: { filter, text, partition },
      size: PAGE,
      isPart: names !== topic,
      before: at ? `offset:${Number(at) + 1}` : '',
      from,
      forbidden,
    });
    pages = mine;
    firstPage = badSearch() ? undefined : mine.begin().then(() => from && mine === pages && (picked = mine.messages.at(-1)));
  }

  reload();

  return {
    changed: reload,
    close: () => pages.close(),
    /** The messages in the list. */
    shown: () => pages.messages,
    /** The messages in the list, once a search that has just begun has its first page. */
    async found() {
      const mine = pages;
      await firstPage;
      return mine.messages;
    },
    /** Loads all anew, because something has changed. */
    again() {
      asked = '';
      reload();
    },
    /** Notices that listed messages have been deleted. @param {any} [figures] the topic's */
    tick(figures) {
      const first = figures?.partition?.map((/** @type {any} */ each) => each.first_offset) ?? [];
      if (String(first) !== firstOffsets && pages.messages.some(message => message.offset < first[message.partition])) {
        firstOffsets = String(first);
        pages.dropDeleted().catch(() => (firstOffsets = ''));
      }
    },
    view: (current = chosen()) => html`
      <div class="filters message-search" role="search">
        ${nameField(app, topic)}
        ${app.about?.payloads === false ? '' : field(app, 'text', 'Text in the payload')}
        ${field(app, 'filter', "Filter: key == 'eu' && header.kind ^= 'order.'", { wide: true })}
        ${app.query.get('from') && !badOffset() ? '' : field(app, 'at', 'Up to offset', { type: 'number' })}
        ${app.query.get('partition') ? field(app, 'partition', 'Partition', { type: 'number' }) : ''}
        ${moment(app, 'from', 'From')}
        <button data-repeats @click=${pages.newer} ?disabled=${!pages.hasBegun}>Newer</button>
        ${pages.status()}
      </div>
      <div class="beside fill">
        ${table({
          label: 'Messages',
          rows: pages.messages,
          key: place,
          scroll,
          more: pages.older,
          selected: message => message === current,
          choose: message => {
            picked = message;
            app.draw();
          },
          empty: badSearch() ?? pages.empty(nothing(), empty ?? html`<strong>No messages</strong>The topic does not exist.`),
          columns: columns ?? [
            { title: 'Offset', right: true, minor: isPattern(topic), cell: message => (pages.messages.some(each => each.partition > 0) ? place(message) : message.offset) },
            { title: 'Time', cell: message => time(message.created) },
            ...nameColumns(topic),
            { title: 'Key', minor: true, cell: message => message.key ?? '' },
            payloadColumn,
          ],
        })}
        ${current ? messageView(app, current, topic, actions) : ''}
      </div>`,
  };
}
