import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../common/base/prng.ts';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { Digester } from '../database/engine/digest.ts';
import { type Part, type TestEngine, testEngine } from '../database/engine/testing.ts';
import { KeyWalk } from '../storage/keyspace/key-walk.ts';
import { Keyspace } from '../storage/keyspace/keyspace.ts';
import type { Arena } from '../storage/memory/arena.ts';
import { PageCopies } from '../storage/memory/pages.ts';
import { SnapshotView } from '../storage/memory/snapshot-view.ts';
import { evacuateAll, PoisonedArena } from '../storage/memory/testing.ts';
import type { View } from '../storage/memory/view.ts';
import { Element } from '../storage/structures/element.ts';
import { readKey } from '../storage/structures/record.ts';
import { families } from './families.ts';
import { type TestClient, TestServer } from './testing.ts';

const mebibyte = 1024 * 1024;
const large = ['list', 'set', 'hash', 'timed', 'zset', 'stream', 'array', 'vectors'];

/**
 * Returns commands that write values of every encoding. `n` is below 1,000. The names of the keys
 * with small values are derived from `n`.
 */
function writes(n: number, id: number): Part[][] {
  const text = `${n}`.repeat(n % 50 === 0 ? 600 : 4);
  const small = n % 40;
  return [
    ['SET', `string:${n}`, text, ...(n % 2 === 0 ? ['EX', 9000] : [])],
    ['SET', `integer:${small}`, n],
    ['HSET', `form:${small}`, 'first-name', n, 'family-name', 'x'],
    ['HSETEX', `timed:${n % 200}`, 'EX', 9000 + n, 'FIELDS', 1, 'f', n],
    ['SADD', `intset:${small}`, n],
    ['ZADD', `zset:${small}`, n, n],
    ['RPUSH', `list:${small}`, n],
    ['RPUSH', 'list', text.padEnd(300)],
    ['SADD', 'set', text],
    ['HSET', 'hash', n, text],
    ['HSETEX', 'timed', ...(n % 3 === 0 ? [] : ['EX', 9000 + (n % 7)]), 'FIELDS', 1, n, text],
    ['ZADD', 'zset', n % 5, text],
    ['ARSET', 'array', n * (n % 2 === 0 ? 1 : 900), `${text}-long`],
    ['ARSET', 'short-array', n % 300, `${text}-long`],
    [
      'VADD',
      'vectors',
      'VALUES',
      2,
      n % 150,
      77,
      n % 150,
      'M',
      4,
      'EF',
      8,
      'SETATTR',
      `{"n":${n}}`,
    ],
    ['TS.ADD', `series:${n % 7}`, n, id, 'CHUNK_SIZE', 48, 'ON_DUPLICATE', 'SUM', 'LABELS', 'n', n],
    ['XADD', 'stream', 'IDMP', `p${n % 9}`, id, '*', 'f', text],
    ['XREADGROUP', 'GROUP', `g${n % 2}`, `c${n % 7}`, 'COUNT', 1, 'STREAMS', 'stream', '>'],
  ];
}

/** Commands that remove or read what `writes` made. */
function others(n: number, id: number): Part[][] {
  const text = `${n}`.repeat(4);
  return [
    ['DEL', `string:${n}`, `timed:${n % 200}`, `form:${n % 40}`],
    ['PERSIST', `string:${n}`],
    ['LPOP', 'list', n % 60],
    ['LREM', 'list', 0, text.padEnd(300)],
    ['LINDEX', 'list', -n],
    ['SREM', 'set', text],
    ['HGETDEL', 'hash', 'FIELDS', 1, n],
    ['HGETDEL', 'timed', 'FIELDS', 1, n],
    ['ZREMRANGEBYRANK', 'zset', n, n + 20],
    ['ZREVRANGE', 'zset', 0, 100],
    ['ARDELRANGE', 'array', n * 900, n * 900 + 9000],
    ['ARGETRANGE', 'short-array', 0, 300],
    ['TS.DEL', `series:${n % 7}`, n, n + 100],
    ['VREM', 'vectors', n % 150],
    ['VRANGE', 'vectors', '-', '+', 20],
    ['VSIM', 'vectors', 'VALUES', 2, n, 77, 'COUNT', 3],
    ['XTRIM', 'stream', 'MAXLEN', 800, n % 2 === 0 ? 'KEEPREF' : 'DELREF'],
    ['XADD', 'stream', 'IDMP', `p${n % 9}`, id - n, '*', 'f', 'again'],
    ['XAUTOCLAIM', 'stream', `g${n % 2}`, `c${n % 7}`, 0, 0, 'COUNT', 5],
    ['XREADGROUP', 'GROUP', 'g0', 'late', 'COUNT', 2, 'CLAIM', 0, 'STREAMS', 'stream', '>'],
    ['XPENDING', 'stream', `g${n % 2}`, '-', '+', 20],
    ['XREVRANGE', 'stream', '+', '-', 'COUNT', 3],
  ];
}

function filled(): TestEngine {
  const engine = testEngine(families);
  for (const group of ['g0', 'g1']) engine.run('XGROUP', 'CREATE', 'stream', group, 0, 'MKSTREAM');
  // With this many groups, ACKED builds the index of referrers.
  for (let i = 2; i < 20; i++) engine.run('XGROUP', 'CREATE', 'stream', `g${i}`, 0);
  engine.run('XDELEX', 'stream', 'ACKED', 'IDS', 1, 1);
  for (const key of ['series:0', 'sums']) engine.run('TS.CREATE', key);
  engine.run('TS.CREATERULE', 'series:0', 'sums', 'AGGREGATION', 'sum', 10);
  for (let n = 0; n < 1000; n++) {
    // Only the large values need all 1,000 rounds.
    for (const command of writes(n, n).slice(n < 100 ? 0 : 7))
      assert.doesNotMatch(engine.wire(...command), /^-/);
  }
  return engine;
}

/** Leaves holes that are worth a defrag cycle, and makes that cycle move every block. */
function makeHoles(arena: Arena): number[] {
  // Allocate in turn from each kind of chunk: 16-byte aligned, 8-byte aligned, and for WebAssembly.
  const blocks = Array.from({ length: 1200 }, (_, i) =>
    i % 3 === 2 ? arena.allocForKernels(496) : arena.alloc(i % 3 === 0 ? 496 : 488),
  );
  for (const [i, block] of blocks.entries()) if (i % 30 > 2) arena.free(block);
  evacuateAll(arena);
  return blocks.filter((_, i) => i % 30 <= 2);
}

function digestOf({ keyspace }: TestEngine): string {
  return new Digester(keyspace).dataSet();
}

slowTest('a cycle moves the blocks of every type of value, in bounded steps', (t) => {
  const engine = filled();
  const { arena, defragmenter } = engine.keyspace;
  const digest = digestOf(engine);
  const holders = makeHoles(arena);
  const { compaction } = arena;
  const endEvacuations = t.mock.method(compaction, 'endEvacuations', () => {});
  defragmenter.start(0);
  for (let hits = 0; defragmenter.step(1000); hits = defragmenter.mover.hits) {
    assert.ok(defragmenter.mover.hits - hits <= 128);
  }
  assert.equal(endEvacuations.mock.callCount(), 1);
  for (const block of holders) arena.free(block);
  const left = [...(arena as PoisonedArena).liveRefs].filter((ref) => compaction.mustMove(ref));
  const leftBytes = left.reduce((sum, ref) => sum + arena.sizeOf(ref), 0);
  // The roots of the databases' tables are not moved, nor are the field name lists that hashes
  // share.
  assert.ok(leftBytes < 8192, `${leftBytes} bytes were left`);
  assert.equal(digestOf(engine), digest);
});

slowTest('commands between the steps of a cycle get the same replies as without it', () => {
  const [engine, twin] = [filled(), filled()];
  const { arena, defragmenter } = engine.keyspace;
  const random = new Prng(7);
  const holders: number[] = [];
  const both = (command: Part[]): void => {
    assert.equal(engine.wire(...command), twin.wire(...command), command.join(' '));
  };
  for (let id = 1000; id < 5000; id++) {
    if (!defragmenter.isRunning) {
      holders.push(...makeHoles(arena));
      defragmenter.start(0);
    }
    defragmenter.step(1 + random.below(32));
    const commands = (random.below(5) === 0 ? others : writes)(random.below(1000), id);
    both(commands[random.below(commands.length)]);
    if (random.below(100) > 0) continue;
    const key = large[random.below(large.length)];
    // Replace a value that may be partly defragmented.
    both(['COPY', key, 'copy', 'REPLACE']);
    both(['RENAME', 'copy', key]);
    both(['EXPIRE', key, 9000]);
  }
  assert.ok(defragmenter.mover.hits > 5000, `${defragmenter.mover.hits} moves`);
  assert.equal(digestOf(engine), digestOf(twin));
  both(['XINFO', 'STREAM', 'stream', 'FULL', 'COUNT', 0]);
  for (const block of holders) arena.free(block);
  for (const { keyspace, run } of [engine, twin]) {
    run('FLUSHALL');
    while (keyspace.reclaimer.slice(1000));
  }
  assert.equal(arena.usedBytes, twin.keyspace.arena.usedBytes);
});

slowTest('the keys of a cluster node are found by slot after they have moved', () => {
  const arena = new PoisonedArena();
  const { databases, defragmenter } = new Keyspace({
    databases: 1,
    random: new Prng(1),
    knowsSlots: true,
    arena,
  });
  const [db] = databases;
  const keys = Array.from({ length: 2000 }, (_, i) =>
    Buffer.from(`{${i % 2 === 0 ? 'a' : i}}:${i}`),
  );
  for (const key of keys) db.addString(key, 0, key.length, key, 0, key.length);
  makeHoles(arena);
  defragmenter.start(0);
  while (defragmenter.step(1000));
  assert.equal(defragmenter.keyHits, keys.length);
  const bySlot: number[] = [];
  for (let slot = 0; slot < 16_384; slot++) db.traversal.collectSlot(slot, keys.length, bySlot);
  assert.deepEqual(new Set(bySlot), new Set(keys.map((key) => db.find(key, 0, key.length))));
});

function keysIn(view: View, { databases }: Keyspace): string[] {
  const walk = new KeyWalk(view);
  const key = new Element();
  const keys: string[] = [];
  walk.begin(databases[0].roots);
  while (!walk.isDone) {
    const ref = walk.next();
    if (ref === 0) continue;
    readKey(view, ref, key);
    keys.push(String.fromCharCode(...key.bytes.subarray(key.start, key.end)));
  }
  return keys;
}

/** Creates a server with 10,000 keys of 1 KB, and then deletes nine of every ten. */
function fragmented(directives: Record<string, string>): {
  server: TestServer;
  client: TestClient;
} {
  const server = new TestServer({ 'active-defrag-ignore-bytes': '2mb', ...directives });
  const client = server.connect();
  const { databases } = server.server.engine.keyspace;
  const value = new Uint8Array(900);
  const refs = Array.from({ length: 10_000 }, (_, i) => {
    const key = Buffer.from(`key:${i}`);
    return databases[0].addString(key, 0, key.length, value, 0, value.length);
  });
  for (const [i, ref] of refs.entries()) if (i % 10 !== 0) databases[0].delete(ref);
  return { server, client };
}

/**
 * Settings that make a defrag cycle take many small steps. Virtual time does not advance within a
 * step, so a cycle with large steps would end almost at once.
 */
const slowly = { 'active-defrag-cycle-us': '0', 'active-defrag-max-scan-fields': '4' };

function field(client: TestClient, name: string): number {
  return Number(new RegExp(`\\n${name}:(\\d+)`).exec(client.ask('INFO', 'memory', 'stats'))?.[1]);
}

slowTest('a snapshot stays consistent while blocks move', () => {
  const { keyspace } = fragmented({}).server.server.engine;
  const { arena, defragmenter } = keyspace;
  const keys = keysIn(arena, keyspace);
  const copies = new PageCopies(arena);
  const view = new SnapshotView(copies.begin());
  evacuateAll(arena);
  defragmenter.start(0);
  for (let step = 0; step < 1000; step++) defragmenter.step(1000);
  assert.ok(defragmenter.keyHits > 970);
  assert.deepEqual(keysIn(view, keyspace), keys);
  copies.end();
  while (defragmenter.step(1000));
  assert.deepEqual(keysIn(arena, keyspace), keys);
});

test('activedefrag returns the memory of deleted keys, reports it, and then goes idle', () => {
  const { client, server } = fragmented(slowly);
  const { arena } = server.server.engine.keyspace;
  server.advance(6000);
  const { wastedBytes } = arena.compaction;
  assert.ok(wastedBytes > 7 * mebibyte);
  assert.equal(client.ask('CONFIG', 'SET', 'activedefrag', 'yes'), '+OK\r\n');
  for (let ms = 0; ms < 200 && field(client, 'active_defrag_running') === 0; ms++)
    server.advance(1);
  assert.equal(field(client, 'active_defrag_running'), 25);
  server.advance(2000);
  assert.equal(field(client, 'active_defrag_running'), 0);
  assert.ok(arena.compaction.wastedBytes < wastedBytes / 10);
  assert.ok(field(client, 'active_defrag_key_hits') > 850);
  assert.ok(field(client, 'total_active_defrag_time') > 0);
  assert.equal(client.ask('STRLEN', 'key:9990'), ':900\r\n');

  client.ask('CONFIG', 'SET', 'active-defrag-ignore-bytes', '1');
  client.ask('CONFIG', 'RESETSTAT');
  server.advance(5000);
  assert.equal(field(client, 'active_defrag_hits') + field(client, 'active_defrag_misses'), 0);
});

test('no cycle starts below a threshold or during a snapshot', () => {
  for (const obstacle of ['active-defrag-ignore-bytes', 'active-defrag-threshold-lower', '']) {
    const directives = { [obstacle]: obstacle.endsWith('bytes') ? '100mb' : '1000' };
    const { client, server } = fragmented({ activedefrag: 'yes', ...(obstacle && directives) });
    server.server.engine.keyspace.isKept = obstacle === '';
    server.advance(1000);
    assert.equal(field(client, 'active_defrag_hits'), 0, obstacle);
  }
});

test('a cycle that is switched off leaves its slabs usable', () => {
  const { client, server } = fragmented({ activedefrag: 'yes', ...slowly });
  const { arena } = server.server.engine.keyspace;
  while (field(client, 'active_defrag_hits') === 0) server.advance(1);
  client.ask('CONFIG', 'SET', 'activedefrag', 'no');
  assert.equal(field(client, 'active_defrag_running'), 0);
  const { activeBytes } = arena;
  for (let i = 10_000; i < 10_800; i++) client.ask('SET', `new${i}`, 'x'.repeat(900));
  assert.ok(arena.activeBytes < activeBytes + mebibyte / 4);
});
