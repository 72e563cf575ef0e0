// MQTT sessions, also of clients that are away, with what waits for them.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { confirm } from '../dialog.js';
import { field } from '../fields.js';
import { ago, compact, count } from '../format.js';
import { head } from '../frame.js';
import { asPreviewed } from '../group-dialogs.js';
import { Listing } from '../listing.js';

/** @param {import('../app.js').app} app */
export default function sessions(app) {
  const list = new Listing(app, {
    path: '/sessions',
    member: 'sessions',
    thing: 'session',
    key: row => row.client,
    parameters: () => ({ search: app.query.get('search') }),
    search: () => app.query.get('search'),
    columns: [
      { title: 'Client', by: row => row.client, cell: row => html`<b>${row.client}</b> <span class=${row.connected ? 'tag ok' : 'tag'}>${row.connected ? 'connected' : 'offline'}</span>` },
      { title: 'Login', minor: true, by: row => row.owner ?? '', cell: row => row.owner ?? '' },
      { title: 'Since', minor: true, cell: row => (row.since ? ago(row.since) : '') },
      { title: 'Expires', minor: true, cell: row => (row.connected ? '' : row.expires ? ago(row.expires) : 'never') },
      { title: 'Lag', right: true, by: row => row.queued, cell: row => compact(row.queued) },
      { title: 'Subscriptions', minor: true, wide: true, cell: row => html`${row.subscriptions.map((/** @type {any} */ each) => html`<span class="tag mono">${each.filter}</span> `)}
        ${row.more_subscriptions ? `and ${compact(row.more_subscriptions)} more` : ''}` },
      ...(app.may.change ? [{ title: '', right: true, cell: (/** @type {any} */ row) => (row.gone ? '' : html`
        <button class="small danger" @click=${() => drop(row)}>Drop</button>`) }] : []),
    ],
  });

  /** @param {any} row */
  const drop = row => confirm({
    title: `Drop the session of ${row.client}`,
    name: row.client,
    button: 'Drop',
    preview: () => api.change('DELETE', api.path('sessions', row.client), undefined, { dry_run: true }),
    describe: found => html`<p><b>${count(found.messages, 'message')}</b> queued for this client will not be delivered,
      and its subscriptions will end.${row.connected ? ' The client will be disconnected.' : ''}</p>`,
    act: async found => {
      await api.change('DELETE', api.path('sessions', row.client), undefined, asPreviewed(found));
      app.say(`The session of ${row.client} was dropped.`);
      list.reload();
    },
  });

  return {
    title: 'MQTT sessions',
    ...list.updates,
    view: () => html`
      ${head(app, 'MQTT sessions')}
      <div class="filters" role="search">${field(app, 'search', 'Client ID or login')} ${list.total()}</div>
      ${list.view(html`<strong>No sessions</strong>An MQTT client that connects without a clean start gets a session, which queues its messages while it is offline.`)}`,
  };
}
