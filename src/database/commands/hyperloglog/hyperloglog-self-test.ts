/**
 * PFSELFTEST checks that HyperLogLog registers retain their values, and that cardinality estimates
 * are within the expected error in both the sparse and the dense encoding. It blocks the server for
 * about a second.
 */
import type { Prng } from '../../../common/base/prng.ts';
import {
  denseRegister,
  estimate,
  hashElement,
  registerCount,
  registerIndexOf,
  registerValueOf,
  sparseBytesLimit,
} from '../../../storage/values/hyperloglog.ts';
import { HllEditor, setDense } from '../../../storage/values/hyperloglog-editor.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';

const cycles = 1000;
const elements = 10_000_000;
/** The relative standard error of a cardinality estimate. */
const relativeError = 1.04 / Math.sqrt(registerCount);

/** PFSELFTEST */
export function pfselftest(ctx: Context): void {
  const { random, values } = ctx.keyspace;
  testRegisters(random);
  testCounts(random, values.hllEditor.sparseBytesMax);
  ctx.reply.ok();
}

function testRegisters(random: Prng): void {
  const bytes = new Uint8Array(sparseBytesLimit);
  const expected = new Uint8Array(registerCount);
  for (let cycle = 0; cycle < cycles; cycle++) {
    for (let i = 0; i < registerCount; i++) {
      expected[i] = random.next32() & 63;
      setDense(bytes, i, expected[i]);
    }
    for (let i = 0; i < registerCount; i++) {
      const found = denseRegister(bytes, 0, i);
      if (found === expected[i]) continue;
      fail(`ERR TESTFAILED Register ${i} should be ${expected[i]} but is ${found}`);
    }
  }
}

function testCounts(random: Prng, sparseBytesMax: number): void {
  const dense = new HllEditor();
  dense.create();
  dense.toDense();
  const sparse = new HllEditor();
  sparse.sparseBytesMax = sparseBytesMax;
  sparse.create();
  const element = new DataView(new ArrayBuffer(8));
  const bytes = new Uint8Array(element.buffer);
  const seed = random.next32();
  element.setUint32(4, random.next32());
  let checkedAt = 1;
  for (let count = 1; count <= elements; count++) {
    element.setUint32(0, count ^ seed);
    const place = hashElement(bytes, 0, bytes.length);
    dense.raise(registerIndexOf(place), registerValueOf(place));
    sparse.raise(registerIndexOf(place), registerValueOf(place));
    if (count !== checkedAt) continue;
    if (count < sparseBytesMax / 2 && sparse.isDense) {
      fail('ERR TESTFAILED sparse encoding not used');
    }
    check(count, dense, sparse);
    checkedAt *= 10;
  }
}

/** Checks both estimates. It allows six standard errors so that it does not fail by chance. */
function check(count: number, dense: HllEditor, sparse: HllEditor): void {
  const counted = estimate(dense.bytes, 0, dense.length);
  if (counted !== estimate(sparse.bytes, 0, sparse.length)) {
    fail('ERR TESTFAILED dense/sparse disagree');
  }
  const error = Math.abs(count - counted);
  if (error > (count === 10 ? 1 : Math.ceil(relativeError * 6 * count))) {
    fail(`ERR TESTFAILED Too big error. card:${count} abserr:${error}`);
  }
}
