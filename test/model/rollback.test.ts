/**
 * Checks rollback.pml with Spin. Each search is exhaustive within its bounds. To show that the
 * bounds are wide enough, each rule is then left out, and the same search must fail.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skip, Verifier } from './spin.ts';

const searches = [
  {
    name: 'a failover and a restart',
    bounds: { writes: 2, pings: 1, saves: 1, restarts: 1, failovers: 1 },
    needs: [
      ...['PREFIX_ID', 'COUNT_WRITES', 'OWN_FILES', 'REFUSE_WRITES', 'RECONNECT_PERIOD'],
      ...['LOADED_NOTHING', 'ONLY_STARTUP_DATA', 'OUTLIVE_FAILOVER'],
    ],
  },
  {
    name: 'a failover and back',
    bounds: { writes: 2, saves: 1, restarts: 1, failovers: 2 },
    needs: ['PREFIX_WRITE'],
  },
  {
    name: 'a failover and two restarts',
    bounds: { writes: 2, saves: 1, restarts: 2, failovers: 1 },
    needs: ['SECOND_RESTART'],
  },
  {
    name: 'two restarts and a lost quorum',
    bounds: { writes: 2, saves: 1, restarts: 2, outages: 1 },
    needs: ['QUORUM', 'END_OF_RESTORE'],
  },
  {
    name: 'replicas that refuse',
    bounds: { writes: 2, saves: 1, restarts: 2, refuses: 1 },
    needs: ['REFUSE_IN_DOUBT'],
  },
];

test('the model of a primary that restarts with less data', { skip }, async (t) => {
  const verifier = new Verifier(t, 'rollback.pml');
  const { rules } = verifier;
  assert.deepEqual(new Set(searches.flatMap(({ needs }) => needs)), new Set(rules.keys()));

  for (const { bounds, name, needs } of searches) {
    const search = (without = 0) => verifier.search({ pings: 0, ...bounds, without });
    await t.test(`is safe with ${name}`, () => assert.equal(search(), undefined));
    for (const rule of needs) {
      await t.test(`has a counterexample without ${rule}`, () => {
        assert.match(search(rules.get(rule)) ?? 'none', /^is[A-Z]\w+$/);
      });
    }
  }
});
