import assert from 'node:assert/strict';
import { test } from 'node:test';
import { options, runInputs } from '../sweep/run-inputs.ts';
import { Sweep } from '../sweep/sweep.ts';

test('every input passes at a small size', async (t) => {
  assert.ok((await runInputs(t, 100, () => true)) > 0);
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
