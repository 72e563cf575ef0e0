// HTTP/1.1 on sockets. The runtime's own client takes longer for a small request than the broker does.

import net from 'node:net';
import { StringDecoder } from 'node:string_decoder';
import tls from 'node:tls';
import { urlToHttpOptions } from 'node:url';

export interface Sending {
  /** Takes a connection at once, outside the limit. The caller must bound its own requests. */
  direct?: boolean;
  signal?: AbortSignal;
  /** After how many milliseconds of silence the node is taken to be down. */
  silence?: number;
  headers?: Record<string, string>;
  /** Lets the process exit meanwhile. */
  unref?: boolean;
}

/** A node that takes longer than this to answer is taken to be down. */
export const ANSWER_MILLIS = 10_000;
const MAX_LIMITED_CONNECTIONS = 64;
const MAX_IDLE_CONNECTIONS = 256;
const MAX_HEAD_BYTES = 1 << 14;
/** The end of the previous part, and then a chunk's size, or the last chunk with its trailers. */
const CHUNK = /^\r\n(?:0*([1-9a-f][\da-f]*).*|0+(?:[; ].*)?(?:\r\n.+)*\r\n)\r\n/i;
const readBuffer = Buffer.allocUnsafeSlow(1 << 16);

/** Decodes one response. Unless you call `text`, you must dispose of it. */
export class Response {
  status = 0;
  head = '';
  readonly socket: net.Socket;
  readonly #onClose: (isReusable: boolean) => void;
  readonly #decoder = new StringDecoder();
  #received = readBuffer.subarray(0, 0);
  /** How many bytes the body or its chunk still lacks. A body without a length ends with the connection. */
  #left = Infinity;
  #hasMoreChunks = false;
  #wake: (() => void) | undefined;

  constructor(socket: net.Socket, onClose: (isReusable: boolean) => void) {
    this.socket = socket;
    this.#onClose = onClose;
  }

  /** Takes the first bytes of the read buffer. Returns false if the next ones should wait in the broker. */
  receive(length: number): boolean {
    this.#received = Buffer.concat([this.#received, readBuffer.subarray(0, length)]);
    this.#wake?.();
    return this.#received.length <= readBuffer.length;
  }

  async readHead(): Promise<void> {
    for (let end; this.status < 200; this.#take(this.#hasMoreChunks ? end : end + 2)) {
      while ((end = this.#received.indexOf('\r\n\r\n') + 2) < 2) await this.#more('HTTP/1.');
      const head = (this.head = this.#received.toString('latin1', 0, end));
      this.status = Number(/^HTTP\/1\.[01] (\d{3})\b/.exec(head)?.[1]);
      const isEmpty = this.status < 200 || this.status === 204 || this.status === 304;
      this.#hasMoreChunks = !isEmpty && /\ntransfer-encoding:\s*chunked/i.test(head);
      this.#left = isEmpty || this.#hasMoreChunks ? 0 : Number(/\ncontent-length:(.*)/i.exec(head)?.[1] ?? Infinity);
      if (!(this.status && this.#left >= 0)) throw new Error('the response is not HTTP');
    }
  }

  /** Resolves to the text that has arrived since the last call, which is empty only at the body's end. */
  async read(): Promise<string> {
    for (let text = ''; ; ) {
      const part = this.#take(this.#left);
      this.#left -= part.length;
      text += this.#decoder.write(part);
      const chunk = this.#hasMoreChunks && (this.#chunkWithin(16) ?? this.#chunkWithin(MAX_HEAD_BYTES));
      if (chunk) {
        this.#take(chunk[0].length);
        this.#left = parseInt(chunk[1] ?? '0', 16);
        this.#hasMoreChunks = this.#left > 0;
      } else if (text || this.#isComplete) return text;
      else await this.#more('\r\n');
    }
  }

  async text(): Promise<string> {
    let text = '';
    try {
      while (!this.#isComplete) text += await this.read();
      return text;
    } finally {
      this[Symbol.dispose]();
    }
  }

  [Symbol.dispose](): void {
    const isClean = this.#isComplete && this.#received.length + this.socket.writableLength === 0;
    this.#onClose(isClean && !/^HTTP\/1\.0|\nconnection:.*close/i.test(this.head));
  }

  get #isComplete(): boolean {
    return this.#left === 0 && !this.#hasMoreChunks;
  }

  #chunkWithin(length: number): RegExpExecArray | null {
    return CHUNK.exec(this.#received.toString('latin1', 0, length));
  }

  #take(length: number): Buffer {
    const taken = this.#received.subarray(0, length);
    this.#received = this.#received.subarray(length);
    return taken;
  }

  /** Waits for more bytes. Those that are left must be the beginning of a head or of a chunk's size. */
  #more(start: string): Promise<void> | undefined {
    const rest = this.#received;
    if (rest.length > MAX_HEAD_BYTES || !start.startsWith(rest.toString('latin1', 0, start.length))) throw new Error('the response is not HTTP');
    if (this.socket.readableEnded && this.status >= 200 && this.#left === Infinity) return void (this.#left = 0);
    if (this.socket.destroyed) throw this.socket.errored ?? new Error('socket hang up');
    this.socket.resume();
    return new Promise((resolve) => (this.#wake = resolve));
  }
}

interface Connection {
  socket: net.Socket;
  /** Undefined while it is idle. */
  response?: Response | undefined;
  /** By `Date.now()`, a second before a proxy has said that it will close the idle connection. */
  keptUntil: number;
}

/** The connections to one node. Idle ones do not keep the process alive. */
export class Pool {
  readonly #node: URL;
  /** The user and the password in the address. */
  readonly #login: string | null | undefined;
  readonly #options: tls.ConnectionOptions & { port: number };
  readonly #idle: Connection[] = [];
  readonly #waiting: { resolve: (value: unknown) => void; reject: (error: unknown) => void }[] = [];
  #limited = 0;
  #lastAnswer = 0;

  constructor(node: URL, options: tls.SecureContextOptions) {
    const { hostname, auth } = urlToHttpOptions(node);
    const host = hostname ?? '';
    [this.#node, this.#login] = [node, auth];
    this.#options = { servername: net.isIP(host) ? '' : host, ...options, host, port: Number(node.port || (node.protocol === 'https:' ? 443 : 80)) };
  }

  /** Resolves once the response's head has arrived. */
  async request(method: string, target: string, headers: Record<string, string>, data: string, sending: Sending): Promise<Response> {
    const { direct, signal, unref, silence = ANSWER_MILLIS } = sending;
    if (/[^!-~]/.test(target)) throw new TypeError(`the path ${target} has a character that must be percent-encoded`);
    let head = `${method} ${this.#node.pathname.replace(/\/$/, '')}${target} HTTP/1.1\r\nhost: ${this.#node.host}\r\n`;
    if (this.#login) headers.authorization ??= `Basic ${Buffer.from(this.#login).toString('base64')}`;
    if (data || method !== 'GET') head += `content-length: ${Buffer.byteLength(data)}\r\n`;
    for (const [name, value] of Object.entries(headers)) {
      if (/[\r\n]/.test(value)) throw new TypeError(`the header ${name} has a line break`);
      head += `${name}: ${value}\r\n`;
    }
    signal?.throwIfAborted();
    while (!direct && this.#limited === MAX_LIMITED_CONNECTIONS) await new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
    const connection = this.#take();
    if (!direct) this.#limited++;
    const { socket } = connection;
    const abort = () => socket.destroy();
    const response = (connection.response = new Response(socket, (isReusable) => {
      signal?.removeEventListener('abort', abort);
      connection.response = undefined;
      connection.keptUntil = Date.now() + 1_000 * (Number(/\nkeep-alive:\s*timeout=(\d+)/i.exec(response.head)?.[1] ?? Infinity) - 1);
      if (isReusable && this.#idle.length < MAX_IDLE_CONNECTIONS) this.#idle.push(connection);
      else socket.destroy();
      socket.unref();
      if (direct) return;
      this.#limited--;
      this.#waiting.shift()?.resolve(undefined);
    }));
    signal?.addEventListener('abort', abort);
    if (socket.timeout !== silence) socket.setTimeout(silence);
    (unref ? socket.unref() : socket.ref()).write(`${head}\r\n${data}`);
    try {
      await response.readHead();
    } catch (error) {
      // The requests that wait for a connection would each use the whole time in turn.
      if (!direct && performance.now() - this.#lastAnswer >= ANSWER_MILLIS) for (const { reject } of this.#waiting.splice(0)) reject(error);
      response[Symbol.dispose]();
      throw error;
    }
    this.#lastAnswer = performance.now();
    return response;
  }

  #take(): Connection {
    for (let idle; (idle = this.#idle.pop()); idle.socket.destroy()) if (!idle.socket.destroyed && Date.now() < idle.keptUntil) return idle;
    const end = (error?: Error) => socket.destroy(error);
    const callback = (length: number) => connection.response?.receive(length) ?? !end();
    const options = { ...this.#options, onread: { buffer: readBuffer, callback } };
    const socket: net.Socket = this.#node.protocol === 'https:' ? tls.connect(options) : net.connect(options);
    const connection: Connection = { socket, keptUntil: Infinity };
    socket.setNoDelay().setKeepAlive(true, 1_000).on('session', (session: Buffer) => (this.#options.session = session));
    socket.on('error', end).on('end', end).on('close', () => connection.response?.receive(0)).on('timeout', () => {
      // After a blocked event loop, timers fire before sockets are read. So this looks again before it gives up.
      const [read, response] = [socket.bytesRead, connection.response];
      if (response) setImmediate(() => response === connection.response && socket.bytesRead === read && end(new Error('timed out')));
    });
    return connection;
  }
}
