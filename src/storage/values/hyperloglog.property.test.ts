/** In either encoding, a HyperLogLog has the same registers as a plain array. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, test } from 'node:test';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { Prng } from '../../common/base/prng.ts';
import {
  denseBytes,
  denseRegister,
  estimate,
  HllUnion,
  hllEncoding,
  hllEncodings,
  registerCount,
} from './hyperloglog.ts';
import { HllEditor } from './hyperloglog-editor.ts';

const index = fc.oneof(fc.nat(registerCount - 1), fc.nat(20), fc.constant(registerCount - 1));
const register = fc.tuple(
  index,
  fc.oneof(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 1, max: 51 })),
);

function registersOf({ bytes, length }: HllEditor): Uint8Array {
  const union = new HllUnion();
  assert.ok(union.add(bytes, 0, length));
  return union.registers;
}

function filled(sparseBytesMax: number, registers: readonly (readonly [number, number])[]) {
  const editor = new HllEditor();
  editor.sparseBytesMax = sparseBytesMax;
  editor.create();
  const twin = new Uint8Array(registerCount);
  for (const [at, value] of registers) {
    assert.equal(editor.raise(at, value), value > twin[at] ? 'raised' : 'kept');
    twin[at] = Math.max(twin[at], value);
  }
  return { editor, twin };
}

describe('HyperLogLog values', () => {
  test('keep the highest value of each register, sparse and dense', async () => {
    const limit = fc.constantFrom(0, 30, 100, 3000);
    await fc.assert(
      fc.property(fc.array(register, { maxLength: 150 }), limit, (registers, sparseBytesMax) => {
        const { editor, twin } = filled(sparseBytesMax, registers);
        assert.deepEqual(registersOf(editor), twin);
        assert.equal(hllEncoding(editor.bytes, 0, editor.length), editor.isDense ? 0 : 1);
        const sparse = estimate(editor.bytes, 0, editor.length);
        assert.ok(editor.toDense());
        assert.equal(editor.length, denseBytes);
        assert.deepEqual(registersOf(editor), twin);
        assert.equal(estimate(editor.bytes, 0, editor.length), sparse);
        for (const [at] of registers) assert.equal(denseRegister(editor.bytes, 0, at), twin[at]);
      }),
      { numRuns: 200 },
    );
  });

  test('that set many registers at once have the same runs as one by one', async () => {
    await fc.assert(
      fc.property(
        fc.array(register, { maxLength: 80 }),
        fc.array(register, { maxLength: 80 }),
        (had, given) => {
          const [all, single] = [filled(3000, had).editor, filled(3000, had).editor];
          const { twin } = filled(3000, given);
          assert.ok(all.raiseAll(twin));
          for (const [at, value] of twin.entries()) if (value > 0) single.raise(at, value);
          assert.deepEqual(all.bytes.slice(0, all.length), single.bytes.slice(0, single.length));
        },
      ),
      { numRuns: 300 },
    );
  });

  test('have the bytes that were recorded with a search of one run at a time', () => {
    const prng = new Prng(5);
    const hash = createHash('sha1');
    for (const span of [40, 400, 4000, registerCount]) {
      const { editor } = filled(3000, []);
      for (let i = 0; i < 1200; i++) {
        editor.raise(prng.below(span), 1 + prng.below(2));
        hash.update(editor.bytes.subarray(0, editor.length));
      }
      editor.raiseAll(
        Uint8Array.from({ length: registerCount }, () => (prng.below(99) === 0 ? 2 : 0)),
      );
      hash.update(editor.bytes.subarray(0, editor.length));
    }
    assert.equal(hash.digest('hex'), 'ea20f9806dccc497030b38feaefd9c6784b1c20d');
  });

  test('are never trusted: reading any bytes after a header terminates', () => {
    const prng = new Prng(3);
    for (let round = 0; round < 3000; round++) {
      const editor = new HllEditor();
      editor.create();
      for (let i = 0; i < 60; i++) editor.raise(prng.below(registerCount), 1 + prng.below(9));
      const value = editor.bytes.slice(0, editor.length - prng.below(3));
      for (let i = 0; i < 3; i++) value[16 + prng.below(value.length - 16)] = prng.below(256);
      assert.equal(hllEncoding(value, 0, value.length), hllEncodings.sparse);
      const isWhole = new HllUnion().add(value, 0, value.length);
      // A union ignores data after the last register, but `estimate` treats it as corruption.
      assert.ok(isWhole || Number.isNaN(estimate(value, 0, value.length)));
      assert.ok(editor.load(value, 0, value.length));
      for (let i = 0; i < 20; i++) editor.raise(prng.below(registerCount), 1 + prng.below(40));
      assert.equal(editor.toDense() || !isWhole, true);
    }
  });
});
