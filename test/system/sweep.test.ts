import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { families } from '../sweep/families.ts';
import { Sweep } from '../sweep/sweep.ts';
import { inputsOf } from '../sweep/template.ts';

const options = { program: await shippedProgram('starling-server'), heapMb: 256 };

/** The beginnings of the inputs that run at full size for every commit, one for each mechanism. */
const sample = ['SORT :list LIMIT', 'GEOADD out', 'JSON.DEL', 'SUBSCRIBE', 'CLUSTER GETKEYSINSLOT'];

test('every input passes at a small size', async (t) => {
  assert.ok((await run(t, 100, () => true)) > 0);
});

test('a sample of the inputs passes with a million elements', async (t) => {
  const count = await run(t, 1_000_000, (input) => sample.some((start) => input.startsWith(start)));
  assert.equal(count, sample.length);
});

test('queries may use most of the heap, and get an error beyond that', async (t) => {
  const sweep = new Sweep({ ...options, heapMb: 96 }, 4500);
  t.after(() => sweep.stop());
  const index =
    `FT.CREATE :index SCHEMA n NUMERIC ; each HSET k# n # t #${'x'.repeat(8000)} ; ` +
    'CONFIG SET search-timeout 0';
  const sorted = 'FT.AGGREGATE :index * LOAD 1 @t SORTBY 1 @t MAX $N';
  for (const input of [
    sorted,
    'FT.SEARCH :index * LIMIT 0 $N PARTIAL',
    `${sorted} APPLY upper(@t) AS u APPLY lower(@u) AS v => JavaScript`,
    'ACL SETUSER u ( on on on on on on on on on on on on )',
    `${sorted} WITHCURSOR COUNT 1 ; ${sorted} WITHCURSOR COUNT 1 => JavaScript`,
  ]) {
    const { failure } = await sweep.run({ fixtures: { index }, inputs: input }, input);
    assert.equal(failure, undefined, `${input}\n${failure}`);
  }
});

/** Returns the number of inputs that ran. */
async function run(
  t: TestContext,
  size: number,
  isWanted: (input: string) => boolean,
): Promise<number> {
  const sweep = new Sweep(options, size);
  t.after(() => sweep.stop());
  let count = 0;
  for (const family of Object.values(families)) {
    for (const input of inputsOf(family).filter(isWanted)) {
      const { failure } = await sweep.run(family, input);
      assert.equal(failure, undefined, `${input}\n${failure}`);
      count++;
    }
  }
  return count;
}
