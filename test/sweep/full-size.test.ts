import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInputs } from './run-inputs.ts';

/** The beginnings of the inputs that run at full size, one for each mechanism. */
const sample = ['SORT :list LIMIT', 'GEOADD out', 'JSON.DEL', 'SUBSCRIBE', 'CLUSTER GETKEYSINSLOT'];

test('a sample of the inputs passes with a million elements', async (t) => {
  const count = await runInputs(t, 1_000_000, (input) =>
    sample.some((start) => input.startsWith(start)),
  );
  assert.equal(count, sample.length);
});
