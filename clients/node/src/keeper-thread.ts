// The keeper's own thread. It runs the text of one function, which must use nothing outside itself.
// After a change, run `npm run keeper`, which writes that text to keeper-source.ts.

import type * as Fs from 'node:fs';
import type * as Http from 'node:http';
import type * as Https from 'node:https';
import type * as Threads from 'node:worker_threads';
import type { Connection } from './client.js';

interface Settings extends Connection {
  paths: { topic: string; group: string };
  pattern: string;
  limit: number;
}

/** Receipts are joined by commas, because one string is copied faster than many. */
export type KeeperMessage =
  | [verb: 'group', name: string, settings: Settings]
  | [verb: 'key', name: string, key: string]
  | [verb: 'keep' | 'park' | 'drop' | 'close', name: string, receipts: string, started?: Uint8Array];

interface Group extends Settings {
  /** For each lease: since when it is held and, if it is parked, where its start and end are flagged. */
  leases: Map<string, { since: number; started: Uint8Array | undefined; index: number }>;
  leader?: string | undefined;
  /** The accepted token stays in use while the newest one is refused. */
  acceptedKey?: string;
  refusedKey?: string;
  interval: number;
  settingsRead: number;
  extended: number;
  nextAttempt: number;
  /** How many more rounds must fail before a warning. Infinite once one has succeeded. */
  patience: number;
  /** Whether a failure of its check has been reported. */
  hasFailed?: boolean;
}

interface Modules {
  'node:fs': typeof Fs;
  'node:http': typeof Http;
  'node:https': typeof Https;
  'node:worker_threads': typeof Threads;
}

/** Loads HTTP only once a lease needs a request, because that would slow down the worker's first jobs. */
export function keepLeases(load: <Name extends keyof Modules>(name: Name) => Modules[Name]): void {
  const TICK_MILLIS = 100;
  // A worker starts a parked job within a second, or never.
  const PARKED_MILLIS = 2_000;
  // A worker that is not blocked has reported a timeout by then.
  const TIMEOUT_GRACE_MILLIS = 2_000;
  const ANSWER_MILLIS = 5_000;
  const SETTINGS_MILLIS = 30_000;
  const MAX_INTERVAL_MILLIS = 10_000;
  const MAX_RECEIPTS = 1_000;
  const DROPPED = 2;
  const groups = new Map<string, Group>();
  let timer: NodeJS.Timeout | undefined;

  /** The console would wait for the blocked thread. */
  function report(text: string): void {
    load('node:fs').write(2, `blipmq: lease keeper: ${text}\n`, () => {});
  }

  /** The worker cannot pass on a token while it is blocked, so the keeper reads a file itself. */
  function keyOf(group: Group): string {
    try {
      const text = group.tokenFile && load('node:fs').readFileSync(group.tokenFile, 'latin1');
      group.key = text?.replace(/[^!-~]/g, '') || group.key;
    } catch {
      // The last token may still be valid.
    }
    return group.key === group.refusedKey ? (group.acceptedKey ?? group.key) : group.key;
  }

  function request(group: Group, target: string, body?: object): Promise<string> {
    const node = new URL(group.leader ?? group.nodes[0] ?? '');
    const path = `${node.pathname.replace(/\/$/, '')}/api/v1${target}`;
    const method = body ? 'POST' : 'GET';
    const key = keyOf(group);
    const login = key ? { authorization: Buffer.from(`Bearer ${key}`).toString('latin1') } : {};
    // Like the worker, it avoids the global agent, which can lead to a proxy.
    const options = { ...group.tls, agent: false, method, path, headers: login, timeout: ANSWER_MILLIS };
    return new Promise((resolve, reject) => {
      const fail = (error: Error, location?: string) => {
        group.leader = location ? URL.parse(location, node.href)?.href : undefined;
        // A redirect never leads from TLS to plain HTTP.
        group.leader = group.leader?.replace(/^http:/, node.protocol).split('/api/v1')[0];
        group.nodes.push(...group.nodes.splice(0, 1));
        reject(error);
      };
      const sent = load(node.protocol === 'https:' ? 'node:https' : 'node:http').request(node, options, (response) => {
        const { statusCode, headers } = response;
        if (statusCode === 200) group.acceptedKey = key;
        if (statusCode === 401) group.refusedKey = key;
        let text = '';
        response.on('data', (chunk) => (text += chunk)).on('error', fail);
        response.on('end', () =>
          statusCode === 200 ? resolve(text) : fail(new Error(`HTTP status ${statusCode}`), statusCode === 307 ? headers.location : undefined),
        );
      });
      sent.on('timeout', () => sent.destroy(new Error('timed out'))).on('error', fail);
      sent.end(body && Buffer.from(JSON.stringify(body)));
    });
  }

  async function send(group: Group, oldest: number, unstarted: string[]): Promise<void> {
    const now = performance.now();
    if (unstarted.length > 0) await request(group, `${group.paths.topic}/nack`, { receipts: unstarted, release: true });
    for (const receipt of unstarted) group.leases.delete(receipt);
    if (now - group.settingsRead >= SETTINGS_MILLIS) {
      const settings = JSON.parse(await request(group, group.paths.group)) as { ack_deadline_ms: number };
      group.interval = Math.min(MAX_INTERVAL_MILLIS, settings.ack_deadline_ms / 3) || group.interval;
      group.settingsRead = now;
    }
    if (now - Math.max(oldest, group.extended) < group.interval) return;
    const receipts = [...group.leases.keys()];
    while (receipts.length > 0) {
      JSON.parse(await request(group, `${group.paths.topic}/extend`, { receipts: receipts.splice(0, MAX_RECEIPTS) }));
    }
    group.extended = now;
  }

  function check(group: Group): void {
    const now = performance.now();
    const unstarted: string[] = [];
    let oldest = now;
    for (const [receipt, lease] of group.leases) {
      const flag = lease.started && Atomics.load(lease.started, lease.index);
      if (flag === DROPPED) {
        group.leases.delete(receipt);
        continue;
      }
      oldest = Math.min(oldest, lease.since);
      if (flag === 0) {
        if (now - lease.since > PARKED_MILLIS) unstarted.push(receipt);
      } else if (now - lease.since > group.limit + TIMEOUT_GRACE_MILLIS) {
        group.leases.delete(receipt);
        report(`a job in ${group.pattern} is not settled after its timeout of ${group.limit} ms`);
      }
    }
    if (now - oldest < TICK_MILLIS || now < group.nextAttempt) return;
    group.nextAttempt = Infinity;
    send(group, oldest, unstarted).then(
      () => Object.assign(group, { nextAttempt: 0, patience: Infinity }),
      ({ message }: Error) => {
        group.nextAttempt = performance.now() + 2 * TICK_MILLIS;
        // The worker reports outages. Only a keeper that has never got through needs attention.
        if (--group.patience !== 0) return;
        report(`cannot reach the broker, so a job in ${group.pattern} that blocks the event loop may run twice: ${message}`);
      },
    );
  }

  function tick(): void {
    const busy = [...groups.values()].filter((group) => group.leases.size > 0);
    for (const group of busy) {
      try {
        check(group);
      } catch (error) {
        // An uncaught error would end the thread for all groups.
        if (!group.hasFailed) report(`cannot check the leases of ${group.pattern}, and keeps trying: ${String(error)}`);
        group.hasFailed = true;
      }
    }
    timer = busy.length > 0 ? setTimeout(tick, TICK_MILLIS) : undefined;
  }

  load('node:worker_threads').parentPort?.on('message', ([verb, name, argument, started]: KeeperMessage) => {
    if (verb === 'group') {
      const times = { interval: MAX_INTERVAL_MILLIS, settingsRead: -Infinity, extended: 0, nextAttempt: 0 };
      groups.set(name, { ...argument, ...times, patience: 2 * argument.nodes.length + 1, leases: new Map() });
      return;
    }
    if (verb === 'key') return void Object.assign(groups.get(name) ?? {}, { key: argument });
    if (verb === 'close') groups.delete(name);
    const leases = groups.get(name)?.leases;
    const since = performance.now();
    for (const [index, receipt] of argument.split(',').entries()) {
      if (verb === 'drop') leases?.delete(receipt);
      else leases?.set(receipt, { since, started, index });
    }
    timer ??= setTimeout(tick, TICK_MILLIS);
  });
}
