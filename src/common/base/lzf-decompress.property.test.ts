import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from './fast-check.conformance.ts';
import { lzfDecompress } from './lzf.ts';

/** Decompresses byte by byte. Returns undefined for invalid input. */
function twin(packed: readonly number[]): number[] | undefined {
  const plain: number[] = [];
  let at = 0;
  while (at < packed.length) {
    const control = packed[at++];
    if (control < 32) {
      for (let i = 0; i <= control; i++) plain.push(packed[at++]);
      continue;
    }
    const length = (control >> 5) + 2 + (control >= 0xe0 ? packed[at++] : 0);
    const offset = ((control & 31) << 8) + packed[at++] + 1;
    if (offset > plain.length) return undefined;
    for (let i = 0; i < length; i++) plain.push(plain[plain.length - offset]);
  }
  return at === packed.length ? plain : undefined;
}

function decompressed(packed: readonly number[], length: number): number[] | undefined {
  const target = new Uint8Array(length + 2).fill(0xee);
  const source = Uint8Array.from([0, ...packed, 0]);
  const isWhole = lzfDecompress(source, 1, 1 + packed.length, target, 1, 1 + length);
  assert.ok(target[0] === 0xee && target[length + 1] === 0xee);
  return isWhole ? [...target.subarray(1, -1)] : undefined;
}

const literals = [31, ...Array.from({ length: 32 }, (_, i) => i)];
const anyToken = fc.oneof(
  fc.uint8Array({ minLength: 1, maxLength: 32, size: 'max' }).map((b) => [b.length - 1, ...b]),
  fc.tuple(fc.nat(5), fc.nat(40)).map(([length, offset]) => [(length + 1) << 5, offset]),
  fc.tuple(fc.nat(255), fc.nat(40)).map(([length, offset]) => [0xe0, length, offset]),
  fc.tuple(fc.nat(30), fc.nat(400)).map(([n, offset]) => [0xe0 | (offset >> 8), n, offset & 255]),
);

test('long output is exact, and stops at the stated length', () => {
  for (const copies of [100, 121, 122, 5000]) {
    const packed = [...literals, ...Array(copies).fill([0xe0, 255, 20]).flat()];
    assert.equal(decompressed(packed, 32_000), undefined);
    if (copies < 1000) assert.deepEqual(decompressed(packed, 32 + 264 * copies), twin(packed));
  }
});

test('valid, truncated and invalid tokens give the result of the definition', async () => {
  const cuts = fc.constantFrom(0, 0, 0, 1, 2);
  await fc.assert(
    fc.property(fc.array(anyToken, { maxLength: 40 }), cuts, (tokens, cut) => {
      const whole = [...literals, ...tokens.flat()];
      // With this prefix, every offset is valid.
      const prefix = Array(16).fill(literals).flat();
      const length = (twin([...prefix, ...whole])?.length ?? 0) - 16 * 32;
      const packed = whole.slice(0, whole.length - cut);
      const plain = twin(packed);
      for (const stated of [length - 1, length, length + 1]) {
        assert.deepEqual(
          decompressed(packed, stated),
          plain?.length === stated ? plain : undefined,
        );
      }
    }),
    { numRuns: 300 },
  );
});
