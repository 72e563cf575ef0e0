// Holds a group's deliveries until they are settled.

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, member, path } from './client.js';
import { KeptGroup } from './keeper.js';
import { warnOfForeignWildcard } from './patterns.js';
import { warn } from './options.js';
import type { Fields } from './payload.js';
import { MAX_REASON_LENGTH, MAX_RECEIPTS, type Reply, Settlements } from './settlements.js';

export const TICK_MILLIS = 250;
const SETTINGS_MILLIS = 30_000;
const MAX_INTERVAL_MILLIS = 10_000;

/** The leases in an answer that is overdue by this much may have ended. */
const OVERDUE_MILLIS = 1_000;

/** A group, and the topics that it reads by priority. */
export interface Source {
  client: Client;
  pattern: string;
  group: string;
  priority: readonly string[];
  publicationOrder?: boolean;
  filter?: string;
  /** Does without the preset for jobs, and without the keeper. */
  plain?: boolean;
}

interface Listener {
  lost: (receipt: string) => void;
  canceled: (receipt: string) => void;
  settled: () => void;
  error: (error: unknown) => void;
}

/** Receives a group's messages, extends their deadlines, and settles them. */
export class Leases {
  readonly keeper: KeptGroup;
  /** How many outcomes the broker has not confirmed yet. */
  unsettled = 0;
  /** Whether the group has a limit, which jobs that are fetched ahead would defeat. */
  limited = false;
  /** How often to extend: three times within the group's deadline. */
  interval = MAX_INTERVAL_MILLIS;
  #hasReceived = false;
  readonly #source: Source;
  readonly #listener: Listener;
  readonly #settlements: Settlements;
  readonly #worker = randomUUID();
  readonly #held = new Set<string>();
  #closed = false;
  #isDraining = false;

  /** While the event loop is blocked, the keeper extends a lease for up to `limit` milliseconds. */
  constructor(source: Source, limit: number, listener: Listener) {
    warnOfForeignWildcard(source.pattern);
    this.#source = source;
    this.#listener = listener;
    this.keeper = new KeptGroup(source, limit);
    this.#settlements = new Settlements(source, (receipts) => this.#settled(receipts), listener.error);
    void this.#extendUntilClosed();
  }

  /** Leases up to `count` messages. Tries each node once, and then throws Unavailable. */
  async receive(count: number, waitMillis: number): Promise<Fields[]> {
    const { client, pattern, group, priority, publicationOrder, filter, plain } = this.#source;
    const target = path(['topics', pattern, 'receive'], {
      group,
      preset: plain ? undefined : 'jobs',
      filter: filter || undefined,
      worker: this.#worker,
      priority: priority.map((topic) => topic.replaceAll(',', '\\,')).join(',') || undefined,
      publication_order: publicationOrder ? 'true' : undefined,
      max: Math.min(count, MAX_RECEIPTS),
      wait: `${waitMillis}ms`,
    });
    const began = performance.now();
    const answer = await client.direct<{ messages: Fields[]; limited?: boolean; created?: boolean; expires_in_ms?: Record<string, number> }>('POST', target);
    const messages = member(answer, 'messages');
    for (const message of messages) {
      const millis = answer.expires_in_ms?.[message.receipt ?? ''];
      if (millis !== undefined) message.expires = performance.now() + millis;
    }
    // A plain consumer has created its group before it receives.
    if (answer.created && (plain || this.#hasReceived)) {
      warn(`the group ${group} of ${pattern} had vanished and was created again, so its position and backlog are lost; check that the broker has the right journal`);
    }
    this.#hasReceived = true;
    this.limited = answer.limited ?? false;
    this.keeper.describe();
    const receipts = messages.flatMap(({ receipt }) => receipt ?? []);
    if (receipts.length > 0 && performance.now() - began > waitMillis + OVERDUE_MILLIS) {
      const { unknown, late = [] } = await this.#extend(receipts);
      if (unknown.length + late.length > 0) {
        // Starting only some of them could break the order of a key.
        for (const receipt of receipts) this.release(receipt);
        return messages.filter(({ receipt }) => !receipt);
      }
    }
    for (const receipt of receipts) this.#held.add(receipt);
    return messages;
  }

  ack(receipt: string, reply: Reply | undefined, key: string): void {
    this.#add(receipt, '', reply, key);
  }

  fail(receipt: string, reason: string, final: boolean): void {
    // The round trip replaces unpaired surrogates, which the broker refuses.
    const text = Buffer.from(reason.slice(0, MAX_REASON_LENGTH)).toString();
    this.#add(receipt, JSON.stringify({ reason: text, dead_letter: final }));
  }

  postpone(receipt: string, millis: number): void {
    this.#add(receipt, JSON.stringify({ postpone: true, delay_ms: Math.ceil(millis) }));
  }

  /** Returns a message that has not been started. That uses up no attempt. */
  release(receipt: string): void {
    this.#add(receipt, '{"release":true}');
  }

  /** Lets a message return to the group at its deadline, unless it is settled by then. */
  stopExtending(receipt: string): void {
    this.#held.delete(receipt);
  }

  /** Stops extending once the held messages are settled. Later outcomes still go out. */
  drain(): void {
    this.#isDraining = true;
  }

  /** Stops extending, and gives up the outcomes that have not been confirmed. */
  close(): Promise<void> {
    this.#closed = this.#settlements.abandoned = true;
    return this.keeper.close();
  }

  #add(receipt: string, nack: string, reply?: Reply, key?: string): void {
    this.unsettled++;
    this.#settlements.add(receipt, nack, reply, key);
  }

  #settled(receipts: string[]): void {
    for (const receipt of receipts) this.#held.delete(receipt);
    this.keeper.drop(receipts);
    this.unsettled -= receipts.length;
    this.#listener.settled();
  }

  async #extendUntilClosed(): Promise<void> {
    const { client, pattern, group } = this.#source;
    let settingsRead = -Infinity;
    let extended = performance.now();
    while (!this.#closed && !(this.#isDraining && this.#held.size === 0)) {
      await sleep(Math.min(TICK_MILLIS, this.interval), undefined, { ref: false });
      const now = performance.now();
      if (this.#held.size === 0 || this.#closed) {
        extended = now;
        continue;
      }
      try {
        this.keeper.describe();
        if (now - settingsRead >= SETTINGS_MILLIS) {
          const target = path(['topics', pattern, 'groups', group]);
          const settings = await client.direct<{ ack_deadline_ms: number }>('GET', target);
          this.interval = Math.min(MAX_INTERVAL_MILLIS, member(settings, 'ack_deadline_ms') / 3);
          settingsRead = now;
        }
        if (now - extended >= this.interval) {
          await this.#extendAll();
          extended = now;
        }
      } catch {
        // The next round tries again, and receiving reports a broker that is down.
      }
    }
  }

  async #extendAll(): Promise<void> {
    const held = [...this.#held];
    while (held.length > 0) {
      const { unknown, canceled = [] } = await this.#extend(held.splice(0, MAX_RECEIPTS));
      this.keeper.drop(unknown);
      for (const receipt of canceled) this.#listener.canceled(receipt);
      for (const receipt of unknown) if (this.#held.delete(receipt)) this.#listener.lost(receipt);
    }
  }

  async #extend(receipts: string[]): Promise<{ unknown: string[]; late?: string[]; canceled?: string[] }> {
    const { client, pattern } = this.#source;
    const answer = await client.direct<{ unknown: string[] }>('POST', path(['topics', pattern, 'extend']), { receipts });
    member(answer, 'unknown');
    return answer;
  }
}
