// A message as a consumer gets it.

import { BlipError, Reject } from './errors.js';
import { type Fields, Message } from './payload.js';

/** Acknowledges a message, or fails it with a text or a handler's error. */
export type Settle = (fields: Fields, failure?: { cause: unknown }) => void;

/** A message from a consumer. Its first settlement counts, and goes out in the background. */
export class Delivery<Data = unknown> extends Message<Data> {
  /** Counts a group's deliveries of this message from 1. */
  readonly attempt: number;
  readonly #fields: Fields;
  readonly #settle: Settle | undefined;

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

  /** Tells the group that the message is done. Without a group, it does nothing. */
  ack(): void {
    this.#settle?.(this.#fields);
  }

  /** Has the group retry the message after a backoff. The reason is a text or an error. */
  nack(reason: unknown = ''): void {
    if (!this.#settle) throw new BlipError('only a group can retry or reject a message; subscribe with a group');
    this.#settle(this.#fields, { cause: reason });
  }

  /** Makes the message a dead letter of the group. */
  reject(reason = ''): void {
    this.nack(new Reject(reason));
  }

  /** @internal */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return { ...this, text: this.text };
  }
}
