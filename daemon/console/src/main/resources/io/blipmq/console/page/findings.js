// What is wrong, why, and what to do about it, as the broker explains it.
import { html } from './lit-html.js';
import * as api from './api.js';
import { tell } from './dialog.js';
import { deleteGroup, letterActions } from './group-dialogs.js';
import { subjectAddress, topicAddress } from './group-table.js';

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

/** How many things need attention. @param {any[]} all */
export const problems = all => merged(all).filter(each => each.severity !== 'info').length;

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
      ${finding.topic || finding.group ? look(finding) : ''}
      ${[finding, ...(finding.effects ?? [])].map(each => each.actions.map((/** @type {any} */ action) => act(app, each, action, changed)))}
    </div>
  </li>`)}</ul>`;

/** Links to the subject of a finding, unless it is already open. @param {any} finding */
function look({ topic, group }) {
  const address = subjectAddress(topic, group);
  return location.hash.split('?')[0] === address ? '' : html`<a class="button small" href=${address}>View ${!topic ? 'sessions' : group ? 'group' : 'topic'}</a>`;
}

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
  const [path, query] = action.path.replace(/^\/api\/v1/, '').split('?');
  // The API puts a plus before the names . and ..
  const [, kind, topic, part, group, ...rest] = path.split('/').map((/** @type {string} */ name) => decodeURIComponent(name.replace(/^\+/, '')));
  if (action.method === 'GET' && kind !== 'explain') {
    const letters = (kind === 'dead-letters' || topic?.startsWith('$dlq/')) && finding.group;
    return html`<a class="button small" href=${letters ? subjectAddress(finding.topic, finding.group, 'dead-letters') : topicAddress(topic ?? finding.topic)}>${action.label}</a>`;
  }
  const { resend, resendOne } = letterActions(app, topic, group, changed);
  /** The group's own pages have the same actions. @type {Record<string, () => unknown>} */
  const actions = {
    'DELETE ': () => deleteGroup(app, topic, group, changed),
    'POST resend': () => resend({}),
    'POST dead-letters/resend': () => resendOne(String(new URLSearchParams(query).get('letter'))),
    'POST resume': () => app.attempt(api.change('POST', path).then(() => app.say(`${group} was resumed.`)).then(changed)),
  };
  const run = part === 'groups' && app.may.change && actions[`${action.method} ${rest.join('/')}`];
  return run ? html`<button class="small" @click=${run}>${action.label}</button>` : '';
}
