// The Node.js side of many_topics.py. Prints each load's rate in each round.

import { connect } from '../../../clients/node/dist/index.js';

const [address, rounds, seconds] = process.argv.slice(2);
const broker = connect(address);
const body = 'x'.repeat(256);
const burst = (topicOf) => Promise.all(Array.from({ length: 500 }, (_, user) => broker.publish(topicOf(user), body)));
await broker.subscribe('ask', (question) => broker.reply(question, body), { group: 'g' });
let orders = 0;
const loads = [
  () => burst(() => 'all'),
  () => burst((user) => `users/${user}`),
  () => burst(() => `orders/${orders++}`),
  () => burst(() => `orders/${String(orders++).padStart(193, '0')}`),
  async () => [await broker.request('ask', body)],
];
const rates = loads.map(() => []);
for (let round = 0; round < Number(rounds); round++) {
  for (const [index, load] of loads.entries()) {
    const began = performance.now();
    let count = 0;
    while (performance.now() - began < 1000 * Number(seconds)) count += (await load()).length;
    rates[index].push((1000 * count) / (performance.now() - began));
  }
}
await broker.close();
console.log(JSON.stringify(rates));
