// Followers resume or are told, and keep copies of retained values.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { after, before, test } from 'node:test';
import { Client, Queue, Topic } from 'blipmq';
import { Broker } from './support.js';

const broker = new Broker();
let client;

before(async () => {
  await broker.start();
  client = new Client({ address: broker.address, apiKey: 'secret' });
});

after(() => broker.close());

/** Runs a test with topics of its own, whose followers connect through a proxy. */
function followTest(title, body) {
  const prefix = title.replace(/\W+/g, '-');
  test(title, { timeout: 60_000 }, async (context) => {
    const links = [];
    const proxy = createServer((near) => {
      const far = connect(Number(broker.port), '127.0.0.1');
      for (const socket of [near, far]) links.push(socket.on('error', () => {}));
      near.pipe(far).pipe(near);
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    context.after(() => proxy.close());
    const address = `127.0.0.1:${proxy.address().port}`;
    await body({
      prefix,
      publish: (name, ...more) => new Topic(`${prefix}/${name}`, { client }).publish(...more),
      near: (name) => new Topic(`${prefix}/${name}`, { client }),
      purge: (name) => client.request('POST', `/topics/${prefix}%2F${name}/purge`),
      // A follower reconnects only when it is asked for a message.
      cut: () => links.splice(0).forEach((socket) => socket.destroy()),
      follow(...options) {
        const messages = new Topic(`${prefix}/+`, { address, apiKey: 'secret' }).follow(...options);
        context.after(() => messages.return());
        return async () => (await messages.next()).value;
      },
    });
  });
}

followTest('a pattern resumes after a cut without a gap', async ({ publish, follow, cut }) => {
  await publish('a', 0);
  const next = follow('earliest', { onGap: (gap) => assert.fail(String(gap)) });
  assert.equal((await next()).data, 0);
  cut();
  for (const number of [1, 2, 3, 4]) await publish('ab'[number % 2], number);
  for (const number of [1, 2, 3, 4]) assert.equal((await next()).data, number);
});

followTest('a gap is a warning by default', async ({ publish, follow, cut, purge }) => {
  await publish('a', 'seen');
  const next = follow('earliest');
  await next();
  cut();
  await publish('a', 'lost');
  await purge('a');
  await publish('a', 'next');
  const warned = once(process, 'warning');
  assert.equal((await next()).data, 'next');
  assert.match((await warned)[0].message, /messages were missed/);
});

followTest('a value that was cleared during a gap arrives as an empty message', async ({ publish, follow, cut, purge }) => {
  const gaps = [];
  await publish('a', 1, { retain: true });
  await publish('b', 2, { retain: true });
  const next = follow('latest', { retained: true, onGap: (gap) => gaps.push(gap.certain) });
  const read = () => next().then(({ topic, payload, retained }) => `${topic.at(-1)}=${payload} ${retained}`);
  assert.deepEqual([await read(), await read()], ['a=1 true', 'b=2 true']);
  await publish('c', 3, { retain: true });
  assert.equal(await read(), 'c=3 false');
  cut();
  for (const name of 'ac') {
    await publish(name, Buffer.alloc(0), { retain: true });
    await purge(name);
  }
  assert.deepEqual([await read(), await read(), await read()], ['b=2 true', 'a= true', 'c= true']);
  assert.deepEqual(gaps, [true]);
});

followTest('a group on a pattern can work in publication order', async ({ prefix, publish }) => {
  const numbers = [...Array(30).keys()];
  for (const number of numbers) await publish('abc'[number % 3], number);
  const done = [];
  let worker;
  await new Promise((resolve) => {
    const queue = new Queue(`${prefix}/+`, { client, publicationOrder: true });
    worker = queue.work((job) => void (done.push(job.data) === numbers.length && resolve()), { signals: false });
  });
  await worker.close();
  assert.deepEqual(done, numbers);
});

followTest('a follower gets what is published before its loop begins, and a string as text', async ({ near, publish }) => {
  const messages = near('+').follow();
  await publish('a', 'early');
  const { data, payload } = (await messages.next()).value;
  await messages.return();
  assert.deepEqual([data, String(payload)], ['early', 'early']);
});

followTest('a follower is told when a value leaves its filter', async ({ publish, follow }) => {
  await publish('a', 1, { retain: true, key: 'eu' });
  const next = follow('latest', { retained: true, filter: "key == 'eu'" });
  assert.equal((await next()).data, 1);
  await publish('a', 2, { retain: true, key: 'us' });
  assert.equal((await next()).payload.length, 0);
});
