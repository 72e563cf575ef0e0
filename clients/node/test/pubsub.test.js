// Publish, subscribe, request and reply through `connect`.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Client, Closed, connect, Queue, Refused, Reject, RetryLater, Timeout, Topic, Unavailable } from 'blipmq';
import { Broker, Program } from './support.js';

const server = new Broker();
const apiKey = 'secret';
const range = (count) => [...Array(count).keys()];

async function take(consumer, count) {
  const values = [];
  while (values.length < count) values.push((await consumer.receive()).data);
  return values;
}

/** Returns the address of a proxy that refuses some connections and loses some answers. */
async function startProxy(context, { refusals = 0, losses = 0 }) {
  const proxy = net.createServer((near) => {
    if (refusals-- > 0) return near.destroy();
    const far = net.connect(Number(server.port), '127.0.0.1');
    for (const socket of [near, far]) socket.on('error', () => {}).unref();
    near.pipe(far).on('data', (data) => (losses-- > 0 ? near.destroy() : near.write(data)));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  context.after(() => proxy.close());
  return `127.0.0.1:${proxy.address().port}`;
}

/** Starts a reverse proxy. Its `rule` can wait, and can return a status to answer with. */
async function startHttpProxy(context, rule = () => {}) {
  const proxy = http.createServer(async (request, response) => {
    const { method, url, headers } = request;
    const body = await readText(request);
    const status = await state.rule({ method, url, body });
    (status ? state.refused : state.passed).push(body);
    if (status) return response.writeHead(status).end('no');
    const far = http.request(`http://${server.address}${url}`, { method, headers, agent: false }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode, answer.headers)).flushHeaders();
    });
    response.on('close', () => far.destroy());
    far.on('error', () => response.destroy()).end(body);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  context.after(() => proxy.close());
  const state = { rule, passed: [], refused: [], address: `127.0.0.1:${proxy.address().port}`, cut: () => proxy.closeAllConnections() };
  return state;
}

/** Returns a promise that its own `open` resolves. */
function gate() {
  let open;
  return Object.assign(new Promise((resolve) => (open = resolve)), { open });
}

const burst = (broker, topic) => Promise.all(range(60).map((n) => broker.publish(`${topic}/${n % 6}`, n, { qos: n % 2 })));

/** Code for a program whose clock moves only with its requests. */
const fiveSecondsPerRequest = `
  import { Socket } from 'node:net';
  let requests = 0;
  const { write } = Socket.prototype;
  Socket.prototype.write = function (data, ...rest) {
    if (/^(GET|POST) /.test(data)) requests++;
    return write.call(this, data, ...rest);
  };
  performance.now = () => 5000 * requests;`;

/** Runs a test with a topic of its own. */
function brokerTest(title, body) {
  const topic = title.replace(/\W+/g, '-');
  test(title, { timeout: 120_000 }, async (context) => {
    const client = new Client({ address: server.address, apiKey });
    const open = (address) => {
      const opened = connect(address, { apiKey });
      context.after(() => opened.close());
      return opened;
    };
    const broker = open(server.address);
    await body({
      topic,
      client,
      broker,
      open,
      proxy: (faults) => startProxy(context, faults),
      httpProxy: (rule) => startHttpProxy(context, rule),
      store: (values, options) => Promise.all(values.map((value) => broker.publish(topic, value, options))),
      group: (settings) => client.request('PUT', `/topics/${topic}/groups/g`, { retry_backoff_ms: 1, ...settings }),
      lag: async () => (await client.request('GET', `/topics/${topic}`)).lag,
      run(code) {
        const env = { ...process.env, BLIPMQ_ADDR: server.address, BLIPMQ_API_KEY: apiKey };
        const head = `import { connect } from 'blipmq'; const broker = await connect(), topic = '${topic}';`;
        const program = new Program(process.execPath, ['--expose-gc', '--input-type=module', '-e', head + code], { env });
        context.after(() => program.kill());
        return program;
      },
    });
  });
}

describe('connect', { concurrency: 4 }, () => {
  before(() => server.start());
  after(() => server.close());

  brokerTest('each kind of value keeps its kind with the headers of another message', async ({ broker, topic }) => {
    const news = await broker.subscribe(topic);
    let headers;
    for (const [data, text] of [['7', '7'], [[1], '[1]'], ['é\u2028', 'é\u2028'], [Buffer.of(255), '\ufffd'], ['', '']]) {
      await broker.publish(topic, data, { headers });
      const message = await news.receive();
      assert.deepEqual([message.data, message.text], [data, text]);
      ({ headers } = message);
    }
    assert.equal(await news.receive(0), undefined);
  });

  brokerTest('without a content type only an object or an array is JSON', async ({ broker, topic, client }) => {
    const news = await broker.subscribe(topic);
    const texts = ['1.10', '12e3456', 'null', 'true', '"quoted"', '[oops', ' [1]', '{"a":1}'];
    await client.request('POST', `/topics/${topic}/messages`, texts.map((payload) => JSON.stringify({ payload })).join('\n'));
    assert.deepEqual(await take(news, 8), [...texts.slice(0, 6), [1], { a: 1 }]);
  });

  brokerTest('a value arrives as it was sent or the publish throws', async ({ broker, topic }) => {
    const news = await broker.subscribe(topic);
    for (const lossy of [NaN, Infinity, new Map([[1, 2]]), new Set([1]), new Error('x'), Promise.resolve(1), new Date(NaN)]) {
      await assert.rejects(broker.publish(topic, { list: [{ price: lossy }] }), /JSON cannot hold .* in "price"/);
    }
    const plain = { none: null, empty: {}, list: [], text: 'null {}' };
    await broker.publish(topic, plain, { headers: { 'blip-dedup-id': 'blip-auto-1', 'content-encoding': 'gzip' } });
    assert.deepEqual(await take(news, 1), [plain]);
  });

  brokerTest('a payload may reach the limit and the error beyond it names the setting', async ({ broker, topic }) => {
    const news = await broker.subscribe(topic);
    await broker.publish(topic, '\0'.repeat(1 << 20));
    assert.equal((await news.receive()).text.length, 1 << 20);
    for (const size of [(1 << 20) + 1, 15 << 20, 17 << 20]) {
      await assert.rejects(broker.publish(topic, Buffer.alloc(size)), /max_message_size_bytes/);
    }
  });

  brokerTest('a lost confirmation causes no duplicate', async ({ broker, topic, open, proxy }) => {
    const news = await broker.subscribe(topic);
    const far = open(await proxy({ losses: 2 }));
    const [first, ...others] = [0, 1, 0].map((qos, index) => far.publish(topic, index, { qos }));
    await assert.rejects(first, Unavailable);
    await Promise.all(others);
    assert.deepEqual(await take(news, 3), [0, 1, 2]);
  });

  brokerTest('subscribe fails for a bad filter or a broker that stays down', async ({ broker, topic, open, proxy }) => {
    const far = open(await proxy({ refusals: Infinity }));
    for (const group of [undefined, 'g']) {
      await assert.rejects(broker.subscribe(topic, { group, filter: 'nonsense' }), Refused);
      await assert.rejects(far.subscribe(topic, { group, timeout: 50 }), Unavailable);
    }
    await assert.rejects(far.request(topic, '', 50), Timeout);
  });

  brokerTest('a late start is a possible gap', async ({ broker, topic, open, proxy }) => {
    const onGap = (gap) => broker.publish(topic, { certain: gap.certain });
    const news = await open(await proxy({ refusals: 1 })).subscribe(topic, { onGap });
    assert.deepEqual(await take(news, 1), [{ certain: false }]);
    for await (const { data } of new Topic(topic, { address: await proxy({ refusals: 1 }), apiKey }).follow('latest', { onGap })) {
      assert.deepEqual(data, { certain: false });
      break;
    }
  });

  brokerTest('a node that is down causes a gap only if it delays the start', async ({ broker, topic, proxy, run }) => {
    await broker.publish(topic, 'value', { retain: true });
    for (const [refusals, stepMillis, gaps] of [[0, 0, 0], [1, 0, 1], [0, 1000, 1]]) {
      const address = `${await proxy({ refusals: Infinity })},${await proxy({ refusals })}`;
      const program = run(`
        import { Topic } from 'blipmq';
        let gaps = 0, now = 0;
        performance.now = () => (now += ${stepMillis});
        await new Topic(topic, { address: '${address}' }).follow('latest', { retained: true, onGap: () => gaps++ }).next();
        console.log(gaps + ' gaps');`);
      assert.equal(Number((await program.expect(/(\d+) gaps/))[1]), gaps);
    }
  });

  brokerTest('a stalled loop holds little and then gets everything', async ({ run, store }) => {
    const program = run(`
      const [stalled, reading] = [await broker.subscribe(topic), await broker.subscribe(topic)];
      const used = () => (gc(), process.memoryUsage().heapUsed), before = used();
      console.log('subscribed');
      for (const consumer of [reading, stalled]) {
        let count = 0;
        for await (const { text } of consumer) if (Number(text) !== count || ++count === 1000) break;
        console.log(count + ' messages, ' + (used() - before) + ' bytes');
      }`);
    await program.expect(/subscribed/);
    await store(range(1000).map((number) => String(number).padEnd(10_000)));
    const [, bytes] = await program.expect(/1000 messages, (\S+)/);
    assert.ok(bytes < 2_000_000, `${bytes} bytes are held`);
    await program.expect(/1000 messages/);
  });

  brokerTest('closing ends loops and requests', async ({ broker, topic }) => {
    const consumers = [await broker.subscribe(`${topic}/quiet`), await broker.subscribe(`${topic}/quiet`, 'g')];
    const loops = consumers.map((consumer) => consumer[Symbol.asyncIterator]().next());
    await Promise.all([assert.rejects(broker.request(topic, ''), Closed), broker.close()]);
    for (const loop of loops) assert.ok((await loop).done);
    await assert.rejects(consumers[0].receive(), Closed);
    await assert.rejects(broker.subscribe(topic), Closed);
  });

  brokerTest('a handler outlasts its errors and can close its broker', async ({ broker, topic, store }) => {
    const errors = [];
    const onError = (error, message) => errors.push([error.message, message.data]);
    const news = await broker.subscribe(topic, ({ data }) => (data ? broker.close() : assert.fail('zero')), { onError });
    await store([0, 1]);
    await news.wait();
    assert.deepEqual(errors, Array(4).fill(['zero', 0]));
  });

  brokerTest('an async handler that closes its consumer gets no more messages', async ({ broker, topic, store }) => {
    const [seen, errors, stored] = [[], [], gate()];
    const news = await broker.subscribe(topic, { onError: (error) => errors.push(error) }, async ({ data }) => {
      seen.push(data);
      await stored;
      await news.close();
    });
    await store([0, 1]).then(stored.open);
    await news.wait();
    assert.deepEqual([seen, errors], [[0], []]);
  });

  brokerTest('a plain function can close its consumer in its first promise', async ({ broker, topic, store }) => {
    const errors = [];
    const finish = async () => {
      await broker.publish(`${topic}/done`, '');
      await news.close();
    };
    const news = await broker.subscribe(topic, { onError: (error) => errors.push(error) }, () => finish());
    await store([0]);
    await news.wait();
    assert.deepEqual(errors, []);
  });

  brokerTest('a task that an earlier call has started closes with the backlog', async ({ broker, topic, store }) => {
    const [seen, isBusy, mayRun] = [[], gate(), gate()];
    const news = await broker.subscribe(topic, async ({ data }) => {
      if (data === 0) void isBusy.then(() => Promise.all([news.close(), mayRun.open()]));
      if (data === 1) await mayRun;
      seen.push(data);
    });
    await store(range(4));
    while (seen.length === 0) await nextTurn();
    isBusy.open();
    await news.wait();
    assert.deepEqual(seen, range(4));
  });

  brokerTest('a handler without a group can nack and reject, and gets fresh data', async ({ broker, topic, store }) => {
    const [calls, errors] = [[], []];
    let last;
    await broker.subscribe(topic, { onError: (error) => errors.push(error) }, (message) => {
      const verdict = message.data.pop();
      calls.push(`${verdict} ${message.attempt}`);
      if (message.attempt < 3) message[verdict]();
      last = message;
    });
    await store([['nack'], ['reject'], ['ack']]);
    await broker.close();
    assert.deepEqual([calls, errors], [['nack 1', 'nack 2', 'nack 3', 'reject 1', 'ack 1'], []]);
    assert.throws(() => last.nack(), /only a group or a running handler/);
  });

  brokerTest('a handler without a group retries in place', async ({ broker, topic, store }) => {
    const calls = [];
    const errors = { forced: [new Error('busy')], later: range(5).map(() => new RetryLater(0)), bad: [new Reject('never')] };
    await broker.subscribe(topic, { onError() {} }, ({ text }) => {
      calls.push(text);
      if (errors[text]?.length) throw errors[text].shift();
    });
    await store(['forced', 'later', 'bad', 'closed']);
    await broker.close();
    assert.deepEqual(calls, ['forced', 'forced', ...Array(6).fill('later'), 'bad', 'closed']);
  });

  brokerTest('closing finishes the backlog of a handler without a group', async ({ broker, topic, store }) => {
    const texts = range(300).map((n) => String(n).padEnd(10_000));
    const mayRun = gate();
    const seen = [[], [], [], []];
    const all = [{}, { retained: true }, { start: 'earliest' }, {}];
    const [plain, retained, replay, discarding] = await Promise.all(
      all.map((options, index) => broker.subscribe(topic, options, ({ text }) => mayRun.then(() => seen[index].push(Number(text))))),
    );
    await store(texts);
    const closed = [plain.close(), retained.close(), replay.close(), discarding.unsubscribe()];
    mayRun.open();
    await Promise.all(closed);
    assert.deepEqual(seen.slice(0, 2), [range(300), range(300)]);
    assert.ok(seen[2].length <= 1 && seen[3].length <= 1);
  });

  brokerTest('closing a broker finishes a chain of handlers but not later messages', async ({ broker, topic }) => {
    const seen = [];
    await broker.subscribe(`${topic}/second`, ({ data }) => seen.push(data));
    await broker.subscribe(`${topic}/first`, ({ data }) => broker.publish(`${topic}/second`, data));
    await broker.subscribe(`${topic}/loop`, () => broker.publish(`${topic}/loop`, 'again'));
    const sent = [broker.publish(`${topic}/loop`, 'once'), ...range(20).map((n) => broker.publish(`${topic}/first`, n))];
    await Promise.all([broker.close(), ...sent]);
    assert.deepEqual(seen, range(20));
  });

  brokerTest('closing in an outage reports a possible gap', async ({ topic, open, httpProxy }) => {
    const [proxy, gaps] = [await httpProxy(), []];
    const news = await open(proxy.address).subscribe(topic, { onGap: (gap) => gaps.push(gap.certain) }, () => {});
    proxy.rule = () => 502;
    await news.close();
    assert.deepEqual(gaps, [false]);
  });

  brokerTest('closing gives up on a handler that makes no progress', async ({ run }) => {
    const program = run(`
      await broker.subscribe(topic, { onError: ({ message }) => console.log(message) }, () => new Promise(() => {}));
      await broker.publish(topic, 'hangs');
      let now = performance.now();
      performance.now = () => (now += 60_000);
      await broker.close();`);
    await program.expect(/makes no progress/);
    assert.equal(await program.exited, 0);
  });

  brokerTest('a message that expires in the buffer is not delivered', async ({ run }) => {
    // Both requests are stored before the replay begins, so they arrive in one batch.
    const program = run(`
      let now = performance.now();
      performance.now = () => now;
      const gaps = [], options = { ttl: 600_000, headers: { 'response-topic': 'replies' } };
      await Promise.all([0, 1].map((n) => broker.publish(topic, n, options)));
      const requests = await broker.subscribe(topic, { start: 'earliest', onGap: (gap) => gaps.push(gap.certain) });
      const got = [(await requests.receive()).data];
      now += 600_000;
      await broker.publish(topic, 'end');
      got.push((await requests.receive()).data);
      console.log('got ' + got + ' ' + gaps);`);
    assert.equal((await program.expect(/got (.*)/))[1], '0,end true');
  });

  brokerTest("a handler's nack counts although it returns", async ({ broker, topic, store, group }) => {
    await group();
    await store(['a']);
    const again = gate();
    await broker.subscribe(topic, 'g', (message) => (message.attempt === 1 ? message.nack() : again.open(message.attempt)));
    assert.equal(await again, 2);
  });

  brokerTest('a group retries and rejects', async ({ broker, topic, store, group }) => {
    await group();
    await store(['a']);
    const orders = await broker.subscribe(topic, 'g');
    (await orders.receive()).nack('later');
    const again = await orders.receive();
    assert.deepEqual([again.text, again.attempt], ['a', 2]);
    again.reject('no such customer');
    again.ack();
    const letters = await broker.subscribe('$dlq/#', { start: 'earliest', filter: "header.blip-dead-detail ^= 'no such'" });
    assert.deepEqual(await take(letters, 1), ['a']);
  });

  brokerTest('a loop gets an unsettled message again', async ({ broker, topic, store, group }) => {
    await group({ ack_deadline_ms: 900 });
    await store(['a']);
    assert.deepEqual(await take(await broker.subscribe(topic, 'g'), 2), ['a', 'a']);
  });

  brokerTest('only a consumer that never settles is warned of its repeats', async ({ store, group, run }) => {
    await group({ ack_deadline_ms: 300, max_retries: 100 });
    await store(['a']);
    const program = run(`
      let warnings = 0;
      process.on('warning', ({ message }) => (warnings += message.includes('call ack()')));
      const counts = [];
      for (const steps of [['nack', '', ''], [''], ['', '', '']]) {
        const orders = await broker.subscribe(topic, 'g');
        for (const step of steps) (await orders.receive())[step]?.();
        await orders.close();
        await new Promise(setImmediate);
        counts.push(warnings);
      }
      console.log('counts ' + counts);`);
    assert.equal((await program.expect(/counts (.*)/))[1], '0,0,1');
  });

  brokerTest('an error of a handler keeps the order of a key', async ({ broker, topic, store, group, lag }) => {
    const [done, failures] = [[], new Set([30])];
    await group();
    await store(range(60), { key: 'k' });
    const orders = await broker.subscribe(topic, { group: 'g', onError() {} }, async ({ data }) => {
      assert.ok(!failures.delete(data));
      if (done.push(data) === 60) await orders.close();
    });
    await orders.wait();
    assert.deepEqual([done, await lag()], [range(60), 0]);
  });

  brokerTest('a stalled consumer leaves its messages to the group', async ({ broker, topic, store, group }) => {
    await group({ ack_deadline_ms: 3_600_000 });
    await store(range(60));
    const first = await take(await broker.subscribe(topic, 'g'), 10);
    const rest = await take(await broker.subscribe(topic, 'g'), 50);
    assert.deepEqual(new Set([...first, ...rest]), new Set(range(60)));
  });

  brokerTest('a program exits by itself and its acknowledgements arrive', async ({ broker, topic, run, lag }) => {
    await broker.subscribe(`${topic}/ask`, (request) => broker.reply(request, ''));
    const program = run(`
      await broker.request(topic + '/ask', '');
      await broker.publish(topic, 'a');
      for await (const message of broker.subscribe(topic, 'g')) { message.ack(); break; }`);
    assert.deepEqual([await program.exited, program.seen, await lag()], [0, [], 0]);
  });

  brokerTest('consumers, followers and workers can filter', async ({ broker, topic, client, group }) => {
    const filter = "header.severity == 'critical'";
    await group({ filter });
    const consumers = await Promise.all(['g', { filter }, { group: 'other', filter }].map((each) => broker.subscribe(topic, each)));
    for (const severity of ['info', 'critical']) await broker.publish(topic, severity, { headers: { severity } });
    for (const consumer of consumers) assert.deepEqual(await take(consumer, 1), ['critical']);
    for await (const { data } of new Topic(topic, { client }).follow('earliest', { filter })) {
      assert.equal(data, 'critical');
      break;
    }
    let worker;
    const job = await new Promise((resolve) => (worker = new Queue(topic, { client, filter }).work(resolve, { signals: false })));
    await worker.close();
    assert.equal(job.data, 'critical');
  });

  brokerTest('a group keeps the filter that it was created with', async ({ broker, topic, client }) => {
    const filter = "header.severity == 'critical'";
    await new Queue(topic, { client, group: 'g', filter }).enqueue('info');
    const other = async () => (await broker.subscribe(topic, { group: 'g', filter: "key == 'eu'" })).receive();
    await assert.rejects(other, /use one group for each filter/);
    await broker.publish(topic, 'critical', { headers: { severity: 'critical' } });
    assert.deepEqual(await take(await broker.subscribe(topic, { group: 'g', filter }), 1), ['critical']);
  });

  brokerTest("a consumer without a filter follows a change of its group's", async ({ broker, topic, store, group }) => {
    await group({ filter: "key == 'eu'" });
    const orders = await broker.subscribe(topic, 'g');
    await group({ filter: "key == 'us'" });
    for (const key of ['eu', 'us']) await store([key], { key });
    assert.deepEqual(await take(orders, 1), ['us']);
  });

  brokerTest('a running consumer warns that its group had vanished', async ({ broker, topic, client, store }) => {
    const consumer = await broker.subscribe(topic, 'g');
    await client.request('DELETE', `/topics/${encodeURIComponent(topic)}/groups/g`);
    const warned = new Promise((resolve) => {
      process.on('warning', function listen({ message }) {
        if (message.includes('had vanished')) resolve(process.off('warning', listen));
      });
    });
    await store(['a']);
    assert.deepEqual(await take(consumer, 1), ['a']);
    await warned;
  });

  brokerTest('the wait for current values includes the handler and its retries', async ({ broker, topic }) => {
    const [flags, failures] = [[], new Set(['a'])];
    let allow;
    const allowed = new Promise((resolve) => (allow = resolve));
    for (const name of 'ab') await broker.publish(`${topic}/${name}`, name, { retain: true });
    const changes = await broker.subscribe(`${topic}/+`, { retained: true, onError() {} }, async ({ text }) => {
      await allowed;
      assert.ok(!failures.delete(text));
      flags.push(text);
    });
    await assert.rejects(changes.awaitRetained(10), Timeout);
    allow();
    await changes.awaitRetained();
    assert.deepEqual(flags, ['a', 'b']);
    const failing = await broker.subscribe(`${topic}/a`, { retained: true, onError() {} }, () => assert.fail());
    await assert.rejects(failing.awaitRetained(), /the handler failed/);
  });

  brokerTest('a value that leaves the filter or expires is removed', async ({ broker, topic }) => {
    const set = (key, ttl) => broker.publish(topic, 'on', { key, ttl, retain: true });
    await set('eu');
    const flags = await broker.subscribe(topic, { retained: true, filter: "key == 'eu'" });
    assert.deepEqual([(await flags.receiveRetained()).text, await flags.receiveRetained()], ['on', undefined]);
    for (const [key, text] of [['us', ''], ['eu', 'on']]) {
      await set(key);
      assert.equal((await flags.receive()).text, text);
    }
    await set('eu', 100);
    assert.equal((await flags.receive()).text && (await flags.receive()).text, '');
  });

  brokerTest('many topics share a request and keep their order', async ({ broker, topic, open, httpProxy }) => {
    const [news, proxy] = [await broker.subscribe(`${topic}/#`), await httpProxy()];
    await burst(open(proxy.address), topic);
    // At a subscriber, QoS 0 overtakes the messages that wait for the journal.
    const byQos = (numbers) => numbers.sort((a, b) => (a % 2) - (b % 2));
    assert.deepEqual([byQos(await take(news, 60)), proxy.passed.length], [byQos(range(60)), 1]);
    proxy.rule = ({ body }) => body.length > 2000 && 413;
    await burst(open(proxy.address), topic);
    assert.deepEqual(byQos(await take(news, 60)), byQos(range(60)));
  });

  brokerTest('requests and replies wait only for their own topic', async ({ topic, open, httpProxy }) => {
    const [mayPass, heard] = [gate(), []];
    const far = open((await httpProxy(({ body }) => body.includes('/bulk') && mayPass)).address);
    await far.subscribe(topic, (message) => heard.push(message.text) && message.text !== 'news' && far.reply(message, 'pong'));
    const bulk = far.publish(`${topic}/bulk`, '');
    assert.equal((await far.request(topic, 'first')).text, 'pong');
    const later = [far.publish(topic, 'news'), far.request(topic, 'second')];
    mayPass.open();
    await Promise.all([bulk, ...later]);
    assert.deepEqual(heard, ['first', 'news', 'second']);
  });

  brokerTest('a bad message fails alone', async ({ broker, topic }) => {
    const calls = [[topic, 1], [topic, 2, { headers: { 'blip-deliver-at': 'soon' } }], ['$SYS/mine', 3], [topic, 4]];
    const results = await Promise.allSettled(calls.map((call) => broker.publish(...call)));
    assert.deepEqual(results.map(({ reason }) => reason?.code), [undefined, 400, 403, undefined]);
  });

  brokerTest('a proxy that refuses the route for many topics causes an error and no other order', async ({ topic, open, httpProxy }) => {
    const proxy = await httpProxy(({ url }) => url === '/api/v1/messages' && 404);
    await assert.rejects(burst(open(proxy.address), topic), /must pass on POST \/api\/v1\/messages/);
    assert.deepEqual(proxy.passed, []);
  });

  for (const policy of ['block', 'fail']) {
    brokerTest(`a full topic holds up no other and keeps its order with ${policy}`, async ({ broker, topic, client, store }) => {
      await client.request('PUT', `/topics/${topic}`, { when_full: policy, retention: { bytes: 10_000 } });
      const texts = range(8).map((n) => String(n).padEnd(n % 2 ? 1 : 6000));
      const full = store(texts);
      await burst(broker, topic);
      await burst(broker, topic);
      assert.equal(await Promise.race([full, 'waiting']), 'waiting');
      assert.deepEqual(await take(await broker.subscribe(topic, 'g'), 8), texts);
      await full;
    });
  }

  brokerTest('a topic that stays full fails all its waiting messages', async ({ topic, client, httpProxy }) => {
    await client.request('PUT', `/topics/${topic}`, { when_full: 'fail', retention: { messages: 1 } });
    const proxy = await httpProxy();
    const far = connect(proxy.address, { apiKey, timeout: 0, publicationOrder: true });
    const results = await Promise.allSettled(range(50).map((n) => far.publish(topic, n)));
    assert.deepEqual([results.map(({ reason }) => reason?.code), proxy.passed.length], [[undefined, ...Array(49).fill(429)], 3]);
  });

  brokerTest('a burst outlasts the timeout only while its topic takes messages', async ({ run, httpProxy }) => {
    for (const [moves, expected] of [[true, '0 failed in 18'], [false, '6 failed in 6']]) {
      let requests = 0;
      const proxy = await httpProxy(() => !(moves && ++requests % 3 === 0) && 429);
      const program = run(`${fiveSecondsPerRequest}
        const far = connect('${proxy.address}');
        const results = await Promise.allSettled([...'abcdef'].map((letter) => far.publish(topic, letter.repeat(600_000))));
        console.log(results.filter(({ reason }) => reason).length + ' failed in ' + requests);`);
      assert.equal((await program.expect(/.* failed in .*/))[0], expected);
    }
  });

  brokerTest('later messages do not join a batch that is repeated', async ({ topic, open, httpProxy }) => {
    let later;
    const proxy = await httpProxy(() => !later && (later = far.publish(topic, 'later')) && 429);
    const far = open(proxy.address);
    await far.publish(topic, 'first');
    await later;
    assert.equal(proxy.passed.length, 2);
  });

  brokerTest('the order outlasts a proxy whose broker is not up yet', async ({ broker, topic, open, httpProxy }) => {
    const [news, statuses] = [await broker.subscribe(`${topic}/#`), [502, 502, 502]];
    const far = open((await httpProxy(() => statuses.shift())).address);
    await Promise.all(range(60).map((n) => far.publish(`${topic}/${n % 6}`, n)));
    assert.deepEqual(await take(news, 60), range(60));
  });

  brokerTest('a full topic holds up no other after an error of the proxy', async ({ broker, client, topic, open, httpProxy }) => {
    await client.request('PUT', `/topics/${topic}`, { when_full: 'block', retention: { messages: 1 } });
    await broker.publish(topic, 'old');
    const [news, statuses] = [await broker.subscribe(`${topic}/+`), [502]];
    const far = open((await httpProxy(() => statuses.shift())).address);
    const full = far.publish(topic, 'new');
    await Promise.all(range(60).map((n) => far.publish(`${topic}/${n % 6}`, n)));
    await broker.subscribe(topic, 'g', () => {});
    await full;
    assert.deepEqual(await take(news, 60), range(60));
  });

  brokerTest('a publish waits for the first attempt of a matching subscription', async ({ topic, open, httpProxy }) => {
    for (const group of [undefined, 'g']) {
      const maySubscribe = gate();
      const proxy = await httpProxy(({ method }) => method !== 'POST' && maySubscribe);
      const far = open(proxy.address);
      const news = far.subscribe(`${topic}/+`, { group, start: 'latest' });
      await Promise.all([far.publish(topic, 'other').then(maySubscribe.open), far.publish(`${topic}/a`, 'hello')]);
      await far.publish(`${topic}/a`, 'end');
      assert.deepEqual(await take(await news, 1), ['hello']);
      proxy.rule = ({ method }) => method !== 'POST' && 502;
      const never = assert.rejects(far.subscribe(topic, { group, timeout: Infinity }), Closed);
      await far.publish(topic, 'anyway');
      await Promise.all([never, far.close()]);
    }
  });

  brokerTest('a limit ends a call, and a message that was still queued is not sent', async ({ broker, topic, open, httpProxy }) => {
    const [news, mayPass] = [await broker.subscribe(topic), gate()];
    const far = open((await httpProxy(() => mayPass)).address);
    for (const text of ['sent', 'queued']) await assert.rejects(far.publish(topic, text, { timeout: 10 }), Unavailable);
    mayPass.open();
    await far.publish(topic, 'last');
    assert.deepEqual(await take(news, 2), ['sent', 'last']);
  });

  brokerTest('a consumer outlasts the errors of a proxy once it has connected', async ({ broker, topic, open, httpProxy }) => {
    const statuses = [404, 0, 404, 500, 521, 0, 403];
    const proxy = await httpProxy(() => statuses.shift());
    const far = open(proxy.address);
    await assert.rejects(far.subscribe(topic), { code: 404 });
    const news = await far.subscribe(topic, { start: 'earliest', onGap() {} });
    proxy.cut();
    await broker.publish(topic, 'during');
    assert.deepEqual(await take(news, 1), ['during']);
    proxy.cut();
    await assert.rejects(news.receive(), { code: 403 });
  });

  brokerTest('a slow consumer of a group keeps the messages at QoS 0 that it has fetched', async ({ run }) => {
    // The clock stands still while a batch is asked for, so batches grow. It jumps after a batch's first message.
    const program = run(`
      const orders = await broker.subscribe(topic, 'g'), got = [];
      let now = performance.now();
      performance.now = () => now;
      await Promise.all([0, 1, 2, 3, 4].map((n) => broker.publish(topic, n, { qos: 0 })));
      while (got.length < 2) got.push((await orders.receive()).data);
      now += 60_000;
      await broker.publish(topic, 'end');
      while (got.at(-1) !== 'end') got.push((await orders.receive()).data);
      console.log(got.join());`);
    assert.equal((await program.expect(/.*end/))[0], '0,1,2,3,4,end');
  });

  brokerTest('the wildcards of other brokers get one warning', async ({ run }) => {
    const program = run(`
      const warned = [];
      process.on('warning', ({ message }) => warned.push(/wildcards in (.*);/.exec(message)[1]));
      for (const [name, group] of [['o/*'], ['o/*'], ['o.*', 'g'], ['o.>'], ['o/+'], ['o/2*3']]) await broker.subscribe(name, group);
      console.log('warned of ' + warned);`);
    assert.equal((await program.expect(/warned of (.*)/))[1], 'o/*,o.*,o.>');
  });

  brokerTest('requests get their own replies', async ({ broker, topic }) => {
    await broker.subscribe(topic, (request) => broker.reply(request, request.data * 2));
    const replies = await Promise.all(range(30).map((number) => broker.request(topic, number)));
    assert.deepEqual(replies.map(({ data }) => data / 2), range(30));
    await assert.rejects(broker.request(`${topic}/nobody`, '', { timeout: 50 }), Timeout);
  });
});
