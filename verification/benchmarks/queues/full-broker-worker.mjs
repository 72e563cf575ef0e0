// The Node.js worker of full_broker.py: node full-broker-worker.mjs ADDRESS RESULT_CHARACTERS

import { Queue } from '../../../clients/node/dist/index.js';

new Queue('jobs', { address: process.argv[2] }).work(async (job) => {
  const [number] = job.payload.toString().split(' ');
  console.log('ran', number);
  return number.padEnd(Number(process.argv[3]));
});
