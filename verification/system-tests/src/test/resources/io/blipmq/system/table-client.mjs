// The Node.js client of ClientTable, which describes its steps.

import assert from 'node:assert/strict';

const [module, name, address, ...responders] = process.argv.slice(2);
const broker = (await import(module)).connect(address);
const values = { json: { name: 'Zoë' }, bytes: Buffer.from([255, 0, 10]) };

function show({ topic, data, text, payload, key = '-', headers }) {
  assert.deepEqual(data, values[topic.split('/')[2]] ?? text);
  console.log('got', topic, payload.toString('hex'), key, headers.Kind ?? '-');
}

const steps = await broker.subscribe('step');
await broker.subscribe(`ask/${name}`, (request) => broker.reply(request, `${name}: ${request.text}`));
await broker.publish(`table/${name}/value`, 'né', { retain: true });
console.log('ready');
await steps.receive();
await (await broker.subscribe('table/#', show, { retained: true })).awaitRetained();
await steps.receive();
await broker.publish(`table/${name}/text`, 'café "☕"\n😀', { key: 'eu', headers: { Kind: 'order' } });
await broker.publish(`table/${name}/bytes`, values.bytes);
await broker.publish(`table/${name}/json`, values.json);
await steps.receive();
for (const other of responders) console.log('answer', (await broker.request(`ask/${other}`, name, 60_000)).text);
