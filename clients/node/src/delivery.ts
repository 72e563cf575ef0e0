// A message as a consumer gets it.

import { BlipError, Reject } from './errors.js';
import { type Fields, Message } from './payload.js';

export interface Failure {
  cause: unknown;
  /** Whether a handler has thrown the cause, instead of passing it to `nack`. */
  isThrown?: boolean;
}

/** Acknowledges a message, or fails it with a text or a handler's error. */
export type Settle = (fields: Fields, failure?: Failure) => void;

/** A message from a consumer. Its first settlement counts, and goes out in the background. */
export class Delivery<Data = unknown> extends Message<Data> {
  /** Counts the deliveries of this message to its group or its handler, from 1. */
  readonly attempt: number;
  readonly #fields: Fields;
  readonly #settle: Settle | undefined;
  /** Without a group: how the handler has settled it, while a call is running. */
  #verdicts: (Failure | undefined)[] | undefined;

  /** @internal */
  constructor(fields: Fields, settle?: Settle) {
    super(fields);
    this.attempt = fields.attempt ?? 1;
    this.#fields = fields;
    this.#settle = settle;
  }

  /** The payload as UTF-8 text. Invalid bytes become U+FFFD. */
  get text(): string {
    return this.#fields.encoding === 'base64' ? this.payload.toString() : this.#fields.payload;
  }

  /** @internal */
  get ttl(): number | undefined {
    return this.#fields.ttl_ms;
  }

  /** @internal */
  beginCall(): void {
    this.#verdicts = [];
  }

  /**
   * Returns the failure with which a handler without a group has settled it.
   *
   * @internal
   */
  endCall(): Failure | undefined {
    const verdict = this.#verdicts?.[0];
    this.#verdicts = undefined;
    return verdict;
  }

  /**
   * Returns a copy, because a handler may have changed the message's data.
   *
   * @internal
   */
  nextAttempt(): Delivery<Data> {
    return new Delivery({ ...this.#fields, attempt: this.attempt + 1 });
  }

  /** Tells the group that the message is done. Without a group, that is not necessary. */
  ack(): void {
    if (this.#settle) this.#settle(this.#fields);
    else this.#verdicts?.push(undefined);
  }

  /** Retries the message after a backoff. Without a group, only a running handler can. The reason is a text or an error. */
  nack(reason: unknown = ''): void {
    if (this.#settle) this.#settle(this.#fields, { cause: reason });
    else if (this.#verdicts) this.#verdicts.push({ cause: reason });
    else throw new BlipError('only a group or a running handler can retry or reject a message; subscribe with a group');
  }

  /** Makes the message a dead letter of the group. In a handler without a group, it skips the message. */
  reject(reason = ''): void {
    this.nack(new Reject(reason));
  }

  /** @internal */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return { ...this, text: this.text };
  }
}
