// Publishes rising numbers, and prints each confirmed one. Any error but a lost connection ends it.
//
//   node restart-clients.js <port> socket.io|mqtt.js
import { createAdapter } from "@socket.io/redis-adapter";
import { Redis } from "ioredis";
import mqtt from "mqtt";
import { setTimeout } from "node:timers/promises";
import { Server } from "socket.io";

const host = "127.0.0.1";
const port = Number(process.argv[2]);
const name = process.argv[3];

/** @param {Error} error */
function allowLostConnection(error) {
  if (!/ECONNREFUSED|ECONNRESET|EPIPE/.test(error.message)) {
    throw error;
  }
}

function socketIo() {
  // By default, ioredis gives up after ten seconds, which a busy machine may need for a restart.
  const [publisher, subscriber] = [0, 1].map(() =>
    new Redis(port, host, { maxRetriesPerRequest: null }).on("error", allowLostConnection),
  );
  const server = new Server({ adapter: createAdapter(publisher, subscriber) });
  return (/** @type {string} */ value) => {
    // The adapter leaves a failure of this PUBLISH unhandled.
    server.emit("number", value);
    return publisher.rpush(name, value);
  };
}

function mqttJs() {
  const client = mqtt.connect({ host, port, protocolVersion: 5 }).on("error", allowLostConnection);
  return (/** @type {string} */ value) => client.publishAsync(name, value, { qos: 1 });
}

const publish = name === "socket.io" ? socketIo() : mqttJs();
for (let number = 0; ; number++) {
  await publish(String(number));
  process.stdout.write(`${number}\n`);
  await setTimeout(2);
}
