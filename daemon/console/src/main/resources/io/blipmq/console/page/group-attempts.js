// How a group's attempts end, why they fail, and how long messages wait and run.
import { html } from './lit-html.js';
import * as api from './api.js';
import { Chart } from './chart.js';
import { count, duration, number, rate } from './format.js';
import { capitalized } from './group-words.js';

/**
 * @typedef {{ count: number, sum_ms: number }} Times
 * @typedef {{ succeeded: number, failed: number, recent: number, recent_failed: number, wait: Times, run: Times }} Attempts
 * @typedef {import('./group-jobs.js').ErrorCount} ErrorCount
 */

/** Each point of a chart is an average over this time. */
const WINDOW_MILLIS = 10_000;
const ERRORS_SHOWN = 3;
const LETTERS_READ = 20;

/** @param {Times} now @param {Times} before */
const mean = (now, before) => (now.count > before.count ? (now.sum_ms - before.sum_ms) / (now.count - before.count) : null);

/** @param {ErrorCount[]} errors */
const list = errors => html`<dl class="facts errors">${errors.map(({ error, jobs }) => html`
  <dt>${number(jobs)} ×</dt><dd class="mono" title=${error}>${error}</dd>`)}</dl>`;

export class GroupAttempts {
  /** @type {(Attempts & { at: number })[]} */
  #samples = [];
  /** @type {ErrorCount[]} */
  #letters = [];
  #letterCount = 0;
  #lettersAt = 0;
  #loading = false;

  /** @param {typeof import('./app.js').app} app @param {string} path */
  constructor(app, path) {
    this.app = app;
    this.path = `${path}/attempts`;
    this.charts = {
      Attempts: new Chart(app, [{ title: 'Successes', color: '--ok', text: rate }, { title: 'Failures', color: '--error', text: rate }]),
      'Wait time': new Chart(app, [{ title: 'Mean', color: '--second', text: duration }]),
      'Run time': new Chart(app, [{ title: 'Mean', color: '--accent', text: duration }]),
    };
  }

  /** @param {number} letters how many dead letters are pending @param {string} letterTopic */
  async tick(letters, letterTopic) {
    if (!this.#loading) {
      this.#loading = true;
      // A failed request leaves a gap. The frame shows when the broker is offline.
      await Promise.allSettled([this.#sample(), this.#readLetters(letters, letterTopic)]);
      this.#loading = false;
      this.app.draw();
    }
  }

  async #sample() {
    const now = { .../** @type {Attempts} */ (await api.get(this.path)), at: performance.now() };
    // The counters begin again after a restart.
    this.#samples = this.#samples.filter(old => now.at - old.at <= WINDOW_MILLIS && old.succeeded <= now.succeeded && old.failed <= now.failed);
    const before = this.#samples[0];
    this.#samples.push(now);
    if (before) {
      const seconds = (now.at - before.at) / 1000;
      this.charts.Attempts.add([(now.succeeded - before.succeeded) / seconds, (now.failed - before.failed) / seconds]);
      this.charts['Wait time'].add([mean(now.wait, before.wait)]);
      this.charts['Run time'].add([mean(now.run, before.run)]);
    }
  }

  /** Messages with few retries are soon dead, and then only their dead letters have the error. @param {number} pending @param {string} topic */
  async #readLetters(pending, topic) {
    if (!pending) {
      [this.#letters, this.#letterCount] = [[], 0];
    } else if (pending !== this.#letterCount && performance.now() >= this.#lettersAt) {
      [this.#letterCount, this.#lettersAt] = [pending, performance.now() + WINDOW_MILLIS];
      const { messages } = await api.get(api.path('topics', topic, 'messages'), { before: '', max: Math.min(pending, LETTERS_READ) });
      /** @type {Map<string, number>} */
      const counts = new Map();
      for (const { headers } of messages) {
        const error = headers?.['blip-dead-detail'] ?? headers?.['blip-dead-cause'] ?? 'unknown';
        counts.set(error, (counts.get(error) ?? 0) + 1);
      }
      this.#letters = [...counts].map(([error, jobs]) => ({ error, jobs })).sort((a, b) => b.jobs - a.jobs);
    }
  }

  /**
   * Says how many attempts fail, and with which errors.
   * @param {import('./group-words.js').Words} words
   * @param {import('./group-jobs.js').Page} [page]
   */
  failuresView({ item }, page) {
    const { recent = 0, recent_failed: failed = 0 } = this.#samples.at(-1) ?? {};
    const errors = page?.errors.length ? page.errors : this.#letters;
    if (errors.length === 0 && failed === 0) {
      return '';
    }
    const total = errors.reduce((sum, each) => sum + each.jobs, 0);
    const source = errors === this.#letters ? `the latest ${count(total, 'dead letter')}`
      : `${page?.errors_sampled ? 'a sample of ' : ''}${count(total, `retrying ${item}`)}`;
    const all = failed > 1 && failed === recent;
    return html`<section class=${`card finding ${all ? 'error' : 'warning'}`} aria-label="Failures">
      <h2>${all ? `Every ${item} is failing` : `${capitalized(item)}s have failed`}</h2>
      <p>${failed > 0 ? `${number(failed)} of the last ${count(recent, 'attempt')} failed.` : ''} ${total > 0 ? `Errors of ${source}:` : ''}</p>
      ${total > 0 ? list(errors.slice(0, ERRORS_SHOWN)) : ''}
      ${errors.length > ERRORS_SHOWN ? html`<details><summary>${count(errors.length - ERRORS_SHOWN, 'other error')}</summary>${list(errors.slice(ERRORS_SHOWN))}</details>` : ''}
    </section>`;
  }

  close() {
    Object.values(this.charts).forEach(chart => chart.close());
  }
}
