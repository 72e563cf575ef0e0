// Runs a handler for the jobs of a queue.

import { types } from 'node:util';
import { BlipError, Refused, Reject, Unavailable } from './errors.js';
import { Leases, type Source } from './leases.js';
import { encode, type Fields, type Line, Message } from './payload.js';

/** Also bounds how long an idle worker takes to stop. */
const POLL_MILLIS = 1_000;

/** A worker with fast jobs fetches this much work ahead, and returns jobs that then wait too long. */
const PREFETCH_MILLIS = 20;
const MAX_PREFETCH = 500;
const MAX_WAIT_MILLIS = 1_000;

const RESULT_TTL_MILLIS = 24 * 3_600_000;
const REPLY_TTL_MILLIS = 60_000;
const SIGNALS = ['SIGTERM', 'SIGINT'] as const;
const MAX_CAUSES = 3;

/** No broker accepts more. It would cut the upload short, which looks like an outage. */
const MAX_RESULT_BYTES = 16 << 20;

export interface WorkOptions {
  /** How many jobs run at a time. Default: 1. */
  concurrency?: number;
  /** After how many milliseconds an attempt fails. Default: one hour. */
  timeout?: number;
  /** Whether SIGTERM and Ctrl+C call `close`. A second signal ends the process. Default: true. */
  signals?: boolean;
  /** Learns of failed attempts and of trouble with the broker. Default: `console.error`. */
  onError?: (error: unknown, job?: Job) => void;
}

/** A job as its handler sees it. */
export class Job<Data = unknown> extends Message<Data> {
  readonly id: string;
  /** Counts the deliveries from 1. */
  readonly attempt: number;
  #controller: AbortController | undefined;

  /** @internal */
  constructor(fields: Fields) {
    super(fields);
    this.id = fields.id ?? '';
    this.attempt = fields.attempt ?? 1;
  }

  /** Aborts once the lease is lost or the job has timed out. Another worker may then be running it. */
  get signal(): AbortSignal {
    return (this.#controller ??= new AbortController()).signal;
  }

  /** @internal */
  abort(reason: Error): void {
    (this.#controller ??= new AbortController()).abort(reason);
  }
}

export type Handler<Data, Result> = (job: Job<Data>) => Result | Promise<Result>;

interface Held {
  job: Job;
  receipt: string;
  since: number;
  lost?: 'lease' | 'timeout';
  /** Jobs with the same key that were delivered with this one, and must run after it. */
  successors: Held[];
}

/** Runs a handler for a group's jobs until it is closed. */
export class Worker {
  /** Resolves when the worker has stopped, and rejects if the broker refuses it for good. */
  readonly closed: Promise<void>;
  readonly #handler: Handler<unknown, unknown>;
  readonly #concurrency: number;
  readonly #timeout: number;
  readonly #onError: (error: unknown, job?: Job) => void;
  readonly #leases: Leases;
  #waiting: Held[] = [];
  readonly #running = new Set<Held>();
  #jobMillis: number;
  #stopping = false;
  #wake = (): void => {};

  /** @internal */
  constructor(source: Source, handler: Handler<unknown, unknown>, options: WorkOptions) {
    const { concurrency = 1, timeout = 3_600_000, signals = true, onError = report } = options;
    if (!Number.isInteger(concurrency) || concurrency < 1) {
      throw new RangeError(`concurrency is ${concurrency}; use a whole number from 1`);
    }
    this.#handler = handler;
    this.#concurrency = concurrency;
    this.#timeout = timeout ?? Infinity;
    this.#onError = onError;
    this.#jobMillis = 2 * PREFETCH_MILLIS * concurrency;
    this.#leases = new Leases(source, (receipt) => this.#lost(receipt), onError);
    const unlisten = () => SIGNALS.forEach((name) => process.off(name, stop));
    const stop = () => {
      unlisten();
      this.#stop();
    };
    if (signals) SIGNALS.forEach((name) => process.on(name, stop));
    this.closed = this.#work().finally(unlisten);
  }

  /** Takes no more jobs, and waits for the running ones. */
  close(): Promise<void> {
    this.#stop();
    return this.closed;
  }

  #stop(): void {
    this.#stopping = true;
    this.#wake();
  }

  async #work(): Promise<void> {
    const timer = setInterval(() => this.#checkTimes(), MAX_WAIT_MILLIS / 4);
    try {
      await this.#fetchUntilStopped();
    } finally {
      this.#stopping = true;
      this.#checkTimes();
      while (this.#running.size > 0) await this.#change();
      await this.#leases.close();
      clearInterval(timer);
    }
  }

  #change(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  async #fetchUntilStopped(): Promise<void> {
    let failing = false;
    let hasReceived = false;
    while (!this.#stopping) {
      const ahead = Math.min(MAX_PREFETCH, Math.floor((PREFETCH_MILLIS * this.#concurrency) / this.#jobMillis));
      const room = this.#concurrency + ahead - this.#running.size - this.#waiting.length;
      if (room <= ahead / 2) {
        await this.#change();
        continue;
      }
      try {
        this.#accept(await this.#leases.receive(room, POLL_MILLIS));
        failing = false;
        hasReceived = true;
      } catch (error) {
        // At first, 404 means a wrong address or name. Later, a topic or a proxy's route can return.
        const temporary = error instanceof Refused && (error.code > 404 || (error.code === 404 && hasReceived));
        if (!(temporary || error instanceof Unavailable)) throw error;
        if (!failing) this.#onError(error);
        failing = true;
        await new Promise((resolve) => setTimeout(resolve, POLL_MILLIS / 2));
      }
    }
  }

  #accept(messages: Fields[]): void {
    const firstOfKey = new Map<string, Held>();
    const since = performance.now();
    for (const fields of messages) {
      const held: Held = { job: new Job(fields), receipt: fields.receipt ?? '', since, successors: [] };
      const key = fields.key === undefined ? '' : `${fields.topic}\0${fields.key}`;
      const first = firstOfKey.get(key);
      (first?.successors ?? this.#waiting).push(held);
      if (key && !first) firstOfKey.set(key, held);
    }
    this.#startJobs();
  }

  #startJobs(): void {
    while (this.#running.size < this.#concurrency && !this.#stopping) {
      const held = this.#waiting.shift();
      if (!held) return;
      if (held.lost) this.#release([held, ...held.successors]);
      else void this.#run(held);
    }
  }

  async #run(held: Held): Promise<void> {
    const { job, receipt } = held;
    held.since = performance.now();
    this.#running.add(held);
    let done = false;
    try {
      // Awaiting first keeps a series of handlers that throw at once from growing the stack.
      const result = await Promise.resolve(job).then(this.#handler);
      if (types.isGeneratorFunction(this.#handler)) {
        throw new Reject('the handler did not run, because it is a generator; use a plain or async function');
      }
      // A handler that has seen the abort may have returned without doing its work.
      if (!held.lost) this.#leases.ack(receipt, this.#storableReply(job, result));
      done = !held.lost;
    } catch (error) {
      if (!held.lost) this.#leases.fail(receipt, describe(error), error instanceof Reject);
      this.#onError(error, job);
    }
    const now = performance.now();
    // Rise at once after a slow job, and fall gradually.
    this.#jobMillis = Math.max(now - held.since, 0.75 * this.#jobMillis, 0.001);
    const following = done ? held.successors.shift() : undefined;
    if (following) this.#waiting.unshift(Object.assign(following, { successors: held.successors, since: now }));
    else this.#release(held.successors);
    this.#running.delete(held);
    this.#startJobs();
    this.#wake();
  }

  #storableReply(job: Job, result: unknown): [string, Line] | undefined {
    const answer = reply(job, result);
    const size = answer ? Buffer.byteLength(answer[1].payload, answer[1].encoding ? 'base64' : 'utf8') : 0;
    if (size <= MAX_RESULT_BYTES) return answer;
    this.#onError(new Refused(413, `the result of job ${job.id} in ${job.topic} has ${size} bytes, which is too large to store`));
    return undefined;
  }

  /** Returns jobs that have waited too long, and fails those that have run too long. */
  #checkTimes(): void {
    const now = performance.now();
    const isLate = (held: Held) => this.#stopping || now - held.since > MAX_WAIT_MILLIS;
    for (const held of this.#waiting.filter(isLate)) {
      this.#release([held, ...held.successors]);
      this.#jobMillis = Math.max(this.#jobMillis, MAX_WAIT_MILLIS * this.#concurrency);
    }
    this.#waiting = this.#waiting.filter((held) => !isLate(held));
    for (const held of this.#running) {
      if (now - held.since <= this.#timeout || held.lost === 'timeout') continue;
      const error = new BlipError(`the job ran for longer than its timeout of ${this.#timeout} ms`);
      held.lost = 'timeout';
      this.#leases.fail(held.receipt, error.message, false);
      this.#release(held.successors.splice(0));
      held.job.abort(error);
    }
    this.#wake();
  }

  #release(jobs: Held[]): void {
    for (const { receipt } of jobs) this.#leases.release(receipt);
  }

  #lost(receipt: string): void {
    const all = [...this.#running, ...this.#waiting].flatMap((first) => [first, ...first.successors]);
    const held = all.find((each) => each.receipt === receipt);
    if (!held || held.lost) return;
    const error = new BlipError(`job ${held.job.id} is no longer leased to this worker`);
    held.lost = 'lease';
    held.job.abort(error);
    this.#onError(error);
  }
}

function report(error: unknown, job?: Job): void {
  if (job) console.error('blipmq: attempt %d of job %s in %s failed:', job.attempt, job.id, job.topic, error);
  else console.error('blipmq: %s', error instanceof Error ? error.message : error);
}

function reply(job: Job, result: unknown): [string, Line] | undefined {
  const { 'response-topic': topic, 'correlation-data': correlation } = job.headers;
  if (topic === undefined) return undefined;
  const ttl = 'blip-keep-result' in job.headers ? RESULT_TTL_MILLIS : REPLY_TTL_MILLIS;
  try {
    return [topic, encode(result, { ttl, headers: correlation ? { 'correlation-data': correlation } : {} })];
  } catch (cause) {
    throw new Reject(`the job ran, but its result cannot be sent: ${textOf(cause)}`, { cause });
  }
}

function textOf(error: unknown): string {
  try {
    return String(error);
  } catch {
    return '(no printable text)';
  }
}

/** Returns an error's text, its causes and the innermost frames of its stack. */
function describe(error: unknown): string {
  if (!(error instanceof Error)) return textOf(error);
  let text = textOf(error);
  let { cause } = error;
  for (let depth = 0; cause !== undefined && depth < MAX_CAUSES; depth++) {
    if (!text.includes(textOf(cause))) text += `\ncaused by ${textOf(cause)}`;
    cause = cause instanceof Error ? cause.cause : undefined;
  }
  const frames = textOf(error.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line) && !line.includes(import.meta.url));
  return [text.slice(0, 340), ...frames.map((line) => line.replace(/^\s+/, '  '))].join('\n');
}
