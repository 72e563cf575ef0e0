// Holds a group's deliveries until they are settled.

import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { type Client, path } from './client.js';
import { ProxyRefused, Unavailable } from './errors.js';
import type { Fields, Line } from './payload.js';

/** The broker keeps this much of a failure's text. */
export const MAX_REASON_LENGTH = 512;

const MAX_RECEIPTS = 1_000;
const SETTINGS_MILLIS = 30_000;
const PROXY_PAUSE_MILLIS = 250;

/** A group, and the topics that it reads by priority. */
export interface Source {
  client: Client;
  pattern: string;
  group: string;
  priority: readonly string[];
}

interface Outcome {
  receipt: string;
  /** The members of a nack as JSON, or an empty string to acknowledge. */
  nack: string;
  reply?: [topic: string, line: Line] | undefined;
}

/** Receives a group's messages, extends their deadlines, and settles them in batches. */
export class Leases {
  readonly #source: Source;
  readonly #onLost: (receipt: string) => void;
  readonly #onError: (error: Error) => void;
  readonly #worker = randomUUID();
  readonly #held = new Set<string>();
  readonly #outcomes: Outcome[] = [];
  #settling: Promise<void> | undefined;
  #closed = false;
  #abandoned = false;

  constructor(source: Source, onLost: (receipt: string) => void, onError: (error: Error) => void) {
    this.#source = source;
    this.#onLost = onLost;
    this.#onError = onError;
    void this.#extendUntilClosed();
  }

  /** Leases up to `count` messages. Tries each node once, and then throws Unavailable. */
  async receive(count: number, waitMillis: number): Promise<Fields[]> {
    const { client, pattern, group, priority } = this.#source;
    const target = path(['topics', pattern, 'receive'], {
      group,
      preset: 'jobs',
      worker: this.#worker,
      priority: priority.map((topic) => topic.replaceAll(',', '\\,')).join(',') || undefined,
      max: Math.min(count, MAX_RECEIPTS),
      wait: `${waitMillis}ms`,
    });
    const { messages } = await client.request<{ messages: Fields[] }>('POST', target, undefined, 0);
    for (const { receipt } of messages) if (receipt) this.#held.add(receipt);
    return messages;
  }

  ack(receipt: string, reply: Outcome['reply']): void {
    this.#add({ receipt, nack: '', reply });
  }

  fail(receipt: string, reason: string, final: boolean): void {
    // The round trip replaces unpaired surrogates, which the broker refuses.
    const text = Buffer.from(reason.slice(0, MAX_REASON_LENGTH)).toString();
    this.#add({ receipt, nack: JSON.stringify({ reason: text, dead_letter: final }) });
  }

  /** Returns a message that has not been started. That uses up no attempt. */
  release(receipt: string): void {
    this.#add({ receipt, nack: '{"release":true}' });
  }

  /** Sends the remaining settlements, until a request has failed for the client's whole timeout. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#settling;
  }

  #add(outcome: Outcome): void {
    this.#outcomes.push(outcome);
    this.#settling ??= this.#settleAll();
  }

  async #settleAll(): Promise<void> {
    await nextTurn();
    while (this.#outcomes.length > 0) {
      const { client, pattern } = this.#source;
      const batch = this.#outcomes.splice(0, MAX_RECEIPTS);
      await Promise.all(batch.flatMap(({ reply }) => (reply ? [this.#insist(() => client.publish(...reply))] : [])));
      // Acknowledgements go first: a nack also takes back later messages with the same key.
      const receipts = new Map<string, string[]>([['', []]]);
      for (const { receipt, nack } of batch) {
        // A message at QoS 0 has no receipt.
        if (receipt && !receipts.get(nack)?.push(receipt)) receipts.set(nack, [receipt]);
      }
      for (const [nack, some] of receipts) {
        const body = { ...(JSON.parse(nack || '{}') as object), receipts: some };
        const target = path(['topics', pattern, nack ? 'nack' : 'ack']);
        if (some.length > 0) await this.#insist(() => client.request('POST', target, body));
        for (const receipt of some) this.#held.delete(receipt);
      }
    }
    this.#settling = undefined;
  }

  /** Repeats a call until the broker answers. */
  async #insist(call: () => Promise<unknown>): Promise<void> {
    const deadline = performance.now() + this.#source.client.timeout;
    while (!this.#abandoned) {
      try {
        await call();
        return;
      } catch (error) {
        // A proxy may never accept this request, so later ones wait only for a limited time.
        if (error instanceof ProxyRefused && (error.code === 404 || error.code >= 500) && performance.now() < deadline) {
          await sleep(PROXY_PAUSE_MILLIS);
          continue;
        }
        this.#onError(error as Error);
        if (!(error instanceof Unavailable)) return;
        this.#abandoned = this.#closed;
      }
    }
  }

  async #extendUntilClosed(): Promise<void> {
    const { client, pattern, group } = this.#source;
    let interval = 10_000;
    let settingsRead = -Infinity;
    let extended = performance.now();
    while (!this.#closed || this.#settling) {
      await sleep(Math.min(250, interval), undefined, { ref: false });
      const now = performance.now();
      if (this.#held.size === 0) {
        extended = now;
        continue;
      }
      try {
        if (now - settingsRead >= SETTINGS_MILLIS) {
          const target = path(['topics', pattern, 'groups', group]);
          const settings = await client.request<{ ack_deadline_ms: number }>('GET', target, undefined, 0);
          interval = Math.min(10_000, settings.ack_deadline_ms / 3);
          settingsRead = now;
        }
        if (now - extended >= interval) {
          await this.#extend();
          extended = now;
        }
      } catch {
        // The next round tries again, and receiving reports a broker that is down.
      }
    }
  }

  async #extend(): Promise<void> {
    const target = path(['topics', this.#source.pattern, 'extend']);
    const held = [...this.#held];
    while (held.length > 0) {
      const body = { receipts: held.splice(0, MAX_RECEIPTS) };
      const { unknown } = await this.#source.client.request<{ unknown: string[] }>('POST', target, body, 0);
      for (const receipt of unknown) if (this.#held.delete(receipt)) this.#onLost(receipt);
    }
  }
}
