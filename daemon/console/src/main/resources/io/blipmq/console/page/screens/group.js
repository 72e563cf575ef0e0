// One group: is it moving, why not, and what helps?
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { Chart } from '../chart.js';
import { STAY, ask } from '../dialog.js';
import { findings, isDeadWebhook, merged } from '../findings.js';
import { compact, count, duration, exact, number, time } from '../format.js';
import { head } from '../frame.js';
import { GroupAttempts } from '../group-attempts.js';
import { deleteGroup, existing, totals } from '../group-dialogs.js';
import { GroupJobs } from '../group-jobs.js';
import { address, deadLetters, topicAddress } from '../group-table.js';
import { capitalized, isForJobs, wordsOf } from '../group-words.js';
import { isPattern } from '../topic-search.js';
import { unitInput, withUnit } from '../units.js';

const EXPLAIN_MILLIS = 5_000;

/** The findings that the sections for workers and failures replace. */
const SHOWN_ELSEWHERE = ['consumer', 'group-failing'];

/** The member, its title, a hint, and the text for a setting that the group lacks. @param {import('../group-words.js').Words} words */
const settings = ({ item, consumer, running }) => [
  ['ack_deadline_ms', 'Ack deadline', 'per attempt'],
  ['max_retries', 'Retries', 'at most'],
  ['retry_backoff_ms', 'Retry backoff', 'doubles'],
  ['max_lost_workers', `Lost ${consumer}s`, 'at most'],
  ['max_running', capitalized(running), 'at most', 'no limit'],
  ['rate_limit', 'Rate limit', `${item}s per period`, 'no limit'],
  ['rate_period_ms', 'Rate period', 'for the limit', '1s'],
];

/** A setting as the API takes it. @param {any} group @param {string} member */
const shown = (group, member) => (group[member] === undefined ? '' : member.endsWith('_ms') ? exact(group[member]) : String(group[member]));

/** @param {import('../app.js').app} app @param {string} pattern @param {string} name */
export default function group(app, pattern, name) {
  const path = api.path('topics', pattern, 'groups', name);
  const words = () => wordsOf(now);
  const backlog = new Chart(app, [{ title: 'Lag', color: '--accent', text: compact }]);
  const jobs = new GroupJobs(app, path, name, words);
  const attempts = new GroupAttempts(app, path);
  const heading = `${pattern} · ${name}`;
  /** @type {any} */
  let now;
  /** Whether the first figures have come, which say if the group is for jobs. */
  let heard = false;
  let missing = false;
  let closed = false;
  let explained = 0;
  /** @type {any} */
  let reasons;
  let totalsDue = 0;
  let filter = '';

  /** Totals cost the broker work for each topic, so a slow answer delays the next request. */
  async function pollTotals() {
    const began = performance.now();
    if (began >= totalsDue) {
      totalsDue = Infinity;
      // The frame shows when the broker is offline.
      await totals(pattern, name).then(found => !closed && show(found, true), () => {});
      totalsDue = began + 5 * (performance.now() - began);
      app.draw();
    }
  }

  /** @param {any} found @param {boolean} isCertain whether a group that was not found does not exist */
  function show(found, isCertain) {
    heard = true;
    now = found;
    missing = !now && isCertain;
    backlog.add([now?.lag ?? null]);
    if (now) {
      jobs.tick();
      attempts.tick(now);
    }
    if (now && explained && performance.now() - explained > EXPLAIN_MILLIS) {
      explain();
    }
  }

  async function explain() {
    // A finding's action may have deleted the group.
    if (closed) {
      return;
    }
    explained = performance.now();
    api.get(path).then(found => (filter = found.filter), () => {});
    // The page says by itself that the group is gone, or the broker offline.
    reasons = await api.get('/explain', { topic: pattern, group: name }).catch(() => undefined);
    app.draw();
  }

  /** The findings are older than the attempts, and must not contradict them. @param {{ code: string }} finding */
  const isShown = ({ code }) => !SHOWN_ELSEWHERE.includes(code) && !(code === 'group-moving' && attempts.allFail());

  /** @param {string} what @param {string} done */
  async function change(what, done) {
    if (await app.attempt(api.change('POST', `${path}/${what}`))) {
      app.say(done);
      explain();
    }
  }

  function begin() {
    jobs.turn();
    explain();
  }

  // Otherwise the first figures must show that the group is this topic's own.
  if (isPattern(pattern) || app.live.pace === 0) {
    begin();
  }

  return {
    title: heading,
    subject: { path, list: '/groups' },
    changed: () => jobs.turn(),
    watch: () => (isPattern(pattern) ? { limit: 1 } : { topic: pattern, limit: 1_000 }),
    /** @param {any} figures */
    live({ topic: figures, subscriptions }) {
      if (isPattern(pattern)) {
        return pollTotals();
      }
      heard = true;
      if (subscriptions) {
        const named = subscriptions.filter((/** @type {any} */ each) => each.group === name && each.pattern);
        const found = named.find((/** @type {any} */ each) => each.pattern === pattern);
        // A link may name only one topic of a group on a pattern.
        if (!found && !now && !missing && named.length === 1) {
          return location.replace(address(named[0]));
        }
        show(found, subscriptions.length === figures.subscriptions);
      } else {
        // The topic is gone, or the group reads one name inside a pattern topic.
        return pollTotals().then(() => now && !explained && !closed && begin());
      }
      if (!explained && !missing) {
        begin();
      }
    },
    close() {
      closed = true;
      backlog.close();
      attempts.close();
    },
    view: () => html`
      ${head(app, heading, {
        crumb: html`<a href="#/groups">Groups</a> of <a href=${topicAddress(pattern)}>${pattern}</a>`,
        actions: now && app.may.change ? html`
          ${now.paused
            ? html`<button class="primary" @click=${() => change('resume', `${name} was resumed.`)}>Resume</button>`
            : html`<button @click=${() => change('pause', `${name} is paused: it receives no messages but keeps its position.`)}>Pause</button>`}
          <button @click=${() => seek(app, path, name, isPattern(pattern))}>Move …</button>
          <button class="danger" @click=${() => deleteGroup(app, pattern, name)}>Delete</button>` : '',
      })}
      ${missing ? html`<p class="notice">The group ${name} of ${pattern} no longer exists.</p>` : html`
      ${reasons?.findings.some(isDeadWebhook) ? '' : attempts.failuresView(words(), jobs.summary)}
      ${now ? html`
        <dl class="figures">
          ${[
            ['Lag', compact(now.lag)],
            ['In flight', compact(now.in_flight)],
            ['Oldest unsettled', now.oldest_unsettled_ms > 0 ? duration(now.oldest_unsettled_ms) : '–'],
            isForJobs(now) ? ['Workers', number(jobs.summary?.workers.length)] : ['Consumers', number(now.consumers)],
            ['Dead letters', deadLetters(pattern, now)],
            ...(isPattern(pattern) ? [['Topics', html`<a href=${`#/groups?${new URLSearchParams({ pattern, group: name })}`}>${compact(now.topics)}</a>`]] : []),
          ].map(([title, value]) => html`<div class="card figure"><dt>${title}</dt><dd>${value}</dd></div>`)}
        </dl>` : ''}
      ${findings(app, merged((reasons?.findings ?? []).filter(isShown)), explain)}
      ${heard ? jobs.view() : ''}
      ${jobs.workersView()}
      <div class="grid">${Object.entries({ Lag: backlog, ...attempts.charts }).map(([title, chart]) => html`<section class="card" aria-label=${title}>
        <div class="title"><h2>${title}</h2><span class="space"></span>${chart.legend()}</div>
        ${chart.view()}
      </section>`)}</div>
      ${now?.ack_deadline_ms ? html`<section class="card" aria-label="Settings">
        <div class="title"><h2>Settings</h2><span class="space"></span>
          ${app.may.change ? html`<button class="small" @click=${() => app.attempt(existing(pattern, name).then(current => configure(app, path, current)))}>Change</button>` : ''}</div>
        <dl class="body facts">${settings(words()).map(([member, title, , unset]) => html`<dt>${title}</dt><dd>${unset && !now[member] ? unset : shown(now, member)}</dd>`)}
          ${filter ? html`<dt>Filter</dt><dd class="mono">${filter}</dd>` : ''}
          <dt>Order by name</dt><dd>${now.order_by_name ? 'on' : 'off'}</dd>
          <dt>After a restart</dt><dd>${now.keep_leases ? 'running jobs stay with their workers' : 'messages in flight are redelivered'}</dd></dl>
      </section>` : ''}
      ${now ? html`<section class="card" aria-label="Since the broker started">
        <div class="title"><h2>Since the broker started</h2></div>
        <dl class="body facts">${[
          ['Delivered', number(now.delivered)],
          ['Acknowledged', number(now.acknowledged)],
          ['Redelivered', number(now.redelivered)],
          ['Dead-lettered', number(now.dead_lettered)],
          ['Expired', number(now.expired)],
          ['Dropped', number(now.dropped)],
        ].map(([title, value]) => html`<dt>${title}</dt><dd>${value}</dd>`)}</dl>
      </section>` : ''}`}`,
  };
}

/**
 * Changes settings. Those that are not edited are not sent, so they keep following the broker's defaults.
 * @param {import('../app.js').app} app
 * @param {string} path
 * @param {any} group
 */
function configure(app, path, group) {
  const words = wordsOf(group);
  ask({
    title: `Settings of ${group.group}`,
    button: 'Save',
    body: () => html`<div class="fields">${settings(words).map(([member, title, hint, unset = 'default']) => html`<label>${title} <small>${hint}</small>
        ${member.endsWith('_ms') ? unitInput(member, shown(group, member), unset)
          : html`<input name=${member} type="number" min="0" value=${shown(group, member)} placeholder=${unset} autocomplete="off">`}</label>`)}
        <label class="check wide"><input type="checkbox" name="order_by_name" ?checked=${group.order_by_name}> Order by name: deliver a topic name’s next ${words.item} only once the previous one is settled</label>
        <label class="check wide"><input type="checkbox" name="keep_leases" ?checked=${group.keep_leases}> Keep ${words.running} with their ${words.consumer}s through a restart</label>
        <label class="check wide"><input type="checkbox" name="preset"> Apply the preset for jobs, which does that and retries for about a day</label></div>
      <p class="hint">Changes apply to all consumers immediately. Leave a field empty to use the broker’s default. A consumer that subscribes with its own values overwrites these.</p>`,
    submit: async data => {
      const changes = settings(words).map(([member]) => [member, String(data.get(member)).trim()])
        .filter(([member, text]) => text !== shown(group, member))
        .map(([member, text]) => [member, text === '' ? null : member.endsWith('_ms') ? withUnit(data, member) : Number(text)]);
      for (const member of ['order_by_name', 'keep_leases']) {
        if (data.has(member) !== (group[member] ?? false)) {
          changes.push([member, data.has(member)]);
        }
      }
      if (data.has('preset')) {
        changes.push(['preset', 'jobs']);
      }
      if (changes.length > 0) {
        // The request would create a group that has been deleted meanwhile.
        await existing(group.pattern, group.group);
        await api.change('PUT', path, Object.fromEntries(changes));
        app.say(`The settings of ${group.group} were saved.`);
      }
    },
  });
}

/**
 * Moves a group, after having shown what will come again and what is left out.
 * @param {import('../app.js').app} app
 * @param {string} path
 * @param {string} name
 * @param {boolean} onPattern
 */
function seek(app, path, name, onPattern) {
  let to = 'earliest';
  let value = '';
  let failure = '';
  /** @type {any} */
  let plan;
  let turn = 0;
  let outdated = false;
  /** @type {() => void} */
  let draw = () => {};

  const from = () => (to === 'time' ? `time:${new Date(value).toISOString()}` : to === 'offset' ? `offset:${value}` : to);

  async function preview() {
    const mine = ++turn;
    plan = undefined;
    failure = '';
    if ((to === 'time' || to === 'offset') && value === '') {
      return draw();
    }
    try {
      const found = await api.change('POST', `${path}/seek`, { from: from() }, { dry_run: true });
      if (mine === turn) {
        plan = found;
      }
    } catch (e) {
      failure = /** @type {Error} */ (e).message;
    }
    draw();
  }

  /** @param {string} choice @param {string} text */
  const option = (choice, text) => html`<label class="check"><input type="radio" name="to" value=${choice} ?checked=${choice === to}
    @change=${() => { to = choice; value = ''; preview(); }}> ${text}</label>`;

  draw = ask({
    title: `Move ${name}`,
    button: 'Move',
    ready: () => plan !== undefined,
    body: () => html`
      <fieldset class="options"><legend class="hidden">Where to</legend>
        ${option('earliest', 'To the earliest message')}
        ${option('latest', 'To the end, skipping the backlog')}
        ${option('time', 'To a time')}
        ${option('offset', 'To an offset')}
      </fieldset>
      ${to === 'time' || to === 'offset' ? html`<label>${to === 'time' ? 'Time' : 'Offset'}
        <input type=${to === 'time' ? 'datetime-local' : 'number'} min="0" step="1" .value=${value}
          @input=${(/** @type {any} */ e) => { value = e.target.value; preview(); }}></label>` : ''}
      ${outdated ? html`<p class="notice warning" role="alert"><span><b>Nothing was moved,</b> because a topic has been deleted since the preview. Check the new figures.</span></p>` : ''}
      <p class="notice" role="status">${failure || (plan ? outcome(plan) : 'A preview of the result appears here.')}</p>
      ${outdated && to === 'latest' ? html`<label class="check"><input type="checkbox" name="unbounded"> Also skip those that are added until I confirm</label>` : ''}`,
    submit: async data => {
      if (plan.again === 0 && plan.skipped === 0 && !data.has('unbounded')) {
        return app.say(`${name} was not moved: there was nothing to redeliver or skip.`);
      }
      // A pattern's positions are refused once it has lost a topic. A replay from the past needs none: it skips no new message.
      const replays = plan.again > 0 && (to === 'earliest' || (to === 'time' && new Date(value).getTime() <= Date.now()));
      try {
        await api.change('POST', `${path}/seek`, (onPattern && replays) || data.has('unbounded') ? { from: from() } : { positions: plan.positions });
      } catch (e) {
        if (/** @type {api.ApiError} */ (e).status !== 409) {
          throw e;
        }
        outdated = true;
        await preview();
        return STAY;
      }
      app.say(`${name} has been moved.`);
    },
  });
  preview();
}

/** @param {any} plan */
function outcome({ again, skipped, from }) {
  const first = from.filter(Boolean).sort()[0];
  if (again === 0 && skipped === 0) {
    return 'Nothing will change: the group is already at this position.';
  }
  return html`<span>${again > 0 ? html`<b>${count(again, 'message')}</b> will be redelivered${first ? `, starting at ${time(first)}` : ''},
    as will those that are handled until you confirm. ` : ''}
    ${skipped > 0 ? html`<b>${count(skipped, 'message')}</b> will be skipped.` : ''}</span>`;
}
