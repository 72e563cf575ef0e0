// A worker that the tests run as a process.

import { once } from 'node:events';
import { Queue } from 'blipmq';

const worker = new Queue(process.env.QUEUE).work(
  async (job) => {
    console.log('started', job.data);
    if (job.data === 'held') await once(process.stdin, 'data');
    return job.data;
  },
  { concurrency: Number(process.env.CONCURRENCY ?? 1) },
);
process.once('SIGTERM', () => console.log('stopping'));
await worker.closed;
process.stdin.destroy();
