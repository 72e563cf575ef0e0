// A publisher of bursts.py. It publishes numbers to many topics until SIGTERM, and prints how many are confirmed.

import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../../clients/node/dist/index.js';

const broker = connect({ timeout: 100_000 });
const topics = Number(process.argv[2]);
const stop = new AbortController();
process.on('SIGTERM', () => stop.abort());
for (let sent = 0; !stop.signal.aborted; ) {
  const calls = [];
  for (let wave = 0; wave < 4; wave++) {
    for (let left = topics; left > 0; left--) calls.push(broker.publish(`node/${sent % topics}`, sent++));
    await sleep(5);
  }
  await Promise.all(calls);
  console.log(sent);
}
