// Reads server-sent events, and remembers where to resume.

import type { IncomingHttpHeaders } from 'node:http';
import { Refused } from './errors.js';
import type { Fields } from './payload.js';

/** Asks for bookmarks as event ids. A broker that sends them repeats the header. */
const BOOKMARKS = 'blipmq-bookmarks';

/** Marks a new message that has become its topic's current value. */
const WAS_RETAINED = 'mqtt-retain';

/** No message reports that a value has expired, so a follower forgets all but this many of those. */
const KEPT_EXPIRED = 1024;

/** A notice that a follower has missed messages, or may have. */
export class Gap {
  /** True if a message is known to be missing, and false if the broker cannot tell. */
  readonly certain: boolean;
  /** The cause, in words for a log. */
  readonly reason: string;

  constructor(certain: boolean, reason: string) {
    this.certain = certain;
    this.reason = reason;
  }

  toString(): string {
    return `messages ${this.certain ? 'were' : 'may have been'} missed: ${this.reason}`;
  }
}

/** The topics whose values a follower holds. A value that was cleared during a gap is only absent afterwards. */
class RetainedTopics {
  /** When each value has expired at the latest. */
  readonly #current = new Map<string, number>();
  #sweepAtSize = 2 * KEPT_EXPIRED;
  /** The topics that had a value before the gap, and have had none since. */
  readonly #doubtful = new Set<string>();

  syncing(): void {
    for (const topic of this.#current.keys()) this.#doubtful.add(topic);
    this.#current.clear();
  }

  saw({ topic = '', retained, headers, payload, ttl_ms }: Fields): void {
    if (!retained && headers?.[WAS_RETAINED] === undefined) return;
    this.#doubtful.delete(topic);
    if (payload) this.#remember(topic, ttl_ms ?? Infinity);
    else this.#current.delete(topic);
  }

  #remember(topic: string, ttlMillis: number): void {
    const now = performance.now();
    this.#current.set(topic, now + ttlMillis);
    if (this.#current.size < this.#sweepAtSize) return;
    const expired = [...this.#current].filter(([, end]) => end < now).sort((a, b) => a[1] - b[1]);
    for (const [name] of expired.slice(0, -KEPT_EXPIRED)) this.#current.delete(name);
    this.#sweepAtSize = this.#current.size + Math.max(KEPT_EXPIRED, this.#current.size / 2);
  }

  /** Returns a message without a payload for each value that is gone. */
  synced(): Fields[] {
    const gone = [...this.#doubtful].sort();
    this.#doubtful.clear();
    return gone.map((topic) => ({ topic, retained: true, headers: { [WAS_RETAINED]: '1' }, encoding: 'utf-8', payload: '' }));
  }
}

/**
 * One stream of events, across all its connections.
 *
 * @internal
 */
export class EventReader {
  #lastId: string | undefined;
  /** Whether the last response had bookmarks; undefined before the first. */
  #hadBookmarks: boolean | undefined;
  #retained: RetainedTopics | undefined;
  #rest = '';

  get requestHeaders(): Record<string, string> {
    return { accept: 'text/event-stream', [BOOKMARKS]: 'true', ...(this.#lastId && { 'last-event-id': this.#lastId }) };
  }

  /** Begins a response. Reports a reconnect without a bookmark, after which the broker cannot know of a gap. */
  *opened(headers: IncomingHttpHeaders): Generator<Gap, void> {
    const had = this.#hadBookmarks;
    this.#hadBookmarks = BOOKMARKS in headers;
    this.#rest = '';
    if (had && !this.#hadBookmarks) this.#lastId = undefined;
    if (had !== undefined && !(had && this.#lastId)) {
      yield new Gap(false, 'the connection was lost, and the broker had sent no bookmark to resume from');
    }
  }

  *parse(chunk: string): Generator<Fields | Gap, void> {
    const events = (this.#rest + chunk).split('\n\n');
    this.#rest = events.pop() ?? '';
    for (const event of events) {
      const id = /(?:^|\n)id: ?([^\n]*)/.exec(event)?.[1];
      const type = /(?:^|\n)event: ?([^\n]*)/.exec(event)?.[1];
      const data = /(?:^|\n)data: ?([^\n]*)/.exec(event)?.[1];
      if (id) this.#lastId = id;
      if (data) yield* this.#handle(type, data);
    }
  }

  *#handle(type: string | undefined, data: string): Generator<Fields | Gap, void> {
    if (type === undefined) {
      const message = JSON.parse(data) as Fields;
      this.#retained?.saw(message);
      yield message;
    } else if (type === 'gap') {
      const { certain, reason } = JSON.parse(data) as Gap;
      yield new Gap(certain, reason);
    } else if (type === 'syncing') {
      (this.#retained ??= new RetainedTopics()).syncing();
    } else if (type === 'synced') {
      yield* this.#retained?.synced() ?? [];
    }
  }

  /** Forgets a bookmark that the broker refuses, as one that is older than the previous broker does. */
  forgetsIdAfter(error: unknown): boolean {
    if (!(error instanceof Refused && error.code === 400 && this.#lastId)) return false;
    this.#lastId = undefined;
    return true;
  }
}
