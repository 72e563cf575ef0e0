// HTTP requests to a broker or a cluster, with open connections and failover.

import { randomUUID } from 'node:crypto';
import http from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SecureContextOptions } from 'node:tls';
import { BlipError, ProxyRefused, Refused, Unavailable } from './errors.js';
import { type Fields, GENERATED_ID_PREFIX, type Line } from './payload.js';

export interface ClientOptions {
  /** `host:port` or a URL; separate a cluster's nodes with commas. Default: `BLIPMQ_ADDR`. */
  address?: string | readonly string[];
  /** Default: `BLIPMQ_API_KEY`. */
  apiKey?: string;
  /** True for Node's certificates, or options such as `ca`, `cert` and `key`. */
  tls?: boolean | SecureContextOptions;
  /** For how many milliseconds a request is repeated: 30,000. Keep it below two minutes. */
  timeout?: number;
}

interface Run {
  count: number;
  ids?: string[];
  problem?: { code: number; detail: string };
}

interface Pending {
  text: string;
  resolve: (id: string) => void;
  reject: (error: unknown) => void;
}

/** A node that takes longer than this to answer is taken to be down. */
const ANSWER_MILLIS = 10_000;
const MAX_PAUSE_MILLIS = 1_000;
const MAX_BATCH_LINES = 1_000;
const MAX_BATCH_CHARACTERS = 1 << 20;

/** The broker's codes for a timeout, a full queue and a shutdown, and a proxy's for a missing broker. */
const TEMPORARY_CODES = [408, 429, 502, 503, 504];

/** Builds a path below /api/v1 from names, and leaves out undefined parameters. */
export function path(names: string[], query: Record<string, string | number | undefined> = {}): string {
  const parameters = Object.entries(query).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${encodeURIComponent(value)}`],
  );
  const parts = names.map((name) => (name === '.' || name === '..' ? `+${name}` : encodeURIComponent(name)));
  return `/${parts.join('/')}${parameters.length > 0 ? '?' : ''}${parameters.join('&')}`;
}

function parseNode(address: string, tls: boolean): URL {
  const [, scheme = '', rest = ''] = /^(?:(\w+):(?=\/\/))?(?:\/\/)?(.*)$/.exec(address.trim()) ?? [];
  const port = scheme.startsWith('http') || /:\d+(\/|$)/.test(rest) ? '' : ':7878';
  const text = `${tls || scheme.endsWith('s') ? 'https' : 'http'}://${rest.replace(/(?=\/)|$/, port)}`;
  if (!['', 'http', 'https', 'blip', 'blips'].includes(scheme) || !URL.canParse(text)) {
    throw new TypeError(`"${address}" is not a broker's address; use host:port or https://host:port`);
  }
  return new URL(text);
}

async function readAll(response: http.IncomingMessage): Promise<string> {
  let text = '';
  for await (const chunk of response) text += chunk;
  return text;
}

/** The connections to a broker. Idle ones do not keep the process alive. */
export class Client {
  readonly timeout: number;
  readonly #nodes: URL[];
  #current: URL;
  readonly #headers: Record<string, string> = {};
  readonly #plain = new http.Agent({ keepAlive: true });
  readonly #secure: https.Agent;
  /** The messages that wait for a topic's current request to end. */
  readonly #pending = new Map<string, Pending[]>();

  constructor({ address, apiKey, tls = false, timeout = 30_000 }: ClientOptions = {}) {
    const given = address ?? (process.env.BLIPMQ_ADDR || '127.0.0.1');
    const addresses = typeof given === 'string' ? given.split(',') : given;
    const secure = tls !== false || /^\s*blips:/.test(addresses[0] ?? '');
    this.#nodes = addresses.map((each) => parseNode(each, secure));
    this.#current = this.#nodes[0] ?? parseNode('', secure);
    this.#secure = new https.Agent({ ...(typeof tls === 'object' ? tls : {}), keepAlive: true });
    const key = (apiKey ?? process.env.BLIPMQ_API_KEY ?? '').trim();
    if (key) this.#headers.authorization = Buffer.from(`Bearer ${key}`).toString('latin1');
    this.timeout = timeout;
  }

  /** Sends a request that is safe to repeat, and returns the JSON response. A string is a batch. */
  async request<Answer>(method: string, target: string, body?: object | string, timeout = this.timeout): Promise<Answer> {
    const batch = { 'content-type': 'application/x-ndjson', 'blipmq-deadline-ms': String(ANSWER_MILLIS / 2) };
    const data = typeof body === 'object' ? JSON.stringify(body) : body;
    const deadline = performance.now() + timeout;
    // Each node is tried at once, and so is a fresh connection after a stale one.
    for (let attempt = -this.#nodes.length; ; attempt++) {
      const node = this.#current;
      try {
        const response = await this.#open(node, method, target, typeof body === 'string' ? batch : {}, data);
        return JSON.parse((await readAll(response)) || '{}') as Answer;
      } catch (error) {
        const failure = this.#temporary(node, error);
        if (attempt < 0) continue;
        const pause = Math.min(50 * 2 ** attempt, MAX_PAUSE_MILLIS);
        if (performance.now() + pause > deadline) throw failure;
        await sleep(pause);
      }
    }
  }

  /**
   * Publishes a batch line and returns its id. Concurrent calls share requests and keep their order,
   * and a repeated request stores no duplicates.
   *
   * @internal
   */
  publish(topic: string, line: Line): Promise<string> {
    line.headers['blip-dedup-id'] ??= GENERATED_ID_PREFIX + randomUUID();
    return new Promise((resolve, reject) => {
      let waiting = this.#pending.get(topic);
      if (!waiting) {
        const created = (waiting = []);
        this.#pending.set(topic, created);
        queueMicrotask(() => void this.#drain(topic, created));
      }
      waiting.push({ text: JSON.stringify(line), resolve, reject });
    });
  }

  /**
   * Yields server-sent events. Reconnects for as long as it takes, and resumes by event id.
   *
   * @internal
   */
  async *events(target: string): AsyncGenerator<Fields, void> {
    const headers: Record<string, string> = { accept: 'text/event-stream' };
    for (;;) {
      const node = this.#current;
      try {
        let rest = '';
        for await (const chunk of await this.#open(node, 'GET', target, headers, undefined, 6 * ANSWER_MILLIS)) {
          const events = (rest + chunk).split('\n\n');
          rest = events.pop() ?? '';
          for (const event of events) {
            const id = /(?:^|\n)id: ([^\n]*)/.exec(event)?.[1];
            const data = /(?:^|\n)data: ([^\n]*)/.exec(event)?.[1];
            if (id) headers['last-event-id'] = id;
            if (data) yield JSON.parse(data) as Fields;
          }
        }
      } catch (error) {
        this.#temporary(node, error);
      }
      await sleep(MAX_PAUSE_MILLIS / 2);
    }
  }

  async #drain(topic: string, waiting: Pending[]): Promise<void> {
    while (waiting.length > 0) {
      let size = 0;
      const end = waiting.findIndex(
        (each, index) => index === MAX_BATCH_LINES || (size += each.text.length) > MAX_BATCH_CHARACTERS,
      );
      await this.#send(topic, waiting.splice(0, end < 0 ? waiting.length : Math.max(1, end)));
    }
    this.#pending.delete(topic);
  }

  /** Sends a batch, and answers each of its callers. */
  async #send(topic: string, batch: Pending[], deadline = performance.now() + this.timeout): Promise<void> {
    const target = path(['topics', topic, 'messages'], { ids: 'true' });
    let runs: Run[];
    try {
      runs = (await this.request<{ results: Run[] }>('POST', target, batch.map((each) => each.text).join('\n'))).results;
    } catch (error) {
      // One invalid line refuses the whole batch, but must fail only its own caller.
      const split = batch.length > 1 && error instanceof Refused && [400, 413].includes(error.code);
      for (const each of batch) {
        if (split) await this.#send(topic, [each]);
        else each.reject(error);
      }
      return;
    }
    const again: Pending[] = [];
    for (const { count, ids, problem } of runs) {
      batch.splice(0, count).forEach((each, index) => {
        if (!problem) each.resolve(ids?.[index] ?? '');
        else if (TEMPORARY_CODES.includes(problem.code) && performance.now() < deadline) again.push(each);
        else each.reject(new Refused(problem.code, problem.detail));
      });
    }
    if (again.length > 0) await this.#send(topic, again, deadline);
  }

  /** Returns a response with a status below 300, whose body has not been read. */
  async #open(
    node: URL,
    method: string,
    target: string,
    headers: Record<string, string>,
    data: string | undefined,
    timeout = ANSWER_MILLIS,
  ): Promise<http.IncomingMessage> {
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      const secure = node.protocol === 'https:';
      const request = (secure ? https : http).request(node, {
        method,
        path: `${node.pathname.replace(/\/$/, '')}/api/v1${target}`,
        headers: { ...this.#headers, ...headers },
        agent: secure ? this.#secure : this.#plain,
        timeout,
      });
      request.on('timeout', () => request.destroy(new Error('timed out')));
      request.on('response', resolve).on('error', reject).end(data === undefined ? undefined : Buffer.from(data));
    });
    const status = response.setEncoding('utf8').statusCode ?? 0;
    if (status < 300) return response;
    const text = await readAll(response);
    if (status === 307) {
      this.#current = parseNode(response.headers.location?.split('/api/v1')[0] ?? '', node.protocol === 'https:');
      throw new Refused(503, `the leader is ${this.#current.host}`);
    }
    const fromBroker = response.headers['content-type']?.includes('problem+json');
    const detail = fromBroker ? (JSON.parse(text) as { detail: string }).detail : `HTTP status ${status} from ${node.host}`;
    const Refusal = fromBroker ? Refused : ProxyRefused;
    throw new Refusal(status, status === 401 ? `${detail}; set BLIPMQ_API_KEY, or pass apiKey` : detail);
  }

  /** Throws an error that repeating cannot fix. Otherwise moves on to the next node, and returns the error. */
  #temporary(node: URL, cause: unknown): BlipError {
    if (cause instanceof Refused && !TEMPORARY_CODES.includes(cause.code)) throw cause;
    if (cause instanceof Refused && cause.code === 429) return cause;
    if (cause instanceof SyntaxError) {
      throw new BlipError(`${node.host} does not answer like a BlipMQ broker; check the address`, { cause });
    }
    const { code = '', message } = cause as NodeJS.ErrnoException;
    if (/CERT|UNABLE_TO_VERIFY/.test(code)) {
      throw new BlipError(`the certificate of ${node.host} is not trusted: ${message}; pass tls: { ca }`, { cause });
    }
    if (this.#current === node) {
      this.#current = this.#nodes[(this.#nodes.indexOf(node) + 1) % this.#nodes.length] ?? node;
    }
    const text = `no answer from the broker at ${node.host} (${message || code}); start it, or set BLIPMQ_ADDR and tls`;
    return new Unavailable(text, { cause });
  }
}
