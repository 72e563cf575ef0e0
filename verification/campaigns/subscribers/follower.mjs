// The Node.js subscriber of subscribers.py, which describes its output.

import process from 'node:process';

const [folder, pattern, start] = process.argv.slice(2);
const { Topic } = await import(`${folder}/dist/index.js`);

const print = (line) => process.stdout.write(`${line}\n`);
const onGap = (gap) => print(`blipmq: ${gap}`);

for await (const { topic, payload } of new Topic(pattern).follow(start, { retained: start === 'latest', onGap })) {
  print(`${topic}: ${payload}`);
}
