// Messages that groups have given up on: where, how many, and why.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { ago, number } from '../format.js';
import { head } from '../frame.js';
import { topicAddress } from '../group-table.js';
import { Listing } from '../listing.js';

/** @param {any} row */
export const lettersAddress = row => `#${api.path('dead-letters', row.topic, row.group)}`;

/** @type {import('../table.js').Column<any>[]} */
export const figureColumns = [
  { title: 'Count', right: true, by: row => row.count, cell: row => number(row.count) },
  { title: 'Causes', minor: true, cell: row => row.causes.map((/** @type {any} */ each) => html`<span class="tag">${each.cause} ${number(each.count)}</span> `) },
  { title: 'Oldest', right: true, cell: row => (row.oldest ? ago(row.oldest) : '') },
];

/** @param {import('../app.js').app} app */
export default function deadLetters(app) {
  const list = new Listing(app, {
    path: '/dead-letters',
    member: 'dead_letters',
    thing: 'group',
    key: row => `${row.topic} ${row.group}`,
    parameters: () => ({ totals: true }),
    columns: [
      { title: 'Group', by: row => row.group, cell: row => html`<a href=${lettersAddress(row)}>${row.group}</a>` },
      { title: 'Topic', by: row => row.topic, cell: row => html`<a class="quiet" href=${topicAddress(row.topic)}>${row.topic}</a>` },
      ...figureColumns,
    ],
  });
  return {
    title: 'Dead letters',
    ...list.updates,
    view: () => html`
      ${head(app, 'Dead letters')}
      <div class="filters">${list.total()}</div>
      ${list.view(html`<strong>No dead letters</strong>Messages that a group rejects or repeatedly fails to process appear here.`)}`,
  };
}
