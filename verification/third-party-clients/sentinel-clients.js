// Pushes rising numbers through Sentinel, and prints each confirmed one.
//
//   node sentinel-clients.js ioredis|node-redis <port>...
import { Redis } from "ioredis";
import { setTimeout } from "node:timers/promises";
import { createSentinel } from "redis";

const library = String(process.argv[2]);
const nodes = process.argv.slice(3).map((port) => ({ host: "127.0.0.1", port: Number(port) }));

/** @param {unknown} error */
function report(error) {
  process.stdout.write(`failed: ${String(error)}\n`);
}

/** @returns {Promise<(value: string) => Promise<unknown>>} */
async function connect() {
  if (library === "ioredis") {
    const client = new Redis({
      sentinels: nodes,
      name: "queue",
      failoverDetector: true,
      sentinelCommandTimeout: 2000,
    });
    client.on("error", report);
    return (value) => client.rpush(library, value);
  }
  // It listens to one Sentinel only, and needs these options to notice that this one hangs.
  const options = { pingInterval: 1000, socket: { socketTimeout: 4000 } };
  const client = createSentinel({
    name: "queue",
    sentinelRootNodes: nodes,
    sentinelClientOptions: options,
    nodeClientOptions: options,
  });
  client.on("error", report);
  await client.connect();
  return (value) => client.rPush(library, value);
}

const push = await connect();
for (let number = 0; ; number++) {
  await push(String(number)).then(() => process.stdout.write(`${number}\n`), report);
  await setTimeout(100);
}
