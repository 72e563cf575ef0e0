// Who leads the cluster, and how far the other nodes are.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { ask } from '../dialog.js';
import { asOf, bytes, count, duration, number } from '../format.js';
import { head } from '../frame.js';
import { icon } from '../icons.js';
import { copy } from '../message.js';
import { table } from '../table.js';

const LOOK_MILLIS = 2_000;

/** Clocks that differ by more make messages expire at the wrong time. */
const SKEW_MILLIS = 1_000;

/** @param {import('../app.js').app} app */
export default function cluster(app) {
  let now = app.cluster;
  let looked = 0;
  let loaded = Date.now();

  async function look() {
    looked = performance.now();
    [now, loaded] = await api.get('/cluster').then(found => [found, Date.now()], () => [now, loaded]);
    app.draw();
  }
  look();

  /** @param {any} node */
  const handOver = node => ask({
    title: `Make ${node.name} the leader?`,
    button: 'Make leader',
    body: () => html`<p>Clients, including this page, will disconnect from ${now.leader} and reconnect to ${node.name} automatically.</p>`,
    submit: async () => {
      await api.change('POST', '/cluster/leader', { node: node.name });
      app.say(`${node.name} was asked to take over. The list shows when it leads.`);
    },
  });

  /** @param {any} node whether it has answered the node that we ask */
  const reached = node => node.name === now.node || node.lag !== undefined;

  /** @param {any} node */
  const state = node => (!reached(node) ? html`<span class="tag error">unreachable</span>`
    : node.name === now.leader ? html`<span class="tag ok">leader</span>`
    : node.state === 'behind' ? html`<span class="tag warning">behind</span>`
    : html`<span class="muted">follower</span>`);

  /** @type {import('../table.js').Column<any>[]} */
  const columns = [
    { title: 'Node', wide: true, cell: node => html`<b>${node.name}</b>` },
    { title: 'State', cell: state },
    { title: 'Address', minor: true, cell: node => html`<span class="mono">${node.address}</span>` },
    { title: 'Behind', right: true, minor: true, cell: node => (!reached(node) ? '–' : node.lag > 0 ? count(node.lag, 'batch', 'batches') : '0') },
    { title: 'Clock', right: true, minor: true, cell: node => (node.clock_skew_ms === undefined ? '–'
      : html`<span class=${Math.abs(node.clock_skew_ms) > SKEW_MILLIS ? 'error-text' : ''}>${node.clock_skew_ms < 0 ? '−' : '+'}${duration(Math.abs(node.clock_skew_ms))}</span>`) },
    { title: 'Free disk', right: true, minor: true, cell: node => bytes(node.free_bytes) },
    ...(app.may.change ? [{ title: '', right: true, cell: (/** @type {any} */ node) => (node.name === now.leader || !reached(node) ? '' : html`
      <button class="small" @click=${() => handOver(node)}>Make leader</button>`) }] : []),
  ];

  return {
    title: 'Cluster',
    live() {
      if (now?.node && performance.now() - looked > LOOK_MILLIS) {
        look();
      }
    },
    view: () => html`
      ${head(app, 'Cluster', { actions: now?.node ? html`<span class="muted">${asOf(loaded)}</span>` : '' })}
      ${!now?.node ? html`<div class="card empty"><strong>This broker is a single node</strong>A cluster of three nodes survives the loss of a machine.
        To try it: <code>blipmq cluster demo</code></div>` : html`
        ${app.live.connected ? health(now, now.nodes.filter((/** @type {any} */ each) => each.state !== 'ok').length) : ''}
        <section class="card" aria-label="Nodes">
          ${table({ label: 'Nodes', rows: now.nodes, key: node => node.name, columns })}
        </section>
        <dl class="facts">
          ${[
            ['Add a node', 'blipmq cluster add n4=HOST:7900'],
            ['Remove a node permanently', 'blipmq cluster remove n3'],
          ].map(([title, command]) => html`<dt>${title}</dt>
            <dd><code>${command}</code> <button class="small" aria-label=${`Copy command ${command}`} @click=${() => copy(app, command, 'The command')}>${icon('copy')} Command</button></dd>`)}
          <dt>Elections so far</dt><dd>${number(now.term)}</dd>
        </dl>`}`,
  };
}

/**
 * Whether the cluster would survive the loss of another node.
 * @param {any} now
 * @param {number} missing
 */
function health({ nodes, problems }, missing) {
  const problem = problems.join('. ');
  const spare = Math.floor((nodes.length - 1) / 2) - missing;
  const bad = problem || missing > 0;
  return html`<p class=${bad ? 'state' : 'state ok'} role="status">${icon(bad ? 'dead' : 'check')}<span>
    <b>${missing > 0 ? `${count(missing, 'node')} ${missing === 1 ? 'is' : 'are'} missing or behind` : problem ? 'Something is wrong' : 'All nodes are healthy'}</b>
    <span class="muted">${problem ? `${problem}. ` : ''}${spare > 0 ? `The cluster survives the loss of ${count(spare, missing > 0 ? 'more' : 'node', missing > 0 ? 'more' : 'nodes')}.`
      : 'If one more node fails, publishing stops until it returns.'}</span></span></p>`;
}
