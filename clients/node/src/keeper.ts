// Starts the keeper, a thread that extends leases while a handler blocks the event loop.

import { randomUUID } from 'node:crypto';
import { Worker as Thread } from 'node:worker_threads';
import { path } from './client.js';
import { KEEPER_SOURCE } from './keeper-source.js';
import type { KeeperMessage } from './keeper-thread.js';
import type { Source } from './leases.js';
import type { Nodes } from './nodes.js';
import { warn } from './options.js';

/** Null once it has failed. */
let thread: Thread | null | undefined;
const users = new Set<KeptGroup>();

function warnOfFailure(error: unknown): void {
  warn(`the lease keeper cannot run, so a job that blocks the event loop may run twice: ${String(error)}`);
}

function start(): Thread {
  const started = new Thread(KEEPER_SOURCE, { eval: true, execArgv: [], env: { ...process.env, NODE_OPTIONS: '' } });
  started.on('error', (error) => {
    thread = null;
    warnOfFailure(error);
  });
  started.unref();
  return started;
}

/** Tells the keeper of one group's leases. */
export class KeptGroup {
  readonly #name = randomUUID();
  readonly #source: Source;
  readonly #limit: number;
  #described: Nodes | undefined;
  #key = '';
  /** A parked job is started (1) and dropped (2) by a flag in shared memory, which is much cheaper than a message. */
  readonly #parked = new Map<string, [flags: Uint8Array, index: number]>();

  /** The keeper extends a lease for up to `limit` milliseconds. */
  constructor(source: Source, limit: number) {
    this.#source = source;
    this.#limit = limit;
    this.describe();
  }

  /** Tells the keeper how to connect, unless it knows the client's current address and token. */
  describe(): void {
    const { client, pattern, group } = this.#source;
    if (this.#source.plain) return;
    const { key } = client;
    if (key && key !== this.#key && this.#described) this.#tell(['key', this.#name, key]);
    this.#key = key;
    if (this.#described === client.nodes) return;
    this.#described = client.nodes;
    try {
      if (thread === undefined) thread = start();
      const paths = { topic: path(['topics', pattern]), group: path(['topics', pattern, 'groups', group]) };
      users.add(this);
      this.#tell(['group', this.#name, { ...client.connection, paths, pattern, limit: this.#limit }]);
    } catch (error) {
      warnOfFailure(error);
    }
  }

  /** Has a lease extended, for up to the limit from now. */
  keep(receipt: string): void {
    const parked = this.#parked.get(receipt);
    if (parked) Atomics.store(...parked, 1);
    else if (receipt) this.#tell(['keep', this.#name, receipt]);
  }

  /** Has the leases returned to the broker, unless `keep` or `drop` follows within two seconds. */
  park(receipts: string[]): void {
    if (receipts.length === 0) return;
    const flags = new Uint8Array(new SharedArrayBuffer(receipts.length));
    receipts.forEach((receipt, index) => this.#parked.set(receipt, [flags, index]));
    this.#tell(['park', this.#name, receipts.join(), flags]);
  }

  drop(receipts: string[]): void {
    const others = receipts.filter((receipt) => {
      const parked = this.#parked.get(receipt);
      if (parked) Atomics.store(...parked, 2);
      return !this.#parked.delete(receipt);
    });
    if (others.length > 0) this.#tell(['drop', this.#name, others.join()]);
  }

  async close(): Promise<void> {
    this.#tell(['close', this.#name, '']);
    users.delete(this);
    if (!thread || users.size > 0) return;
    const ending = thread.terminate();
    thread = undefined;
    await ending;
  }

  #tell(message: KeeperMessage): void {
    if (!this.#source.plain) thread?.postMessage(message);
  }
}
