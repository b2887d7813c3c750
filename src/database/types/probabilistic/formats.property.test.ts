/** Seeded tests of the RDB codecs and LOADCHUNK, with valid, fragmented and damaged input. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { evacuateAll } from '../../../storage/memory/testing.ts';
import { rootOf } from '../../../storage/values/value.ts';
import type { Part, TestEngine } from '../../engine/testing.ts';
import { feedAll, saved, testReader } from '../../persistence/rdb/testing.ts';
import { Centroids, capacityOf } from '../t-digest/centroids.ts';
import { tDigestFields } from '../t-digest/store.ts';
import { configure, digestOf, names, newEngine } from './testing.ts';

/**
 * For each key, the command that creates it, followed by commands that use it. The second command
 * is always a write.
 */
const types: Readonly<Record<string, (scale: number) => readonly string[]>> = {
  bloom: (scale) => [
    `BF.RESERVE ? 0.01 ${4 * scale}`,
    'BF.MADD ?',
    'BF.MEXISTS ? a',
    'BF.INFO ?',
    'BF.DEBUG ?',
    'BF.SCANDUMP ? 0',
  ],
  cuckoo: (scale) => [
    `CF.RESERVE ? ${6 * scale} BUCKETSIZE 3`,
    'CF.INSERT ? ITEMS',
    'CF.DEL ? 1',
    'CF.COMPACT ?',
    'CF.INFO ?',
  ],
  cms: (scale) => [
    `CMS.INITBYDIM ? ${3 * scale} 2`,
    'CMS.INCRBY ?',
    'CMS.MERGE ? 1 ?',
    'CMS.INFO ?',
  ],
  topk: (scale) => [
    `TOPK.RESERVE ? ${Math.ceil(scale / 4) + 2} ${scale} 2 0.9`,
    'TOPK.ADD ?',
    'TOPK.LIST ?',
    'TOPK.COUNT ? 1',
  ],
  tdigest: (scale) => [
    `TDIGEST.CREATE ? COMPRESSION ${5 * scale}`,
    'TDIGEST.ADD ?',
    'TDIGEST.QUANTILE ? 0.5',
    'TDIGEST.RANK ? 3',
    'TDIGEST.MERGE ? 1 ?',
    'TDIGEST.INFO ?',
  ],
};
/** Makes the values longer than a page. */
const large = 20_000;

function request(line: string, key: string): Part[] {
  return line.replaceAll('?', key).split(' ');
}

function fill(engine: TestEngine, scale: number): void {
  for (const [key, lines] of Object.entries(types)) {
    assert.equal(engine.run(...request(lines(scale)[0], key)), 'OK');
    engine.run(
      ...request(lines(scale)[1], key),
      ...names('1', key === 'tdigest' ? 20 + scale / 4 : 20),
    );
  }
}

function use(engine: TestEngine, type: string, key: string): string {
  const [, write, ...others] = types[type](1);
  const replies = [engine.wire(...request(write, key), ...names('2', 8))];
  return [...replies, ...others.map((line) => engine.wire(...request(line, key)))].join('');
}

function damaged(prng: Prng, bytes: Uint8Array, from: number, to: number): Uint8Array {
  const copy = bytes.slice();
  for (let left = 1 + prng.below(2); left > 0; left--) {
    copy[from + prng.below(to - from)] = [0, 1, 0x7f, 0x80, 0xff, prng.below(256)][prng.below(6)];
  }
  return copy;
}

/** Returns the key's DUMP payload without a checksum, so that tests can modify it. */
function dump(engine: TestEngine, key: string): Uint8Array {
  return latin1Bytes(engine.run('DUMP', key) as string).fill(0, -8);
}

slowTest('a file that arrives in fragments gives values that behave like the originals', () => {
  const prng = new Prng(1);
  for (const scale of [1, 40, large]) {
    const [original, copy] = [newEngine(), newEngine()];
    fill(original, scale);
    const file = saved(original.keyspace);
    const ends = [0];
    while (ends.at(-1)! < file.length) ends.push(ends.at(-1)! + 1 + prng.below(scale));
    assert.equal(feedAll(testReader(copy.keyspace), file, ends.slice(1)).error, undefined);
    for (const key of Object.keys(types))
      assert.equal(use(copy, key, key), use(original, key, key));
    assert.equal(digestOf(copy), digestOf(original));
  }
});

slowTest(
  'a damaged payload is refused without a leak, or gives a value that works and reloads',
  () => {
    const prng = new Prng(2);
    const engine = newEngine();
    fill(engine, 1);
    const { arena, reclaimer } = engine.keyspace;
    // One more key makes the keyspace's hash table grow, so let it grow before measuring memory.
    engine.run('COPY', 'bloom', 'k');
    engine.run('DEL', 'k');
    const { usedBytes } = arena;
    for (const type of Object.keys(types)) {
      const payload = dump(engine, type);
      let accepted = 0;
      for (let round = 0; round < 150; round++) {
        if (
          engine.run('RESTORE', 'k', 0, damaged(prng, payload, 10, payload.length - 10)) === 'OK'
        ) {
          accepted++;
          use(engine, type, 'k');
          assert.equal(engine.run('RESTORE', 'k', 0, dump(engine, 'k'), 'REPLACE'), 'OK');
          engine.run('DEL', 'k');
        }
        while (reclaimer.slice(1000));
        assert.equal(arena.usedBytes, usedBytes, `${type}, round ${round}`);
      }
      assert.ok(accepted > 0 && accepted < 150);
    }
  },
);

slowTest('a damaged LOADCHUNK header is refused, or gives a filter that works and reloads', () => {
  const prng = new Prng(3);
  const engine = newEngine();
  fill(engine, 1);
  configure(engine, 'maxmemory', '100kb');
  for (const [type, family] of [
    ['bloom', 'BF'],
    ['cuckoo', 'CF'],
  ]) {
    const header = latin1Bytes((engine.run(`${family}.SCANDUMP`, type, 0) as string[])[1]);
    let accepted = 0;
    for (let round = 0; round < 400; round++) {
      if (
        engine.run(`${family}.LOADCHUNK`, 'k', 1, damaged(prng, header, 0, header.length)) !== 'OK'
      )
        continue;
      accepted++;
      engine.run(`${family}.LOADCHUNK`, 'k', prng.below(60) - 5, 'x'.repeat(prng.below(20)));
      use(engine, type, 'k');
      const payload = dump(engine, 'k');
      engine.run('DEL', 'k');
      assert.equal(engine.run('RESTORE', 'k', 0, payload), 'OK');
      engine.run('DEL', 'k');
    }
    assert.ok(accepted > 0 && accepted < 400);
  }
});

test('defragmentation moves the blocks and keeps the values', () => {
  for (const scale of [1, large]) {
    const engine = newEngine();
    const { arena, defragmenter } = engine.keyspace;
    fill(engine, scale);
    const digest = digestOf(engine);
    const blocks = Array.from({ length: 8000 }, (_, i) => arena.alloc(i % 2 === 0 ? 496 : 488));
    for (const [i, block] of blocks.entries()) if (i % 20 > 1) arena.free(block);
    evacuateAll(arena);
    defragmenter.start(0);
    while (defragmenter.step(3));
    assert.ok(defragmenter.mover.hits >= 15, `${defragmenter.mover.hits} moves`);
    assert.equal(digestOf(engine), digest);
  }
});

test('a value whose counters were loaded at their maximum can be changed and loaded again', () => {
  const engine = newEngine();
  fill(engine, 1);
  const counterMax = BigInt(Number.MAX_SAFE_INTEGER);
  for (const [type, family, offsets] of [
    ['bloom', 'BF', [0]],
    ['cuckoo', 'CF', [0, 16]],
  ] as const) {
    const header = latin1Bytes((engine.run(`${family}.SCANDUMP`, type, 0) as string[])[1]);
    for (const at of offsets) new DataView(header.buffer).setBigUint64(at, counterMax, true);
    engine.run('DEL', type);
    assert.equal(engine.run(`${family}.LOADCHUNK`, type, 1, header), 'OK');
  }
  const { arena, databases } = engine.keyspace;
  const digest = rootOf(arena, databases[0].find(latin1Bytes('tdigest'), 0, 7));
  arena.setF64(digest, tDigestFields.passes, Number.MAX_SAFE_INTEGER);
  for (const type of ['bloom', 'cuckoo', 'tdigest']) {
    use(engine, type, type);
    assert.equal(engine.run('RESTORE', type, 0, dump(engine, type), 'REPLACE'), 'OK', type);
  }
});

test('a t-digest keeps the sign of a zero when it is loaded', () => {
  const engine = newEngine();
  engine.run('TDIGEST.CREATE', 'k');
  for (const zero of ['0', '-0']) engine.run('TDIGEST.ADD', 'k', zero);
  const digest = digestOf(engine);
  assert.equal(engine.run('RESTORE', 'k', 0, dump(engine, 'k'), 'REPLACE'), 'OK');
  assert.equal(digestOf(engine), digest);
});

test('a t-digest of very many observations has no more centroids than can be loaded', () => {
  const digest = new Centroids(1);
  // From both ends inwards, each centroid is too heavy to join its neighbor.
  const rising = [1, 1, 1e3, 1e6, 1e9, 1e12, 1e15].flatMap((weight) => [weight, 1]);
  const weights = [...rising, ...rising.toReversed()];
  const means = weights.map((_, i) => i);
  const total = weights.reduce((sum, weight) => sum + weight);
  digest.merge({ means, weights, total, min: 0, max: means.length });
  assert.ok(digest.means.length <= capacityOf(1), `${digest.means.length} centroids`);
  assert.equal(
    digest.weights.reduce((sum, weight) => sum + weight),
    total,
  );
});
