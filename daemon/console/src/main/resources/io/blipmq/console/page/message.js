// One message with all that there is to it.
import { html } from './lit-html.js';
import * as api from './api.js';
import { curlCommand, publishCommand } from './commands.js';
import { tell } from './dialog.js';
import { explain } from './findings.js';
import { bytes, time } from './format.js';
import { icon } from './icons.js';
import { jobLink } from './job.js';
import { format, payload, payloadBytes } from './payload.js';

/** @typedef {import('./app.js').app} App */

/** @param {App} app @param {any} message @param {string} topic the one that is shown @param {(message: any) => unknown} [actions] */
export function messageView(app, message, topic, actions) {
  const as = app.query.get('as') ?? format(message);
  const isDead = message.topic.startsWith('$dlq/');
  return html`<section class="card message" aria-label="Message">
    <div class="title"><h2>Offset ${message.offset}</h2><span class="muted">${time(message.created)}</span></div>
    <div class="body">
      ${isDead ? why(message.headers ?? {}) : ''}
      <dl class="facts">
        ${message.topic === topic || isDead ? '' : html`<dt>Name</dt><dd class="mono">${message.topic}</dd>`}
        ${message.key === undefined ? '' : html`<dt>Key</dt><dd class="mono">${message.key}</dd>`}
        ${Object.entries(message.headers ?? {}).filter(([name]) => !(isDead && EXPLAINED.test(name))).map(([name, value]) => html`<dt>${name}</dt><dd class="mono">${value}</dd>`)}
        <dt>Partition</dt><dd>${message.partition}</dd>
        ${message.payload === undefined ? '' : html`<dt>Size</dt><dd>${bytes(payloadBytes(message).length)}</dd>`}
      </dl>
      ${message.payload === undefined ? '' : html`<span class="choice" role="group" aria-label="Payload as">${[['json', 'JSON'], ['text', 'Text'], ['hex', 'Hex']].map(([value, name]) => html`
        <button type="button" aria-pressed=${value === as} @click=${() => app.set({ as: value })}>${name}</button>`)}</span>`}
      ${payload(message, as)}
      <div class="filters">
        ${actions?.(message) ?? (app.may.publish && !message.topic.startsWith('$') ? html`<button class="small" @click=${() => again(app, message)}>Publish again</button>` : '')}
        ${app.may.watch && !message.topic.startsWith('$') ? html`<button class="small" @click=${() => explain(app, `Offset ${message.offset} of ${message.topic}`,
          { topic: message.topic, partition: message.partition, offset: message.offset })}>Who received it?</button>` : ''}
        ${message.topic.startsWith('$') ? '' : html`<a class="button small" href=${jobLink(message.topic, `${message.partition}:${message.offset}`)}>Status and result</a>`}
        ${commands(app, copyOf(message))}
      </div>
    </div>
  </section>`;
}

/** How the last attempt at a dead letter ended. @type {Record<string, string>} */
const CAUSES = {
  deadline: 'Its ack deadline passed',
  failed: 'The consumer failed',
  rejected: 'The consumer rejected it',
  'worker-lost': 'Its consumer died',
};

/** The headers that {@link why} puts into words. */
const EXPLAINED = /^blip-dead-(reason|cause|detail|attempts)$/;

/** Says why a letter is dead. @param {Record<string, string>} headers */
function why(headers) {
  const cause = CAUSES[headers['blip-dead-cause'] ?? headers['blip-dead-reason']] ?? 'It used up its retries';
  const attempts = headers['blip-dead-attempts'];
  return html`<p class="notice warning"><span><b>${cause}${attempts ? ` on attempt ${attempts}` : ''}.</b> ${headers['blip-dead-detail'] ?? ''}</span></p>`;
}

/** The headers that belong to one publish. With them, a copy would be taken for the original, or miss a group or a bridge. */
const OF_THE_ORIGINAL = /^blip-(dedup-id|deliver-at|job-id|job-nonce|only-for|bridges|dead-.*)$/;

/** @param {any} message */
const copyOf = message => ({ ...message, headers: Object.fromEntries(Object.entries(message.headers ?? {}).filter(([name]) => !OF_THE_ORIGINAL.test(name))) });

/** Fills the form with it. @param {App} app @param {any} message */
export function again(app, message) {
  app.draft = copyOf(message);
  app.go('/publish');
}

/** @param {App} app @param {string} text @param {string} what */
export async function copy(app, text, what) {
  // The clipboard is only there with TLS or on this machine.
  if (navigator.clipboard) {
    await app.attempt(navigator.clipboard.writeText(text).then(() => app.say(`${what} was copied.`)));
  } else {
    tell(`${what}, to copy by hand`, html`<pre class="payload" tabindex="0">${text}</pre>`);
  }
}

/** Buttons that copy a command which publishes the same message, where that is possible. @param {App} app @param {any} message */
function commands(app, message) {
  if (message.payload === undefined || message.topic.startsWith('$')) {
    return '';
  }
  const curl = () => copy(app, curlCommand(message, api.url(api.path('topics', message.topic, 'messages')), api.me.key_required ?? false), 'The curl command');
  function command() {
    const text = publishCommand(message, payloadBytes(message));
    if (text) {
      copy(app, text, 'The command');
    } else {
      app.say('The command line cannot express the key or headers of this message. Use the curl command.', true);
    }
  }
  return html`<button class="small" @click=${command}>${icon('copy')} Command</button>
    <button class="small" @click=${curl}>${icon('copy')} curl</button>`;
}
