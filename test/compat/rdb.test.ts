/**
 * Exchanges RDB files with a real Redis in both directions. `COMPAT_REDIS` lists servers to test in
 * addition to the one in PATH. `COMPAT_RDB_FILES` names the directory `tests/assets` of Redis
 * 7.0's test suite, which has files from old versions.
 */
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { latin1Bytes } from '../../src/common/base/bytes.ts';
import {
  digestOf,
  feedAll,
  saved,
  testKeyspace,
  testReader,
} from '../../src/database/persistence/rdb/testing.ts';
import { rdbVersions } from '../../src/database/persistence/rdb/types.ts';
import type { Keyspace } from '../../src/storage/keyspace/keyspace.ts';
import { encodingNames, encodingOf } from '../../src/storage/values/value.ts';
import { scratchDirectory } from '../system/program.ts';
import { Peer, starling } from './peer.ts';
import { dataSet } from './rdb-data.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';

const programs = ['redis-server', ...(process.env.COMPAT_REDIS?.split(':') ?? [])];
const filesDirectory = process.env.COMPAT_RDB_FILES ?? '';
const skipOld = filesDirectory === '' ? 'COMPAT_RDB_FILES is not set' : skipWithoutLatest;
/** In later versions, whether a string is an `embstr` also depends on the length of its key. */
const redis80 = process.env.STARLING_REDIS ?? '';
const skipWithout80 = redis80 === '' && 'STARLING_REDIS is not set';
const oldFiles = [
  'encodings.rdb',
  'hash-ziplist.rdb',
  'hash-zipmap.rdb',
  'list-quicklist.rdb',
  'zset-ziplist.rdb',
];

function loaded(path: string): Keyspace {
  const keyspace = testKeyspace(9, { databases: 16 });
  const reader = feedAll(testReader(keyspace, { sanitizes: true }), readFileSync(path));
  assert.equal(reader.error, undefined);
  return keyspace;
}

for (const program of programs) {
  for (const [seed, args] of [
    [1, []],
    [2, ['--rdbcompression', 'no']],
    [3, ['--list-max-listpack-size', '10', '--maxmemory-policy', 'allkeys-lfu']],
    [4, ['--rdbchecksum', 'no', '--maxmemory-policy', 'allkeys-lru']],
  ] as const) {
    test(`data set ${seed} round-trips from ${program}`, async (t) => {
      const directory = scratchDirectory(t);
      const peer = await Peer.start(t, program, directory, args);
      await peer.run(...dataSet(seed));
      const digest = await peer.text('DEBUG', 'DIGEST');
      await peer.text('SAVE');
      const path = join(directory, 'dump.rdb');
      const keyspace = loaded(path);
      assert.equal(digestOf(keyspace), digest);

      const version = (await isOf72(peer)) ? rdbVersions.redis72 : rdbVersions.redis70;
      writeFileSync(path, saved(keyspace, { version, clocks: seed % 2 === 0 ? 'lru' : 'lfu' }));
      await peer.text('DEBUG', 'RELOAD', 'NOSAVE');
      assert.equal(await peer.text('DEBUG', 'DIGEST'), digest);
    });
  }
}

test('other servers load the file of a BGSAVE', async (t) => {
  const directory = scratchDirectory(t);
  const ours = await Peer.start(t, starling, directory);
  const json = (length: number): string =>
    JSON.stringify(Array.from({ length }, (_, i) => ({ id: i * length, name: `item ${i}` })));
  const compressible = Array.from({ length: 200 }, (_, i) => [
    ['SET', `json:${i}`, json(i)],
    ['HSET', `user:${i}`, 'name', `user ${i}`, 'visits', `${i}`, 'note', 'ab'.repeat(i % 32)],
  ]).flat();
  await ours.run(...dataSet(6), ...compressible, ['SET', 'long', json(20_000)], ['BGSAVE']);
  while ((await ours.text('INFO', 'persistence')).includes('rdb_bgsave_in_progress:1'));
  const digest = await ours.text('DEBUG', 'DIGEST');
  for (const name of ['STARLING_REDIS_LATEST', 'STARLING_VALKEY', 'STARLING_RELEASED']) {
    const program = process.env[name] ?? '';
    await t.test(name, { skip: program === '' && `${name} is not set` }, async (t) => {
      const own = scratchDirectory(t);
      copyFileSync(join(directory, 'dump.rdb'), join(own, 'dump.rdb'));
      const peer = await Peer.start(t, program, own, ['--sanitize-dump-payload', 'yes']);
      assert.equal(await peer.text('DEBUG', 'DIGEST'), digest);
    });
  }
});

test('a file of Redis loads with the same encodings', { skip: skipWithout80 }, async (t) => {
  const directory = scratchDirectory(t);
  const peer = await Peer.start(t, redis80, directory);
  await peer.run(...dataSet(5));
  await peer.text('DEBUG', 'RELOAD');
  const keyspace = loaded(join(directory, 'dump.rdb'));
  await peer.text('SELECT', '0');
  const db = keyspace.databases[0];
  for (const name of (await peer.run(['KEYS', '*']))[0]
    .split('\r\n')
    .filter((_, i) => i > 0 && i % 2 === 0)) {
    const key = latin1Bytes(name);
    const ref = db.find(key, 0, key.length);
    if (ref === 0) continue;
    const encoding = encodingNames[encodingOf(keyspace.arena, ref)];
    assert.equal(encoding, await peer.text('OBJECT', 'ENCODING', name), name);
  }
});

async function isOf72(peer: Peer): Promise<boolean> {
  return /redis_version:(7\.[2-9]|[89]\.)/.test(await peer.text('INFO', 'server'));
}

for (const name of oldFiles) {
  test(`the old file ${name} loads the same data as in Redis`, { skip: skipOld }, async (t) => {
    const directory = scratchDirectory(t);
    const path = join(directory, 'dump.rdb');
    copyFileSync(join(filesDirectory, name), path);
    const peer = await Peer.start(t, redisLatest, directory);
    assert.equal(digestOf(loaded(path)), await peer.text('DEBUG', 'DIGEST'));
  });
}
