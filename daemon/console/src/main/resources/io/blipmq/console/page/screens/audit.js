// Who has changed what, and when.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { field } from '../fields.js';
import { time } from '../format.js';
import { head } from '../frame.js';
import { Scroll, table } from '../table.js';

const TOPIC = '$SYS/audit';
const PAGE = 200;

/** @param {import('../app.js').app} app */
export default function audit(app) {
  const scroll = new Scroll(app);
  /** @type {any[]} */
  let events = [];
  let before = '';
  let ended = false;
  let loading = false;

  async function more() {
    if (loading || ended) {
      return;
    }
    loading = true;
    const page = await app.attempt(
      api.get(api.path('topics', TOPIC, 'messages'), { before, max: PAGE, text: app.query.get('text') }));
    loading = false;
    ended = !page || page.before === before || page.searched === 0;
    before = page?.before ?? before;
    events = events.concat((page?.messages ?? []).reverse().map((/** @type {any} */ message) => ({ offset: message.offset, ...JSON.parse(message.payload) })));
    app.draw();
  }

  function reload() {
    events = [];
    before = '';
    ended = false;
    more();
  }

  more();

  function save() {
    const lines = events.map(({ offset, ...event }) => JSON.stringify(event)).join('\n');
    const link = document.createElement('a');
    link.href = URL.createObjectURL(new Blob([lines], { type: 'application/x-ndjson' }));
    link.download = 'blipmq-audit.jsonl';
    link.click();
    URL.revokeObjectURL(link.href);
  }

  return {
    title: 'Audit',
    changed: reload,
    view: () => html`
      ${head(app, 'Audit', { actions: events.length > 0 ? html`<button @click=${save}>Save as JSON</button>` : '' })}
      <div class="filters" role="search">${field(app, 'text', 'Key, action or name')}</div>
      ${table({
        label: 'Changes',
        rows: events,
        key: event => String(event.offset),
        scroll,
        more,
        empty: loading ? '' : html`<strong>No changes yet</strong>Every change is recorded here, whichever client or protocol makes it.`,
        columns: [
          { title: 'When', cell: event => time(event.at) },
          { title: 'Who', cell: event => html`<b>${event.principal}</b> <span class="muted">${event.peer}</span>` },
          { title: 'What', cell: event => html`<span class="tag">${event.action}</span>
            ${event.outcome === 'failed' ? html`<span class="tag error">failed</span>` : ''}` },
          { title: 'Name', cell: event => event.target },
          { title: 'Details', minor: true, wide: true, cell: event => html`<span class="mono muted">${Object.entries({ ...(event.reason ? { reason: event.reason } : {}), ...event.detail }).map(([name, value]) => `${name}: ${JSON.stringify(value)}`).join(', ')}</span>` },
        ],
      })}`,
  };
}
