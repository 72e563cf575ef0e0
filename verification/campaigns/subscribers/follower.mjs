// The Node.js subscriber of subscribers.py, which describes its output.

import process from 'node:process';
import { Topic } from '../../../clients/node/dist/index.js';

const print = (line) => process.stdout.write(`${line}\n`);
const onGap = (gap) => print(`blipmq: ${gap}`);

for await (const { topic, payload } of new Topic(process.argv[2]).follow('latest', { retained: true, onGap })) {
  print(`${topic}: ${payload}`);
}
