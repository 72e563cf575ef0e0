// Sends the outcomes of jobs to the broker, in batches.

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { isOutage, isTemporary, member, path } from './client.js';
import { BlipError, Refused } from './errors.js';
import type { Source } from './leases.js';
import { encode, type Line } from './payload.js';
import { Publisher } from './publisher.js';

/** The broker keeps this much of a failure's text. */
export const MAX_REASON_LENGTH = 512;
export const MAX_RECEIPTS = 1_000;
export const RESULT_TTL_MILLIS = 24 * 3_600_000;

/** With a job's id, the key of the note that says why the job has no result. */
export const NO_RESULT_KEY = 'blip-no-result:';

/** No broker accepts more. It would cut the upload short, which looks like an outage. */
export const MAX_RESULT_BYTES = 16 << 20;
const RETRY_MILLIS = 250;

export interface Reply {
  topic: string;
  /** An error if the result cannot be encoded. */
  line: Line | Error;
  jobId: string;
  /** Whether the producer will look it up as the job's result. */
  kept: boolean;
}

/**
 * Publishes each result, and then settles its job. An outcome that fails steps aside and is sent
 * again later, so it holds up no other. That goes on for as long as the broker is down, but only
 * for the client's timeout if it alone is refused.
 */
export class Settlements {
  /** Ends the repeats. */
  abandoned = false;
  readonly #source: Source;
  readonly #onSettled: (receipts: string[]) => void;
  readonly #onError: (error: unknown) => void;
  /** A nack is its members as JSON, or an empty string to acknowledge. */
  readonly #outcomes: [receipt: string, nack: string][] = [];
  /** An acknowledgement waits for the replies of earlier jobs with its key. */
  readonly #lastOfKey = new Map<string, Promise<void>>();
  #sending = false;
  #outage: Promise<boolean> | undefined;

  constructor(source: Source, onSettled: (receipts: string[]) => void, onError: (error: unknown) => void) {
    this.#source = source;
    this.#onSettled = onSettled;
    this.#onError = onError;
  }

  add(receipt: string, nack: string, reply?: Reply, key = ''): void {
    const earlier = this.#lastOfKey.get(key);
    if (reply || earlier) {
      const added: Promise<void> = Promise.all([earlier, reply && this.#publish(reply)]).then(() => {
        if (this.#lastOfKey.get(key) === added) this.#lastOfKey.delete(key);
        this.add(receipt, nack);
      });
      if (key) this.#lastOfKey.set(key, added);
    } else if (!this.abandoned) {
      this.#outcomes.push([receipt, nack]);
      if (!this.#sending) void this.#sendAll();
    }
  }

  /** Publishes a result or, if that is refused, a note that tells the producer why. */
  async #publish({ topic, line, jobId, kept }: Reply): Promise<void> {
    const { client, pattern } = this.#source;
    const publish = (what: Line) => Publisher.of(client, 'jobs').publish(topic, what, { patience: 0 });
    try {
      if (line instanceof Error) throw line;
      const size = Buffer.byteLength(line.payload, line.encoding ? 'base64' : 'utf8');
      if (size > MAX_RESULT_BYTES) throw new Refused(413, `it has ${size} bytes, which is too large to store`);
      const send = () => publish(line);
      // A full journal takes a result at QoS 0, and stores it once there is room.
      const sendToMemory = (error: unknown) => {
        if (!kept || !(error instanceof Refused) || error.code !== 507) throw error;
        return publish({ ...line, qos: 0 });
      };
      await send()
        .catch((error: unknown) => this.#repeat(send, error))
        .catch(sendToMemory);
    } catch (cause) {
      if (this.abandoned) return;
      const why = (cause as Error).message;
      const text = `cannot store the result of job ${jobId} in ${pattern}: ${why}`;
      this.#onError(cause instanceof Refused ? new Refused(cause.code, text) : new BlipError(text, { cause }));
      const note = encode(`the worker could not store it: ${why}`, { key: NO_RESULT_KEY + jobId, ttl: RESULT_TTL_MILLIS });
      if (kept) await publish(note).catch(() => {});
    }
  }

  async #sendAll(): Promise<void> {
    const { client, pattern } = this.#source;
    this.#sending = true;
    await nextTurn();
    while (this.#outcomes.length > 0 && !this.abandoned) {
      // Acknowledgements go first: a nack also takes back later messages with the same key.
      const byVerdict = new Map<string, string[]>([['', []]]);
      for (const [receipt, nack] of this.#outcomes.splice(0, MAX_RECEIPTS)) {
        if (!byVerdict.get(nack)?.push(receipt)) byVerdict.set(nack, [receipt]);
      }
      for (const [nack, some] of byVerdict) {
        // A message at QoS 0 has no receipt.
        const body = { ...(JSON.parse(nack || '{}') as object), receipts: some.filter(Boolean) };
        const target = path(['topics', pattern, nack ? 'nack' : 'ack']);
        const send = async () => member(await client.direct<{ settled: number }>('POST', target, body), 'settled');
        try {
          if (body.receipts.length > 0) await send();
          this.#onSettled(some);
        } catch (error) {
          void this.#repeat(send, error)
            .catch(this.#onError)
            .then(() => this.#onSettled(some));
        }
      }
    }
    this.#sending = false;
  }

  /** Repeats a call that has failed, or throws its last error. */
  async #repeat(call: () => Promise<unknown>, error: unknown): Promise<void> {
    const { timeout } = this.#source.client;
    let deadline = performance.now() + timeout;
    while (isTemporary(error) || isOutage(error)) {
      if (isOutage(error) && (await (this.#outage ??= this.#outlastOutage()))) deadline = performance.now() + timeout;
      else if (performance.now() > deadline) break;
      else await sleep(RETRY_MILLIS);
      if (this.abandoned) break;
      try {
        await call();
        return;
      } catch (next) {
        error = next;
      }
    }
    throw error;
  }

  /** Waits until the broker answers another request, and returns whether it had to wait. */
  async #outlastOutage(): Promise<boolean> {
    const { client, pattern, group } = this.#source;
    let waited = false;
    do {
      try {
        member(await client.direct<{ group: string }>('GET', path(['topics', pattern, 'groups', group])), 'group');
        break;
      } catch (error) {
        if (!isOutage(error)) break;
        if (!waited) this.#onError(error);
        waited = true;
        await sleep(RETRY_MILLIS);
      }
    } while (!this.abandoned);
    this.#outage = undefined;
    return waited;
  }
}
