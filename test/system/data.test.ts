/** Tests the data API of embedded servers: forks, snapshots, resets and loading. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, Redis } from 'ioredis';
import type { RunningServer, StartServerOptions } from 'starling';
import { expiring, json, sortedSet, startServer, timeSeries } from 'starling';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { type After, testBoth, type World } from './both-worlds.ts';
import { scratchDirectory } from './program.ts';

await bundleIfOld();

const debug = { 'enable-debug-command': 'yes' };

async function started(
  t: After,
  directives?: StartServerOptions['directives'],
  { startServer: start }: Pick<World, 'startServer'> = { startServer },
): Promise<RunningServer> {
  const server = await start({ directives: { ...debug, ...directives } });
  t.after(() => server.close());
  return server;
}

function clientOf(t: After, server: RunningServer, database = 0): Redis {
  const client = new Redis({ ...server.ioredis, db: database, retryStrategy: () => null });
  client.on('error', () => {});
  t.after(() => client.disconnect());
  return client;
}

const fixtures = {
  greeting: 'grüß dich',
  visits: 41,
  big: 2n ** 60n,
  bytes: new Uint8Array([0, 255, 10]),
  queue: ['a', 'b', 'a'],
  tags: new Set(['x', 1, '1']),
  'user:1': { name: 'Ada', age: 36 },
  scores: sortedSet({ ada: 12.5, bob: -7 }),
  session: expiring({ user: 1 }, 60_000),
};

testBoth('JavaScript values are loaded as the expected types', async (t, world) => {
  const server = await started(t, {}, world);
  const client = clientOf(t, server);
  await client.set('greeting', 'old');
  await client.set('other', 'stays');
  await server.load(fixtures);
  assert.equal(await client.get('greeting'), 'grüß dich');
  assert.equal(await client.incr('visits'), 42);
  assert.equal(await client.get('big'), '1152921504606846976');
  assert.deepEqual(await client.getBuffer('bytes'), Buffer.from([0, 255, 10]));
  assert.deepEqual(await client.lrange('queue', 0, -1), ['a', 'b', 'a']);
  assert.deepEqual((await client.smembers('tags')).sort(), ['1', 'x']);
  assert.deepEqual(await client.hgetall('user:1'), { name: 'Ada', age: '36' });
  assert.deepEqual(await client.zrange('scores', 0, '-1', 'WITHSCORES'), [
    ...['bob', '-7'],
    ...['ada', '12.5'],
  ]);
  const ttl = await client.pttl('session');
  assert.ok(ttl > 50_000 && ttl <= 60_000);
  assert.equal(await client.get('other'), 'stays');
  await server.load(new Map([[new Uint8Array([200]), 'binary']]), { database: 2 });
  assert.equal(await clientOf(t, server, 2).get(Buffer.from([200])), 'binary');
});

testBoth('samples wrapped in timeSeries() are loaded as a time series', async (t, world) => {
  const server = await started(t, {}, world);
  const client = clientOf(t, server);
  const samples = [[new Date(2000), 7] as const, [1000, 1.5] as const];
  await server.load({ heat: timeSeries(samples, { labels: { floor: 1 }, retention: 5000 }) });
  const found = await client.call('TS.MRANGE', '-', '+', 'FILTER', 'floor=1');
  assert.match(JSON.stringify(found), /"heat".*\[\[1000,"?1.5"?\],\[2000,"?7"?\]\]/);
  await client.call('TS.ADD', 'heat', 9000, 1);
  await assert.rejects(client.call('TS.ADD', 'heat', 3000, 1), /older than retention/);
  const twice = timeSeries([samples[1], samples[1]]);
  await assert.rejects(server.load({ twice }), /load: twice: a second sample at 1000 cannot/);
  await assert.rejects(server.load({ early: timeSeries([[-1, 1]]) }), /the timestamp -1 cannot/);
});

testBoth('a value wrapped in json() is loaded as a JSON document', async (t, world) => {
  const server = await started(t, {}, world);
  const client = clientOf(t, server);
  const document = { name: 'Zoë', tags: [1, 2.5, null], address: { city: 'Graz' } };
  await server.load({ user: expiring(json(document), 60_000), number: json(7) });
  assert.equal(await client.call('JSON.GET', 'user'), JSON.stringify(document));
  assert.equal(await client.call('JSON.GET', 'number', '$'), '[7]');
  assert.ok((await client.ttl('user')) > 0);
  await assert.rejects(server.load({ big: json(1n) }), /load: big: the value cannot be converted/);
  await assert.rejects(server.load({ none: json(undefined) }), /load: none: undefined cannot/);
  await assert.rejects(server.load({ half: json('\ud800') }), /Invalid JSON document/);
});

testBoth(
  'a value without a Redis type is refused with its path, and nothing is loaded',
  async (t, world) => {
    const server = await started(t, {}, world);
    const client = clientOf(t, server);
    const wrong = async (data: unknown, message: RegExp): Promise<void> => {
      await assert.rejects(server.load(data as typeof fixtures), message);
    };
    await wrong({ good: 1, 'user:1': { active: true } }, /load: user:1: active: true cannot be/);
    await wrong({ list: [['nested']] }, /load: list: a value of type Array cannot be stored/);
    await wrong({ date: new Date(0) }, /load: date: a value of type Date cannot be stored/);
    await wrong({ none: null }, /load: none: null cannot be stored/);
    await wrong({ empty: [] }, /load: empty: an empty array cannot be stored/);
    await wrong({ late: expiring('x', Number.NaN) }, /load: late: invalid time to live/);
    await wrong({ scores: sortedSet({ a: Number.NaN }) }, /load: scores: the score NaN cannot/);
    await assert.rejects(
      server.load({ a: 1 }, { database: 16 }),
      /database 16 is out of range; the server has 16/,
    );
    assert.equal(await client.dbsize(), 0);
  },
);

test('an RDB file is loaded, and a corrupt one changes nothing', async (t) => {
  const directory = scratchDirectory(t);
  const saved = await started(t, { dir: directory });
  await saved.load(fixtures);
  await saved.load({ elsewhere: 1 }, { database: 3 });
  const source = clientOf(t, saved);
  const library = "#!lua name=lib\nredis.register_function('f', function() return 7 end)";
  await source.function('LOAD', library);
  await source.save();
  const path = join(directory, 'dump.rdb');
  const server = await started(t);
  const client = clientOf(t, server);
  await server.load(path);
  assert.equal(await client.debug('DIGEST'), await source.debug('DIGEST'));
  assert.equal(await client.fcall('f', 0), 7);
  const only = await started(t);
  await only.load(path, { database: 3 });
  assert.equal(await clientOf(t, only).dbsize(), 0);
  assert.equal(await clientOf(t, only, 3).get('elsewhere'), '1');
  writeFileSync(path, 'REDIS0011 and rubbish');
  const digest = await client.debug('DIGEST');
  await assert.rejects(server.load(path), /load: .*dump\.rdb: .*/);
  await assert.rejects(server.load(join(directory, 'none.rdb')), /no such file/);
  assert.equal(await client.debug('DIGEST'), digest);
});

test('a running server is copied, and not written to', async (t) => {
  const source = await started(t, { requirepass: 'se/cret' });
  await source.load(fixtures);
  const observed = clientOf(t, source);
  const digest = await observed.debug('DIGEST');
  await observed.config('RESETSTAT');
  const server = await started(t);
  await server.load(source.url);
  assert.equal(await clientOf(t, server).debug('DIGEST'), digest);
  const calls = await observed.info('commandstats');
  const names = [...calls.matchAll(/cmdstat_([^:]+)/g)].map(([, name]) => name).sort();
  assert.deepEqual(names, ['auth', 'config|resetstat', 'replconf', 'sync']);
  await source.load({ elsewhere: 1 }, { database: 3 });
  const only = await started(t);
  await only.load(`${source.url}/3`);
  assert.equal(await clientOf(t, only).dbsize(), 0);
  assert.equal(await clientOf(t, only, 3).dbsize(), 1);
  const wrong = source.url.replace('cret', '');
  await assert.rejects(server.load(wrong), /load: 127\.0\.0\.1:\d+: WRONGPASS/);
  await assert.rejects(server.load('redis://127.0.0.1:1'), /127\.0\.0\.1:1: Connection refused/);
});

testBoth('a fork has all data and settings, and is independent', async (t, world) => {
  const server = await started(t, { databases: 4, requirepass: 'secret' }, world);
  await server.load(fixtures);
  const client = clientOf(t, server);
  await client.config('SET', 'maxmemory-policy', 'allkeys-lru');
  const digest = await client.debug('DIGEST');
  const forks = await Promise.all([server.fork(), server.fork(), server.fork()]);
  t.after(() => Promise.all(forks.map((fork) => fork.close())));
  const clients = forks.map((fork) => clientOf(t, fork));
  for (const each of clients) assert.equal(await each.debug('DIGEST'), digest);
  assert.deepEqual(await clients[0].config('GET', 'maxmemory-policy'), [
    'maxmemory-policy',
    'allkeys-lru',
  ]);
  await clients[0].flushall();
  await clients[1].set('greeting', 'changed');
  await client.rpush('queue', 'c');
  assert.equal(await clients[2].debug('DIGEST'), digest);
  assert.equal(await clients[1].llen('queue'), 3);
  const grandchild = await forks[1].fork();
  t.after(() => grandchild.close());
  assert.equal(await clientOf(t, grandchild).get('greeting'), 'changed');
});

testBoth('a snapshot can be restored repeatedly, and a reset leaves nothing', async (t, world) => {
  const server = await started(t, {}, world);
  const client = clientOf(t, server);
  await server.load(fixtures);
  const snapshot = await server.snapshot();
  assert.equal(snapshot.keys, 9);
  const digest = await client.debug('DIGEST');
  for (let i = 0; i < 3; i++) {
    await client.flushall();
    await client.config('SET', 'hz', '50');
    await server.restore(snapshot);
    assert.equal(await client.debug('DIGEST'), digest);
    assert.deepEqual(await client.config('GET', 'hz'), ['hz', '10']);
  }
  const sha = String(await client.script('LOAD', 'return 5'));
  await client.acl('SETUSER', 'ada', 'on', '>secret', '+@all', '~*');
  await client.config('SET', 'maxmemory', '100mb');
  await client.client('PAUSE', 100_000, 'WRITE');
  await server.reset();
  assert.equal(await client.dbsize(), 0);
  assert.deepEqual(await client.acl('USERS'), ['default']);
  assert.deepEqual(await client.config('GET', 'maxmemory'), ['maxmemory', '0']);
  assert.equal(await client.set('free', 1), 'OK');
  assert.equal(await client.evalsha(sha, 0), 5);
  await assert.rejects(server.restore({ keys: 1 }), /expected a value returned by snapshot/);
});

testBoth(
  'load, restore and reset resolve only when replicas have the change too',
  async (t, { startReplicas }) => {
    const group = await startReplicas({ replicas: 2, directives: debug });
    t.after(() => group.close());
    const { primary, replicas } = group;
    const clients = replicas.map((replica) => clientOf(t, replica));
    const source = clientOf(t, primary);
    const agree = async (): Promise<void> => {
      const digest = await source.debug('DIGEST');
      for (const client of clients) assert.equal(await client.debug('DIGEST'), digest);
    };
    await primary.load(fixtures);
    await agree();
    const snapshot = await primary.snapshot();
    await primary.reset();
    assert.equal(await clients[1].dbsize(), 0);
    await primary.restore(snapshot);
    await agree();
    assert.equal(await clients[0].dbsize(), 9);
    await assert.rejects(replicas[0].reset(), /a replica has the data of its primary/);
  },
);

testBoth('a cluster is filled and reset as a whole', async (t, { startCluster }) => {
  const cluster = await startCluster();
  t.after(() => cluster.close());
  const client = new Cluster(cluster.ioredis);
  t.after(() => client.disconnect());
  const keys = Array.from({ length: 50 }, (_, i) => `key:${i}`);
  await client.set('key:0', 'old');
  await cluster.load(Object.fromEntries(keys.map((key) => [key, key])));
  for (const key of keys) assert.equal(await client.get(key), key);
  const sizes = client.nodes('master').map((node) => node.dbsize());
  assert.equal(
    (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0),
    keys.length,
  );
  await cluster.reset();
  for (const key of keys) assert.equal(await client.exists(key), 0);
});

testBoth('a server in the same environment is copied by its address', async (t, world) => {
  const source = await started(t, { requirepass: 'se/cret' }, world);
  await source.load(fixtures);
  const server = await started(t, {}, world);
  await server.load(source.url);
  const digests = [source, server].map((each) => clientOf(t, each).debug('DIGEST'));
  const [one, other] = await Promise.all(digests);
  assert.equal(one, other);
});

testBoth('a local file is loaded', async (t, world) => {
  const server = await started(t, {}, world);
  const client = clientOf(t, server);
  const file = join(import.meta.dirname, '../golden/rdb/redis-7.2.rdb');
  await server.load(file);
  assert.ok((await client.dbsize()) > 0);
});

testBoth('load runs the commands of an AOF, also after a preamble', async (t, world) => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'appendonly.aof');
  const request = (line: string): string => {
    const words = line.split(' ');
    return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
  };
  // An RDB file without a checksum, with the strings `n` and `gone`.
  const preamble = `REDIS0009\xfe\0\0\x01n\x011\0\x04gone\x01x\xff${'\0'.repeat(8)}`;
  const log = ['INCR n', 'DEL gone', 'SET old x PXAT 1', 'RPUSH list a'].map(request).join('');
  const server = await started(t, {}, world);
  const client = clientOf(t, server);
  await client.mset('n', 40, 'gone', 'mine');
  writeFileSync(path, preamble + log, 'latin1');
  await server.load(path);
  assert.deepEqual(await client.mget('n', 'gone', 'old'), ['2', 'mine', null]);
  await server.load(Buffer.from(log));
  assert.deepEqual([await client.get('n'), await client.lrange('list', 0, -1)], ['1', ['a']]);
  const invalid = Buffer.from(preamble + log + request('NOSUCH'), 'latin1');
  await assert.rejects(server.load(invalid), /load: the bytes: Unknown command 'NOSUCH'/);
  assert.equal(await client.get('n'), '1');

  const [base, increment] = ['a.1.base.rdb', 'a.1.incr.aof'];
  const manifest = `file ${base} seq 1 type b\nfile ${increment} seq 1 type i\n`;
  writeFileSync(join(directory, 'a.manifest'), manifest);
  writeFileSync(join(directory, increment), log);
  for (const damaged of ['', preamble.slice(0, -12)]) {
    writeFileSync(join(directory, base), damaged, 'latin1');
    await assert.rejects(server.load(directory), /RDB base file a\.1\.base\.rdb/);
  }
  writeFileSync(join(directory, base), preamble, 'latin1');
  await server.load(directory);
  assert.equal(await client.get('n'), '2');
});
