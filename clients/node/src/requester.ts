// Requests, with the headers that Java and MQTT 5 use.

import { randomBytes } from 'node:crypto';
import type { Client } from './client.js';
import { Delivery } from './delivery.js';
import { Closed, Timeout, Unavailable } from './errors.js';
import { EventReader, Gap } from './events.js';
import type { Line } from './payload.js';

export const RESPONSE_TOPIC = 'response-topic';
export const CORRELATION_DATA = 'correlation-data';

interface Request {
  send: () => void;
  resolve: (reply: Delivery) => void;
  reject: (error: unknown) => void;
}

/** Nine bytes need no padding, so two ids together are valid Base64 too. */
function randomId(): string {
  return randomBytes(9).toString('base64');
}

/** Reads the replies whose correlation data begins with its id. Only a waiting request keeps the process alive. */
export class Requester {
  readonly #client: Client;
  readonly #inbox: string;
  readonly #id = randomId();
  readonly #waiting = new Map<string, Request>();
  readonly #stop = new AbortController();
  #reader: EventReader | undefined;
  #isSubscribed = false;

  constructor(client: Client, inbox: string) {
    this.#client = client;
    this.#inbox = inbox;
  }

  /** Addresses the line, and has it published once the replies are subscribed to. */
  request(topic: string, line: Line, timeout: number, publish: (timeout: number) => Promise<void>): Promise<Delivery> {
    const deadline = performance.now() + timeout;
    const correlation = this.#id + randomId();
    Object.assign(line.headers, { [RESPONSE_TOPIC]: this.#inbox, [CORRELATION_DATA]: correlation });
    let timer: NodeJS.Timeout;
    let cause: string | undefined;
    return new Promise<Delivery>((resolve, reject) => {
      timer = setTimeout(() => {
        cause ??= this.#reader?.failure?.message ?? 'the broker has not confirmed the request';
        reject(new Timeout(`no answer to a request on ${topic} within ${timeout} ms; ${cause}`));
      }, timeout);
      const send = () =>
        void publish(deadline - performance.now()).then(
          () => (cause = "check the topic's name, and that a responder is running"),
          (error: Error) => (error instanceof Unavailable ? (cause = error.message) : reject(error)),
        );
      this.#waiting.set(correlation, { send, resolve, reject });
      if (this.#isSubscribed) send();
      else if (!this.#reader) this.#read().catch((error: unknown) => this.#end(error));
    }).finally(() => {
      clearTimeout(timer);
      this.#waiting.delete(correlation);
    });
  }

  close(): void {
    this.#stop.abort();
    this.#end(new Closed('the broker is closed'));
  }

  async #read(): Promise<void> {
    this.#reader = new EventReader({ filter: `header.${CORRELATION_DATA} ^= '${this.#id}'`, unref: true });
    for await (const batch of this.#client.events(this.#inbox, this.#reader, this.#stop.signal)) {
      if (!this.#isSubscribed) for (const { send } of this.#waiting.values()) send();
      this.#isSubscribed = true;
      for (const event of batch) {
        if (typeof event === 'string' || event instanceof Gap) continue;
        this.#waiting.get(event.headers?.[CORRELATION_DATA] ?? '')?.resolve(new Delivery(event));
      }
    }
  }

  /** Fails the waiting requests. The next one subscribes again. */
  #end(error: unknown): void {
    this.#reader = undefined;
    this.#isSubscribed = false;
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
  }
}
