// Who is connected, and why somebody is slow.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { ban, canBeBanned } from '../ban-dialog.js';
import { ask } from '../dialog.js';
import { field } from '../fields.js';
import { ago, bytes, number } from '../format.js';
import { head } from '../frame.js';
import { Listing } from '../listing.js';

/** @param {import('../app.js').app} app */
export default function connections(app) {
  const list = new Listing(app, {
    path: '/connections',
    member: 'connections',
    thing: 'connection',
    key: row => String(row.id),
    parameters: () => ({ search: app.query.get('search') }),
    search: () => app.query.get('search'),
    columns: [
      { title: 'Peer', cell: row => html`<b>${row.peer}</b> ${row.client ? html`<span class="muted">${row.client}</span>` : ''}
        ${row.waiting ? html`<span class="tag warning reason" title=${row.waiting}>${row.waiting}</span>` : ''}` },
      { title: 'Protocol', minor: true, by: row => row.protocol, cell: row => row.protocol },
      { title: 'Login', minor: true, by: row => row.principal, cell: row => row.principal },
      { title: 'Since', minor: true, cell: row => ago(row.since) },
      { title: 'Received', right: true, by: row => row.received_bytes, minor: true, cell: row => bytes(row.received_bytes) },
      { title: 'Sent', right: true, by: row => row.sent_bytes, minor: true, cell: row => bytes(row.sent_bytes) },
      { title: 'Buffered', right: true, by: row => row.buffered_bytes, cell: row => bytes(row.buffered_bytes) },
      { title: 'Subscriptions', right: true, by: row => row.subscriptions, minor: true, cell: row => number(row.subscriptions) },
      ...(app.may.change ? [{ title: '', right: true, cell: (/** @type {any} */ row) => (row.gone ? '' : html`
        <button class="small" @click=${() => disconnect(row)}>Disconnect</button>
        ${canBeBanned(row.principal) ? html`<button class="small danger" @click=${() => ban(app, list.reload, row.principal)}>Ban</button>` : ''}`) }] : []),
    ],
  });

  /** @param {any} row */
  const disconnect = row => ask({
    title: `Disconnect ${row.client ?? row.peer}?`,
    button: 'Disconnect',
    danger: true,
    body: () => html`<p>Its unsettled messages go to other consumers immediately. Most clients reconnect automatically.</p>`,
    submit: async () => {
      await api.change('DELETE', api.path('connections', String(row.id)));
      app.say(`${row.peer} was disconnected.`);
      list.reload();
    },
  });

  return {
    title: 'Connections',
    ...list.updates,
    view: () => html`
      ${head(app, 'Connections')}
      <div class="filters" role="search">${field(app, 'search', 'Client ID or login')} ${list.total()}</div>
      ${list.view(html`<strong>No connections</strong>`)}`,
  };
}
