// What can be done to a topic.
import { html } from './lit-html.js';
import * as api from './api.js';
import { STAY, ask, confirm, topicName } from './dialog.js';
import { bytes, count, number } from './format.js';
import { asPreviewed } from './group-dialogs.js';
import { isPattern } from './topic-search.js';
import { SIZES, durationText, sizeText, unitInput, withUnit } from './units.js';

/** @typedef {import('./app.js').app} App */

/** What is in a field of a form, as the API takes it. @param {FormData} data @param {string} name */
const figure = (data, name) => Number(data.get(name) || 0);

/** The values that the form starts with. @param {any} topic @returns {Record<string, string>} */
const shown = topic => ({
  messages: String(topic.retention?.messages || ''),
  size: sizeText(topic.retention?.bytes),
  age: durationText(topic.retention?.age_ms),
  ttl: durationText(topic.default_ttl_ms),
  when_full: topic.when_full ?? 'evict_oldest',
});

/** The options that can also be changed later. @param {any} topic as it is now */
const options = topic => html`<div class="fields">
  <label>Keep at most <small>messages per partition</small>
    <input name="messages" type="number" min="0" value=${shown(topic).messages} placeholder="not set"></label>
  <label>At most <small>per partition, such as 2GiB</small>${unitInput('size', shown(topic).size, 'not set', SIZES)}</label>
  <label>For at most <small>such as 12h or 7d</small>${unitInput('age', shown(topic).age, 'not set')}</label>
  <label>Time to live <small>such as 30s or 1h</small>${unitInput('ttl', shown(topic).ttl, 'the broker’s default')}</label>
  <label class="wide">When full
    <select name="when_full">
      ${[['evict_oldest', 'drop the oldest messages'], ['block', 'make publishers wait'], ['fail', 'refuse new messages']].map(([value, text]) => html`
        <option value=${value} ?selected=${topic.when_full === value}>${text}</option>`)}
    </select></label>
</div>
<p class="hint">${topic.retention && !Object.values(topic.retention).some(Boolean) ? 'This topic keeps everything until you set a limit.'
  : 'Without a limit of messages, size or age, the topic keeps only its groups’ backlogs and some history. By default, history stays for at most seven days.'}</p>`;

/**
 * Returns only the edited options, so that saving does not undo another client's change.
 * @param {FormData} data
 * @param {any} topic as the form showed it
 * @param {any} [retention] the current one, which the API replaces as a whole
 */
function body(data, topic, retention) {
  const edited = (/** @type {string} */ name) => data.get(name) !== shown(topic)[name];
  const changes = {
    ...(edited('messages') && { messages: figure(data, 'messages') }),
    ...(edited('size') && { bytes: withUnit(data, 'size', SIZES) }),
    ...(edited('age') && { age_ms: withUnit(data, 'age') }),
  };
  const limits = { ...retention, ...changes };
  return {
    ...(Object.keys(changes).length > 0 && { retention: Object.values(limits).some(limit => /[1-9]/.test(String(limit))) ? limits : null }),
    ...(edited('when_full') && { when_full: data.get('when_full') }),
    ...(edited('ttl') && { default_ttl_ms: withUnit(data, 'ttl') }),
  };
}

/** What changed options do to messages: a retention deletes them, and a TTL expires them. @param {object} changes */
function effect(changes) {
  if (!('default_ttl_ms' in changes)) {
    return { verb: 'delete', does: 'deletes' };
  }
  return 'retention' in changes ? { verb: 'delete or expire', does: 'deletes or expires' } : { verb: 'expire', does: 'expires' };
}

/** The broker lists only the first names. @param {string[]} names @param {number} all */
const examples = (names, all) => html`${names.slice(0, 10).map((name, i) => html`${i > 0 ? ', ' : ''}<code>${name}</code>`)}${all > 10 ? ` and ${number(all - 10)} more` : ''}`;

/** What a new pattern topic does to the topics that it matches. @param {string} pattern @param {any} found */
const takeover = (pattern, found) => html`<p>This one topic will store the messages of the names that match <code>${pattern}</code>.</p>
  ${found.automatic > 0 ? html`<p>It takes over <b>${count(found.automatic, 'automatic topic')}</b>: ${examples(found.automatic_names, found.automatic)}.</p>`
    : html`<p>It matches no automatic topic now.</p>`}
  ${found.declared > 0 ? html`<p>It leaves <b>${count(found.declared, 'declared topic')}</b> alone: ${examples(found.declared_names, found.declared)}.</p>` : ''}
  <p class="hint">An automatic topic, even one that appears before you confirm, passes its name on with a later message, once its readers have finished.
    Its groups continue, but its history and offsets end.</p>`;

/** @param {App} app */
export function createTopic(app) {
  ask({
    title: 'New topic',
    button: 'Create',
    body: () => html`
      <label>Name <small>separate levels with /; a pattern such as orders/# stores many names in one topic</small><input name="name" required autofocus autocomplete="off" spellcheck="false"></label>
      <label>Partitions <small>more than one lets several consumers share a topic and keep the order of each key</small>
        <input name="partitions" type="number" min="1" value="1"></label>
      ${options({})}`,
    submit: async data => {
      const name = await topicName(String(data.get('name')));
      if (name === undefined) {
        return STAY;
      }
      const path = api.path('topics', name);
      const wanted = { partitions: figure(data, 'partitions') || 1, ...body(data, {}) };
      const create = () => api.change('PUT', path, wanted).then(() => app.go(path));
      if (!isPattern(name)) {
        return create();
      }
      // A refusal appears in this form, where the name can be corrected.
      const found = await api.change('PUT', path, wanted, { dry_run: true });
      ask({ title: `Create the pattern topic ${name}`, button: 'Create', body: () => takeover(name, found), submit: create });
    },
  });
}

/** @param {App} app @param {any} topic @param {() => void} changed */
export function changeTopic(app, topic, changed) {
  const path = api.path('topics', topic.topic);

  /** @param {object} changes @param {number} [at_most] how many messages they may delete */
  async function save(changes, at_most) {
    await api.change('PATCH', path, changes, { at_most });
    app.say(`The options of ${topic.topic} were saved.`);
    changed();
  }

  ask({
    title: `Change ${topic.topic}`,
    button: 'Save',
    body: () => options(topic),
    submit: async data => {
      const { retention } = await api.get(path);
      const changes = body(data, topic, retention);
      // The preview does not count what the default history's limits delete.
      const endsRetention = Boolean(retention) && changes.retention === null;
      const preview = () => api.change('POST', `${path}/preview`, changes);
      if ((await preview()).messages === 0 && !endsRetention) {
        return save(changes, 0);
      }
      const { verb, does } = effect(changes);
      confirm({
        title: `Lower the limits of ${topic.topic}`,
        name: topic.topic,
        button: `Save and ${verb}`,
        verb,
        preview,
        describe: found => html`
          ${endsRetention ? html`<p>Without a retention, the topic keeps only its groups’ backlogs and a <b>limited history</b>. Older messages are deleted.</p>` : ''}
          ${found.messages > 0 ? html`<p>This ${does} <b>${count(found.messages, 'message')}</b> now, even if a group has not read them.</p>` : ''}
          ${found.messages > 0 && 'default_ttl_ms' in changes ? html`<p>Expired messages are not delivered or listed, but count as long as the topic stores them.
            Until then, a longer time to live makes them readable again. A group that has skipped them does not go back.</p>` : ''}`,
        act: found => save(changes, found.at_most),
      });
    },
  });
}

/** @param {App} app @param {string} topic @param {() => void} purged */
export function purgeTopic(app, topic, purged) {
  const path = api.path('topics', topic, 'purge');
  const delayed = (/** @type {any} */ purge) => (purge.delayed > 0 ? `The topic keeps ${count(purge.delayed, 'delayed message')}.` : '');
  confirm({
    title: `Purge ${topic}`,
    name: topic,
    button: 'Purge',
    preview: () => api.change('POST', path, undefined, { dry_run: true }),
    describe: found => html`<p>This deletes <b>${count(found.messages, 'message')}</b> (${bytes(found.bytes)}), for every group.
      Messages published from now on are not affected. ${delayed(found)}</p>`,
    act: async found => {
      const done = await api.change('POST', path, { up_to: found.up_to, topic_id: found.topic_id });
      app.say(`${count(done.messages, 'message')} deleted from ${topic}. ${delayed(done)}`);
      purged();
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
    preview: async () => {
      const found = await api.change('DELETE', path, undefined, { dry_run: true });
      return { ...found, retained: found.retained ?? (await api.get('/retained', { filter: topic })).retained.length };
    },
    describe: found => html`<p>This deletes the topic with <b>${count(found.messages, 'message')}</b> (${bytes(found.bytes)})
      ${found.groups.length > 0 ? html` and ${found.groups.length === 1 ? 'its group' : 'its groups'} <b>${found.groups.join(', ')}</b>${found.more_groups ? ` and ${found.more_groups} more` : ''}` : ''}.
      ${found.delayed > 0 ? html`${count(found.delayed, 'delayed message')} will not be delivered.` : ''}
      ${found.retained === 0 ? '' : isPattern(topic) ? html`It clears <b>${count(found.retained, 'retained value')}</b>.` : 'Its retained value is cleared.'}
      ${isPattern(topic) ? 'Its groups remain, and each name gets a topic of its own again.' : ''}
      Any dead letters stay until you discard them.</p>`,
    act: async found => {
      await api.change('DELETE', path, undefined, asPreviewed(found));
      app.say(`${topic} was deleted.`);
    },
  });
}
