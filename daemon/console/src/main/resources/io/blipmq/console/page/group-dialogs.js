// What can be done to a group and its dead letters, on their pages and from a finding alike.
import { html } from './lit-html.js';
import * as api from './api.js';
import { confirm } from './dialog.js';
import { count } from './format.js';
import { isPattern } from './topic-search.js';

/** @typedef {typeof import('./app.js').app} App */

/**
 * Returns a group's figures over all its topics; nothing if there is no such group.
 * @param {string} pattern
 * @param {string} group
 */
export const totals = async (pattern, group) => (await api.get('/groups', { totals: true, pattern, group })).groups[0];

/**
 * Like {@link totals}, but throws if there is no such group.
 * @param {string} pattern
 * @param {string} group
 */
export const existing = async (pattern, group) => (await totals(pattern, group)) ?? Promise.reject(new Error('The group no longer exists.'));

/**
 * The parameters that hold a deletion to its dry run. Without `at_most`, it may also take later messages, but nothing else.
 * @param {{ at_most?: number, expect: string }} found
 */
export const asPreviewed = ({ at_most, expect }) => ({ expect: at_most === undefined ? expect.split('.')[0] : expect });

/**
 * @param {App} app
 * @param {string} pattern
 * @param {string} name
 * @param {() => void} [deleted]
 */
export function deleteGroup(app, pattern, name, deleted = () => {}) {
  const path = api.path('topics', pattern, 'groups', name);
  confirm({
    title: `Delete the group ${name}`,
    name,
    button: 'Delete',
    preview: async () => ({ ...(await existing(pattern, name)), ...(await api.change('DELETE', path, undefined, { dry_run: true })) }),
    describe: group => html`<p>The group’s position will be lost, and its backlog of <b>${count(group.messages, 'message')}</b> will not be delivered.
      ${isPattern(pattern) ? html`It reads <b>${count(group.topics, 'topic')}</b> of <code>${pattern}</code>.` : ''}
      ${group.consumers > 0 ? html`It has ${count(group.consumers, 'consumer')} right now.` : ''}</p>`,
    act: async found => {
      await api.change('DELETE', path, undefined, asPreviewed(found));
      deleted();
      app.say(`The group ${name} was deleted.`);
    },
  });
}

/**
 * Returns the actions on a group's dead letters. Each takes a selection as the API does, or the promise of one.
 * @param {App} app
 * @param {string} topic
 * @param {string} group
 * @param {() => void} changed
 */
export function letterActions(app, topic, group, changed) {
  const path = api.path('topics', topic, 'groups', group, 'dead-letters');

  /** @param {string} verb @param {object} selection */
  async function change(verb, selection) {
    const done = await api.change('POST', `${path}/${verb}`, selection);
    const past = verb === 'resend' ? 'resent' : 'discarded';
    app.say(done.count > 0 ? `${count(done.count, 'message')} ${past}.` : `Nothing was ${past}: none of these dead letters is pending.`);
    changed();
  }

  /** @param {string} verb @param {object} selection */
  const bounded = (verb, selection) => ({
    preview: async () => api.change('POST', `${path}/${verb}`, await selection, { dry_run: true }),
    act: async (/** @type {any} */ { up_to }) => change(verb, { ...(await selection), up_to }),
  });

  return {
    /** @param {string} letter its partition and offset */
    resendOne: letter => app.attempt(change('resend', { letters: [letter] })),
    /** @param {object} selection */
    resend: selection => confirm({
      title: `Resend dead letters to ${group}`,
      button: 'Resend',
      describe: found => html`<p>The group will receive <b>${count(found.count, 'message')}</b> again, as if for the first time.</p>`,
      ...bounded('resend', selection),
    }),
    /** @param {object} selection */
    discard: selection => confirm({
      title: `Discard dead letters of ${group}`,
      name: group,
      button: 'Discard',
      describe: found => html`<p><b>${count(found.count, 'message')}</b> will be discarded permanently.</p>`,
      ...bounded('discard', selection),
    }),
  };
}
