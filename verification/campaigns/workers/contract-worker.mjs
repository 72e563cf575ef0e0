// The Node.js worker of the contract. handlers.py describes the jobs.

import { execSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue } from '../../../clients/node/dist/index.js';

const { QUEUE, CONCURRENCY, TIMEOUT, ON_STUCK, CERTIFICATE, KEY_FILE } = process.env;

class Unprintable extends Error {
  get message() {
    throw new Error('no text');
  }
}

/** @param {{ data: string }} job */
async function perform({ data: job }) {
  const action = existsSync(`${job}.ran`) ? 'ok' : job.split('-')[0];
  writeFileSync(`${job}.ran`, '');
  appendFileSync('notes', `start ${job}\n`);
  if (action === 'fail') throw new Error('on purpose');
  if (action === 'odd') throw new Unprintable();
  if (action === 'crash') process.exit(9);
  if (action === 'block' || action === 'fork') execSync(`until [ -e ${job}.go ]; do sleep 0.1; done`);
  while (action === 'hold' && !existsSync(`${job}.go`)) await sleep(50);
  appendFileSync('notes', `end ${job}\n`);
  return { big: 'x'.repeat(2_000_000), unfit: 1n }[action] ?? job;
}

const cert = CERTIFICATE && readFileSync(CERTIFICATE);
const queue = new Queue(QUEUE, { tls: cert ? { ca: cert, cert, key: readFileSync(KEY_FILE) } : false });
queue.work(perform, { concurrency: Number(CONCURRENCY), timeout: 1000 * TIMEOUT, onStuck: ON_STUCK || undefined });
