// The logins that are shut out, and until when.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { ban } from '../ban-dialog.js';
import { ask } from '../dialog.js';
import { ago, time } from '../format.js';
import { head } from '../frame.js';
import { Listing } from '../listing.js';

/** @param {typeof import('../app.js').app} app */
export default function bans(app) {
  const list = new Listing(app, {
    path: '/bans',
    member: 'bans',
    thing: 'ban',
    key: row => row.login,
    columns: [
      { title: 'Login', by: row => row.login, cell: row => html`<b class="name" title=${row.login}>${row.login}</b>` },
      { title: 'Since', minor: true, cell: row => time(row.since) },
      { title: 'Ends', cell: row => (row.until ? ago(row.until) : 'never') },
      { title: 'Reason', minor: true, wide: true, cell: row => html`<span title=${row.reason}>${row.reason}</span>` },
      ...(app.may.change ? [{ title: '', right: true, cell: (/** @type {any} */ row) => (row.gone ? '' : html`
        <button class="small" @click=${() => readmit(row)}>Readmit …</button>`) }] : []),
    ],
  });

  /** @param {any} row */
  const readmit = row => ask({
    title: `Readmit ${row.login}?`,
    button: 'Readmit',
    body: () => html`<p>It was banned at ${time(row.since)}${row.reason ? html`: “${row.reason}”` : ''}. Its clients can connect again, unless another ban covers them.</p>`,
    submit: async () => {
      await api.change('DELETE', api.path('bans', row.login));
      app.say(`${row.login} was readmitted.`);
      list.reload();
    },
  });

  return {
    title: 'Bans',
    ...list.updates,
    view: () => html`
      ${head(app, 'Bans', { actions: app.may.change ? html`<button class="primary" @click=${() => ban(app, list.reload)}>New ban</button>` : '' })}
      <div class="filters">${list.total()}</div>
      ${list.view(html`<strong>No bans</strong>A ban closes a login’s connections and refuses new ones. To find a device, search the <a href="#/connections">connections</a>.`)}`,
  };
}
