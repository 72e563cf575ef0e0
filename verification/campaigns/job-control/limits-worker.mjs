// The Node.js worker of limits.py: node limits-worker.mjs ADDRESSES SERVICE_PORT NAME

import { once } from 'node:events';
import { connect } from 'node:net';
import { Queue } from '../../../clients/node/dist/index.js';

const [addresses, port, name] = process.argv.slice(2);

new Queue('calls', { address: addresses.split(',') }).work(
  async (job) => {
    const service = connect(Number(port), '127.0.0.1');
    service.write(`${name} ${job.data}\n`);
    await once(service.resume(), 'end');
  },
  { concurrency: 2 },
);
