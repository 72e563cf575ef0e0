// All topics, as a table or by the parts of their names. The server gives them page by page, so ten
// thousand are as quick as ten.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { choice, field } from '../fields.js';
import { bytes, compact, number, rate } from '../format.js';
import { head } from '../frame.js';
import { icon } from '../icons.js';
import { Listing } from '../listing.js';
import { tagged } from '../table.js';
import { createTopic } from '../topic-dialogs.js';
import { isPattern, searchFor } from '../topic-search.js';

/** @typedef {{ name: string, depth: number, topic?: any, children: Map<string, Branch> }} Branch */

/** @param {any} topic */
const isList = topic => topic?.list_length !== undefined;

/** A Redis list also stores values that have been popped; they do not count. @param {any} topic */
const messages = topic => topic.list_length ?? topic.depth;

/** @param {import('../app.js').app} app */
export default function topics(app) {
  const open = new Set();
  const search = () => app.query.get('search') ?? '';
  const isTree = () => app.query.get('view') === 'tree';
  /** @type {import('../table.js').Column<any>[]} */
  const figures = [
    { title: 'In', right: true, by: topic => topic.publish_rate, cell: topic => rate(topic.publish_rate) },
    { title: 'Out', right: true, minor: true, by: topic => topic.delivery_rate, cell: topic => rate(topic.delivery_rate) },
    { title: 'Lag', right: true, by: topic => topic.lag, cell: topic => compact(topic.lag) },
    { title: 'Delayed', right: true, minor: true, by: topic => topic.delayed, cell: topic => compact(topic.delayed) },
    { title: 'Messages', right: true, minor: true, by: messages, cell: topic => compact(messages(topic)) },
    { title: 'Size', right: true, minor: true, by: topic => topic.stored_bytes, cell: topic => bytes(topic.stored_bytes) },
    { title: 'Subscriptions', right: true, minor: true, by: topic => topic.subscriptions, cell: topic => number(topic.subscriptions) },
  ];
  /** @param {(topic: any) => unknown} cell */
  const columns = cell => [{ title: 'Topic', by: (/** @type {any} */ topic) => topic.topic, cell }, ...figures];
  const list = new Listing(app, {
    path: '/topics',
    member: 'topics',
    thing: 'topic',
    key: topic => topic.topic,
    columns: columns(topic => tagged(html`<a href=${`#${api.path('topics', topic.topic)}`}>${topic.topic}</a>`,
      isList(topic) ? 'Redis list' : isPattern(topic.topic) ? 'pattern' : '')),
    // Dead letters have their own screen.
    shows: topic => !topic.topic.startsWith('$dlq/') || search().startsWith('$') || Boolean(app.query.get('prefix')),
    parameters: () => ({ prefix: app.query.get('prefix'), ...searchFor(search()) }),
    search: () => search() || app.query.get('prefix'),
    // A branch has the figures of all that is in it.
    whole: isTree,
  });

  /** The rows of the tree that can be seen: a folder that is closed hides what is in it. */
  function tree() {
    /** @type {Branch} */
    const root = { name: '', depth: -1, children: new Map() };
    for (const topic of list.rows.filter(row => !row.gone)) {
      let branch = root;
      let name = '';
      for (const part of topic.topic.split('/')) {
        name = branch === root ? part : `${name}/${part}`;
        let next = branch.children.get(part);
        if (!next) {
          next = { name, depth: branch.depth + 1, children: new Map() };
          branch.children.set(part, next);
        }
        branch = next;
      }
      branch.topic = topic;
    }
    /** @type {any[]} */
    const rows = [];
    (function walk(/** @type {Branch} */ branch) {
      for (const [part, child] of branch.children) {
        rows.push({ ...sum(child), part, branch: child, topic: child.name });
        if (open.has(child.name)) {
          walk(child);
        }
      }
    })(root);
    return rows;
  }

  /** @param {string} name */
  function toggle(name) {
    open.has(name) ? open.delete(name) : open.add(name);
    app.draw();
  }

  /** @param {any} row */
  const branch = ({ part, branch: { name, depth, topic, children } }) => html`<span .style=${`padding-left:${depth * 20}px`}>
    ${children.size > 0 ? html`<button class="plain twig" data-repeats aria-expanded=${open.has(name)} aria-label=${`${name}/`}
      @click=${() => toggle(name)}>${icon('next')}</button>` : html`<span class="twig"></span>`}
    ${topic ? html`<a href=${`#${api.path('topics', name)}`}>${part || '(empty)'}</a>` : html`<button class="link quiet" @click=${() => toggle(name)}>${part || '(empty)'}</button>`}
    ${isList(topic) ? html`<span class="tag">Redis list</span>` : ''}
    ${children.size > 0 ? html`<span class="muted">/ ${number(leaves(children))}</span>` : ''}</span>`;

  return {
    title: 'Topics',
    ...list.updates,
    view: () => html`
      ${head(app, 'Topics', { actions: app.may.change ? html`<button class="primary" @click=${() => createTopic(app)}>New topic</button>` : '' })}
      <div class="filters" role="search">
        ${field(app, 'search', 'Part of a name, or a pattern')}
        ${app.query.get('prefix') ? field(app, 'prefix', 'Name prefix') : ''}
        ${choice(app, 'view', 'Show as', [['list', 'List'], ['tree', 'Tree']])}
        ${list.total()}
      </div>
      ${list.view(
        html`<strong>No topics yet</strong>A topic is created when a client first publishes or subscribes to it.<br><code>blipmq pub demo hello</code>`,
        isTree() ? { rows: tree(), columns: columns(branch) } : {},
      )}`,
  };
}

/** @param {Map<string, Branch>} children @returns {number} */
const leaves = children => [...children.values()].reduce((all, child) => all + (child.topic ? 1 : 0) + leaves(child.children), 0);

/** The figures of a branch: those of all topics in it. @param {Branch} branch @returns {Record<string, number>} */
function sum({ topic, children }) {
  const all = [topic && { ...topic, depth: messages(topic) }, ...[...children.values()].map(sum)].filter(Boolean);
  return Object.fromEntries(['publish_rate', 'delivery_rate', 'lag', 'delayed', 'depth', 'stored_bytes', 'subscriptions'].map(name => [
    name, all.reduce((total, one) => total + one[name], 0)]));
}
