/**
 * Tests atomic slot migration between Starling nodes, and with Valkey at either end. Values of
 * every type must arrive, and concurrent writers must lose nothing and see no error.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { Cluster } from 'ioredis';
import { shippedProgram } from '../../scripts/bundle.ts';
import { freePort } from '../system/ports.ts';
import { until } from '../until.ts';
import { type Node, nodeOf, replicateFrom } from './nodes.ts';
import { starling } from './peer.ts';
import { skipWithoutValkey as skip, valkey } from './valkey.ts';

/** `{x}` is slot 16287, on the second node; `{b}` is slot 3300, on the first. */
const values: readonly (readonly string[])[] = [
  ['SET', '{b}string', 'some text'],
  // Migration packs short strings into MSET commands. These are near the length limit for packing,
  // and there are too many for a single MSET.
  ...Array.from({ length: 100 }, (_, i) => ['SET', `{b}long${i}`, `${i}`.padEnd(1820 + i, '.')]),
  ['SET', '{b}longest', 'x'.repeat(100_000)],
  ['SET', '{b}integer', '-9223372036854775808'],
  ['SET', '{b}number', '-17', 'PXAT', '4000000000000'],
  ['RPUSH', '{b}list', ...Array.from({ length: 300 }, (_, i) => `element ${i}`)],
  ['SADD', '{b}set', 'one', 'two', 'three'],
  ['SADD', '{b}integers', '1', '2', '3000000000'],
  ['ZADD', '{b}sorted', '1.5', 'a', '-inf', 'b', '3', 'c'],
  ['HSET', '{b}hash', 'f', 'v', 'g', 'w', 'h', 'x'],
  ['HPEXPIREAT', '{b}hash', '4000000000000', 'FIELDS', '1', 'g'],
  ['XADD', '{b}stream', '5-1', 'f', 'v'],
  ['XGROUP', 'CREATE', '{b}stream', 'group', '0'],
  ['XREADGROUP', 'GROUP', 'group', 'me', 'STREAMS', '{b}stream', '>'],
];
const keys = [...new Set(values.map((words) => words.find((word) => word.startsWith('{b}'))))];
/** Valkey has neither arrays nor vector sets. */
const arrays: readonly (readonly string[])[] = [
  ['ARMSET', '{b}array', '3', 'text', '4095', '-1.50', '18446744073709551614', 'the last one'],
  ['ARSET', '{b}long', '0', ...Array.from({ length: 5000 }, (_, i) => `element ${i}`)],
  ['ARRING', '{b}ring', '3', 'a', 'b', 'c', 'd'],
  ['PEXPIREAT', '{b}ring', '4000000000000'],
  ['VADD', '{b}vectors', 'VALUES', '3', '1', '0', '-2', 'one', 'SETATTR', '{"n":1}'],
  ['VADD', '{b}vectors', 'VALUES', '3', '0.5', '3', '1', 'other'],
];
const arrayFacts = [
  ...['array', 'long', 'ring'].flatMap((name) => [
    ['ARNEXT', `{b}${name}`],
    ['ARLEN', `{b}${name}`],
    ['ARSCAN', `{b}${name}`, '0', '18446744073709551614'],
  ]),
  ['VRANGE', '{b}vectors', '-', '+'],
  ['VEMB', '{b}vectors', 'one', 'RAW'],
  ['VEMB', '{b}vectors', 'other', 'RAW'],
  ['VGETATTR', '{b}vectors', 'one'],
];

const released = process.env.STARLING_RELEASED ?? '';

interface Member extends Node {
  readonly id: string;
}

async function pairOf(t: TestContext, kinds: readonly string[]): Promise<readonly Member[]> {
  const nodes: Member[] = [];
  const busPorts: number[] = [];
  for (const [i, kind] of kinds.entries()) {
    const busPort = await freePort();
    const node = await nodeOf(t, kind, [
      ...['--cluster-enabled', 'yes', '--cluster-port', `${busPort}`, '--save', ''],
    ]);
    await node.peer.text('CLUSTER', 'SET-CONFIG-EPOCH', `${i + 1}`);
    await node.peer.text(
      'CLUSTER',
      'ADDSLOTSRANGE',
      ...(i === 0 ? ['0', '8191'] : ['8192', '16383']),
    );
    nodes.push({ ...node, id: await node.peer.text('CLUSTER', 'MYID') });
    busPorts.push(busPort);
  }
  const [first, second] = nodes;
  await first.peer.text('CLUSTER', 'MEET', '127.0.0.1', `${second.port}`, `${busPorts[1]}`);
  await until('the cluster works', async () => {
    const infos = await Promise.all(nodes.map(({ peer }) => peer.text('CLUSTER', 'INFO')));
    return infos.every((info) => {
      return info.includes('cluster_state:ok') && info.includes('known_nodes:2');
    });
  });
  return nodes;
}

/** Migrates slots 3000 to 3400, waits for completion and returns the source's status. */
async function end(from: Member, to: Member): Promise<{ state: string; told: string }> {
  await from.peer.text('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '3000', '3400', 'NODE', to.id);
  let reported = '';
  let state = '';
  await until('the migration ends', async () => {
    [reported] = await from.peer.run(['CLUSTER', 'GETSLOTMIGRATIONS']);
    state = /\r\nstate\r\n\$\d+\r\n(\S+)/.exec(reported)?.[1] ?? '';
    return ['success', 'failed', 'cancelled'].includes(state);
  });
  return { state, told: reported };
}

async function move(from: Member, to: Member): Promise<void> {
  const { state, told: reported } = await end(from, to);
  assert.equal(state, 'success', reported);
  await until('the source has no key of them', async () => {
    return (await from.peer.text('DBSIZE')) === '0';
  });
}

/**
 * Returns the digests of the keys. The hash is read directly instead, because Valkey computes a
 * different digest for hashes with field TTLs.
 */
async function digests({ peer }: Member): Promise<readonly string[]> {
  const digested = keys.filter((key) => key !== '{b}hash');
  return peer.run(
    ...digested.map((key) => ['DEBUG', 'DIGEST-VALUE', key ?? '']),
    ['HMGET', '{b}hash', 'f', 'g', 'h'],
    ['HPEXPIRETIME', '{b}hash', 'FIELDS', '3', 'f', 'g', 'h'],
  );
}

for (const kinds of [
  [starling, starling],
  [starling, valkey],
  [valkey, starling],
  [starling, released],
]) {
  const isUnset = kinds[1] === '' && 'its server is not set';
  const isSkipped = (kinds.includes(valkey) && skip) || isUnset;
  const names = { [valkey]: 'valkey', [released]: 'the previous release' };
  const title = kinds.map((kind) => names[kind] ?? kind).join(' → ');
  test(`${title}: slots migrate out and back intact while clients write`, {
    skip: isSkipped,
  }, async (t) => {
    const [first, second] = await pairOf(t, kinds);
    for (const words of values)
      assert.ok(!(await first.peer.run(words))[0].startsWith('-'), words[0]);
    const before = await digests(first);
    const client = new Cluster([{ host: '127.0.0.1', port: first.port }]);
    t.after(() => client.disconnect());
    const written = new Map<string, number>();
    let isOver = false;
    const write = async (name: string): Promise<void> => {
      for (let i = 0; !isOver; i++) {
        const key = `{b}${name}${i % 50}`;
        await client.multi().set(key, i).incr(`{b}count${name}`).exec();
        written.set(key, i);
      }
    };
    const writers = ['v', 'w'].map(write);
    await until('clients write', async () => written.size === 100);
    await move(first, second);
    assert.deepEqual(await digests(second), before);
    await move(second, first);
    isOver = true;
    await Promise.all(writers);
    assert.deepEqual(await digests(first), before);
    for (const [key, value] of written) assert.equal(await client.get(key), `${value}`);
  });
}

test('arrays and vector sets migrate intact, atomically and key by key', async (t) => {
  const [first, second] = await pairOf(t, [starling, starling]);
  for (const words of arrays) await first.peer.text(...words);
  const before = await first.peer.run(...arrayFacts);
  assert.equal(before.filter((reply) => reply.startsWith('-')).length, 0);
  await move(first, second);
  assert.deepEqual(await second.peer.run(...arrayFacts), before);
  assert.equal(await second.peer.text('PEXPIRETIME', '{b}ring'), '4000000000000');
  const [slot] = await second.peer.run(['CLUSTER', 'KEYSLOT', '{b}']);
  const setSlot = ['CLUSTER', 'SETSLOT', slot.slice(1, -2)];
  await first.peer.text(...setSlot, 'IMPORTING', second.id);
  await second.peer.text(...setSlot, 'MIGRATING', first.id);
  const names = ['{b}array', '{b}long', '{b}ring', '{b}vectors'];
  const place = ['127.0.0.1', `${first.port}`, '', '0', '5000', 'KEYS'];
  assert.equal(await second.peer.text('MIGRATE', ...place, ...names), 'OK');
  for (const { peer } of [first, second]) await peer.text(...setSlot, 'NODE', first.id);
  assert.deepEqual(await first.peer.run(...arrayFacts), before);
});

test('slots with arrays are not migrated if the target lacks the type', {
  skip,
}, async (t) => {
  const [first, second] = await pairOf(t, [starling, valkey]);
  await first.peer.text('SET', '{b}text', 'v');
  await first.peer.text('ARSET', '{b}array', '5', 'v');
  const { state, told: reported } = await end(first, second);
  assert.equal(state, 'failed');
  assert.match(reported, /some keys are arrays \(type array\), which need Starling or Redis 8\.8/);
  const place = ['127.0.0.1', `${second.port}`, '{b}array', '0', '5000'];
  const [answer] = await first.peer.run(['MIGRATE', ...place]);
  assert.match(answer, /^-ERR Target instance replied with error: /);
  assert.equal(await first.peer.text('GET', '{b}text'), 'v');
  assert.equal(await first.peer.text('ARGET', '{b}array', '5'), 'v');
  await first.peer.text('DEL', '{b}array');
  await move(first, second);
  assert.equal(await second.peer.text('GET', '{b}text'), 'v');
});

test('a node imports slots as in Redis 8.4, and both sides use the same job ID', async (t) => {
  const [first, second] = await pairOf(t, [starling, starling]);
  await first.peer.text('SET', '{b}', 'v');
  const id = await second.peer.text('CLUSTER', 'MIGRATION', 'IMPORT', '3000', '3400');
  assert.match(id, /^[0-9a-f]{40}$/);
  for (const [node, operation] of [
    [first, 'migrate'],
    [second, 'import'],
  ] as const) {
    await until('the migration is complete', async () => {
      const [reported] = await node.peer.run(['CLUSTER', 'MIGRATION', 'STATUS', 'ID', id]);
      return reported.includes(operation) && reported.includes('completed');
    });
  }
  assert.equal(await second.peer.text('GET', '{b}'), 'v');
  const [refused, cancelled] = await second.peer.run(
    ['CLUSTER', 'MIGRATION', 'IMPORT', '3000', '3400'],
    ['CLUSTER', 'MIGRATION', 'CANCEL', 'ALL'],
  );
  assert.equal(refused, '-ERR this node is already the owner of the slot: 3000\r\n');
  assert.equal(cancelled, ':0\r\n');
});

test('starling-cli migrates slots atomically if both sides support it', async (t) => {
  const [first, second] = await pairOf(t, [starling, starling]);
  await first.peer.text('SET', '{b}', 'v');
  const tool = await shippedProgram('starling-cli');
  const order = ['--cluster-from', first.id, '--cluster-to', second.id, '--cluster-slots', '4000'];
  const child = spawn(
    process.execPath,
    [tool, '--cluster', 'reshard', `127.0.0.1:${first.port}`, ...order, '--cluster-yes'],
    { stdio: 'ignore' },
  );
  const [code] = await once(child, 'exit');
  assert.equal(code, 0);
  assert.equal(await second.peer.text('GET', '{b}'), 'v');
  const [reported] = await second.peer.run(['CLUSTER', 'GETSLOTMIGRATIONS']);
  assert.match(reported, /slot_ranges\r\n\$6\r\n0-3999\r\n[^*]*success/);
});

test('a replica of a Valkey gets hashes whose fields expire', { skip }, async (t) => {
  const primary = await nodeOf(t, valkey, ['--save', '']);
  const replica = await nodeOf(t, starling);
  await primary.peer.text('HSET', 'h', 'f', 'v', 'g', 'w');
  await primary.peer.run(['HEXPIRE', 'h', '100000', 'FIELDS', '1', 'g']);
  await replicateFrom(replica, primary);
  await primary.peer.text('HSET', 'h', 'late', 'x');
  await until('changes arrive, too', async () => (await replica.peer.text('HLEN', 'h')) === '3');
  const [ttl] = await replica.peer.run(['HTTL', 'h', 'FIELDS', '2', 'f', 'g']);
  assert.match(ttl, /^\*2\r\n:-1\r\n:\d{4,}\r\n$/);
});

test('a Valkey gets hashes whose fields expire from its primary', { skip }, async (t) => {
  const primary = await nodeOf(t, starling);
  const replica = await nodeOf(t, valkey, ['--save', '']);
  const many = Array.from({ length: 2000 }, (_, i) => `field ${i}`);
  await primary.peer.text('HSET', 'small', 'f', 'v', 'g', 'w');
  await primary.peer.text('HSET', 'large', ...many.flatMap((field) => [field, 'x'.repeat(20)]));
  await primary.peer.run(
    ['HEXPIRE', 'small', '100000', 'FIELDS', '1', 'g'],
    ['HPEXPIREAT', 'large', '4000000000000', 'FIELDS', '2', 'field 7', 'field 1999'],
    ['RPUSH', 'list', 'a', 'b'],
  );
  await replicateFrom(replica, primary);
  await primary.peer.text('HSET', 'small', 'late', 'x');
  await until('changes arrive, too', async () => {
    return (await replica.peer.text('HLEN', 'small')) === '3';
  });
  const questions = [
    ['HPEXPIRETIME', 'small', 'FIELDS', '3', 'f', 'g', 'late'],
    ['HPEXPIRETIME', 'large', 'FIELDS', '3', 'field 7', 'field 8', 'field 1999'],
    ['HLEN', 'large'],
    ['HGET', 'large', 'field 1999'],
    ['LRANGE', 'list', '0', '-1'],
  ];
  assert.deepEqual(await replica.peer.run(...questions), await primary.peer.run(...questions));
  await primary.peer.text('BGSAVE');
  await replica.peer.text('REPLICAOF', 'NO', 'ONE');
  await replicateFrom(primary, replica);
  assert.deepEqual(await primary.peer.run(...questions), await replica.peer.run(...questions));
});
