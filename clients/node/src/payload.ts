// Converts between JavaScript values and the JSON form of messages in the HTTP API.

import { isUtf8 } from 'node:buffer';
import { types } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { Reject } from './errors.js';
import { warn } from './options.js';

/** A message to publish. */
export interface Line {
  payload: string;
  encoding?: string;
  key?: string | undefined;
  headers: Record<string, string>;
  qos?: number;
  delay_ms?: number;
  ttl_ms?: number;
}

/** A message that the broker has sent. */
export interface Fields {
  topic?: string;
  id?: string;
  receipt?: string;
  partition?: number;
  offset?: number;
  created: string;
  ttl_ms?: number;
  /** When the message's TTL ends, by `performance.now()`. This package adds it. */
  expires?: number;
  attempt?: number;
  failures?: number;
  retained?: boolean;
  key?: string;
  headers?: Record<string, string>;
  encoding: string;
  payload: string;
}

export interface PublishOptions {
  /** Messages with the same key are handled one at a time, in order. */
  key?: string;
  /** How many milliseconds to wait before delivery, or the time to deliver at. */
  delay?: number | Date;
  /** How many milliseconds after publishing the message expires. */
  ttl?: number;
  /** An id that the topic has seen in the last two minutes adds no second message. Each priority is a topic. */
  dedupId?: string;
  headers?: Record<string, string>;
}

const JSON_TYPE = 'application/json';
const TEXT_TYPE = 'text/plain; charset=utf-8';
const BYTES_TYPE = 'application/octet-stream';

/** JSON's escapes can make text six times as long, and Base64 only a third longer. */
const MAX_ESCAPED_LENGTH = 1 << 16;

/** Marks the deduplication ids that the packages generate. Each is valid for one message only. */
export const GENERATED_ID_PREFIX = 'blip-auto-';

/** The headers that ask something of the broker. It knows them only in lowercase. */
const BROKER_HEADERS = new Set(['blip-retain', 'blip-dedup-id', 'blip-deliver-at', 'blip-keep-result']);

/** Warns of a broker's header with capitals. It is an ordinary header. */
function checked(headers: Record<string, string>): Record<string, string> {
  for (const name of Object.keys(headers)) {
    const lower = name.toLowerCase();
    if (name !== lower && BROKER_HEADERS.has(lower)) warn(`the broker ignores the header ${name}; write it as ${lower}`);
  }
  return headers;
}

function asBytes(data: unknown): Buffer | undefined {
  if (types.isAnyArrayBuffer(data)) return Buffer.from(data);
  if (data instanceof Uint8Array || data instanceof DataView) return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  return undefined;
}

/** Returns the JSON text, or throws if it would lose a value. */
function toJson(data: unknown): string {
  const text = JSON.stringify(data) ?? 'null';
  // A replacer is slow, and JSON writes every value that it cannot hold in one of these two ways.
  if (text.includes('null') || text.includes('{}')) JSON.stringify(data, refuseLossy);
  return text;
}

function refuseLossy(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const lost = lossOf(this[name], value);
  if (lost) throw new TypeError(`JSON cannot hold ${lost}${name && ` in "${name}"`}; convert it to a plain value`);
  return value;
}

function lossOf(original: unknown, converted: unknown): string | undefined {
  if (typeof converted === 'number') return Number.isFinite(converted) ? undefined : `the number ${converted}`;
  if (converted === null) return types.isDate(original) ? 'an invalid Date' : undefined;
  if (typeof converted !== 'object' || Array.isArray(converted) || types.isBoxedPrimitive(converted)) return undefined;
  const type = Object.prototype.toString.call(converted).slice('[object '.length, -1);
  return type === 'Object' || Object.keys(converted).length > 0 ? undefined : `the ${type}`;
}

/** Removes a received message's generated id, and the description of its payload if that does not fit. */
function withoutGenerated(headers: PublishOptions['headers'], bytes: Buffer | string | undefined): Record<string, string> {
  const kept = { ...headers };
  if (!String(kept['blip-dedup-id']).startsWith(GENERATED_ID_PREFIX)) return kept;
  delete kept['blip-dedup-id'];
  if (bytes === undefined) {
    delete kept['content-encoding'];
    if (kept['content-type'] === BYTES_TYPE) delete kept['content-type'];
  } else if (kept['content-type'] === JSON_TYPE && !('content-encoding' in kept)) {
    try {
      JSON.parse(bytes.toString());
    } catch {
      delete kept['content-type'];
    }
  }
  return kept;
}

/** Returns a batch line with bytes as they are, and any other value as JSON. A `text` stands for its bytes. */
export function encode(data: unknown, { key, delay, ttl, dedupId, headers }: PublishOptions = {}, text?: string): Line {
  const bytes = asBytes(data);
  const line: Line = {
    payload: text ?? bytes?.toString('base64') ?? toJson(data),
    key,
    headers: { 'content-type': bytes || text !== undefined ? BYTES_TYPE : JSON_TYPE, ...(headers && withoutGenerated(checked(headers), text ?? bytes)) },
  };
  if (bytes) line.encoding = 'base64';
  if (delay instanceof Date) line.headers['blip-deliver-at'] = delay.toISOString();
  else if (delay !== undefined) line.delay_ms = Math.max(0, Math.ceil(delay));
  if (ttl !== undefined) line.ttl_ms = Math.max(1, Math.ceil(ttl));
  if (!Number.isFinite(line.delay_ms ?? 0)) {
    throw new TypeError(`delay is ${String(delay)}; use milliseconds or a Date, or undefined for no delay`);
  }
  if (Number.isNaN(line.ttl_ms)) throw new TypeError(`ttl is ${ttl}; use milliseconds, or undefined for no limit`);
  if (dedupId !== undefined) line.headers['blip-dedup-id'] = dedupId;
  return line;
}

/** Like `encode`, but a string stays plain text. */
export function encodePlain(data: unknown, options: PublishOptions): Line {
  if (data === undefined || typeof data === 'function') throw new TypeError('the payload is missing; pass a string, bytes or a JSON value');
  const isText = typeof data === 'string';
  const line = encode(data, options, isText ? data.toWellFormed() : undefined);
  // The headers may be those of a received message with another kind of payload.
  const type = line.headers['content-type'];
  if (isText) line.headers['content-type'] = type === BYTES_TYPE ? TEXT_TYPE : type!;
  else if (!line.encoding && type === TEXT_TYPE) line.headers['content-type'] = JSON_TYPE;
  else if (type === TEXT_TYPE && !line.headers['content-encoding'] && !isUtf8(Buffer.from(line.payload, 'base64'))) {
    line.headers['content-type'] = BYTES_TYPE;
  }
  if (line.encoding || line.payload.length <= MAX_ESCAPED_LENGTH) return line;
  return { ...line, payload: Buffer.from(line.payload).toString('base64'), encoding: 'base64' };
}

/** A message that the broker has delivered. */
export class Message<Data = unknown> {
  readonly topic: string;
  readonly key: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly #fields: Fields;
  #decoded: { data: Data } | undefined;

  /** @internal */
  constructor(fields: Fields) {
    this.#fields = fields;
    this.topic = fields.topic ?? '';
    this.key = fields.key;
    this.headers = fields.headers ?? {};
  }

  /** When the message was created. */
  get created(): Date {
    return new Date(this.#fields.created);
  }

  /** The message's partition, which is 0 if the topic has only one. */
  get partition(): number {
    return this.#fields.partition ?? 0;
  }

  /** The message's position in its partition, from 0. It is -1 for a current value whose position is unknown. */
  get offset(): number {
    return this.#fields.offset ?? -1;
  }

  /** True for the current values that the option `retained` asks for, and false for changes. */
  get retained(): boolean {
    return this.#fields.retained ?? false;
  }

  /** The payload as it was published. */
  get payload(): Buffer {
    return Buffer.from(this.#fields.payload, this.#fields.encoding === 'base64' ? 'base64' : 'utf8');
  }

  /**
   * The payload by its content type: a JSON value, a string for text, or else a Buffer. Without a
   * content type, only an object or an array is JSON, and any other UTF-8 is text.
   */
  get data(): Data {
    return (this.#decoded ??= { data: this.#decode() as Data }).data;
  }

  #decode(): unknown {
    const type = (this.headers['content-type'] ?? '').replace(/;.*/s, '').trim().toLowerCase();
    const packed = this.headers['content-encoding'] === 'gzip';
    const plain = !packed && this.#fields.encoding !== 'base64';
    try {
      const bytes = () => (packed ? gunzipSync(this.payload) : this.payload);
      const text = () => (plain ? this.#fields.payload : bytes().toString());
      if (type === JSON_TYPE || type.endsWith('+json')) return JSON.parse(text());
      if (type.startsWith('text/')) return text();
      return type === '' && plain ? structureOrText(text()) : bytes();
    } catch (cause) {
      throw new Reject(`the payload is not valid ${type || 'gzip'}: ${String(cause)}`, { cause });
    }
  }
}

function structureOrText(text: string): unknown {
  try {
    return /^\s*[[{]/.test(text) ? JSON.parse(text) : text;
  } catch {
    return text;
  }
}
