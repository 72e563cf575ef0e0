// The dead letters of a group on a pattern: the topics that they came from, and actions on all of them.
import { html } from '../lit-html.js';
import { head } from '../frame.js';
import { letterActions } from '../group-dialogs.js';
import { topicAddress } from '../group-table.js';
import { Listing } from '../listing.js';
import { isPattern } from '../topic-search.js';
import { figureColumns, lettersAddress } from './dead-letters.js';

/** A row with a pattern stands for one dead-letter topic that its names share. @param {any} row */
const messagesAddress = row => lettersAddress(row) + (isPattern(row.topic) ? '/shared' : '');

/** @param {typeof import('../app.js').app} app @param {string} pattern @param {string} group */
export function patternLetters(app, pattern, group) {
  const list = new Listing(app, {
    path: '/dead-letters',
    member: 'dead_letters',
    thing: 'topic',
    key: row => row.letters,
    parameters: () => ({ pattern, group }),
    columns: [{ title: 'Topic', by: row => row.topic, cell: row => html`<a href=${messagesAddress(row)}>${row.topic}</a>` }, ...figureColumns],
  });
  const actions = letterActions(app, pattern, group, list.reload);
  return {
    title: `Dead letters of ${group}`,
    ...list.updates,
    view: () => html`
      ${head(app, group, {
        crumb: html`<a href="#/dead-letters">Dead letters</a> of <a href=${topicAddress(pattern)}>${pattern}</a>`,
        actions: app.may.change && list.rows.length > 0 ? html`
          <button class="primary" @click=${() => actions.resend({})}>Resend all</button>
          <button class="danger" @click=${() => actions.discard({})}>Discard all</button>` : '',
      })}
      <div class="filters">${list.total()}</div>
      ${list.view(html`<strong>No dead letters</strong>This group has no failed messages to resend or discard.`)}`,
  };
}
