// One topic: what goes through it, who reads it, its messages, and what can be done to it.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { Chart } from '../chart.js';
import { blipmq } from '../commands.js';
import { bytes, compact, count, duration, number, rate } from '../format.js';
import { head } from '../frame.js';
import { groupsTable } from '../group-table.js';
import { jobLookup } from '../job.js';
import { messageBrowser } from '../messages.js';
import { storingTopic, wantedNames } from '../names.js';
import { table } from '../table.js';
import { tail } from '../tail.js';
import { changeTopic, deleteTopic, purgeTopic } from '../topic-dialogs.js';
import { isPattern } from '../topic-search.js';

/** How often the page of a missing topic asks whether a pattern topic has its name. */
const LOOKUP_MILLIS = 5_000;

const tabs = { messages: 'Messages', live: 'Live tail', figures: 'Figures', job: 'Message status' };

/** @param {import('../app.js').app} app @param {string} name */
export default function topic(app, name) {
  /** @type {any} */
  let now;
  let missing = '';
  const traffic = new Chart(app, [
    { title: 'In', color: '--accent', text: rate },
    { title: 'Out', color: '--second', text: rate },
  ]);
  /** @type {{ view: () => unknown, changed?: () => void, again?: () => void, close?: () => void, tick?: (topic: any) => void } | undefined} */
  let part;
  let tab = '';
  let first = 'messages';
  let closed = false;
  let lookupDue = 0;
  /** Whether the last live figures lacked the topic. */
  let absent = false;
  /** Tells the topic from a later one of the same name. A hidden tab gets no figures, so it cannot know which one it has listed. */
  let knownId = document.hidden ? NaN : undefined;

  /** A name inside a pattern topic has no page of its own, so this goes on to that topic's. */
  async function lookUp() {
    if (performance.now() < lookupDue) {
      return;
    }
    lookupDue = Infinity;
    // The frame shows when the broker is offline.
    const storing = await storingTopic(name).catch(() => undefined);
    lookupDue = performance.now() + LOOKUP_MILLIS;
    if (closed || !absent) {
      return;
    }
    if (storing) {
      location.replace(`#${api.path('topics', storing)}?${new URLSearchParams({ ...Object.fromEntries(app.query), name })}`);
    } else {
      missing = `The topic ${name} ${now ? 'does not exist any more' : 'does not exist'}.`;
      app.draw();
    }
  }

  /** The chosen name stays when the tab changes. @param {string} value */
  function tabAddress(value) {
    const chosen = app.query.get('name');
    return `#${api.path('topics', name)}?${new URLSearchParams({ tab: value, ...(chosen && { name: chosen }) })}`;
  }

  /** Nobody can publish to a pattern, so the form gets the chosen name, or the beginning of one. */
  const publishAddress = () => `#/publish?topic=${encodeURIComponent((wantedNames(app, name) ?? name).split(/[+#]/)[0])}`;

  async function load() {
    try {
      now = { ...(await api.get(api.path('topics', name))), groups: now?.groups };
    } catch (e) {
      const error = /** @type {api.ApiError} */ (e);
      if (error.status === 404) {
        absent = true;
        await lookUp();
      } else {
        missing = error.message;
      }
    }
    app.draw();
  }

  /** A key that may watch the topic but not read it begins with the figures. */
  function forbidden() {
    if (app.may.watch && !app.query.has('tab')) {
      first = 'figures';
      choose();
    }
  }

  /** The form begins with the current options, which a frozen page may not show. */
  async function change() {
    const current = await app.attempt(api.get(api.path('topics', name)));
    if (current) {
      changeTopic(app, current, load);
    }
  }

  function choose() {
    const wanted = app.query.get('tab') ?? first;
    if (wanted !== tab) {
      tab = wanted;
      part?.close?.();
      part = tab === 'messages' ? messageBrowser(app, name, { forbidden }) : tab === 'live' ? tail(app, name) : tab === 'job' ? jobLookup(app, name) : undefined;
    } else {
      part?.changed?.();
    }
  }

  if (app.may.watch) {
    load();
  }
  choose();

  function figures() {
    return html`
      ${isPattern(name) ? html`<p class="muted">These figures and options cover all names in ${name}.</p>` : ''}
      <dl class="figures">
        ${[
          now.list_length === undefined ? ['Messages', compact(now.depth)] : ['Redis list length', compact(now.list_length)],
          ['Size', bytes(now.stored_bytes)],
          ['Largest lag', compact(now.lag)],
          ['Delayed', compact(now.delayed)],
          ['Published', compact(now.published)],
        ].map(([title, value]) => html`<div class="card figure"><dt>${title}</dt><dd>${value}</dd></div>`)}
      </dl>
      <section class="card" aria-label="Messages per second">
        <div class="title"><h2>Messages per second</h2><span class="space"></span>${traffic.legend()}</div>
        ${traffic.view()}
      </section>
      <section class="card" aria-label="Subscriptions">
        <div class="title"><h2>Subscriptions</h2><span class="space"></span>
          ${now.groups?.length < now.subscriptions ? html`<a href=${`#/groups?prefix=${encodeURIComponent(name)}`}>${number(now.groups.length)} of ${number(now.subscriptions)}; see all groups</a>` : ''}</div>
        ${now.groups && groupsTable(now.groups, html`<strong>No subscriptions</strong>A new group can read the stored messages by starting at the earliest.
          <br><code>${blipmq('sub', [name], [['--group', 'billing']])}</code>`)}
      </section>
      <div class="grid">
        <section class="card" aria-label="Partitions">
          <div class="title"><h2>Partitions</h2></div>
          ${table({
            label: 'Partitions',
            rows: (now.partition ?? []).map((/** @type {any} */ each, /** @type {number} */ i) => ({ ...each, index: i })),
            key: each => String(each.index),
            columns: [
              { title: 'Partition', cell: each => each.index },
              { title: 'Offsets', right: true, cell: each => (each.depth === 0 ? 'empty' : `${number(each.first_offset)} – ${number(each.next_offset - 1)}`) },
              { title: 'Messages', right: true, cell: each => number(each.depth) },
              { title: 'In memory', right: true, minor: true, cell: each => bytes(each.bytes) },
            ],
          })}
        </section>
        ${now.when_full ? html`<section class="card" aria-label="Options">
          <div class="title"><h2>Options</h2><span class="space"></span>
            ${app.may.change ? html`<button class="small" @click=${change}>Change</button>` : ''}</div>
          <dl class="body facts">${options(now).map(([title, value]) => html`<dt>${title}</dt><dd>${value}</dd>`)}</dl>
        </section>` : ''}
      </div>`;
  }

  return {
    title: name,
    subject: { path: api.path('topics', name), list: '/topics' },
    watch: () => ({ topic: name, limit: 1_000 }),
    /** @param {any} figures */
    live({ topic, topic_id: id, subscriptions }) {
      absent = !topic;
      if (absent) {
        lookUp();
        return;
      }
      lookupDue = 0;
      const replaced = knownId !== undefined && knownId !== id;
      if (replaced && !missing && [knownId, id].every(Number.isFinite)) {
        app.say(`${name} was deleted and created again.`);
      }
      knownId = id;
      if (missing || replaced) {
        [missing, tab] = ['', ''];
        choose();
      }
      part?.tick?.(topic);
      now = { ...topic, groups: subscriptions.map((/** @type {any} */ each) => ({ topic: name, ...each })) };
      traffic.add([topic.publish_rate, topic.delivery_rate]);
    },
    changed: choose,
    close() {
      closed = true;
      traffic.close();
      part?.close?.();
    },
    view: () => html`
      ${head(app, name, {
        crumb: html`<a href="#/topics">Topics</a>`,
        actions: html`
          ${app.may.publish && !name.startsWith('$') ? html`<a class="button" href=${publishAddress()}>Publish</a>` : ''}
          ${app.may.change && !missing && !name.startsWith('$') ? html`
            <button @click=${() => purgeTopic(app, name, () => part?.again?.())}>Purge</button>
            <button class="danger" @click=${() => deleteTopic(app, name)}>Delete</button>` : ''}`,
      })}
      <nav class="choice" aria-label="Parts">${Object.entries(tabs).filter(([value]) => value === 'messages' || value === 'job' || app.may.watch).map(([value, title]) => html`
        <a href=${tabAddress(value)} aria-current=${value === tab ? 'page' : 'false'}>${title}</a>`)}</nav>
      ${missing ? html`<p class="notice error">${missing}</p>` : part ? part.view() : now ? figures() : ''}`,
  };
}

/** What somebody would want to know of them, in words. @param {any} topic @returns {[string, string][]} */
function options(topic) {
  const { retention } = topic;
  const limits = retention
    ? [
        retention.messages > 0 && count(retention.messages, 'message'),
        retention.bytes > 0 && bytes(retention.bytes),
        retention.age_ms > 0 && duration(retention.age_ms),
      ].filter(Boolean)
    : [];
  return [
    ['Keeps', limits.length > 0 ? `at most ${limits.join(', ')}${topic.partition?.length > 1 ? ' per partition' : ''}` : retention ? 'everything' : 'messages that groups still need, plus some history'],
    ['When full', { evict_oldest: 'drops the oldest messages', block: 'makes publishers wait', fail: 'refuses new messages' }[/** @type {string} */ (topic.when_full)] ?? ''],
    ['Time to live', topic.default_ttl_ms > 0 ? duration(topic.default_ttl_ms) : 'the broker’s default'],
  ];
}
