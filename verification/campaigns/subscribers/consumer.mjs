// The Node.js consumers of subscribers.py, which describes their output.

import process from 'node:process';

const [folder, kind, pattern, start] = process.argv.slice(2);
const { connect } = await import(`${folder}/dist/index.js`);

const print = (line) => process.stdout.write(`${line}\n`);
const note = ({ topic, text }) => print(`${topic}: ${text}`);
const onGap = (gap) => print(`blipmq: ${gap}`);

print('subscribing');
if (kind === 'node-group') {
  for await (const message of connect().subscribe('run/lines/#', { group: kind, timeout: Infinity })) {
    note(message);
    message.ack();
  }
} else {
  await connect().subscribe(pattern, note, { start, retained: start === 'latest', onGap, timeout: Infinity });
}
