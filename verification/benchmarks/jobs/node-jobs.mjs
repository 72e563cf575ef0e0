// Prints how many empty jobs a second one worker takes from a backlog.
//
//   node node-jobs.mjs blipmq|bullmq PORT COUNT CONCURRENCY

import { randomUUID } from 'node:crypto';
import * as blipmq from 'blipmq';

const kind = process.argv[2];
const [port, count, concurrency] = process.argv.slice(3).map(Number);
const name = randomUUID();
const connection = { host: '127.0.0.1', port };

/** @returns {Promise<(handler: () => Promise<void>) => { close(): Promise<void> }>} starts a worker */
async function fill() {
  if (kind === 'blipmq') {
    const queue = new blipmq.Queue(name, { address: `127.0.0.1:${port}` });
    await Promise.all(Array.from({ length: count }, () => queue.enqueue({})));
    return (handler) => queue.work(handler, { concurrency });
  }
  const bullmq = await import('bullmq');
  const queue = new bullmq.Queue(name, { connection });
  await queue.addBulk(Array.from({ length: count }, () => ({ name: 'job', data: {}, opts: { removeOnComplete: true } })));
  await queue.close();
  return (handler) => new bullmq.Worker(name, handler, { connection, concurrency });
}

const start = await fill();
let done = 0;
let began = 0;
const worker = start(async () => {
  began ||= performance.now();
  if (++done < count) return;
  console.log(Math.round((1000 * count) / (performance.now() - began)));
  void worker.close();
});
