// A Node.js publisher or subscriber of pubsub.py. Times are microseconds of the machine's monotonic clock.

import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const Redis = createRequire(new URL('../../third-party-clients/', import.meta.url))('ioredis');
const { connect } = await import(process.env.BENCH_PACKAGE);
const [topic, role, server, address, qos] = process.argv.slice(2);
const client = server === 'blipmq' ? connect(address) : new Redis(address);
const options = server === 'blipmq' ? [{ qos: Number(qos) }] : [];
const now = () => Number(process.hrtime.bigint() / 1000n);
const delays = [];

function handle(text) {
  if (text === 'end') console.log(JSON.stringify([delays.splice(0), now()]));
  else delays.push(now() - Number(text));
}

function send(texts) {
  if (server === 'redis' && texts.length > 1) return client.pipeline(texts.map((text) => ['publish', topic, text])).exec();
  if (texts.length === 1) return client.publish(topic, texts[0], ...options);
  return Promise.all(texts.map((text) => client.publish(topic, text, ...options)));
}

if (role === 'subscriber') {
  if (server === 'blipmq') await client.subscribe(topic, (message) => handle(message.text));
  else await client.on('message', (_, text) => handle(text)).subscribe(topic);
}
console.log('ready');
for await (const line of createInterface({ input: process.stdin })) {
  const [count, pause, seconds, size] = JSON.parse(line);
  const began = now();
  let sent = 0;
  for (; now() < began + seconds * 1e6; sent += count) {
    await send(Array.from({ length: count }, () => String(now()).padStart(size)));
    if (pause) await sleep(pause * 1000);
  }
  await send(['end']);
  console.log(JSON.stringify([sent, began, now()]));
}
