// What can be done to a topic.
import { html } from './lit-html.js';
import * as api from './api.js';
import { ask, confirm } from './dialog.js';
import { bytes, count } from './format.js';

/** @typedef {import('./app.js').app} App */

/** What is in a field of a form, as the API takes it. @param {FormData} data @param {string} name */
const figure = (data, name) => Number(data.get(name) || 0);

/** The values that the form starts with. @param {any} topic @returns {Record<string, number | string>} */
const shown = topic => ({
  messages: topic.retention?.messages || '',
  mib: Math.round((topic.retention?.bytes ?? 0) / 1048576) || '',
  hours: (topic.retention?.age_ms ?? 0) / 3_600_000 || '',
  ttl: (topic.default_ttl_ms ?? 0) / 1000 || '',
  when_full: topic.when_full ?? 'evict_oldest',
});

/** The options that can also be changed later. @param {any} topic as it is now */
const options = topic => html`<div class="fields">
  <label>Keep at most <small>messages</small>
    <input name="messages" type="number" min="0" value=${shown(topic).messages} placeholder="no limit"></label>
  <label>At most <small>MiB</small>
    <input name="mib" type="number" min="0" value=${shown(topic).mib} placeholder="no limit"></label>
  <label>For at most <small>hours</small>
    <input name="hours" type="number" min="0" step="any" value=${shown(topic).hours} placeholder="no limit"></label>
  <label>Time to live <small>seconds</small>
    <input name="ttl" type="number" min="0" value=${shown(topic).ttl} placeholder="forever"></label>
  <label class="wide">When full
    <select name="when_full">
      ${[['evict_oldest', 'drop the oldest messages'], ['block', 'make publishers wait'], ['fail', 'refuse new messages']].map(([value, text]) => html`
        <option value=${value} ?selected=${topic.when_full === value}>${text}</option>`)}
    </select></label>
</div>`;

/**
 * Returns only the edited options, so that saving does not undo another client's change.
 * @param {FormData} data
 * @param {any} topic as the form showed it
 * @param {any} [retention] the current one, which the API replaces as a whole
 */
function body(data, topic, retention) {
  const edited = (/** @type {string} */ name) => data.get(name) !== String(shown(topic)[name]);
  const changes = {
    ...(edited('messages') && { messages: figure(data, 'messages') }),
    ...(edited('mib') && { bytes: figure(data, 'mib') * 1048576 }),
    ...(edited('hours') && { age_ms: Math.round(figure(data, 'hours') * 3_600_000) }),
  };
  const limits = { ...retention, ...changes };
  return {
    ...(Object.keys(changes).length > 0 && { retention: Object.values(limits).some(limit => Number(limit) > 0) ? limits : null }),
    ...(edited('when_full') && { when_full: data.get('when_full') }),
    ...(edited('ttl') && { default_ttl_ms: figure(data, 'ttl') * 1000 }),
  };
}

/** @param {App} app */
export function createTopic(app) {
  ask({
    title: 'New topic',
    button: 'Create',
    body: () => html`
      <label>Name <small>separate levels with /</small><input name="name" required autofocus autocomplete="off" spellcheck="false"></label>
      <label>Partitions <small>more than one lets several consumers share a topic and keep the order of each key</small>
        <input name="partitions" type="number" min="1" value="1"></label>
      ${options({})}`,
    submit: async data => {
      const name = String(data.get('name'));
      await api.change('PUT', api.path('topics', name), { partitions: figure(data, 'partitions') || 1, ...body(data, {}) });
      app.go(api.path('topics', name));
    },
  });
}

/** @param {App} app @param {any} topic @param {() => void} changed */
export function changeTopic(app, topic, changed) {
  ask({
    title: `Change ${topic.topic}`,
    button: 'Save',
    body: () => options(topic),
    submit: async data => {
      const path = api.path('topics', topic.topic);
      await api.change('PATCH', path, body(data, topic, (await api.get(path)).retention));
      app.say(`The options of ${topic.topic} were saved.`);
      changed();
    },
  });
}

/** @param {App} app @param {string} topic */
export function purgeTopic(app, topic) {
  const path = api.path('topics', topic, 'purge');
  confirm({
    title: `Purge ${topic}`,
    name: topic,
    button: 'Purge',
    preview: () => api.change('POST', path, undefined, { dry_run: true }),
    describe: found => html`<p>This deletes <b>${count(found.messages, 'message')}</b> (${bytes(found.bytes)}), for every group.
      Messages published from now on are not affected.</p>`,
    act: async found => {
      const done = await api.change('POST', path, { up_to: found.up_to });
      app.say(`${count(done.messages, 'message')} deleted from ${topic}.`);
    },
  });
}

/** @param {App} app @param {string} topic */
export function deleteTopic(app, topic) {
  const path = api.path('topics', topic);
  confirm({
    title: `Delete ${topic}`,
    name: topic,
    button: 'Delete',
    preview: () => api.change('DELETE', path, undefined, { dry_run: true }),
    describe: found => html`<p>This deletes the topic with <b>${count(found.messages, 'message')}</b> (${bytes(found.bytes)})
      ${found.groups.length > 0 ? html` and ${found.groups.length === 1 ? 'its group' : 'its groups'} <b>${found.groups.join(', ')}</b>${found.more_groups ? ` and ${found.more_groups} more` : ''}` : ''}.
      ${found.delayed > 0 ? html`${count(found.delayed, 'delayed message')} will not be delivered.` : ''}</p>`,
    act: async () => {
      await api.change('DELETE', path);
      app.say(`${topic} was deleted.`);
      app.go('/topics');
    },
  });
}
