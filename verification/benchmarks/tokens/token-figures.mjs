// Measures logins with JSON Web Tokens: the rate of HTTP with a token and with a key, the time in which a
// crowd of MQTT clients logs in, and the longest ping of a bystander meanwhile. Requires Linux.
//
//   node verification/benchmarks/tokens/token-figures.mjs [CLIENTS [SECONDS_PER_ROUND]]
import { spawn } from "node:child_process";
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const CLIENTS = Number(process.argv[2] ?? 5000);
const SECONDS = Number(process.argv[3] ?? 0.25);
// Many short rounds, so that a change in the machine's speed affects the key and the token alike.
const ROUNDS = 61;
const WARM_UP_ROUNDS = 40;
const MICROS_PER_TICK = 10_000;
const CONNECTIONS = 32;
const AT_ONCE = 250;
const KEY = "a-key-with-the-same-permissions-as-a-token";
const LAUNCHER = fileURLToPath(new URL("../../../blipmq", import.meta.url));

const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });

/** Returns a token of about 1,200 characters, as Keycloak's are. */
function token(sub) {
  const claims = { iss: "shop", aud: "blipmq", sub, exp: 9_999_999_999, more: "x".repeat(520) };
  const signed = [{ alg: "RS256", kid: "1" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
}

/** Starts a broker without a journal, so that no sync hides the cost of a login. */
function startBroker(folder) {
  const keys = join(folder, "keys.json");
  writeFileSync(keys, JSON.stringify({ keys: [{ ...publicKey.export({ format: "jwk" }), kid: "1" }] }));
  const env = {
    ...process.env,
    BLIPMQ_WAL_ENABLED: "false",
    BLIPMQ_METRICS_ENABLED: "false",
    BLIPMQ_SERVER_MAX_CONNECTIONS: String(3 * CLIENTS + 100),
    BLIPMQ_AUTH_KEYS: `name=bench;key=${KEY};publish=bench`,
    BLIPMQ_AUTH_JWT: `issuer=shop;audience=blipmq;jwks_file=${keys};publish=bench`,
  };
  return spawn(LAUNCHER, ["start", "--port", "0"], { cwd: folder, env, stdio: ["ignore", "pipe", "inherit"] });
}

function portOf(broker) {
  return new Promise((resolve, reject) => {
    broker.on("exit", () => reject(new Error("the broker has ended")));
    createInterface(broker.stdout).on("line", (line) => {
      const started = /event=started .*listen=\S+:(\d+)/.exec(line);
      if (started) resolve(Number(started[1]));
    });
  });
}

async function ask(socket, bytes) {
  socket.write(bytes);
  return (await once(socket, "data"))[0];
}

/** Returns the publishes in one round of connections that each send one request at a time. */
async function publishes(port, credential) {
  const request = Buffer.from(
    `POST /api/v1/topics/bench/messages HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${credential}\r\n` +
      "Content-Length: 5\r\n\r\nhello",
  );
  const end = performance.now() + SECONDS * 1000;
  let count = 0;
  const send = async () => {
    const socket = connect({ port, host: "127.0.0.1", noDelay: true });
    socket.write(request);
    socket.on("data", (answer) => {
      if (answer.toString("latin1", 0, 12) !== "HTTP/1.1 200") socket.destroy(new Error(String(answer)));
      else if (performance.now() >= end) socket.destroy();
      else {
        count++;
        socket.write(request);
      }
    });
    await once(socket, "close");
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, send));
  return count;
}

function processorMicros(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, "latin1").split(") ").at(-1).split(" ");
  return (Number(fields[11]) + Number(fields[12])) * MICROS_PER_TICK;
}

/** Compares HTTP with a key and with a token, which take turns at going first. */
async function compare(port, pid, jwt) {
  const withKey = { name: "a key", credential: KEY, counts: [], micros: 0, ownMicros: 0 };
  const withToken = { name: "a token", credential: jwt, counts: [], micros: 0, ownMicros: 0 };
  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
    for (const side of round % 2 ? [withKey, withToken] : [withToken, withKey]) {
      const [before, ownBefore] = [pid, "self"].map(processorMicros);
      const count = await publishes(port, side.credential);
      if (round >= 0) {
        side.counts.push(count);
        side.micros += processorMicros(pid) - before;
        side.ownMicros += processorMicros("self") - ownBefore;
      }
    }
  }
  for (const { name, counts, micros, ownMicros } of [withKey, withToken]) {
    const total = counts.reduce((sum, count) => sum + count);
    console.log(
      `HTTP with ${name}: ${(total / ROUNDS / SECONDS).toFixed(0)} publishes a second; processor time for each: ` +
        `${(micros / total).toFixed(1)} µs in the broker, ${(ownMicros / total).toFixed(1)} µs in this program`,
    );
  }
  const ratios = withToken.counts.map((count, round) => count / withKey.counts[round]).sort((a, b) => a - b);
  const [low, median, high] = [1, 2, 3].map((quarter) => ratios[(quarter * ROUNDS) >> 2].toFixed(2));
  console.log(`token ÷ key, median: ${median} (quartiles ${low} and ${high})`);
}

async function mqtt(port, id, password) {
  const field = (text) => Buffer.concat([Buffer.from([text.length >> 8, text.length & 255]), Buffer.from(text)]);
  const body = Buffer.concat([field("MQTT"), Buffer.from([4, 0xc2, 0, 0]), field(id), field("u"), field(password)]);
  const length = body.length < 128 ? [body.length] : [(body.length & 127) | 128, body.length >> 7];
  const socket = connect({ port, host: "127.0.0.1", noDelay: true });
  const connack = await ask(socket, Buffer.concat([Buffer.from([0x10, ...length]), body]));
  if (connack[3] !== 0) throw new Error(`${id} got CONNACK ${connack[3]}`);
  return socket;
}

/** Logs in one client for each password, while a bystander pings. */
async function crowd(port, name, passwords) {
  const bystander = await mqtt(port, "bystander", KEY);
  const sockets = [];
  let longest = 0;
  const ping = async () => {
    while (sockets.length < passwords.length) {
      const sent = performance.now();
      await ask(bystander, Buffer.from([0xc0, 0]));
      longest = Math.max(longest, performance.now() - sent);
      await sleep(2);
    }
  };
  const queue = passwords.entries();
  const logIn = async () => {
    for (const [number, password] of queue) sockets.push(await mqtt(port, `${name}-${number}`, password));
  };
  const begun = performance.now();
  await Promise.all([ping(), ...Array.from({ length: AT_ONCE }, logIn)]);
  const seconds = (performance.now() - begun) / 1000;
  console.log(
    `${passwords.length} logins with ${name}: ${seconds.toFixed(2)} s, longest ping ${longest.toFixed(0)} ms`,
  );
  for (const socket of [bystander, ...sockets]) socket.destroy();
}

const tokens = Array.from({ length: CLIENTS }, (_, number) => token(`device-${number}`));
const folder = mkdtempSync(join(tmpdir(), "blipmq-tokens-"));
const broker = startBroker(folder);
const ended = once(broker, "exit");
try {
  const port = await portOf(broker);
  await crowd(port, "a key", Array(CLIENTS).fill(KEY));
  await crowd(port, "a token each", tokens);
  await compare(port, broker.pid, tokens[0]);
} finally {
  broker.kill();
  await ended;
  rmSync(folder, { recursive: true });
}
