/** Runs inputs of the sweep as part of a test. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { families } from './families.ts';
import { Sweep } from './sweep.ts';
import { inputsOf } from './template.ts';

export const options = { program: await shippedProgram('starling-server'), heapMb: 256 };

/** Returns the number of inputs that ran. */
export async function runInputs(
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
