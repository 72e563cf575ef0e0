// The package's HTTP client, against servers that answer as proxies do.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Client } from 'blipmq';
import { Pool } from '../dist/http.js';

const OK = 'HTTP/1.1 200 OK\r\n';
const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n\r\n`;

async function listen(context, server) {
  const sockets = [];
  await once(server.on('connection', (socket) => sockets.push(socket.on('error', () => {}))).listen(0, '127.0.0.1'), 'listening');
  context.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const address = `127.0.0.1:${server.address().port}`;
  const pool = new Pool(new URL(`http://${address}`), {});
  return { address, sockets, get: (sending = {}, headers = {}, target = '/') => pool.request('GET', target, headers, '', sending) };
}

/** Answers each request with these bytes, `step` at a time. */
function answering(context, text, step, ends) {
  const answer = async (socket) => {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += step) {
      socket.write(bytes.subarray(at, at + step));
      await nextTurn();
    }
    if (ends) socket.end();
  };
  return listen(context, net.createServer({ noDelay: true }, (socket) => socket.on('data', () => answer(socket))));
}

test('every kind of body is read however it is split, and only a clean connection is used again', async (context) => {
  for (const [text, body, connections, ends] of [
    [`${OK}content-length: 3\r\n\r\n€`, '€', 1],
    [`${OK}Content-Length:  0\r\nX-Content-Length: 1\r\n\r\n`, '', 1],
    [`HTTP/1.1 100 Continue\r\n\r\n${OK}Content-Length: 2\r\n\r\n{}`, '{}', 1],
    ['HTTP/1.1 204 No Content\r\n\r\n', '', 1],
    [`${CHUNKED}3;a-long-name=value\r\n€\r\n00A\r\n\r\n0\r\n\r\n   \r\n0\r\nTrailer: yes\r\n\r\n`, '€\r\n0\r\n\r\n   ', 1],
    [`${OK}Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n`, '{}', 1],
    [`${OK}Content-Length: 2\r\nKeep-Alive: timeout=3600\r\n\r\n{}`, '{}', 1],
    [`${OK}Content-Length: 2\r\nKeep-Alive: timeout=1\r\n\r\n{}`, '{}', 2],
    [`${OK}Content-Length: 2\r\nConnection: close\r\n\r\n{}`, '{}', 2],
    ['HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\n{}', '{}', 2],
    [`${OK}\r\n{}`, '{}', 2, true],
  ]) {
    for (const step of [1, 7, 1000]) {
      const { get, sockets } = await answering(context, text, step, ends);
      assert.deepEqual([await (await get()).text(), await (await get()).text(), sockets.length], [body, body, connections], text);
    }
  }
});

test('a response that is cut short or invalid is an error', async (context) => {
  const read = async (text, ends) => (await (await answering(context, text, 1000, ends)).get()).text();
  for (const text of ['', OK, `${OK}Content-Length: 3\r\n\r\n{}`, `${CHUNKED}2\r\n{}\r\n`]) await assert.rejects(read(text, true), /hang up/);
  for (const text of ['-ERR\r\n', 'no\r\n\r\n', `${OK}Content-Length: -1\r\n\r\n`, `${CHUNKED}1\r\n{}\r\n`, OK + 'x'.repeat(20_000)]) {
    await assert.rejects(read(text, false), /not HTTP/);
  }
});

test('an idle connection that a proxy closes or answers is not used again', async (context) => {
  for (const drop of [(far) => far.end(), (far) => far.resetAndDestroy(), (far) => far.write('HTTP/1.1 408 Timeout\r\n\r\n')]) {
    const { get, sockets } = await answering(context, `${OK}Content-Length: 2\r\n\r\n{}`, 1000);
    const response = await get();
    await response.text();
    drop(sockets[0]);
    await new Promise((resolve) => response.socket.once('close', resolve));
    assert.deepEqual([await (await get()).text(), sockets.length], ['{}', 2]);
  }
});

test('invalid options for TLS use up no connections', async (context) => {
  const { address } = await answering(context, '', 1);
  const pool = new Pool(new URL(`https://${address}`), { minVersion: 'none' });
  for (let count = 0; count < 65; count++) await assert.rejects(pool.request('GET', '/', {}, '', {}), /not a valid minimum/);
});

test('a line break cannot begin another header', async (context) => {
  const { get, sockets } = await answering(context, '', 1);
  await assert.rejects(get({}, { authorization: 'key\r\nname: value' }), /line break/);
  await assert.rejects(get({}, {}, '/a\r\nb'), /percent-encoded/);
  assert.equal(sockets.length, 0);
});

test('a silent node also fails the requests that wait for a connection', async (context) => {
  context.mock.method(performance, 'now', () => 3_600_000);
  const { mock } = context.mock.method(net, 'connect');
  const { get } = await answering(context, '', 1);
  await Promise.all(Array.from({ length: 100 }, () => assert.rejects(get({ silence: 1 }), /timed out/)));
  assert.equal(mock.callCount(), 64);
});

test('requests take turns on the limited connections', async (context) => {
  const { get, sockets } = await answering(context, `${OK}Content-Length: 2\r\n\r\n{}`, 1000);
  await Promise.all(Array.from({ length: 200 }, async () => assert.equal(await (await get()).text(), '{}')));
  assert.equal(sockets.length, 64);
});

test('a body that nobody reads waits in the server', async (context) => {
  const size = 4 << 20;
  const { get } = await answering(context, `${OK}Content-Length: ${size}\r\n\r\n${'x'.repeat(size)}`, Infinity);
  const response = await get();
  for (let turns = 0; turns < 100; turns++) await nextTurn();
  assert(response.socket.bytesRead < 1 << 18);
  assert.equal((await response.text()).length, size);
});

test("an address's path and login reach the proxy", async (context) => {
  const echo = http.createServer(({ url, headers }, response) => response.end(JSON.stringify([url, headers.host, headers.authorization])));
  const { address } = await listen(context, echo);
  const answer = await new Client({ address: `http://a:b%40@${address}/broker/`, apiKey: '' }).request('GET', '/topics');
  assert.deepEqual(answer, ['/broker/api/v1/topics', address, `Basic ${btoa('a:b@')}`]);
});

test('an address with a path has the default port', async (context) => {
  const answer = ({ url, headers }, response) => response.setHeader('connection', 'close').end(JSON.stringify([headers.host, url]));
  const server = http.createServer(answer);
  await listen(context, server);
  // Every socket leads to this test's server, whichever port it asks for.
  const { connect } = net.Socket.prototype;
  const asked = [];
  context.mock.method(net.Socket.prototype, 'connect', function (given) {
    const [options] = [given].flat();
    asked.push(`${options.host}:${options.port}`);
    return connect.call(this, server.address().port, '127.0.0.1');
  });
  for (const [path, target] of [['', '/api/v1/topics'], ['/', '/api/v1/topics'], ['/broker', '/broker/api/v1/topics']]) {
    const client = new Client({ address: `blip://127.0.0.1${path}`, timeout: 0 });
    assert.deepEqual(await client.request('GET', '/topics'), ['127.0.0.1:7878', target]);
    assert.deepEqual(asked.splice(0), ['127.0.0.1:7878']);
  }
});
