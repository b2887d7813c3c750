/** Random sequences of an operator's mistakes. STARLING_SEED sets the first seed. */
import { test } from 'node:test';
import { extent } from '../../../common/base/extent.conformance.ts';
import { Operator } from './operator.ts';

const firstSeed = Number(process.env.STARLING_SEED ?? 1);

for (let seed = firstSeed; seed < firstSeed + extent(2, 40); seed++) {
  test(`the documented procedure restores a cluster after the mistakes of seed ${seed}`, () => {
    const operator = new Operator(seed, seed % 5 === 0 ? 3 : 1);
    try {
      for (const count of [4, 4, 0]) {
        for (let i = 0; i < count; i++) operator.makeMistake();
        operator.repair();
      }
    } catch (cause) {
      throw new Error([...operator.history, ...operator.report].join('\n'), { cause });
    }
  });
}
