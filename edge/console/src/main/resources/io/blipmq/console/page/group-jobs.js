// A group's running, retrying and scheduled jobs, with their errors and workers.
import { html } from './lit-html.js';
import * as api from './api.js';
import { ask } from './dialog.js';
import { choice } from './fields.js';
import { ago, count, duration, number } from './format.js';
import { jobLink } from './job.js';
import { table } from './table.js';

/**
 * @typedef {{ id: string, topic: string, status: string, age_ms: number, key?: string, worker?: string,
 *   attempts?: number, due?: string, last_error?: string }} Job
 * @typedef {{ error: string, jobs: number }} ErrorCount
 * @typedef {{ name: string, jobs: number }} Worker
 * @typedef {{ jobs: Job[], next?: string, errors: ErrorCount[], errors_sampled: boolean, workers: Worker[] }} Page
 */

const PAGE_SIZE = 15;
const REFRESH_MILLIS = 3_000;

/** @type {Record<string, string>} */
const OUTCOMES = {
  not_started: 'The job was canceled before it started.',
  may_have_started: 'The job was canceled, but may have started.',
  running: 'The job was canceled, and runs until its worker stops.',
  ended: 'The job had already ended.',
};

/** Rows must not move under the pointer or the keyboard's focus. */
const isInUse = () => Boolean(document.querySelector('.jobs tbody :focus-visible')
  ?? (matchMedia('(hover: hover)').matches && document.querySelector('.jobs tbody:hover')));

export class GroupJobs {
  /** The first page, which has the errors and the workers. @type {Page | undefined} */
  summary;
  /** @type {Page | undefined} */
  #page;
  /** Where each page after the first began, up to the current one. @type {string[]} */
  #trail = [];
  #failure = '';
  #requests = 0;
  #refreshAt = Infinity;

  /** @param {typeof import('./app.js').app} app @param {string} path @param {string} group */
  constructor(app, path, group) {
    this.app = app;
    this.path = `${path}/jobs`;
    this.group = group;
    this.#load();
  }

  async #load(automatic = false) {
    const request = ++this.#requests;
    const query = { status: this.app.query.get('status'), after: this.#trail.at(-1), limit: PAGE_SIZE };
    this.#refreshAt = Infinity;
    try {
      const [page, first] = await Promise.all([api.get(this.path, query), query.after ? api.get(this.path, { limit: 1 }) : undefined]);
      if (request === this.#requests) {
        this.#page = automatic && isInUse() ? this.#page : page;
        this.summary = first ?? page;
        this.#failure = '';
      }
    } catch (e) {
      this.#failure = /** @type {Error} */ (e).message;
    }
    this.#refreshAt = performance.now() + REFRESH_MILLIS;
    this.app.draw();
  }

  async tick() {
    if (performance.now() >= this.#refreshAt) {
      await this.#load(true);
    }
  }

  /** Shows another page; by default the first. @param {string[]} trail */
  turn(trail = []) {
    this.#trail = [...new Set(trail)];
    this.#load();
  }

  /** @param {Job} job @param {string} verb */
  #change = (job, verb) => api.change('POST', api.path('topics', job.topic, 'messages', job.id, verb), undefined,
    { group: job.status === 'scheduled' ? undefined : this.group });

  /** @param {Job} job */
  async #retry(job) {
    const answer = await this.app.attempt(this.#change(job, 'retry'));
    if (answer) {
      this.app.say(answer.retried ? 'The job is due now.' : 'The job no longer waits for a retry or a delay.');
      this.#load();
    }
  }

  /** @param {Job} job */
  #cancel = job => ask({
    title: 'Cancel this job?',
    button: 'Cancel the job',
    dismiss: 'Keep it',
    danger: true,
    body: () => html`<p>The job <code>${job.id}</code> is ${job.status}.
      ${job.status === 'scheduled' ? 'No group will receive it.' : 'This group will not receive it again.'}</p>`,
    submit: async () => {
      const { outcome } = await this.#change(job, 'cancel');
      this.app.say(OUTCOMES[outcome] ?? outcome);
      this.#load();
    },
  });

  /** @returns {import('./table.js').Column<Job>[]} */
  #columns() {
    /** The label is shown on narrow screens, which have no heading row. @param {string} label @param {string | number} [text] */
    const cell = (label, text) => (text ? html`<span data-label=${label} title=${text}>${text}</span>` : '');
    return [
      { title: 'Id', cell: job => html`<a class="mono" title=${job.id} href=${`${jobLink(job.topic, job.id)}&group=${encodeURIComponent(this.group)}`}>${job.id}</a>` },
      { title: 'Status', cell: job => html`<span class=${job.status === 'retrying' ? 'tag warning' : 'tag'}>${job.status} ${job.due ? ago(job.due) : ''}</span>` },
      { title: 'Key', cell: job => cell('Key', job.key) },
      { title: 'Worker', cell: job => cell('Worker', job.worker) },
      { title: 'Attempt', right: true, cell: job => cell('Attempt', job.attempts) },
      { title: 'Age', right: true, cell: job => cell('Age', duration(job.age_ms)) },
      { title: 'Last error', wide: true, cell: job => cell('Error', job.last_error) },
      { title: 'Actions', right: true, cell: job => ((job.status === 'scheduled' ? this.app.may.change : api.me.changes) ? html`
        ${job.due ? html`<button class="small" @click=${() => this.#retry(job)}>${job.status === 'scheduled' ? 'Run now' : 'Retry now'}</button>` : ''}
        <button class="small danger" @click=${() => this.#cancel(job)}>Cancel …</button>` : '') },
    ];
  }

  view() {
    const next = this.#page?.next;
    return html`<section class="card jobs" aria-label="Jobs">
      <div class="title"><h2>Jobs</h2>
        ${choice(this.app, 'status', 'Status', [['all', 'All'], ['running', 'Running'], ['retrying', 'Retrying'], ['scheduled', 'Scheduled']])}
        <span class="space"></span>
        ${next || this.#trail.length > 0 ? html`<span class="filters">
          <button class="small" ?disabled=${this.#trail.length === 0} @click=${() => this.turn(this.#trail.slice(0, -1))}>Previous</button>
          <span class="muted">Page ${this.#trail.length + 1}</span>
          <button class="small" ?disabled=${!next} @click=${() => next && this.turn([...this.#trail, next])}>Next</button></span>` : ''}
      </div>
      ${this.#failure ? html`<p class="body error-text" role="alert">${this.#failure}</p>` : ''}
      ${this.#page ? table({
        label: 'List of jobs',
        columns: this.#columns(),
        rows: this.#page.jobs,
        key: job => `${job.topic} ${job.id} ${job.status}`,
        empty: `No ${this.#trail.length > 0 ? 'further ' : ''}job is ${this.app.query.get('status') ?? 'running, retrying or scheduled'}.`,
      }) : ''}
    </section>`;
  }

  workersView() {
    const workers = this.summary?.workers ?? [];
    return workers.length === 0 ? '' : html`<section class="card" aria-label="Workers">
      <div class="title"><h2>Workers</h2><span class="muted">${number(workers.length)}</span></div>
      <ul class="list">${workers.map(worker => html`<li><span class="mono">${worker.name}</span>
        ${worker.jobs === 0 ? 'idle' : `holds ${count(worker.jobs, 'job')}`}</li>`)}</ul>
    </section>`;
  }
}
