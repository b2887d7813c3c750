/** Each command that uses a WebAssembly kernel has the same result with its fallback. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../common/base/fast-check.conformance.ts';
import { kernelsFor } from '../common/base/kernels/kernels.ts';
import { Prng } from '../common/base/prng.ts';
import { systemMemory } from '../common/base/system-memory.ts';
import { xxh128 } from '../common/base/xxh3.ts';
import { TestServer } from './testing.ts';

const lines = [
  ...['BITCOUNT a', 'BITCOUNT a 3 -2', 'DIGEST a', 'DIGEST other', 'DUMP a'],
  ...['AND', 'OR', 'XOR'].flatMap((operation) => [`BITOP ${operation} r a other h`, 'GET r']),
  ...[
    'PFCOUNT h',
    'PFCOUNT h hll sparse',
    'PFMERGE sparse h hll',
    'GET sparse',
    'PFMERGE h hll',
    'GET h',
  ],
];
/** Most lengths are at the edge of a stripe or a block. */
const length = fc
  .tuple(fc.integer({ min: 4, max: 70 }), fc.constantFrom(-1, 0, 1, 64, 65, 517))
  .map(([kib, more]) => 1024 * kib + more);

test('kernels and their fallbacks give the same replies and values', async () => {
  const client = new TestServer().connect();
  const repliesOf = (seed: number, lengths: readonly number[]): string[] => {
    const random = new Prng(seed);
    const text = (count: number): string =>
      Array.from({ length: count }, () => String.fromCharCode(random.below(256))).join('');
    const dense = (): string => `HYLL${'\0'.repeat(11)}\x80${text(12_288)}`;
    client.ask('FLUSHALL');
    client.ask(
      'MSET',
      'a',
      text(lengths[0]),
      'other',
      text(lengths[1]),
      'h',
      dense(),
      'hll',
      dense(),
    );
    client.ask('PFADD', 'sparse', 'x', 'y');
    return lines.map((line) => client.ask(...line.split(' ')));
  };
  const property = fc.property(fc.nat(), fc.tuple(length, length), (seed, lengths) => {
    assert.ok(kernelsFor(4096));
    const replies = repliesOf(seed, lengths);
    assert.ok(replies.every((reply) => /^[+:$]/.test(reply)));
    // Kernels are not used under a limit on the address space.
    systemMemory.use({ freeBytes: () => 2 ** 40, collect() {} });
    try {
      assert.equal(kernelsFor(4096), undefined);
      assert.deepEqual(repliesOf(seed, lengths), replies);
    } finally {
      systemMemory.use(undefined);
    }
  });
  await fc.assert(property, { numRuns: 25 });
});

test('the 128-bit hash of a short input is the same without the kernels', (t) => {
  const random = new Prng(1);
  const inputs = Array.from({ length: 1400 }, (_, i) =>
    Uint8Array.from({ length: 4 + (i % 140) }, () => random.below(256)),
  );
  const hashes = () => inputs.map((bytes) => [...xxh128(bytes, bytes.length)]);
  const withKernels = hashes();
  systemMemory.use({ freeBytes: () => 2 ** 40, collect() {} });
  t.after(() => systemMemory.use(undefined));
  assert.deepEqual(hashes(), withKernels);
});
