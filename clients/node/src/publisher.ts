// Publishes a client's messages in the order of the calls.
//
// A lane is a queue with one request under way. All topics share the main lane, whose route never
// waits for room. A full topic moves to a lane of its own, and returns once that lane is empty.
// All of a topic's waiting messages are in one lane, which keeps their order.
// Requests and replies also start a lane of their own, so that they do not time out behind other topics.
// Jobs and their results have a publisher of their own, which gives every topic a lane, on the topic's route.

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, isTemporary, member, path, pauseMillis, wasTurnedAway } from './client.js';
import { Refused, Unavailable, WrongAnswer } from './errors.js';
import { matches } from './patterns.js';
import { GENERATED_ID_PREFIX, type Line } from './payload.js';

const MAX_BATCH_LINES = 1_000;
const MAX_BATCH_CHARACTERS = 1 << 20;

export interface Timing {
  /** For how many milliseconds the message is repeated, from its first attempt on. */
  patience?: number;
  /** Bounds the whole call. */
  limit?: number;
  /** Whether it may pass the messages of other topics. */
  mayOvertake?: boolean;
}

interface Entry {
  topic: string;
  text: string;
  atMostOnce: boolean;
  /** For how long it is repeated, from its first attempt on. */
  patience: number;
  began: number;
  failures: number;
  wasSent: boolean;
  /** The first attempts of the subscriptions that it must not overtake. */
  after: Promise<unknown> | undefined;
  isDone: boolean;
  finish: (outcome: Confirmed | Error) => void;
}

interface Confirmed {
  /** Only a job has one. */
  id: string;
  /** Whether the broker knew the deduplication id. */
  duplicate: boolean;
}

interface Run {
  count: number;
  ids?: string[];
  duplicate?: boolean;
  problem?: { status: number; detail: string };
}

class Lane {
  queue: Entry[] = [];
  /** The most lines for the next request. */
  window = MAX_BATCH_LINES;
  failures = 0;
  /** When the broker last took one of its messages. An unsent message's time runs only from then. */
  movedAt = performance.now();
  /** Undefined for the main lane. */
  readonly topic: string | undefined;

  constructor(topic?: string) {
    this.topic = topic;
  }

  /**
   * Takes the next batch. A topic's lines in it have one QoS, so that they are repeated together or not at all.
   * New messages do not join a repeated batch, which would start their time.
   */
  take(): Entry[] {
    const kinds = new Map<string, boolean>();
    let size = 0;
    const end = this.queue.findIndex(({ topic, text, atMostOnce, wasSent, after }, index) => {
      const differs = kinds.get(topic) === !atMostOnce || wasSent !== this.queue[0]?.wasSent;
      kinds.set(topic, atMostOnce);
      size += text.length + topic.length;
      return index > 0 && (index === this.window || differs || after !== undefined || size > MAX_BATCH_CHARACTERS);
    });
    const batch = this.queue.splice(0, end < 0 ? this.queue.length : end).filter(({ isDone }) => !isDone);
    for (const entry of batch) {
      this.#renew(entry);
      entry.wasSent = true;
    }
    return batch;
  }

  #renew(entry: Entry): void {
    if (!entry.wasSent) entry.began = Math.max(entry.began, this.movedAt);
  }

  /** Counts a failed attempt for each topic's next batch, and fails the messages that have no time for another. */
  expire(error: Error, began: number, next: number, freeAttempts: number): void {
    const counts = new Map<string, number>();
    for (const entry of this.topic === undefined ? this.queue : this.queue.slice(0, MAX_BATCH_LINES)) {
      const count = counts.get(entry.topic) ?? 0;
      if (count === MAX_BATCH_LINES) continue;
      counts.set(entry.topic, count + 1);
      this.#renew(entry);
      if (entry.failures === 0) entry.began = Math.max(entry.began, began);
      if (++entry.failures > freeAttempts && next > entry.began + entry.patience) entry.finish(error);
    }
    this.queue = this.queue.filter(({ isDone }) => !isDone);
  }
}

function mayBeStored(error: Error): boolean {
  if (error instanceof Unavailable) return !wasTurnedAway(error);
  return error instanceof Refused && error.code >= 500 && error.code !== 501;
}

const publishers = { messages: new WeakMap<Client, Publisher>(), jobs: new WeakMap<Client, Publisher>() };

export class Publisher {
  /** How many messages it has been given. */
  published = 0;
  readonly #client: Client;
  readonly #isForJobs: boolean;
  /** The lanes that have messages, by their topic. */
  readonly #lanes = new Map<string | undefined, Lane>();
  readonly #subscribing = new Set<{ pattern: string; tried: Promise<unknown> }>();
  readonly #unfinished = new Set<Promise<Confirmed>>();
  /** The number of unfinished messages of each topic that has any. */
  readonly #counts = new Map<string, number>();

  private constructor(client: Client, isForJobs: boolean) {
    this.#client = client;
    this.#isForJobs = isForJobs;
  }

  static of(client: Client, kind: keyof typeof publishers): Publisher {
    const publisher = publishers[kind].get(client) ?? new Publisher(client, kind === 'jobs');
    publishers[kind].set(client, publisher);
    return publisher;
  }

  /** Makes later messages that match the pattern wait for a subscription's first attempt. */
  holdFor(pattern: string, attempt: Promise<unknown>): void {
    const hold: { pattern: string; tried: Promise<unknown> } = { pattern, tried: attempt.then(() => this.#subscribing.delete(hold)) };
    this.#subscribing.add(hold);
  }

  publish(topic: string, line: Line, { patience = this.#client.timeout, limit, mayOvertake }: Timing = {}): Promise<Confirmed> {
    line.headers['blip-dedup-id'] ??= GENERATED_ID_PREFIX + randomUUID();
    this.published++;
    const text = JSON.stringify(line);
    const confirmed: Promise<Confirmed> = new Promise((resolve, reject) => {
      const giveUp = () => finish(new Unavailable(`the broker has not confirmed a message to ${topic} within ${limit} ms`));
      const timer = limit === undefined ? undefined : setTimeout(giveUp, limit);
      const finish = (outcome: Confirmed | Error) => {
        clearTimeout(timer);
        entry.isDone = true;
        if (this.#unfinished.delete(confirmed)) this.#count(topic, -1);
        if (outcome instanceof Error) reject(outcome);
        else resolve(outcome);
      };
      const [began, atMostOnce] = [performance.now(), line.qos === 0];
      const entry: Entry = { topic, text, atMostOnce, patience, began, failures: 0, wasSent: false, after: undefined, isDone: false, finish };
      entry.after = this.#holdOf(topic)?.then(() => (entry.after = undefined));
      const isFirst = this.#count(topic, 1) === 1;
      (this.#lanes.get(topic) ?? this.#lane(this.#isForJobs || (mayOvertake && isFirst) ? topic : undefined)).queue.push(entry);
    });
    this.#unfinished.add(confirmed);
    return confirmed;
  }

  /** Waits for the messages that are under way. */
  async flush(): Promise<void> {
    await Promise.allSettled(this.#unfinished);
  }

  #count(topic: string, change: number): number {
    const count = (this.#counts.get(topic) ?? 0) + change;
    if (count > 0) this.#counts.set(topic, count);
    else this.#counts.delete(topic);
    return count;
  }

  #holdOf(topic: string): Promise<unknown> | undefined {
    if (this.#subscribing.size === 0) return undefined;
    const holds = [...this.#subscribing].filter(({ pattern }) => matches(pattern, topic));
    return holds.length > 0 ? Promise.all(holds.map(({ tried }) => tried)) : undefined;
  }

  #lane(topic: string | undefined): Lane {
    const known = this.#lanes.get(topic);
    if (known) return known;
    const lane = new Lane(topic);
    this.#lanes.set(topic, lane);
    queueMicrotask(() => void this.#drain(lane));
    return lane;
  }

  async #drain(lane: Lane): Promise<void> {
    while (lane.queue.length > 0) {
      if (lane.queue[0]?.after) await lane.queue[0].after;
      const batch = lane.take();
      if (batch.length === 0) continue;
      const began = performance.now();
      const failure = await this.#send(lane, batch);
      lane.failures = failure ? lane.failures + 1 : 0;
      if (!failure) continue;
      // Each node is tried at once, and so is a fresh connection after a stale one.
      const nodes = this.#client.nodes.all.length;
      const pause = lane.failures > nodes ? pauseMillis(lane.failures - nodes - 1) : 0;
      lane.expire(failure, began, performance.now() + pause, nodes);
      if (pause > 0 && lane.queue.length > 0) await sleep(pause);
    }
    this.#lanes.delete(lane.topic);
  }

  /** Sends a batch once, and puts back what must be sent again. Returns a failure that calls for a pause. */
  async #send(lane: Lane, batch: Entry[]): Promise<Error | undefined> {
    // A full topic's first message waits in the broker. It goes alone, so that no other can pass it there.
    const own = batch.length === 1 || this.#isForJobs ? lane.topic : undefined;
    let outcomes: (Confirmed | Error)[];
    try {
      outcomes = await this.#request(own, batch);
    } catch (error) {
      lane.queue.unshift(...batch);
      return this.#failed(lane, batch, error as Error);
    }
    if (outcomes.some((outcome) => !(outcome instanceof Error))) lane.movedAt = performance.now();
    const full = new Set<string>();
    let failure: Error | undefined;
    for (const [index, entry] of batch.entries()) {
      const outcome = outcomes[index]!;
      if (!isTemporary(outcome)) entry.finish(outcome);
      else if (own === undefined && outcome instanceof Refused) full.add(entry.topic);
      else failure = outcome as Error;
    }
    lane.queue.unshift(...batch.filter(({ isDone }) => !isDone));
    lane.window = Math.min(MAX_BATCH_LINES, 4 * lane.window);
    for (const topic of full) this.#lane(topic).window = 1;
    if (full.size > 0) this.#divert(lane);
    return failure;
  }

  /** Returns each line's outcome. Without a topic, it uses the route for many topics. */
  async #request(own: string | undefined, batch: Entry[]): Promise<(Confirmed | Error)[]> {
    const lines = batch.map(({ topic, text }) => (own === undefined ? `{"topic":${JSON.stringify(topic)},${text.slice(1)}` : text));
    const target = own === undefined ? '/messages' : path(['topics', own, 'messages'], { ids: this.#isForJobs ? 'true' : undefined });
    const sending = own === undefined ? { direct: true, headers: { 'content-type': 'application/x-ndjson' } } : {};
    const answer = await this.#client.attempt<{ results: Run[] }>('POST', target, lines.join('\n'), sending);
    const outcomes: (Confirmed | Error)[] = [];
    for (const { count, ids, duplicate = false, problem } of member(answer, 'results')) {
      const refusal = problem && new Refused(problem.status, problem.detail);
      const error = refusal && refusal.code !== 429 && isTemporary(refusal) ? new Unavailable(refusal.message) : refusal;
      for (let line = 0; line < count; line++) outcomes.push(error ?? { id: ids?.[line] ?? '', duplicate });
    }
    if (outcomes.length !== batch.length) throw new WrongAnswer('the server has not answered for each message; check the address');
    return outcomes;
  }

  /** Handles the failure of a whole request, whose batch is back in its lane. */
  #failed(lane: Lane, batch: Entry[], error: Error): Error | undefined {
    const code = error instanceof Refused ? error.code : 0;
    // QoS 0 has no deduplication.
    if (mayBeStored(error)) for (const entry of batch) if (entry.atMostOnce) entry.finish(error);
    if (isTemporary(error)) return error;
    // One line may be at fault, and must fail only its own caller.
    if (batch.length > 1 && (code === 413 || (code === 400 && this.#isForJobs))) lane.window = batch.length >> 1;
    else for (const entry of batch) entry.finish(error);
    return undefined;
  }

  /** Moves the messages of topics that have a lane of their own to that lane. */
  #divert(lane: Lane): void {
    if (lane.topic !== undefined) return;
    for (const entry of lane.queue.splice(0)) (this.#lanes.get(entry.topic) ?? lane).queue.push(entry);
  }
}
