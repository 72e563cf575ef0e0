// A message tells when it was created, and where it is stored.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Client, connect, Job, Queue, Reject, Topic } from 'blipmq';
import { EventReader } from '../dist/events.js';
import { Message } from '../dist/payload.js';
import { Broker } from './support.js';

const server = new Broker();
const apiKey = 'secret';
const timeout = 60_000;
const isRecent = (time) => time instanceof Date && Math.abs(Date.now() - time) < 600_000;

before(() => server.start());
after(() => server.close());

test('a message of a pattern topic has its own name', { timeout }, async (context) => {
  await new Client({ address: server.address, apiKey }).request('PUT', '/topics/names%2F%23', {});
  const broker = connect(server.address, { apiKey });
  context.after(() => broker.close());
  for (const name of ['names/1', 'names/2']) await broker.publish(name, name);
  for (const group of [undefined, 'g']) {
    for (const [read, name] of Object.entries({ 'names/#': 'names/1', 'names/2': 'names/2' })) {
      const message = await (await broker.subscribe(read, { group, start: 'earliest' })).receive();
      assert.deepEqual([message.topic, message.data], [name, name]);
      message.ack();
    }
  }
});

test('every reader gets the same time, partition and offset', { timeout }, async (context) => {
  const client = new Client({ address: server.address, apiKey });
  await client.request('PUT', '/topics/places', { partitions: 4 });
  const queue = new Queue('places', { client });
  await queue.enqueue(0, { key: 'b' });
  const second = await queue.enqueue(1, { key: 'b' });
  const partition = Number.parseInt(second.id);
  assert(partition > 0);

  const seen = {};
  const handle = (job) => {
    seen.worker = job;
    if (job.data === 1) throw new Reject('no');
  };
  const worker = queue.work(handle, { signals: false, onError() {} });
  context.after(() => worker.close());
  await assert.rejects(second.wait(), /is dead/);
  [seen.deadLetter] = (await queue.deadLetters()).letters;
  const broker = connect(server.address, { apiKey });
  context.after(() => broker.close());
  for (const group of [undefined, 'g']) {
    const consumer = await broker.subscribe('places', { group, start: 'earliest' });
    (await consumer.receive()).ack();
    seen[`group ${group}`] = await consumer.receive();
  }
  for await (seen.follower of new Topic('places', { client }).follow('earliest')) {
    if (seen.follower.data === 1) break;
  }

  assert(isRecent(seen.worker.created));
  for (const [reader, each] of Object.entries(seen)) {
    assert.deepEqual([reader, each.created, each.partition, each.offset], [reader, seen.worker.created, partition, 1]);
  }
});

test('the time is that of the message', () => {
  assert.equal(new Message({ created: '2023-11-14T22:13:20.120Z' }).created.getTime(), 1_700_000_000_120);
});

test('a value that was cleared during a gap has no offset', () => {
  const stream = 'data: {"topic":"flag","retained":true,"payload":"on"}\n\nevent: syncing\ndata: {}\n\nevent: synced\ndata: {}\n\n';
  const cleared = new Message([...new EventReader({ retained: true }).parse(stream)].at(-2));
  assert.deepEqual([cleared.topic, isRecent(cleared.created), cleared.partition, cleared.offset], ['flag', true, 0, -1]);
});

test('a job for a unit test is the first of its topic', () => {
  const job = Job.of(1);
  assert.deepEqual([isRecent(job.created), job.partition, job.offset], [true, 0, 0]);
});
