// Bridges and webhooks. Each links to its groups, where it can be paused or moved.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { compact } from '../format.js';
import { head } from '../frame.js';
import { Listing } from '../listing.js';

/** @param {import('../app.js').app} app */
export default function connectors(app) {
  const list = new Listing(app, {
    path: '/connectors',
    member: 'connectors',
    thing: 'connector',
    key: row => `${row.kind}/${row.name}`,
    columns: [
      { title: 'Connector', by: row => row.name, cell: row => html`<b>${row.name}</b> <span class="muted">${row.kind}</span>
        <span class=${row.failure ? 'tag warning' : 'tag ok'}>${row.failure ? 'down' : 'up'}</span>` },
      { title: 'Sends', cell: row => row.topics.map((/** @type {string} */ topic) => html`<a class="tag mono" href=${`#${api.path('groups', topic, row.group)}`}>${topic}</a> `) },
      { title: 'To', minor: true, cell: row => html`<span class="mono">${row.target}</span>` },
      { title: 'Sent', right: true, by: row => row.sent, cell: row => compact(row.sent) },
      { title: 'Received', right: true, minor: true, by: row => row.received, cell: row => (row.kind === 'bridge' ? compact(row.received) : '–') },
      { title: 'Failed', right: true, by: row => row.failed, cell: row => compact(row.failed) },
      { title: 'Problem', minor: true, wide: true, cell: row => html`<span title=${row.failure ?? ''}>${row.failure ?? row.warnings?.join(', ')}</span>` },
    ],
  });

  return {
    title: 'Connectors',
    ...list.updates,
    view: () => html`
      ${head(app, 'Connectors')}
      <div class="filters">${list.total()}</div>
      ${list.view(html`<strong>No connectors</strong>Add <code>[[connectors.bridge]]</code> or <code>[[connectors.webhook]]</code> to the configuration.`)}`,
  };
}
