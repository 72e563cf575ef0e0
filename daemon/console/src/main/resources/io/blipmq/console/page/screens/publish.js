// Publishes a message, also one that was there before.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { topicName } from '../dialog.js';
import { exactText } from '../fields.js';
import { head } from '../frame.js';
import { icon } from '../icons.js';
import { jobLink } from '../job.js';
import { isPattern } from '../topic-search.js';
import { durationText, unitInput, withUnit } from '../units.js';
import { repeat } from '../directives/repeat.js';

const TEMPLATES = 'blipmq-templates';

/** The header that makes a message its topic's retained value. */
const RETAIN = 'blip-retain';

/** @returns {any[]} */
const templates = () => JSON.parse(localStorage.getItem(TEMPLATES) ?? '[]');

/** @param {any[]} all */
const keep = all => localStorage.setItem(TEMPLATES, JSON.stringify(all.slice(0, 50)));

/**
 * Returns the headers without empty rows. Throws for one that a message cannot carry.
 * @param {{ name: string, value: string }[]} headers
 */
function checked(headers) {
  headers.forEach(({ name, value }, i) => {
    if (name === '' && value !== '') {
      throw new Error(`Header ${i + 1} has no name. Name it, or remove it.`);
    }
    if (name !== '' && headers.findIndex(each => each.name === name) < i) {
      throw new Error(`The header “${name}” appears more than once. A message has one value for each name.`);
    }
  });
  return headers.filter(header => header.name !== '');
}

/** What the broker has done with a message. @param {any} result */
function outcome({ topic, partition, offset, duplicate, ids }) {
  if (duplicate) {
    return html`<span class="tag warning">duplicate</span> It was not stored: the topic has recently had a message with this deduplication id.`;
  }
  return html`<span class="tag ok">published</span> ${offset === undefined ? 'It will be delivered when it is due.' : html`
    <a href=${`#${api.path('topics', topic)}?tab=messages&partition=${partition}&at=${offset}`}>Offset ${offset}</a> of partition ${partition}.`}
    ${ids ? html`Its id is <a class="mono" href=${jobLink(topic, ids[0])}>${ids[0]}</a>` : ''}`;
}

/** @param {import('../app.js').app} app */
export default function publish(app) {
  /** @type {any} */
  let draft = {};
  /** @type {{ name: string, value: string }[]} */
  let headers = [];
  /** @type {string[]} */
  let topics = [];
  /** @type {any} */
  let done;
  let busy = false;
  /** Another form for another draft. */
  let version = 0;

  /** @param {any} message */
  function fill(message) {
    draft = message;
    headers = Object.entries(message.headers ?? {}).filter(([name]) => name !== RETAIN).map(([name, value]) => ({ name, value: String(value) }));
    version++;
    app.draw();
  }

  fill(app.draft ?? { topic: app.query.get('topic') ?? '' });
  app.draft = undefined;

  /** @param {string} prefix */
  async function suggest(prefix) {
    if (!app.may.watch) {
      return;
    }
    topics = ((await api.get('/topics', { prefix, limit: 20 }).catch(() => ({}))).topics ?? []).map((/** @type {any} */ each) => each.topic)
      .filter((/** @type {string} */ topic) => !isPattern(topic));
    app.draw();
  }

  /** @param {HTMLFormElement} form */
  function read(form) {
    const data = new FormData(form);
    const key = exactText(data.get('key'), draft.key, '');
    const given = checked(headers.concat(data.has('retain') ? [{ name: RETAIN, value: '1' }] : []));
    return {
      topic: String(data.get('topic')),
      message: {
        payload: exactText(data.get('payload'), draft.payload),
        encoding: data.get('base64') ? 'base64' : 'utf-8',
        ...(key ? { key } : {}),
        ...(given.length > 0 ? { headers: Object.fromEntries(given.map(header => [header.name, header.value])) } : {}),
        qos: data.get('qos') ? 1 : 0,
        ttl_ms: withUnit(data, 'ttl'),
        delay_ms: withUnit(data, 'delay'),
      },
    };
  }

  /** @param {HTMLFormElement} form */
  async function send(form) {
    const { topic: typed, message } = read(form);
    const topic = await topicName(typed);
    if (topic === undefined) {
      return undefined;
    }
    /** @type {HTMLInputElement} */ (form.elements.namedItem('topic')).value = topic;
    const answer = await api.change('POST', api.path('topics', topic, 'messages'), JSON.stringify(message) + '\n', { ids: true }, { 'Content-Type': 'application/x-ndjson' });
    return { topic, ...answer.results[0] };
  }

  /** @param {SubmitEvent} event */
  async function submit(event) {
    event.preventDefault();
    if (!busy) {
      [busy, done] = [true, undefined];
      app.hushErrors();
      app.draw();
      done = await app.attempt(send(/** @type {HTMLFormElement} */ (event.target)));
      busy = false;
    }
  }

  /** @param {Event} event */
  async function save(event) {
    const { topic, message } = read(/** @type {HTMLFormElement} */ (/** @type {HTMLButtonElement} */ (event.target).form));
    keep([{ topic, ...message }, ...templates()]);
    app.say('Saved as a template in this browser.');
  }

  /** @param {{ name: string, value: string }} header @param {number} i */
  const line = (header, i) => html`<div class="pair">
    <input aria-label="Name of header ${i + 1}" placeholder="name" .value=${header.name} @input=${(/** @type {any} */ e) => (header.name = e.target.value)}>
    <input aria-label="Value of header ${i + 1}" placeholder="value" .value=${header.value} @input=${(/** @type {any} */ e) => (header.value = e.target.value)}>
    <button type="button" class="plain" aria-label="Remove header ${i + 1}" @click=${() => { headers = headers.filter(each => each !== header); app.draw(); }}>${icon('close')}</button>
  </div>`;

  const form = () => html`<form class="card" @submit=${submit}><div class="body fields">
    ${draft.deadLetterOf ? html`<p class="notice warning wide"><span><b>Every group of ${draft.topic} gets this copy</b>, not only ${draft.deadLetterOf},
      and the dead letter stays. To retry it unchanged for ${draft.deadLetterOf} alone,
      <a href=${`#${api.path('dead-letters', draft.topic, draft.deadLetterOf)}`}>resend it</a>.</span></p>` : ''}
    <label class="wide">Topic
      <input name="topic" required list="topics" autocomplete="off" spellcheck="false" value=${draft.topic ?? ''}
        @focus=${(/** @type {any} */ e) => suggest(e.target.value)} @input=${(/** @type {any} */ e) => suggest(e.target.value)}></label>
    <datalist id="topics">${topics.map(topic => html`<option value=${topic}></option>`)}</datalist>
    <label class="wide">Payload<textarea name="payload" rows="9" spellcheck="false" .value=${draft.payload ?? ''}></textarea></label>
    <label class="check wide"><input type="checkbox" name="base64" ?checked=${draft.encoding === 'base64'}> The payload is base64-encoded binary data</label>
    <label>Key<input name="key" autocomplete="off" value=${draft.key ?? ''}></label>
    <label>Delay <small>such as 30s or 2h</small>${unitInput('delay', durationText(draft.delay_ms), '')}</label>
    <label>Time to live <small>such as 5m or 7d</small>${unitInput('ttl', durationText(draft.ttl_ms), '')}</label>
    <fieldset class="wide"><legend>Headers</legend>
      ${headers.map(line)}
      <button type="button" class="small" data-repeats @click=${() => { headers = [...headers, { name: '', value: '' }]; app.draw(); }}>Add a header</button></fieldset>
    <label class="check wide"><input type="checkbox" name="retain" ?checked=${RETAIN in (draft.headers ?? {})}> Retain: keep it as the topic’s current value; an empty payload clears the value</label>
    <label class="check wide"><input type="checkbox" name="qos" ?checked=${draft.qos !== 0}> QoS 1: confirm once the message is in the journal</label>
    <div class="wide filters">
      <button class="primary" ?disabled=${busy}>Publish</button>
      <button type="button" @click=${(/** @type {Event} */ e) => app.attempt(save(e))}>Save as template</button>
      <span role="status">${done ? outcome(done) : ''}</span>
    </div>
  </div></form>`;

  return {
    title: 'Publish',
    view: () => html`
      ${head(app, 'Publish')}
      <div class="beside">
        ${repeat([version], each => each, form)}
        <section class="card" aria-label="Templates">
          <div class="title"><h2>Templates</h2></div>
          ${templates().length === 0 ? html`<div class="empty">Saved templates appear here. They are stored only in this browser.</div>` : html`
          <ul class="list">${templates().map((one, i) => html`<li>
            <button class="link" @click=${() => fill(one)}>${one.topic}</button>
            <span class="mono muted">${one.payload.slice(0, 60)}</span>
            <button class="plain small" aria-label="Remove the template of ${one.topic}" @click=${() => { keep(templates().filter((_, at) => at !== i)); app.draw(); }}>${icon('close')}</button></li>`)}</ul>`}
        </section>
      </div>`,
  };
}
