// What is wrong, why, and what to do about it, as the broker explains it.
import { html } from './lit-html.js';
import * as api from './api.js';
import { confirm, tell } from './dialog.js';

/** @param {any} finding */
export const isDeadWebhook = finding => finding.code === 'webhook-fails';

/**
 * Makes one finding of a failing webhook and the findings on its group, which are its consequences.
 * It takes the place and the severity of the first of them.
 * @param {any[]} all the most severe first
 * @returns {any[]}
 */
export function merged(all) {
  const causes = new Map(all.filter(each => isDeadWebhook(each) && each.group).map(each => [each.group, each]));
  return all.flatMap(finding => {
    const cause = causes.get(finding.group);
    if (!cause) {
      return [finding];
    }
    const related = all.filter(each => each.group === cause.group);
    return finding === related[0] ? [{ ...cause, severity: finding.severity, effects: related.filter(each => each !== cause) }] : [];
  });
}

/**
 * @param {import('./app.js').app} app
 * @param {any[]} all
 * @param {() => void} changed
 */
export const findings = (app, all, changed) => all.length === 0 ? '' : html`<ul class="findings">${all.map(finding => html`
  <li class=${`card finding ${finding.severity}`}>
    <h3><span class="hidden">${finding.severity}: </span>${finding.title}</h3>
    <p>${[finding, ...(finding.effects ?? [])].map(each => each.why).join(' ')}</p>
    ${finding.remedy ? html`<p class="remedy">${finding.remedy}</p>` : ''}
    <div class="filters">
      ${finding.group ? look(api.path('groups', finding.topic, finding.group), 'group')
        : finding.topic ? look(api.path('topics', finding.topic), 'topic') : ''}
      ${[finding, ...(finding.effects ?? [])].map(each => each.actions.map((/** @type {any} */ action) => act(app, each, action, changed)))}
    </div>
  </li>`)}</ul>`;

/** Links to the subject of a finding, unless it is already open. @param {string} path @param {string} kind */
const look = (path, kind) =>
  location.hash.split('?')[0] === `#${path}` ? '' : html`<a class="button small" href=${`#${path}`}>View ${kind}</a>`;

/**
 * Has the broker explain something, in a dialog.
 * @param {import('./app.js').app} app
 * @param {string} title
 * @param {Record<string, any>} question
 */
export async function explain(app, title, question) {
  const report = await app.attempt(api.get('/explain', question));
  if (report) {
    tell(title, report.findings.length === 0 ? html`<p>No findings.</p>` : findings(app, report.findings, () => {}));
  }
}

/** @param {import('./app.js').app} app @param {any} finding @param {any} action @param {() => void} changed */
function act(app, finding, action, changed) {
  if (action.method === 'GET') {
    const topic = action.path.match(/\/topics\/([^/?]+)\/messages/)?.[1];
    const letters = topic?.startsWith('%24dlq') && finding.group;
    return topic ? html`<a class="button small" href=${letters ? `#${api.path('dead-letters', finding.topic, finding.group)}` : `#/topics/${topic.replace(/^\+/, '')}?tab=messages`}>${action.label}</a>` : '';
  }
  if (!app.may.change) {
    return '';
  }
  const path = action.path.replace(/^\/api\/v1/, '');
  return html`<button class="small" @click=${() => confirm({
    title: action.label,
    name: finding.group ?? finding.topic ?? 'yes',
    button: action.label,
    preview: async () => action,
    describe: () => html`<p>${finding.why}</p><p class="hint">Equivalent command: <code>${action.command}</code></p>`,
    act: async () => {
      await api.change(action.method, path);
      app.say('Done.');
      changed();
    },
  })}>${action.label}</button>`;
}
