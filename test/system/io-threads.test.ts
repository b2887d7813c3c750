/** Checks that the server's guarantees also hold when I/O threads serve the clients. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { encodeRequest } from '../../src/common/resp/request-writer.ts';
import { until } from '../until.ts';
import { Client, type Program, startServer } from './program.ts';

const mebibyte = 1024 * 1024;

function start(
  t: TestContext,
  ...args: readonly string[]
): Promise<{ program: Program; port: number }> {
  return startServer(t, ['--save', '', '--io-threads', '3', ...args]);
}

/** Returns a raw socket that ignores errors. */
function rawClient(t: TestContext, port: number): Socket {
  const socket = connect(port, '127.0.0.1');
  socket.on('error', () => {});
  t.after(() => socket.destroy());
  return socket;
}

/** Returns everything received until the connection is closed or reset. */
async function receivedBy(socket: Socket): Promise<string> {
  let received = '';
  socket.on('data', (bytes) => {
    received += String(bytes);
  });
  await new Promise((resolve) => socket.once('close', resolve));
  return received;
}

test('INFO and CLIENT LIST show which thread serves a client', async (t) => {
  const { port } = await start(t);
  const clients = [await Client.connect(t, port), await Client.connect(t, port)];
  const lines = await Promise.all(clients.map((client) => client.run('CLIENT', 'INFO')));
  const threads = lines.map((line) => / io-thread=(\d)/.exec(line)?.[1]).sort();
  assert.deepEqual(threads, ['1', '2']);
  const info = await clients[0].run('INFO');
  assert.match(info, /io_threads_active:1\r/);
  assert.match(info, /io_thread_0:clients=0,.*\r\nio_thread_1:clients=1,reads=[1-9]/);
  assert.match(info, /io_thread_2:clients=1,reads=\d+,writes=\d+\r/);
});

test('at the client limit, all clients are served and the server can save', {
  skip: process.platform === 'win32',
}, async (t) => {
  const args = ['--save', '', '--io-threads', '4', '--appendonly', 'yes'];
  const { port, program } = await startServer(t, args, { filesMax: 256 });
  const [, most] = /reduced to (\d+)/.exec(program.output) ?? [];
  const connecting = Array.from({ length: Number(most) }, () => Client.connect(t, port));
  const clients = await Promise.all(connecting);
  assert.ok(clients.length > 150, most);
  const pings = clients.map((client) => client.run('PING'));
  assert.deepEqual(new Set(await Promise.all(pings)), new Set(['PONG']));
  const [client] = clients;
  // Enough keys that saving uses a worker thread.
  await client.run('DEBUG', 'POPULATE', '100000');
  assert.match(await client.run('BGREWRITEAOF'), /started/);
  assert.match(await client.run('BGSAVE', 'SCHEDULE'), /started|scheduled/);
  await program.line('Background saving terminated with success');
  await program.line('Background AOF rewrite finished successfully');
  assert.equal(await client.run('SET', 'key', 'value'), 'OK');
});

test('by default there are no I/O threads, and none are reported', async (t) => {
  const { port } = await startServer(t, ['--save', '', '--io-threads', '1']);
  const client = await Client.connect(t, port);
  assert.match(await client.run('CLIENT', 'INFO'), / io-thread=0 /);
  assert.match(await client.run('INFO'), /io_threads_active:0\r/);
});

test('many clients get their replies in order, however their requests are split', async (t) => {
  const { port } = await start(t);
  const requests = 4000;
  const talk = async (i: number): Promise<void> => {
    const random = new Prng(i + 1);
    const socket = rawClient(t, port);
    const pad = 'x'.repeat(random.below(600));
    const one = Buffer.from(encodeRequest(['EVAL', 'return ARGV[1]', '0', pad]));
    const all = Buffer.concat(
      Array.from({ length: requests }, (_, n) =>
        n % 50 === 0 ? one : Buffer.from(encodeRequest(['INCR', `counter:${i}`])),
      ),
    );
    const expected = Array.from({ length: requests }, (_, n) =>
      n % 50 === 0 ? `$${pad.length}\r\n${pad}\r\n` : `:${n - Math.floor(n / 50)}\r\n`,
    ).join('');
    let received = '';
    const isAllHeard = new Promise<void>((done) => {
      socket.on('data', (bytes) => {
        received += String(bytes);
        if (received.length >= expected.length) done();
      });
    });
    for (let at = 0; at < all.length;) {
      const end = at + 1 + random.below(random.chance(0.1) ? 50_000 : 400);
      socket.write(all.subarray(at, end));
      at = end;
      if (random.chance(0.2)) await new Promise((done) => setImmediate(done));
    }
    await isAllHeard;
    assert.ok(received === expected, `client ${i}`);
  };
  await Promise.all(Array.from({ length: 20 }, (_, i) => talk(i)));
});

test('large values are received and sent, also to a slow reader', async (t) => {
  const { port } = await start(t);
  const client = await Client.connect(t, port);
  const value = 'abcdefg'.repeat(2 * mebibyte);
  assert.equal(await client.run('SET', 'large', value), 'OK');
  assert.ok((await client.run('GET', 'large')) === value);
  const late = rawClient(t, port);
  late.write('GET large\r\nPING\r\n');
  late.pause();
  assert.ok((await client.run('GET', 'large')) === value);
  let bytes = 0;
  late.on('data', (some) => {
    bytes += some.length;
  });
  late.resume();
  const expected = `$${value.length}\r\n\r\n+PONG\r\n`.length + value.length;
  while (bytes < expected) await once(late, 'data');
  assert.equal(bytes, expected);
});

test('maxclients, CLIENT KILL and the idle timeout close connections', async (t) => {
  const { port } = await start(t, '--maxclients', '3');
  const client = await Client.connect(t, port);
  const killed = await Client.connect(t, port);
  const idle = rawClient(t, port);
  await once(idle, 'connect');
  const id = await killed.run('CLIENT', 'ID');
  await until(async () => (await client.run('INFO', 'clients')).includes('connected_clients:3\r'));
  for (let i = 0; i < 20; i++) {
    const received = await receivedBy(rawClient(t, port));
    assert.equal(received, '-ERR max number of clients reached\r\n');
  }
  assert.equal(await client.run('CLIENT', 'KILL', 'ID', id), '1');
  await assert.rejects(killed.next());
  assert.equal(await client.run('CONFIG', 'SET', 'timeout', '1'), 'OK');
  const ended = receivedBy(idle);
  while (!idle.closed) assert.equal(await client.run('PING'), 'PONG');
  assert.equal(await ended, '');
});

test('a client that does not read is closed at its output limit', async (t) => {
  const limit = String(8 * mebibyte);
  const { port, program } = await start(
    t,
    '--client-output-buffer-limit',
    'normal',
    limit,
    '0',
    '0',
  );
  const client = await Client.connect(t, port);
  await client.run('SET', 'large', 'x'.repeat(mebibyte));
  const deaf = rawClient(t, port);
  deaf.pause();
  deaf.write('GET large\r\n'.repeat(100));
  await program.line('overcoming of output buffer limits');
  assert.doesNotMatch(await client.run('CLIENT', 'LIST'), /cmd=get/);
  deaf.resume();
  await once(deaf, 'close');
});

test('replies written before shutdown still arrive', async (t) => {
  const { port, program } = await start(t);
  const subscribers = Array.from({ length: 7 }, () => rawClient(t, port));
  const received = Promise.all(subscribers.map(receivedBy));
  for (const socket of subscribers) socket.write('SUBSCRIBE news\r\n');
  await Promise.all(subscribers.map((socket) => once(socket, 'data')));
  // As in Redis, replies produced in the same event loop iteration as SHUTDOWN are not sent.
  const publisher = rawClient(t, port);
  publisher.write('PUBLISH news last\r\n');
  await once(publisher, 'data');
  publisher.write('SHUTDOWN NOSAVE\r\n');
  for (const text of await received) assert.match(text, /\$4\r\nlast\r\n$/);
  assert.equal((await program.end()).code, 0);
});
