// The Node.js worker. worker.py describes a job.
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { Queue, Reject } from 'blipmq';

/**
 * @param {string} event
 * @param {object} fields
 */
function record(event, fields) {
  const entry = { event, at: Date.now() / 1000, by: process.env.SHOP_PROCESS, ...fields };
  appendFileSync('ledger.jsonl', `${JSON.stringify(entry)}\n`);
}

/** @param {import('blipmq').Job} job */
async function work({ payload }) {
  const [job, needs, millis] = payload.toString().split(' ', 3);
  record('start', { job, size: payload.length });
  await setTimeout(Number(millis));
  if (existsSync(`invalid/${needs}`)) {
    record('end', { job, outcome: 'rejected' });
    throw new Reject(`${job} is invalid`);
  }
  if (existsSync(`down/${needs}`)) {
    record('end', { job, outcome: 'failed' });
    throw new Error(`${job} cannot reach ${needs}`);
  }
  record('end', { job, outcome: 'done' });
  return `receipt for ${job}`;
}

for (const queue of process.env.SHOP_QUEUES.split(' ')) new Queue(queue).work(work, { concurrency: 3 });
appendFileSync(`ready/${process.env.SHOP_PROCESS}`, '');
