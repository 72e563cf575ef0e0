// API keys: what each permits, and new ones while the broker runs.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { STAY, ask, confirm } from '../dialog.js';
import { bytes, count } from '../format.js';
import { head } from '../frame.js';
import { Listing } from '../listing.js';

/** The limits that all connections of a key share: the member, its label, and its value in words. @type {[string, string, (limit: number) => string][]} */
const LIMITS = [
  ['max_messages_per_second', 'Messages per second', limit => `${count(limit, 'message')}/s`],
  ['max_bytes_per_second', 'Bytes per second', limit => `${bytes(limit)}/s`],
  ['max_connections', 'Connections', limit => count(limit, 'connection')],
];

/** @param {any} key */
const limits = key => LIMITS.filter(([member]) => key[member] > 0).map(([member, , words]) => words(key[member]));

/** @param {import('../app.js').app} app */
export default function keys(app) {
  const list = new Listing(app, {
    path: '/keys',
    member: 'keys',
    thing: 'key',
    key: row => row.name,
    columns: [
      { title: 'Name', cell: row => html`<b>${row.name}</b> ${row.configured ? html`<span class="tag" title="Change it in the configuration">configured</span>` : ''}
        ${limits(row).length > 0 ? html`<span class="tag" title=${limits(row).join(', ')}>limited</span>` : ''}` },
      { title: 'Publishes to', minor: true, cell: row => cell(row.publish) },
      { title: 'Reads', minor: true, cell: row => cell(row.subscribe) },
      { title: 'Groups', minor: true, cell: row => (row.groups ? cell(row.groups) : 'all') },
      { title: 'Broker', cell: row => (row.manage ? 'manages' : row.watch ? 'watches' : '–') },
      { title: '', right: true, cell: row => html`<button class="small" @click=${() => check(row)}>Check access</button>
        ${row.configured || row.gone || !app.may.change ? '' : html`<button class="small danger" @click=${() => revoke(row)}>Revoke</button>`}` },
    ],
  });

  /** @param {FormDataEntryValue | null} text */
  const patterns = text => String(text ?? '').split(/[\s,]+/).filter(Boolean);

  const add = () => ask({
    title: 'New key',
    button: 'Create',
    body: () => html`
      <label>Name <small>shows up in logs</small><input name="name" required autofocus autocomplete="off" spellcheck="false"></label>
      <label>May publish to <small>topics or patterns, separated by spaces</small><input name="publish" placeholder="orders/#" autocomplete="off"></label>
      <label>May read <small>add $dlq/# for dead letters, and $SYS/# for the audit</small><input name="subscribe" placeholder="orders/#" autocomplete="off"></label>
      <label>May use the groups <small>names, which may end with *</small><input name="groups" placeholder="all" autocomplete="off"></label>
      <div class="fields">${LIMITS.map(([member, label]) => html`<label>${label}
        <input name=${member} type="number" min="0" placeholder="no limit"></label>`)}</div>
      <p class="hint">All connections of the key share these limits.</p>
      <label class="check"><input type="checkbox" name="add_sender"> Name the key in the header blip-sender of its messages</label>
      <label class="check"><input type="checkbox" name="watch"> May watch: view all statistics, but not read payloads or make changes</label>
      <label class="check"><input type="checkbox" name="manage"> May manage the broker</label>`,
    submit: async data => {
      const groups = patterns(data.get('groups'));
      const made = await api.change('POST', '/keys', {
        name: data.get('name'),
        publish: patterns(data.get('publish')),
        subscribe: patterns(data.get('subscribe')),
        ...(groups.length > 0 && { groups }),
        ...Object.fromEntries(LIMITS.map(([member]) => [member, Number(data.get(member))]).filter(([, limit]) => limit)),
        ...(data.has('add_sender') && { add_sender: true }),
        watch: data.get('watch') !== null,
        manage: data.get('manage') !== null,
      });
      list.reload();
      show(made);
    },
  });

  /** @param {any} made */
  const show = made => ask({
    title: `Key for ${made.name}`,
    // The clipboard is only there with TLS or on this machine.
    button: navigator.clipboard ? 'Copy and close' : 'I have copied it',
    dismiss: 'Close without copying',
    only: !navigator.clipboard,
    keep: true,
    body: () => html`<p>Copy the key now. It will not be shown again.</p><pre class="payload" tabindex="0">${made.key}</pre>`,
    submit: async () => navigator.clipboard?.writeText(made.key).then(() => app.say('The key was copied.')),
  });

  /** @param {any} row */
  const revoke = row => confirm({
    title: `Revoke ${row.name}`,
    name: row.name,
    button: 'Revoke',
    preview: async () => row,
    describe: () => html`<p>Clients that use this key will be disconnected immediately and cannot reconnect with it.</p>`,
    act: async () => {
      await api.change('DELETE', api.path('keys', row.name));
      app.say(`${row.name} was revoked.`);
      list.reload();
    },
  });

  /** @param {any} row */
  function check(row) {
    /** @type {any} */
    let answer;
    let edits = 0;
    const draw = ask({
      title: `Check access for ${row.name}`,
      button: 'Ask',
      body: () => html`
        <div class="fields" @input=${() => { answer = undefined; edits++; }}><label>Action<select name="action"><option value="publish">publish to</option><option value="subscribe">read</option></select></label>
          <label>Topic<input name="topic" required autofocus autocomplete="off" spellcheck="false"></label></div>
        <p role="status" class="notice">${answer ? html`<span class=${answer.allowed ? 'tag ok' : 'tag error'}>${answer.allowed ? 'yes' : 'no'}</span> ${answer.because}` : 'Enter a topic to see whether the action is allowed, and why.'}</p>
        <dl class="facts permissions">
          <dt>Publishes to</dt><dd>${tags(row.publish)}</dd>
          <dt>Reads</dt><dd>${tags(row.subscribe)}</dd>
          <dt>Groups</dt><dd>${row.groups ? tags(row.groups) : 'all'}</dd>
          <dt>Limits</dt><dd>${limits(row).join(', ') || 'none'}</dd>
          <dt>Sender’s header</dt><dd>${row.add_sender ? 'added' : 'not added'}</dd>
        </dl>`,
      submit: async data => {
        const asked = edits;
        const found = await api.get(api.path('keys', row.name, 'check'), { action: data.get('action'), topic: data.get('topic') });
        answer = asked === edits ? found : undefined;
        draw();
        return STAY;
      },
    });
  }

  /** @param {string[]} all */
  const tags = all => (all.length === 0 ? html`<span class="muted">nothing</span>` : all.map(each => html`<span class="tag mono">${each}</span> `));

  /** @param {string[]} all */
  const cell = all => html`<span class="patterns" title=${all.join('\n')}>${tags(all)}</span>`;

  return {
    title: 'Keys',
    ...list.updates,
    view: () => html`
      ${head(app, 'Keys', { actions: app.may.change && app.about?.keys_required ? html`<button class="primary" @click=${add}>New key</button>` : '' })}
      <div class="filters">${list.total()}</div>
      ${list.view(html`<strong>No API keys</strong>Anyone who can reach the broker has full access. Set the first key in the configuration; you can then add others here.<br><code>auth.allowed_api_keys = ["a long random string"]</code>`)}`,
  };
}
