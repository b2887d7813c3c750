/**
 * Clients that half-close, as `nc -N` does. They get all of their replies, no earlier than any
 * other client would, and leave nothing behind.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinBytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { encodeRequest, type RequestWord } from '../../../common/resp/request-writer.ts';
import type { Machine } from '../machine.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { SimConnection } from '../platform/connection.ts';
import { asked, type Settings, Shard } from '../shard/testing.ts';
import { serverPort } from '../simulation.ts';

type Request = readonly RequestWord[];

const sync: Settings = [
  ['repl-sync-replicas', '1'],
  ['repl-sync-timeout-ms', '5000'],
];

/** Connects to the primary, sends the requests and half-closes. */
function halfClosed(shard: Shard, ...requests: readonly Request[]) {
  const client = new PipelinedClient();
  const { network } = shard.world.addMachine(`client ${shard.world.nowUs}`).boot();
  const results: unknown[] = [];
  const to = { host: shard.machines[0].address, port: serverPort };
  network.connect(to, client, (result) => results.push(result));
  shard.until('the client is connected', () => results.length > 0);
  const [connection] = results;
  assert.ok(connection instanceof SimConnection);
  const bytes = joinBytes(requests.map((words) => encodeRequest(words)));
  connection.write(bytes, 0, bytes.length);
  connection.halfClose();
  return { client, connection };
}

function repliesUntilClosed(shard: Shard, client: PipelinedClient) {
  shard.until('the server closes the connection', () => client.isLost);
  return client.replies;
}

function sessionsOn(shard: Shard, machine: Machine): number {
  return shard.server(machine).engine.sessions.size;
}

for (const threads of ['1', '3']) {
  const shardOf = (seed: number, names: readonly string[], settings: Settings): Shard =>
    new Shard(seed, names, [['io-threads', threads], ...settings]);
  const it = (title: string, body: () => void) => test(`io-threads ${threads}: ${title}`, body);

  it('with appendfsync always, a write that got its reply survives a power loss', () => {
    for (let seed = 1; seed <= 10; seed++) {
      const shard = shardOf(
        seed,
        ['primary'],
        [
          ['appendonly', 'yes'],
          ['appendfsync', 'always'],
        ],
      );
      const [primary] = shard.machines;
      const count = 1 + new Prng(seed).below(20);
      const { client } = halfClosed(shard, ...Array(count).fill(['INCR', 'n']));
      // The power fails when the last reply leaves, so that no fsync can complete in between.
      let hasReplied = false;
      shard.world.wire.tap = (from, _, bytes) => {
        hasReplied ||= from === primary && Buffer.from(bytes).includes(`:${count}\r\n`);
      };
      shard.until('the last reply is sent', () => hasReplied);
      primary.crash();
      shard.boot(primary);
      assert.equal(asked(shard, shard.connect(primary), 'GET', 'n'), `${count}`, `seed ${seed}`);
      assert.equal(client.replies.at(-1), count);
    }
  });

  it('a write that no replica confirms gets an error', () => {
    for (let seed = 1; seed <= 10; seed++) {
      const shard = shardOf(seed, ['primary'], sync);
      const { client } = halfClosed(shard, ['SET', 'k', 'v']);
      shard.advance(4000);
      assert.deepEqual([client.replies, client.isLost], [[], false]);
      assert.match(repliesUntilClosed(shard, client).join(), /^-UNCONFIRMED/);
    }
  });

  it('all writes of a pipeline run, and get their replies once a replica has them', () => {
    const shard = shardOf(1, ['primary', 'replica'], sync);
    const [primary, replica] = shard.machines;
    shard.advance(2000);
    shard.cut(replica, primary);
    const requests = Array.from({ length: 300 }, (_, i) => ['SET', i, 'v'.repeat(1000)]);
    const { client } = halfClosed(shard, ...requests);
    shard.advance(1000);
    assert.deepEqual(client.replies, []);
    shard.heal(replica, primary);
    assert.deepEqual(repliesUntilClosed(shard, client), Array(300).fill('OK'));
  });

  it('a client that does not read is detached, and freed when it is gone', () => {
    const shard = shardOf(2, ['primary'], []);
    const [primary] = shard.machines;
    const admin = shard.connect(primary);
    asked(shard, admin, 'SETRANGE', 'long', 1 << 20, 'x');
    const lasts = [['BLPOP', 'list', 0], ['SUBSCRIBE', 'channel'], ['MONITOR']];
    const clients = lasts.map((last) => {
      const both = halfClosed(shard, ['GET', 'long'], last);
      both.connection.pause();
      return both;
    });
    shard.advance(1000);
    assert.equal(sessionsOn(shard, primary), 4);
    assert.equal(asked(shard, admin, 'PUBLISH', 'channel', 'message'), 0);
    asked(shard, admin, 'RPUSH', 'list', 'job');
    assert.equal(asked(shard, admin, 'LLEN', 'list'), 1);
    assert.doesNotMatch(String(asked(shard, admin, 'CLIENT', 'LIST')), /flags=\w*[bOP]/);
    const [reading, ...going] = clients;
    reading.connection.resume();
    const lengths = repliesUntilClosed(shard, reading.client).map((reply) => String(reply).length);
    assert.deepEqual(lengths, [(1 << 20) + 1]);
    for (const { connection } of going) connection.destroy();
    shard.advance(1000);
    assert.equal(sessionsOn(shard, primary), 1);
  });

  it('a client that does not read is subject to timeout and maxmemory-clients', () => {
    for (const limit of [
      ['timeout', 2],
      ['maxmemory-clients', '1mb'],
    ]) {
      const shard = shardOf(3, ['primary'], []);
      const [primary] = shard.machines;
      const admin = shard.connect(primary);
      asked(shard, admin, 'SETRANGE', 'long', 4 << 20, 'x');
      halfClosed(shard, ['GET', 'long']).connection.pause();
      shard.advance(1000);
      assert.equal(sessionsOn(shard, primary), 2);
      asked(shard, admin, 'CONFIG', 'SET', ...limit);
      admin.close();
      shard.advance(5000);
      assert.equal(sessionsOn(shard, primary), 0, String(limit));
    }
  });

  it('requests that are delayed during start-up still run', () => {
    const shard = shardOf(5, ['primary'], []);
    shard.advance(1000);
    const { early } = shard.server(shard.machines[0]).clients;
    early.begin();
    early.startTimeout();
    const { client } = halfClosed(shard, ['INCR', 'n'], ['INCR', 'n'], ['BLPOP', 'list', 0]);
    shard.advance(50);
    assert.deepEqual([client.replies, client.isLost], [[], false]);
    assert.deepEqual(repliesUntilClosed(shard, client), [1, 2]);
  });

  it('a command that the server runs in steps gets its reply', () => {
    const shard = shardOf(
      6,
      ['primary'],
      [
        ['enable-debug-command', 'yes'],
        ['appendonly', 'yes'],
      ],
    );
    const admin = shard.connect(shard.machines[0]);
    const fill = "for i = 1, 3000 do redis.call('TS.CREATE', 's' .. i, 'LABELS', 'n', i) end";
    asked(shard, admin, 'EVAL', fill, 0);
    const replyTo = (...request: Request) =>
      repliesUntilClosed(shard, halfClosed(shard, request).client);
    assert.deepEqual(replyTo('TS.QUERYINDEX', 'n=7'), [['s7']]);
    assert.match(replyTo('MIGRATE', shard.machines[0].address, 1, 's7', 0, 100).join(), /^-IOERR/);
    assert.deepEqual(replyTo('DEBUG', 'LOADAOF'), ['OK']);
    assert.deepEqual(replyTo('CONFIG', 'SET', 'port', serverPort + 1), ['OK']);
    assert.equal(sessionsOn(shard, shard.machines[0]), 1);
  });

  it('a write that waits for the end of a pause is abandoned', () => {
    const shard = shardOf(7, ['primary'], []);
    const admin = shard.connect(shard.machines[0]);
    asked(shard, admin, 'CLIENT', 'PAUSE', 5000, 'WRITE');
    assert.deepEqual(repliesUntilClosed(shard, halfClosed(shard, ['SET', 'k', 'v']).client), []);
    asked(shard, admin, 'CLIENT', 'UNPAUSE');
    assert.equal(asked(shard, admin, 'EXISTS', 'k'), 0);
  });

  it('a replica that half-closes is dropped', () => {
    const shard = shardOf(4, ['primary'], []);
    const [primary] = shard.machines;
    halfClosed(shard, ['PSYNC', '?', -1]).connection.pause();
    shard.advance(1000);
    assert.equal(shard.server(primary).replication.replicas.count, 0);
    assert.equal(sessionsOn(shard, primary), 0);
  });
}
