/**
 * Semi-synchronous writes. No write gets a reply before enough replicas have it, whatever the
 * client does meanwhile, and no acknowledged write is lost when the primary fails.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { SimClient } from '../clients.ts';
import type { Machine } from '../machine.ts';
import { asked, type Settings, Shard } from '../shard/testing.ts';
import { serverPort } from '../simulation.ts';

const sync: Settings = [
  ['repl-sync-replicas', '1'],
  ['repl-sync-timeout-ms', '5000'],
];
const late = '-UNCONFIRMED Write applied, but not enough replicas had it within 5000 ms';

/** A primary whose replica receives its stream but cannot send acknowledgements. */
function deafShard(seed: number): Shard {
  const shard = new Shard(seed, ['primary', 'replica'], sync);
  const [primary, replica] = shard.machines;
  shard.advance(2000);
  shard.cut(replica, primary);
  return shard;
}

test('replies to a pipeline wait together and in order, and read-only clients do not wait', () => {
  const shard = deafShard(1);
  const [primary, replica] = shard.machines;
  const writer = shard.connect(primary);
  const reader = shard.connect(primary);
  writer.send(
    ...[['SET', 'k', 1], ['GET', 'k'], ['MULTI'], ['INCR', 'k'], ['GET', 'k']],
    ...[['EXEC'], ['SET', 'k', 9, 'NX'], ['PING']],
  );
  shard.advance(1000);
  reader.send(['GET', 'k'], ['PUBLISH', 'channel', 'message']);
  shard.advance(1000);
  assert.deepEqual(writer.take(), []);
  assert.deepEqual(reader.take(), ['2', 0]);
  shard.heal(replica, primary);
  shard.advance(1000);
  assert.deepEqual(writer.take(), [
    ...['OK', '1', 'OK', 'QUEUED', 'QUEUED'],
    ...[[2, '2'], null, 'PONG'],
  ]);
});

test('a write that changes nothing waits for the writes before it, and only for those', () => {
  const shard = deafShard(8);
  const [primary, replica] = shard.machines;
  const script = "if redis.call('SISMEMBER', 's', 'a') == 1 then return 0 end";
  const retries = [[['SADD', 's', 'a']], [['DEL', 'none']], [['EVAL', script, 0]]];
  const client = shard.connect(primary);
  client.send(['SADD', 's', 'a']);
  shard.advance(6000);
  assert.deepEqual(client.take(), [late]);
  for (const retry of [...retries, [['MULTI'], ['SADD', 's', 'a'], ['EXEC']]]) {
    client.send(...retry);
    shard.advance(6000);
    assert.equal(client.take().at(-1), late, JSON.stringify(retry));
  }
  shard.heal(replica, primary);
  client.send(['SADD', 's', 'a']);
  shard.advance(3000);
  assert.deepEqual(client.take(), [0]);
  shard.cut(replica, primary);
  client.send(['DEL', 'none']);
  shard.advance(100);
  assert.deepEqual(client.take(), [0]);
});

test('a blocked client gets its reply once replicas have confirmed the pop', () => {
  const shard = deafShard(2);
  const [primary, replica] = shard.machines;
  const waiting = shard.connect(primary);
  const pushing = shard.connect(primary);
  waiting.send(['BLPOP', 'list', 0]);
  shard.advance(100);
  pushing.send(['RPUSH', 'list', 'a']);
  shard.advance(1000);
  assert.deepEqual([...waiting.take(), ...pushing.take()], []);
  shard.heal(replica, primary);
  shard.advance(1000);
  assert.deepEqual([waiting.take(), pushing.take()], [[['list', 'a']], [1]]);
});

test('a write that has waited for the end of a pause waits for replicas too', () => {
  const shard = deafShard(3);
  const [primary, replica] = shard.machines;
  const [operator, writer] = [shard.connect(primary), shard.connect(primary)];
  operator.send(['CLIENT', 'PAUSE', 60_000, 'WRITE']);
  shard.advance(100);
  writer.send(['SET', 'k', 1]);
  shard.advance(100);
  operator.send(['CLIENT', 'UNPAUSE']);
  shard.advance(1000);
  assert.deepEqual([operator.take(), writer.take()], [['OK', 'OK'], []]);
  shard.heal(replica, primary);
  shard.advance(1000);
  assert.deepEqual(writer.take(), ['OK']);
});

test('suppressed replies do not cause a timeout, and later replies wait', () => {
  const shard = deafShard(3);
  const [primary, replica] = shard.machines;
  const client = shard.connect(primary);
  client.send(['CLIENT', 'REPLY', 'OFF'], ['SET', 'k', 1], ['CLIENT', 'REPLY', 'ON'], ['GET', 'k']);
  shard.advance(1000);
  assert.deepEqual(client.take(), []);
  shard.heal(replica, primary);
  shard.advance(1000);
  assert.deepEqual(client.take(), ['OK', '1']);
});

test('a shorter timeout applies to a write that is already waiting', () => {
  const shard = deafShard(3);
  const [primary] = shard.machines;
  const [client, operator] = [shard.connect(primary), shard.connect(primary)];
  asked(shard, operator, 'CONFIG', 'SET', 'repl-sync-timeout-ms', '30000');
  client.send(['SET', 'k', 1]);
  shard.advance(100);
  asked(shard, operator, 'CONFIG', 'SET', 'repl-sync-timeout-ms', '200');
  shard.advance(200);
  assert.match(String(client.take()), /UNCONFIRMED/);
});

test('a waiting client that disconnects or is killed leaks nothing', () => {
  const shard = deafShard(4);
  const [primary] = shard.machines;
  const { engine, replication } = shard.server(primary);
  const [going, sent] = [shard.connect(primary), shard.connect(primary)];
  const before = engine.sessions.size;
  for (const client of [going, sent]) client.send(['SET', 'k', 1]);
  shard.advance(1000);
  assert.equal(replication.syncWrites.waiting, 2);
  going.close();
  shard.connect(primary).send(['CLIENT', 'KILL', 'TYPE', 'normal', 'SKIPME', 'yes']);
  shard.advance(1000);
  assert.equal(replication.syncWrites.waiting, 0);
  assert.equal(engine.sessions.size, before - 1);
});

test('on timeout, only the replies of writes become errors', () => {
  const shard = deafShard(5);
  const [primary] = shard.machines;
  const client = shard.connect(primary);
  client.send(
    ...[['PING'], ['SET', 'k', 1], ['LRANGE', 'l', 0, -1], ['RPUSH', 'l', 'a'], ['GET', 'k']],
    ...[['MULTI'], ['INCR', 'k'], ['EXEC'], ['PING']],
  );
  shard.advance(4000);
  assert.deepEqual(client.take(), []);
  shard.advance(2000);
  assert.deepEqual(client.take(), [
    ...['PONG', late, [], late, '1'],
    ...['OK', 'QUEUED', late, 'PONG'],
  ]);
  assert.equal(shard.server(primary).replication.syncWrites.failed, 3);
});

test('the journal of a cluster says that writes are not confirmed, and why', () => {
  const shard = new Shard(5, ['primary'], [...sync, ['cluster-enabled', 'yes']]);
  const client = shard.connect(shard.machines[0]);
  client.send(['CLUSTER', 'ADDSLOTSRANGE', 0, 16_383]);
  shard.advance(3000);
  client.send(['SET', 'k', 1], ['SET', 'k', 2]);
  shard.advance(12_000);
  assert.deepEqual(client.take(), ['OK', late, late]);
  client.send(['CLUSTER', 'JOURNAL', 100]);
  shard.advance(100);
  const entries = JSON.stringify(client.take()).split('writes-unconfirmed');
  assert.equal(entries.length, 2);
  assert.match(entries[1], /replicas=0 repl-sync-replicas=1/);
});

test('on timeout with fallback, replies are sent, and wait again once replicas catch up', () => {
  const shard = deafShard(6);
  const [primary, replica] = shard.machines;
  const client = shard.connect(primary);
  client.send(['CONFIG', 'SET', 'repl-sync-on-timeout', 'fallback'], ['SET', 'k', 1]);
  shard.advance(6000);
  client.send(['SET', 'k', 2]);
  shard.advance(10);
  assert.deepEqual(client.take(), ['OK', 'OK', 'OK']);
  const { syncWrites } = shard.server(primary).replication;
  assert.deepEqual([syncWrites.state, syncWrites.unconfirmed], ['fallback', 2]);
  shard.heal(replica, primary);
  shard.until('replicas keep up', () => syncWrites.state === 'on');
  shard.cut(replica, primary);
  client.send(['SET', 'k', 3]);
  shard.advance(1000);
  assert.deepEqual(client.take(), []);
});

test('a primary that becomes a replica confirms no more writes', () => {
  const shard = deafShard(7);
  const [primary, replica] = shard.machines;
  const client = shard.connect(primary);
  client.send(['SET', 'k', 1]);
  shard.advance(1000);
  shard.replicateFrom(primary, replica);
  shard.advance(10);
  assert.deepEqual(client.take(), [
    '-UNCONFIRMED Write applied, but this server became a replica before enough replicas had it',
  ]);
});

test('a manual failover confirms the writes before it', () => {
  for (let seed = 1; seed <= repetitions(20); seed++) {
    const shard = new Shard(seed, ['primary', 'replica', 'other'], sync);
    const [primary] = shard.machines;
    const writers = Array.from({ length: 20 }, () => shard.connect(primary));
    const operator = shard.connect(primary);
    shard.advance(1500);
    writers.forEach((writer, at) => {
      shard.world.after(at * 20, () => writer.send(['SET', `k${at}`, 1]));
    });
    shard.world.after(200, () => operator.send(['FAILOVER']));
    shard.advance(3000);
    assert.deepEqual(operator.take(), ['OK']);
    assert.equal(shard.server(primary).replication.isReplica, true);
    const replies = writers.flatMap((writer) => writer.take());
    const others = replies.filter((reply) => reply !== 'OK' && !String(reply).includes('READONLY'));
    assert.deepEqual(others, [], `seed ${seed}`);
  }
});

/** Clients write while links are closed and partitioned, until the primary is killed. */
function struggle(shard: Shard): SimClient[] {
  const { machines, world } = shard;
  const [primary, ...replicas] = machines;
  const random = world.forkRandom();
  const clients = [0, 1, 2].map((number) => {
    let next = 0;
    const client = new SimClient(world.addMachine(`writer ${number}`).boot(), world.forkRandom(), {
      server: { host: primary.address, port: serverPort },
      requests: 100_000,
      pipelineMax: 8,
      nextRequest: () => ['RPUSH', `log:${number}`, next++],
    });
    client.start();
    return client;
  });
  for (let i = 0; i < 4; i++) {
    const replica = replicas[random.below(replicas.length)];
    world.after(random.below(3_000_000), () => {
      if (!primary.isRunning) return;
      const [from, to] = random.chance(0.5) ? [replica, primary] : [primary, replica];
      shard.cut(from, to);
      world.after(random.below(1_000_000), () => shard.heal(from, to));
    });
  }
  shard.advance(100 + random.below(3000));
  // The primary's last writes reach no replica, but the primary still serves its clients.
  for (const replica of replicas) shard.cut(primary, replica);
  shard.advance(random.below(50));
  primary.stop();
  shard.advance(2000);
  return clients;
}

/** Returns the replica with the highest offset in the failed primary's stream. */
function furthest(shard: Shard): Machine {
  const [, ...replicas] = shard.machines;
  const offset = (machine: Machine): number => shard.server(machine).replication.offset;
  return replicas.reduce((best, machine) => (offset(machine) > offset(best) ? machine : best));
}

const seeds = Number(process.env.SEEDS ?? repetitions(10));

test('when the primary is killed, the furthest replica has every acknowledged write', () => {
  let confirmed = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const shard = new Shard(seed, ['one', 'two', 'three'], sync);
    const clients = struggle(shard);
    const promoted = furthest(shard);
    shard.promote(promoted);
    const reader = shard.connect(promoted);
    clients.forEach(({ history }, number) => {
      reader.send(['LRANGE', `log:${number}`, 0, -1]);
      shard.advance(100);
      const [kept] = reader.take();
      const there = new Set(Array.isArray(kept) ? kept : []);
      for (const { reply, words } of history) {
        if (reply?.is !== 'integer') continue;
        confirmed++;
        assert.ok(there.has(String(words[2])), `seed ${seed}: ${words.join(' ')} is lost`);
      }
    });
  }
  assert.ok(confirmed > 100 * seeds, `${confirmed} writes were confirmed`);
});

test('a fenced replica applies writes but confirms none until the fence ends', () => {
  const shard = new Shard(20, ['primary', 'replica'], sync);
  const [primary, replica] = shard.machines;
  shard.advance(2000);
  const [writer, sentinel] = [shard.connect(primary), shard.connect(replica)];
  const endings = [
    () => shard.advance(1200),
    () => sentinel.send(['REPLICATION', 'FENCE', 0]),
    () => sentinel.send(['REPLICAOF', primary.address, serverPort]),
  ];
  for (const [i, end] of endings.entries()) {
    const { offset } = shard.server(replica).replication;
    assert.equal(asked(shard, sentinel, 'REPLICATION', 'FENCE', 3000), 'OK');
    writer.send(['SET', 'k', i]);
    shard.advance(2000);
    assert.deepEqual([writer.take(), asked(shard, sentinel, 'GET', 'k')], [[], `${i}`]);
    const info = String(asked(shard, sentinel, 'INFO', 'replication'));
    assert.ok(info.includes(`sync_writes_fenced_offset:${offset}\r\n`), info);
    end();
    shard.advance(100);
    assert.deepEqual(writer.take(), ['OK']);
    sentinel.take();
  }
});

test('a fence has a time limit, and does not affect a primary', () => {
  const shard = new Shard(21, ['primary', 'replica'], sync);
  const client = shard.connect(shard.machines[0]);
  shard.advance(2000);
  const refusal = '-ERR value is out of range, must be between 0 and 60000';
  for (const ms of [-1, 60_001, 'soon']) {
    assert.equal(asked(shard, client, 'REPLICATION', 'FENCE', ms), refusal);
  }
  assert.equal(asked(shard, client, 'REPLICATION', 'FENCE', 60_000), 'OK');
  assert.equal(asked(shard, client, 'SET', 'k', 1), 'OK');
});

test('each request of a pipeline with one command is replicated in its own form', () => {
  const shard = new Shard(9, ['primary', 'replica'], sync);
  const [primary, replica] = shard.machines;
  shard.advance(2000);
  const writer = shard.connect(primary);
  const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);
  // The first form is rewritten, the second is propagated as it is, and the third changes nothing.
  const forms = [['EX', 1000], ['GET'], ['XX']];
  writer.send(...keys.map((key, i) => ['SET', key, key, ...forms[i % 3]]));
  shard.advance(1000);
  assert.equal(writer.take().length, keys.length);
  const [ours, theirs] = [primary, replica].map((machine) => {
    const reader = shard.connect(machine);
    reader.send(['MGET', ...keys], ...keys.map((key) => ['PEXPIRETIME', key]));
    shard.advance(100);
    return reader.take();
  });
  assert.deepEqual(
    ours[0],
    keys.map((key, i) => (i % 3 === 2 ? null : key)),
  );
  assert.deepEqual(theirs, ours);
});
