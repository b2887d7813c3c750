/**
 * Sends values at the size boundaries of every encoding to and from real servers, in DUMP payloads,
 * RDB files and full syncs. The receiver reads each value forwards and backwards.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { fromSnapshot } from './copies.ts';
import type { Words } from './differential/wire.ts';
import { type Node, nodeOf, replicateFrom } from './nodes.ts';
import { type Peer, starling } from './peer.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';
import { skipWithoutValkey, valkey } from './valkey.ts';

const around = (...limits: number[]): number[] => limits.flatMap((n) => [n - 1, n, n + 1]);

/** The limits of RDB lengths, LZF, embedded strings, listpack entries and list nodes. */
const lengths = around(1, 20, 44, 64, 126, 255, 4095, 8185, 8192, 16_378, 16_383, 65_535);
/** A listpack entry of 2^21 - 1 bytes. */
const longBoundary = 2_097_146;
const integers = [1n, 7n, 8n, 12n, 15n, 16n, 23n, 31n, 32n, 53n, 63n].flatMap((bits) =>
  [-1n, 0n, 1n].flatMap((step) => [`${2n ** bits + step}`, `${step - 2n ** bits}`]),
);
const counts = around(64, 128, 512);

interface Sample {
  readonly key: string;
  readonly writes: readonly Words[];
  readonly reads: readonly Words[];
}

/** Returns a value of each type with these elements. */
function samplesOf(name: string, elements: readonly string[]): Sample[] {
  const sample = (type: string, writes: string[][], ...reads: string[][]): Sample => {
    const key = `${type}:${name}`;
    const withKey = ([command, ...words]: string[]): Words => [command, key, ...words];
    return { key, writes: writes.map(withKey), reads: reads.map(withKey) };
  };
  const all = [...new Set(elements)];
  const middle = all[all.length >> 1];
  const hash = (pairs: string[][]): [string[][], string[], string[]] => [
    [['HSET', ...pairs.flat()]],
    ['HMGET', ...pairs.map(([field]) => field)],
    ['HLEN'],
  ];
  return [
    sample('string', [['SET', middle]], ['GET']),
    sample('list', [['RPUSH', ...all]], ['LRANGE', '0', '-1'], ['LPOS', all[0], 'RANK', '-1']),
    sample('set', [['SADD', ...all]], ['SMISMEMBER', ...all], ['SCARD']),
    sample('fields', ...hash(all.map((one, i) => [one, `${i}`]))),
    sample('values', ...hash(all.map((one, i) => [`f${i}`, one]))),
    sample(
      'zset',
      [['ZADD', ...all.flatMap((one, i) => [`${i}`, one])]],
      ['ZRANGE', '0', '-1', 'WITHSCORES'],
      ['ZREVRANGE', '0', '-1'],
    ),
    sample(
      'stream',
      [
        ...all.map((one, i) => ['XADD', `${i + 1}-0`, 'f', one]),
        ['XADD', `${all.length}-1`, middle, 'v'],
      ],
      ['XRANGE', '-', '+'],
      ['XREVRANGE', '+', '-'],
    ),
  ];
}

function allSamples(prefix: string, hasLongValues: boolean): Sample[] {
  const ofLength = (length: number): Sample[] =>
    samplesOf(`${prefix}:${length}`, ['a', 'x'.repeat(length), 'b']);
  const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => `${i}`);
  const samples = [
    ...lengths.flatMap(ofLength),
    ...integers.flatMap((integer) => samplesOf(`${prefix}:i${integer}`, ['0', integer, '1'])),
    ...counts.flatMap((count) => samplesOf(`${prefix}:n${count}`, numbers(count))),
    ...samplesOf(`${prefix}:twice`, ['x'.repeat(16_378), 'y'.repeat(16_378), '5']),
  ];
  if (!hasLongValues) return samples;
  const streams = [
    ...[longBoundary - 1, longBoundary + 1].flatMap(ofLength),
    // One node with more entries than a listpack's header can count.
    ...samplesOf(`${prefix}:many`, numbers(16_400)),
  ].filter(({ key }) => key.startsWith('stream'));
  return [...samples, ...ofLength(longBoundary), ...streams];
}

const usualSamples = allSamples('usual', false);
const packedSamples = allSamples('packed', true);
const samples = [...usualSamples, ...packedSamples];
/** Limits under which long elements stay in listpacks. */
const packedLimits = [
  ...['hash', 'set', 'zset'].flatMap((type) => [`${type}-max-listpack-value`, '3000000']),
  ...['list-max-listpack-size', '-5', 'stream-node-max-bytes', '0', 'stream-node-max-entries', '0'],
];

async function repliesOf(peer: Peer, some: readonly Sample[]): Promise<string[]> {
  return peer.run(...some.flatMap(({ reads }) => reads));
}

/** Returns a server with all samples, and a function that checks another server against it. */
async function sourceOf(t: TestContext, kind: string) {
  const source = await nodeOf(t, kind);
  const write = async (some: readonly Sample[]): Promise<void> => {
    const replies = await source.peer.run(...some.flatMap(({ writes }) => writes));
    assert.deepEqual(
      replies.filter((reply) => reply.startsWith('-')),
      [],
    );
  };
  await write(usualSamples);
  await source.peer.text('CONFIG', 'SET', ...packedLimits);
  await write(packedSamples);
  const keys = samples.flatMap(({ key, reads }) => reads.map(() => key));
  const expected = await repliesOf(source.peer, samples);
  const check = async (peer: Peer, what: string): Promise<void> => {
    const replies = await repliesOf(peer, samples);
    assert.deepEqual(
      keys.filter((_, i) => replies[i] !== expected[i]),
      [],
      what,
    );
  };
  return { source, check };
}

async function restore(source: Node, target: Node, keys: readonly string[]): Promise<void> {
  const dumps = await source.peer.run(...keys.map((key) => ['DUMP', key]));
  const payloads = dumps.map((raw) => raw.slice(raw.indexOf('\r\n') + 2, -2));
  const replies = await target.peer.run(
    ...keys.map((key, i) => ['RESTORE', key, '0', payloads[i], 'REPLACE']),
  );
  assert.deepEqual(
    keys.filter((_, i) => replies[i] !== '+OK\r\n'),
    [],
  );
}

const allKeys = samples.map(({ key }) => key);
const strict = ['--sanitize-dump-payload', 'yes'];
const redis80 = process.env.STARLING_REDIS ?? '';

const peers = [
  { name: 'Redis 8.0', kind: redis80, skip: redis80 === '' && 'STARLING_REDIS is not set' },
  { name: 'Redis 8.8', kind: redisLatest, skip: skipWithoutLatest },
  { name: 'Valkey 9.1', kind: valkey, skip: skipWithoutValkey },
];

for (const { kind, name, skip } of peers.slice(extent(1, 0))) {
  test(`values at every size boundary arrive from ${name}`, { skip }, async (t) => {
    const { check, source } = await sourceOf(t, kind);
    const target = await nodeOf(t, starling, strict);
    await restore(source, target, allKeys);
    await check(target.peer, 'DUMP');
    await check(await fromSnapshot(t, starling, source), 'RDB file');
    await replicateFrom(target, source);
    await check(target.peer, 'full sync');
  });

  test(`values at every size boundary reach ${name}`, { skip }, async (t) => {
    const { check, source } = await sourceOf(t, starling);
    const target = await nodeOf(t, kind, strict);
    const setForm = (form: string): Promise<string> =>
      source.peer.text('CONFIG', 'SET', 'rdb-listpack-backlen', form);
    // Only streams depend on the directive.
    await restore(
      source,
      target,
      allKeys.filter((key) => !key.startsWith('stream')),
    );
    if (kind !== redis80) await setForm('short');
    await restore(
      source,
      target,
      allKeys.filter((key) => key.startsWith('stream')),
    );
    await check(target.peer, 'DUMP');
    await check(await fromSnapshot(t, kind, source), 'RDB file');
    // Valkey announces its version, and an array calls for the RDB version of Redis 8.8.
    await setForm('auto');
    if (kind === redisLatest) await source.peer.run(['ARSET', 'array', '0', 'v']);
    await replicateFrom(target, source);
    await check(target.peer, 'full sync');
  });
}
