// The producer's view of a job.

import { NO_GROUP, path } from './client.js';
import { JobFailed, Refused, Timeout, Unavailable } from './errors.js';
import { ANSWER_MILLIS } from './http.js';
import type { Source } from './leases.js';
import { refuseUnknown } from './options.js';
import { type Fields, Message } from './payload.js';
import { ENDED, type Item, type Report, ResultWatch, type Status, statusPath } from './results.js';
import { NO_RESULT_KEY } from './settlements.js';

const NO_RESULT = 'it lacked keepResult, the result has expired or was evicted, or the worker could not publish it';

/** How long past the caller's timeout the broker may take to answer. */
const GRACE_MILLIS = 1_000;
const MAX_TIMER_MILLIS = 2 ** 31 - 1;

/** Resolves to undefined if the promise takes longer. */
async function within<T>(promise: Promise<T>, millis: number): Promise<T | undefined> {
  if (!(millis <= MAX_TIMER_MILLIS)) return promise;
  const { promise: late, resolve } = Promise.withResolvers<undefined>();
  const timer = setTimeout(() => resolve(undefined), Math.max(0, millis));
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

export type Cancellation = 'not_started' | 'may_have_started' | 'running' | 'ended';

/** A published job. Store its `id` to ask for it later with `Queue.job`. */
export class JobHandle<Result = unknown> {
  readonly topic: string;
  readonly id: string;
  /** Whether the broker knew the `dedupId` already, and so added no job. Undefined for a handle from `Queue.job`. */
  readonly duplicate: boolean | undefined;
  readonly #source: Source;
  /** The topics to search for a job whose priority is not known. */
  #candidates: readonly string[];

  /** @internal */
  constructor(source: Source, topic: string, id: string, candidates: readonly string[] = [], duplicate?: boolean) {
    this.#source = source;
    this.#candidates = candidates;
    this.topic = topic;
    this.id = id;
    this.duplicate = duplicate;
  }

  async status(): Promise<Status> {
    return (await this.#report()).status;
  }

  /** Returns the error of the last failed attempt, if the job is unfinished or dead. */
  async lastError(): Promise<string | undefined> {
    const report = await this.#report();
    return report.status === 'dead' ? report.detail : report.last_error;
  }

  /** Waits until the job is done. Throws JobFailed with the worker's error, or Timeout. */
  async wait(options: { timeout?: number } = {}): Promise<void> {
    await this.#done(options);
  }

  /** Like `wait`, and returns the handler's value. The job must have `keepResult`. */
  async result(options: { timeout?: number } = {}): Promise<Result> {
    const { result, detail = NO_RESULT } = await this.#done(options);
    if (!result) throw new JobFailed(`job ${this.id} is done, but has no result: ${(await this.#note()) ?? detail}`);
    return new Message<Result>(result).data;
  }

  /** Cancels the job. A running one is dropped once its handler, whose signal aborts, returns. */
  async cancel(): Promise<Cancellation> {
    return (await this.#change<{ outcome: Cancellation }>('cancel')).outcome;
  }

  /** Ends the job's backoff or delay. Resolves to false if it waits for neither. */
  async retryNow(): Promise<boolean> {
    return (await this.#change<{ retried: boolean }>('retry')).retried;
  }

  async #change<Answer>(verb: string): Promise<Answer> {
    if (this.#candidates.length > 0) await this.#report();
    const { client, group } = this.#source;
    return client.request<Answer>('POST', path(['topics', this.topic, 'messages', this.id, verb], { group }));
  }

  #item(topic = this.topic): Item {
    return { topic, id: this.id, group: this.#source.group };
  }

  /** Waits for a broker that is down for up to `patience`, by default the client's timeout. */
  async #report(patience?: number): Promise<Report> {
    const read = (topic?: string) => this.#source.client.request<Report>('GET', statusPath(this.#item(topic)), undefined, patience);
    for (const topic of this.#candidates) {
      try {
        const report = await read(topic);
        if (report.status === 'unknown') continue;
        Object.assign(this, { topic });
        this.#candidates = [];
        return report;
      } catch (error) {
        if (!(error instanceof Refused && [403, 404, NO_GROUP].includes(error.code))) throw error;
      }
    }
    return read();
  }

  async #done(options: { timeout?: number }): Promise<Report> {
    refuseUnknown(options, ['timeout']);
    const { timeout = Infinity } = options;
    let report: Report | undefined;
    let cause: unknown;
    try {
      // A timeout of 0 asks once, which may take as long as any other request.
      report = timeout <= 0 ? undefined : await this.#ended(timeout);
      report ??= await within(this.#report(0), timeout <= 0 ? ANSWER_MILLIS : GRACE_MILLIS);
    } catch (error) {
      if (!(error instanceof Unavailable) || timeout >= this.#source.client.timeout) throw error;
      cause = error;
    }
    if (!report) throw new Timeout(`the broker has not reported the end of job ${this.id} after ${timeout} ms`, { cause });
    const { status, detail = 'no reason is known' } = report;
    if (status === 'done') return report;
    if (ENDED.includes(status)) throw new JobFailed(`job ${this.id} is ${status}: ${detail}`);
    const why = report.last_error ? `; its last attempt failed with ${report.last_error}` : '';
    throw new Timeout(`job ${this.id} in ${this.topic} is still ${status} after ${timeout} ms${why}`);
  }

  async #ended(timeout: number): Promise<Report | undefined> {
    const began = performance.now();
    if (this.#candidates.length > 0 && !(await within(this.#report(timeout), timeout))) return undefined;
    const [ended, cancel] = ResultWatch.of(this.#source.client).add(this.#item());
    return within(ended, timeout - (performance.now() - began)).finally(cancel);
  }

  /** Looks for the note that a worker leaves in place of a refused result. */
  async #note(): Promise<string | undefined> {
    const query = { before: '', max: 1, filter: `key == '${NO_RESULT_KEY}${this.id}'` };
    const target = path(['topics', `results/${this.topic}`, 'messages'], query);
    try {
      const [note] = (await this.#source.client.request<{ messages: Fields[] }>('GET', target, undefined, 0)).messages;
      return note && new Message<string>(note).data;
    } catch {
      return undefined;
    }
  }
}
