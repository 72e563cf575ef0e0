// Publish, subscribe, request and reply, with the names that Java has.

import { Client, CLIENT_OPTIONS, type ClientOptions } from './client.js';
import { checkHandler, Consumer, millisOf, type OnMessage } from './consumer.js';
import type { Delivery } from './delivery.js';
import { Closed, ProxyRefused, Refused, Unavailable } from './errors.js';
import { type Gap, warningFor } from './events.js';
import { GroupFeed, MAX_TIMER_MILLIS, StreamFeed } from './feeds.js';
import { describe } from './job.js';
import { refuseUnknown } from './options.js';
import { encodePlain, type Line, type PublishOptions } from './payload.js';
import { Publisher, type Timing } from './publisher.js';
import { PUBLISH_OPTIONS } from './queue.js';
import { CORRELATION_DATA, Requester, RESPONSE_TOPIC } from './requester.js';
import { MAX_RESULT_BYTES, RESULT_TTL_MILLIS } from './settlements.js';

export interface ConnectOptions extends ClientOptions {
  /** The topic for the replies to requests. Default: `replies`. */
  inbox?: string;
  /** Has no effect, because publishes always keep their order. */
  publicationOrder?: boolean;
}

export interface BrokerPublishOptions extends PublishOptions {
  /** 0 keeps the message in memory, and sends it at most once. Default: 1. */
  qos?: 0 | 1;
  /** Also makes the message the topic's current value. An empty string clears that value. */
  retain?: boolean;
  /** The most milliseconds that this call takes, even if the broker is silent or other messages wait before it. */
  timeout?: number;
}

export interface SubscribeOptions {
  /** The consumers of a group share its messages, and settle each. */
  group?: string;
  /** Selects messages on the broker, as in `header.kind == 'order'`. */
  filter?: string;
  /** Delivers the topics' current values first, and again after a reconnect or a gap. */
  retained?: boolean;
  /** Has no effect. With `retained`, an empty message always reports a value that expires or leaves the filter. */
  removals?: boolean;
  /** `latest`, `earliest`, `offset:N` or `time:T`. An existing group continues from its position. */
  start?: string;
  /** Called and awaited before the next message if some may be missing. Default: a process warning. */
  onGap?: (gap: Gap) => unknown;
  /** Learns of a handler's errors, and of a group's trouble with the broker. Default: `console.error`. */
  onError?: (error: unknown, message?: Delivery) => void;
  /** How many milliseconds to wait for a broker that is down. Default: the connection's timeout. */
  timeout?: number;
}

export interface RequestOptions extends Pick<PublishOptions, 'key' | 'headers'> {
  /** How many milliseconds to wait for the reply. Default: 30,000. */
  timeout?: number;
}

/** Await it for the consumer, or loop over it with `for await`. */
export type Subscribing<Data> = Promise<Consumer<Data>> & AsyncIterable<Delivery<Data>>;

const BROKER_PUBLISH_OPTIONS = [...PUBLISH_OPTIONS, 'qos', 'retain', 'timeout'];
const SUBSCRIBE_OPTIONS = ['group', 'filter', 'retained', 'removals', 'start', 'onGap', 'onError', 'timeout'];
const LIMITS = "the broker's max_message_size_bytes limits a payload, and http.max_body_bytes its Base64 form";
const ROUTE = 'a proxy must pass on POST /api/v1/messages';

/** Returns a broker, which connects on first use. */
export function connect(address?: ClientOptions['address'] | ConnectOptions, options: ConnectOptions = {}): Broker {
  const isAddress = typeof address === 'string' || Array.isArray(address);
  const all = { ...options, ...(isAddress ? { address } : (address as ConnectOptions | undefined)) };
  refuseUnknown(all, [...CLIENT_OPTIONS, 'inbox', 'publicationOrder']);
  const { apiKey, token, tokenFile, tls, timeout } = all;
  return new Broker(new Client({ address: all.address, apiKey, token, tokenFile, tls, timeout }), all.inbox);
}

/** The result of `connect`. Only its consumers and unfinished calls keep the process alive. */
export class Broker {
  readonly #client: Client;
  readonly #requester: Requester;
  readonly #consumers = new Set<Consumer>();
  readonly #publisher: Publisher;
  #isClosed = false;

  /** @internal */
  constructor(client: Client, inbox = 'replies') {
    this.#client = client;
    this.#publisher = Publisher.of(client, 'messages');
    this.#requester = new Requester(client, inbox);
  }

  /**
   * Publishes a string as text, bytes as they are, or any other value as JSON, and resolves with the
   * confirmation. Concurrent calls share requests, and keep their order.
   */
  async publish(topic: string, data: unknown, options: BrokerPublishOptions = {}): Promise<void> {
    refuseUnknown(options, BROKER_PUBLISH_OPTIONS);
    const { qos = 1, retain } = options;
    if (qos !== 0 && qos !== 1) throw new RangeError(`qos is ${String(qos)}; use 0 or 1`);
    const line = encodePlain(data, options);
    if (qos === 0) line.qos = 0;
    if (retain) line.headers['blip-retain'] = 'true';
    const limit = options.timeout === undefined ? undefined : limitOf(options.timeout);
    await this.#publish(topic, line, { patience: limit, limit });
  }

  /** Subscribes to a topic or pattern, and resolves once the broker has the subscription. A string names a group. */
  subscribe<Data = unknown>(topic: string, options?: string | SubscribeOptions, handler?: OnMessage<Data>): Subscribing<Data>;
  subscribe<Data = unknown>(topic: string, handler: OnMessage<Data>, options?: SubscribeOptions): Subscribing<Data>;
  subscribe<Data>(topic: string, ...rest: (string | SubscribeOptions | OnMessage<Data> | undefined)[]): Subscribing<Data> {
    const options: SubscribeOptions = {};
    let handler: OnMessage<Data> | undefined;
    for (const each of rest) {
      if (typeof each === 'function') handler = each;
      else Object.assign(options, typeof each === 'string' ? { group: each } : each);
    }
    const subscribing = this.#subscribe(topic, options, handler);
    return Object.assign(subscribing, {
      async *[Symbol.asyncIterator]() {
        yield* await subscribing;
      },
    });
  }

  /** Publishes a request that expires with the timeout, and resolves to the first reply. Throws Timeout. */
  async request<Data = unknown>(topic: string, data: unknown, options: number | RequestOptions = {}): Promise<Delivery<Data>> {
    this.#checkOpen();
    const given = typeof options === 'object' ? options : {};
    refuseUnknown(given, ['timeout', 'key', 'headers']);
    const timeout = limitOf(typeof options === 'object' ? options.timeout : options);
    const line = encodePlain(data, { ...given, ttl: timeout });
    const send = (patience: number) => this.#publish(topic, line, { patience, mayOvertake: true });
    return (await this.#requester.request(topic, line, timeout, send)) as Delivery<Data>;
  }

  /** Answers a request from any client. The reply expires with the request. */
  async reply(request: Delivery, data: unknown, options: Pick<PublishOptions, 'headers'> = {}): Promise<void> {
    refuseUnknown(options, ['headers']);
    const { [RESPONSE_TOPIC]: topic, [CORRELATION_DATA]: correlation } = request.headers;
    if (topic === undefined) throw new TypeError(`cannot reply: the message has no ${RESPONSE_TOPIC} header`);
    const line = encodePlain(data, { ...options, ttl: 'blip-keep-result' in request.headers ? RESULT_TTL_MILLIS : request.ttl });
    if (correlation !== undefined) line.headers[CORRELATION_DATA] = correlation;
    await this.#publish(topic, line, { mayOvertake: true });
  }

  /**
   * Closes all consumers as `Consumer.close` does, fails the requests that wait for a reply, and waits
   * for the publishes that are under way.
   */
  async close(): Promise<void> {
    const finishing = [...this.#consumers].filter((consumer) => consumer.beginClosing());
    // A handler can publish to another one, so each round finishes one more link of such a chain.
    for (let rounds = finishing.length, published = -1; rounds > 0 && published < this.#publisher.published; rounds--) {
      published = this.#publisher.published;
      await this.#publisher.flush();
      await Promise.all(finishing.map((consumer) => consumer.finishBacklog()));
    }
    await this.unsubscribeAll();
    await this.#publisher.flush();
  }

  /** Calls `close` at the end of a block with `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal */
  async unsubscribeAll(): Promise<void> {
    this.#isClosed = true;
    this.#requester.close();
    await Promise.all([...this.#consumers].map((consumer) => consumer.unsubscribe()));
  }

  async #publish(topic: string, line: Line, timing: Timing): Promise<void> {
    checkTopic(topic);
    const size = Math.floor(line.payload.length * 0.75);
    if (size > MAX_RESULT_BYTES) throw new Refused(413, `a payload of ${size} bytes is too large for any broker; ${LIMITS}`);
    try {
      await this.#publisher.publish(topic, line, timing);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      const advice = error.code === 413 ? ` (${LIMITS})` : error instanceof ProxyRefused ? `; ${ROUTE}` : '';
      throw new Refused(error.code, error.message.replace(/^line 1: /, '') + advice);
    }
  }

  async #subscribe<Data>(topic: string, options: SubscribeOptions, handler?: OnMessage<Data>): Promise<Consumer<Data>> {
    this.#checkOpen();
    checkTopic(topic);
    refuseUnknown(options, SUBSCRIBE_OPTIONS);
    const { group, filter, start, retained = false, onGap = warningFor(topic) } = options;
    if (group !== undefined && (retained || options.onGap)) {
      throw new TypeError('a group gets neither retained values nor gaps; omit retained and onGap, or the group');
    }
    checkHandler(onGap);
    if (handler) checkHandler(handler);
    const client = this.#client;
    const timeout = millisOf(options.timeout, client.timeout);
    // A listener that throws must not leave the consumer's state half changed.
    const onError = (error: unknown, message?: Delivery) => queueMicrotask(() => (options.onError ?? report)(error, message));
    const feed =
      group === undefined
        ? new StreamFeed(client, topic, { from: start, filter, retained })
        : new GroupFeed({ client, pattern: topic, group, filter, priority: [], plain: true }, start, onError);
    const consumer: Consumer<Data> = new Consumer(topic, feed, { retained, onGap, onError, onClose: () => this.#consumers.delete(consumer) });
    this.#consumers.add(consumer);
    this.#publisher.holdFor(topic, feed.until(() => feed.isSubscribed || feed.isLate || feed.end));
    await feed.until(() => feed.isSubscribed || feed.end, timeout);
    if (feed.isSubscribed) return handler ? consumer.onMessage(handler) : consumer;
    const error = feed.end ?? new Unavailable(`cannot subscribe to ${topic}: ${feed.failure?.message ?? 'no answer in time'}`);
    await consumer.unsubscribe();
    throw error;
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new Closed('the broker is closed; connect again');
  }
}

function limitOf(millis: number | undefined): number {
  const timeout = millisOf(millis, 30_000);
  if (timeout <= 0 || timeout > MAX_TIMER_MILLIS) throw new RangeError(`timeout is ${timeout}; use 1 millisecond to 24 days`);
  return timeout;
}

function checkTopic(topic: string): void {
  if (typeof topic !== 'string' || /^$|\p{Surrogate}/u.test(topic)) {
    throw new TypeError(`the topic is ${JSON.stringify(topic)}; pass one name or pattern`);
  }
}

function report(error: unknown, message?: Delivery): void {
  console.error('blipmq: %s%s', message ? `the handler failed on a message of ${message.topic}: ` : '', describe(error));
}
