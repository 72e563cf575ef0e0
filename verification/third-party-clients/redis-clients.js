// Uses lists and channels with ioredis, node-redis and Socket.IO's adapter, and prints "ok".
//
//   node redis-clients.js <port> ioredis|node-redis|socket.io
import { createAdapter } from "@socket.io/redis-adapter";
import { Redis } from "ioredis";
import assert from "node:assert/strict";
import { once } from "node:events";
import { createClient } from "redis";
import { Server } from "socket.io";

const host = "127.0.0.1";
const port = Number(process.argv[2]);

async function ioredis() {
  const redis = new Redis({ sentinels: [{ host, port }], name: "mymaster" });
  const worker = new Redis(port, host);
  const job = worker.brpoplpush("io:jobs", "io:working", 0);
  const replies = await redis.multi().lpush("io:jobs", "ä").lpush("io:jobs", "b").exec();
  assert.deepEqual(replies?.[0], [null, 1]);
  assert.equal(await job, "ä");
  assert.equal(await worker.lrem("io:working", 1, "ä"), 1);
  assert.equal(await redis.rpop("io:jobs"), "b");

  await worker.psubscribe("io.*");
  const message = once(worker, "pmessage");
  assert.equal(await redis.publish("io.news", "hello"), 1);
  assert.deepEqual(await message, ["io.*", "io.news", "hello"]);
}

async function nodeRedis() {
  const redis = await createClient({ socket: { host, port }, RESP: 3, database: 2 }).connect();
  assert.equal(await redis.rPush("jobs", ["a", "b"]), 2);
  assert.deepEqual(await redis.blPop("jobs", 0), { key: "jobs", element: "a" });
  assert.deepEqual(await redis.lRange("jobs", 0, -1), ["b"]);

  const message = await new Promise((resolve, reject) => {
    redis
      .subscribe("news", resolve)
      .then(() => redis.publish("news", "hello"))
      .catch(reject);
  });
  assert.equal(message, "hello");
}

async function socketIo() {
  const [first, second] = await Promise.all(
    [0, 1].map(async () => {
      const [publisher, subscriber] = [new Redis(port, host), new Redis(port, host)];
      const adapter = createAdapter(publisher, subscriber, { requestsTimeout: 60_000 });
      const server = new Server({ adapter });
      // Answered after the adapter's subscriptions.
      await subscriber.ping();
      return server;
    }),
  );
  second.on("question", (text, answer) => answer(text + "!"));
  assert.deepEqual(await first.serverSideEmitWithAck("question", "hello"), ["hello!"]);
}

/** @type {Record<string, () => Promise<void>>} */
const programs = { ioredis, "node-redis": nodeRedis, "socket.io": socketIo };
await programs[process.argv[3]]();
process.stdout.write("ok\n", () => process.exit(0));
