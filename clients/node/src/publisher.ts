// Publishes a broker object's messages in the order of the calls.
//
// A lane is a queue with one request under way. By default, each topic has its own lane and route.
// With `publicationOrder`, all topics share the main lane, whose route never waits
// for room. A topic moves to a lane of its own if it is full, or if the server refuses that route, and
// returns once that lane is empty or the route is due for another try.
// All of a topic's waiting messages are in one lane, which keeps their order.
// Requests and replies also start a lane of their own, so that they do not time out behind other topics.

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, isTemporary, MAX_BATCH_CHARACTERS, MAX_BATCH_LINES, member, path, pauseMillis, wasTurnedAway } from './client.js';
import { ProxyRefused, Refused, Unavailable, WrongAnswer } from './errors.js';
import { warn } from './options.js';
import { matches } from './patterns.js';
import { GENERATED_ID_PREFIX, type Line } from './payload.js';

/** How long to do without the route for many topics after it has been refused. */
const REFUSED_ROUTE_MILLIS = 60_000;
const REFUSED_ROUTE_WARNING =
  'publicationOrder holds only within each topic while POST /api/v1/messages is refused, which is tried again each minute;' +
  ' allow it in the proxy, or upgrade the broker';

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
  finish: (error?: Error) => void;
}

interface Run {
  count: number;
  problem?: { status: number; detail: string };
}

class Lane {
  queue: Entry[] = [];
  /** The most lines for the next request. */
  window = MAX_BATCH_LINES;
  failures = 0;
  /** Whether it uses only its topic's own route. */
  isFallback = false;
  /** Whether the route for many topics has just failed, so that a topic's own route must show if the broker is there. */
  isProbing = false;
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
    const window = this.isProbing && !this.isFallback ? 1 : this.window;
    const kinds = new Map<string, boolean>();
    let size = 0;
    const end = this.queue.findIndex(({ topic, text, atMostOnce, wasSent, after }, index) => {
      const differs = kinds.get(topic) === !atMostOnce || wasSent !== this.queue[0]?.wasSent;
      kinds.set(topic, atMostOnce);
      size += text.length + topic.length;
      return index > 0 && (index === window || differs || after !== undefined || size > MAX_BATCH_CHARACTERS);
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

export class Publisher {
  readonly #client: Client;
  /** The lanes that have messages, by their topic. */
  readonly #lanes = new Map<string | undefined, Lane>();
  readonly #subscribing = new Set<{ pattern: string; tried: Promise<unknown> }>();
  readonly #unfinished = new Set<Promise<void>>();
  /** The number of unfinished messages of each topic that has any. */
  readonly #counts = new Map<string, number>();
  #hasRouteWorked = false;
  /** Whether the last refusal of the shared route left open if the broker had the messages, which fails those at QoS 0. */
  #isRouteRisky = false;
  /** Until when each topic uses its own route. */
  #refusedUntil: number;

  constructor(client: Client, publicationOrder: boolean) {
    this.#refusedUntil = publicationOrder ? 0 : Infinity;
    this.#client = client;
  }

  /** Makes later messages that match the pattern wait for a subscription's first attempt. */
  holdFor(pattern: string, attempt: Promise<unknown>): void {
    const hold: { pattern: string; tried: Promise<unknown> } = { pattern, tried: attempt.then(() => this.#subscribing.delete(hold)) };
    this.#subscribing.add(hold);
  }

  publish(topic: string, line: Line, { patience = this.#client.timeout, limit, mayOvertake }: Timing): Promise<void> {
    line.headers['blip-dedup-id'] ??= GENERATED_ID_PREFIX + randomUUID();
    const text = JSON.stringify(line);
    const confirmed: Promise<void> = new Promise((resolve, reject) => {
      const giveUp = () => finish(new Unavailable(`the broker has not confirmed a message to ${topic} within ${limit} ms`));
      const timer = limit === undefined ? undefined : setTimeout(giveUp, limit);
      const finish = (error?: Error) => {
        clearTimeout(timer);
        entry.isDone = true;
        if (this.#unfinished.delete(confirmed)) this.#count(topic, -1);
        if (error) reject(error);
        else resolve();
      };
      const [began, atMostOnce] = [performance.now(), line.qos === 0];
      const entry: Entry = { topic, text, atMostOnce, patience, began, failures: 0, wasSent: false, after: undefined, isDone: false, finish };
      entry.after = this.#holdOf(topic)?.then(() => (entry.after = undefined));
      const isFirst = this.#count(topic, 1) === 1;
      const goesAlone = this.#refusedUntil === Infinity || (mayOvertake && isFirst);
      (this.#lanes.get(topic) ?? this.#lane(goesAlone ? topic : undefined)).queue.push(entry);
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
      if (performance.now() < this.#refusedUntil) this.#fallBack(lane, false);
      else if (lane.isFallback && !lane.isProbing) this.#rejoin(lane);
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
    const isAlone = lane.topic !== undefined && batch.length === 1;
    const own = lane.isFallback || lane.isProbing || isAlone ? batch[0]?.topic : undefined;
    const doubt = own === undefined && this.#isRouteRisky && (await this.#tryRoute());
    if (doubt) {
      lane.queue.unshift(...batch);
      return this.#failed(lane, [], doubt, true);
    }
    let errors: (Error | undefined)[];
    try {
      errors = await this.#request(own, batch, lane.topic !== undefined);
    } catch (error) {
      lane.queue.unshift(...batch);
      return this.#failed(lane, batch, error as Error, own === undefined);
    }
    this.#hasRouteWorked ||= own === undefined;
    this.#isRouteRisky &&= own !== undefined;
    if (lane.isProbing && lane.failures === 0) {
      this.#refusedUntil = performance.now() + REFUSED_ROUTE_MILLIS;
      warn(REFUSED_ROUTE_WARNING);
    }
    lane.isProbing = false;
    if (errors.includes(undefined)) lane.movedAt = performance.now();
    const full = new Set<string>();
    let failure: Error | undefined;
    for (const [index, entry] of batch.entries()) {
      const error = errors[index];
      if (!isTemporary(error)) entry.finish(error);
      else if (own === undefined && error instanceof Refused) full.add(entry.topic);
      else failure = error;
    }
    lane.queue.unshift(...batch.filter(({ isDone }) => !isDone));
    lane.window = Math.min(MAX_BATCH_LINES, 4 * lane.window);
    for (const topic of full) this.#lane(topic).window = 1;
    if (full.size > 0) this.#divert(lane);
    return failure;
  }

  /** Sends no message on the route for many topics. Returns the failure if the route is still risky. */
  async #tryRoute(): Promise<Error | undefined> {
    try {
      await this.#request(undefined, [], false);
    } catch (error) {
      if (error instanceof Error && mayBeStored(error) && this.#mayLackRoute(error)) return error;
    }
    return undefined;
  }

  /** Returns each line's error. Without a topic, it uses the route for many topics. */
  async #request(own: string | undefined, batch: Entry[], waitsForRoom: boolean): Promise<(Error | undefined)[]> {
    const lines = batch.map(({ topic, text }) => (own === undefined ? `{"topic":${JSON.stringify(topic)},${text.slice(1)}` : text));
    const target = own === undefined ? '/messages' : path(['topics', own, 'messages'], { ids: 'true' });
    const headers = { 'content-type': 'application/x-ndjson' };
    const toTopic = waitsForRoom ? {} : { headers: { ...headers, 'blipmq-deadline-ms': '0' } };
    const sending = own === undefined ? { direct: true, headers } : toTopic;
    const answer = await this.#client.attempt<{ results: Run[] }>('POST', target, lines.join('\n'), sending);
    const errors: (Error | undefined)[] = [];
    for (const { count, problem } of member(answer, 'results')) {
      const refusal = problem && new Refused(problem.status, problem.detail);
      const error = refusal && refusal.code !== 429 && isTemporary(refusal) ? new Unavailable(refusal.message) : refusal;
      for (let line = 0; line < count; line++) errors.push(error);
    }
    if (errors.length !== batch.length) throw new WrongAnswer('the server has not answered for each message; check the address');
    return errors;
  }

  /** Handles the failure of a whole request, whose batch is back in its lane. */
  #failed(lane: Lane, batch: Entry[], error: Error, isForMany: boolean): Error | undefined {
    const code = error instanceof Refused ? error.code : 0;
    // QoS 0 has no deduplication.
    if (mayBeStored(error)) for (const entry of batch) if (entry.atMostOnce) entry.finish(error);
    if (batch.length > 1 && (code === 413 || (code === 400 && !isForMany))) {
      // One line may be at fault, and must fail only its own caller.
      lane.window = batch.length >> 1;
    } else if (isForMany && this.#mayLackRoute(error)) {
      this.#isRouteRisky = mayBeStored(error);
      // The broker may only be down. One message finds that out, while the others keep their order.
      if (error instanceof Unavailable && this.#refusedUntil === 0) lane.isProbing = true;
      else this.#fallBack(lane, true);
    } else if (code === 429 && lane.topic === undefined && lane.isProbing) {
      // The probe's topic is full, and must not hold up the others.
      lane.isProbing = false;
      for (const { topic } of batch) this.#lane(topic).window = 1;
      this.#divert(lane);
    } else if (isTemporary(error)) {
      return error;
    } else {
      lane.isProbing = false;
      for (const entry of batch) entry.finish(error);
    }
    return undefined;
  }

  #mayLackRoute(error: Error): boolean {
    // Some proxies answer 503 for a path that they have no server for.
    if (error instanceof Unavailable) return error.cause instanceof ProxyRefused && !this.#hasRouteWorked;
    return error instanceof WrongAnswer || (error instanceof Refused && error.code !== 429 && error.code !== 413);
  }

  #fallBack(lane: Lane, isProbing: boolean): void {
    if (lane.isFallback) return;
    for (const { topic } of lane.queue) Object.assign(this.#lane(topic), { isFallback: true, isProbing });
    this.#divert(lane);
  }

  #rejoin(lane: Lane): void {
    const main = this.#lane(undefined);
    main.queue = main.queue.concat(lane.queue.splice(0));
  }

  /** Moves the messages of topics that have a lane of their own to that lane. */
  #divert(lane: Lane): void {
    if (lane.topic !== undefined) return;
    for (const entry of lane.queue.splice(0)) (this.#lanes.get(entry.topic) ?? lane).queue.push(entry);
  }
}
