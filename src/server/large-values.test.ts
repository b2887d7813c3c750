/** The copies of a large value in a connection's buffers must not cause evictions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { Failure } from '../common/platform/failure.ts';
import type { Connection } from '../common/platform/network.ts';
import { encodeRequest } from '../common/resp/request-writer.ts';
import { PipelinedClient } from '../platforms/sim/pipelined-client.ts';
import { SimServer } from '../platforms/sim/testing.ts';

const mebibyte = 1024 * 1024;

function serverWithKeys(memoryLimitBytes = 4096 * mebibyte): SimServer {
  const server = new SimServer(1);
  server.start(['--maxmemory', '10mb', '--maxmemory-policy', 'allkeys-lru'], (platform) => {
    Object.assign(platform.host, { memoryLimitBytes: () => memoryLimitBytes });
    return platform;
  });
  assert(server.isReady());
  for (let i = 0; i < 128; i++) server.ask('SET', `key${i}`, new Uint8Array(16 * 1024));
  return server;
}

function evicted(server: SimServer): number {
  return field(server, 'evicted_keys');
}

slowTest('writing and reading a value of a third of maxmemory evicts nothing', () => {
  const server = serverWithKeys();
  const set = ['SET', 'large', new Uint8Array(3 * mebibyte)];
  const get = ['GET', 'large'];
  for (const pipeline of [[set], [get], [set, get, ['SET', 'k', 'v']], [get, get, get, ['PING']]]) {
    server.send(...pipeline);
    assert.equal(server.answers(pipeline.length).length, pipeline.length);
    assert.equal(evicted(server), 0);
  }
});

test('large values that are stored still cause evictions', () => {
  const server = serverWithKeys();
  for (const key of 'abc') server.ask('SET', key, new Uint8Array(3 * mebibyte));
  assert(evicted(server) > 0);
});

/** Connects a client that sends GET and `next` `count` times, and reads nothing. */
function stall(server: SimServer, name: string, count: number, next?: Uint8Array) {
  const { network } = server.world.addMachine(name).boot();
  const get = encodeRequest(['GET', 'large']);
  const client = new PipelinedClient();
  let link: Connection | undefined;
  network.connect({ host: server.machine.address, port: 6379 }, client, (result) => {
    assert(!(result instanceof Failure));
    link = result;
    result.pause();
    for (let i = 0; i < count; i++) {
      result.write(get, 0, get.length);
      if (next !== undefined) result.write(next, 0, next.length);
    }
  });
  server.advance(100);
  const send = (...words: (string | Uint8Array)[]): void => {
    const bytes = encodeRequest(words);
    link?.write(bytes, 0, bytes.length);
  };
  return { client, send, read: () => link?.resume(), close: () => link?.destroy() };
}

function field(server: SimServer, name: string): number {
  return Number(new RegExp(`${name}:(\\d+)`).exec(String(server.ask('INFO')))?.[1]);
}

slowTest('clients that do not read large replies are throttled, and get them all later', () => {
  const server = serverWithKeys();
  server.ask('SET', 'large', new Uint8Array(100_000));
  const stalled = ['a', 'b', 'c'].map((name) => stall(server, name, 40));
  server.advance(6000);
  assert.equal(server.ask('SET', 'k', 'v'), 'OK');
  assert.equal(evicted(server), 0);
  assert(field(server, 'used_memory') < 7 * mebibyte);
  for (const { read } of stalled) read();
  server.advance(3000);
  for (const { client } of stalled) assert.equal(client.replies.length, 40);
});

slowTest('the requests that wait while a client is throttled evict nothing', () => {
  const server = serverWithKeys();
  const value = new Uint8Array(200_000);
  server.ask('SET', 'large', value);
  const { client, read } = stall(server, 'a', 120, encodeRequest(['SET', 'other', value]));
  server.advance(2000);
  read();
  server.advance(3000);
  assert.deepEqual([client.replies.length, evicted(server)], [240, 0]);
});

slowTest('a client may send for a long time before it reads', () => {
  const server = serverWithKeys();
  const value = new Uint8Array(200_000);
  const { client, read, send } = stall(server, 'a', 0);
  for (let i = 0; i < 100; i++) {
    send('SET', 'large', value);
    send('GET', 'large');
    server.advance(100);
  }
  server.advance(7000);
  read();
  server.advance(3000);
  assert.deepEqual([client.replies.length, evicted(server)], [200, 0]);
});

test('a write behind unread replies runs although the client does not read', () => {
  const server = serverWithKeys();
  server.ask('SET', 'large', new Uint8Array(100_000));
  const { send } = stall(server, 'a', 80);
  for (const count of [1, 2]) {
    server.advance(1000);
    send('GET', 'large');
    send('RPUSH', 'list', 'x');
    server.advance(1000);
    assert.equal(server.ask('LLEN', 'list'), count);
  }
});

test('a write behind unread replies runs before a pause', () => {
  const server = serverWithKeys();
  server.ask('SET', 'large', new Uint8Array(100_000));
  stall(server, 'a', 80).send('RPUSH', 'list', 'x');
  server.advance(10);
  assert.equal(server.ask('LLEN', 'list'), 0);
  server.ask('CLIENT', 'PAUSE', '9999', 'WRITE');
  assert.equal(server.ask('LLEN', 'list'), 1);
});

test('the writes of a throttled client run when it disconnects', () => {
  // With this little memory, nothing else lets them run.
  const server = serverWithKeys(12 * mebibyte);
  server.ask('SET', 'large', new Uint8Array(100_000));
  const { close, send } = stall(server, 'a', 80, encodeRequest(['RPUSH', 'list', 'x']));
  for (const line of ['MULTI', 'GET', 'DEL list', 'EXEC', 'MULTI', 'RPUSH list x', 'EXEC'])
    send(...line.split(' '));
  server.advance(2000);
  assert(Number(server.ask('LLEN', 'list')) < 80);
  close();
  server.advance(1000);
  assert.deepEqual([server.ask('LLEN', 'list'), field(server, 'connected_clients')], [81, 1]);
});

test('stalled clients are closed while the machine has no room for their unsent values', () => {
  const server = serverWithKeys(24 * mebibyte);
  server.ask('SET', 'large', new Uint8Array(3 * mebibyte));
  for (const name of 'abcde') stall(server, name, 2);
  assert.equal(server.ask('SET', 'k', 'v'), 'OK');
  assert.equal(field(server, 'evicted_clients'), 0);
  server.advance(7000);
  assert.deepEqual([evicted(server), field(server, 'evicted_clients')], [0, 2]);
});

test('INFO and eviction agree about the AOF buffer and the text of scripts', () => {
  const server = serverWithKeys();
  const counted = () => field(server, 'used_memory') - field(server, 'mem_not_counted_for_evict');
  server.ask('CONFIG', 'SET', 'appendonly', 'yes');
  server.advance(3000);
  const before = counted();
  for (let i = 0; i < 100; i++) server.ask('SCRIPT', 'LOAD', `--${i}${'x'.repeat(10_000)}`);
  assert(field(server, 'used_memory') > before + 900_000 + field(server, 'mem_aof_buffer'));
  server.ask('CONFIG', 'SET', 'maxmemory', String(counted() + 8000));
  assert.equal(evicted(server), 0);
  server.ask('CONFIG', 'SET', 'maxmemory', String(counted() - 8000));
  assert(evicted(server) > 0);
});
