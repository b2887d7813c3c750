/**
 * Checks shards.pml with Spin. Each search is exhaustive within its bounds. To show that the bounds
 * are wide enough, each rule is then left out, and the same search must fail.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skip, Verifier } from './spin.ts';

interface Search {
  readonly name: string;
  /** The number of shards, and how often each thing may happen. */
  readonly bounds: Readonly<Record<string, number>>;
  readonly needs: readonly string[];
}

const searches: readonly Search[] = [
  {
    name: 'one move, a write, a refused piece and two elections',
    bounds: { shards: 2, moves: 1, writes: 1, refusals: 1, elections: 2 },
    needs: [
      ...['STREAM_CHANGES', 'FREEZE_WRITES', 'COMMIT_FROZEN', 'COUNT_PIECES', 'NO_TIMEOUT'],
      ...['RESOLVE_DROPS', 'NEW_LEADER_RESOLVES', 'COMMITTED_REPLY', 'CONFIRMED_REPLY'],
      ...['COMMITTED_GOSSIP', 'IMPORT_ENDS_WITH_LEADER', 'SPARE_IMPORTS', 'HIGHER_GENERATION'],
    ],
  },
  {
    name: 'a move that is repeated or reversed, a write and an election',
    bounds: { shards: 2, moves: 2, writes: 1, elections: 1 },
    needs: ['ORPHANS_FIRST'],
  },
  {
    name: 'three moves among three shards',
    bounds: { shards: 3, moves: 3 },
    needs: ['PEER_IDENTITY', 'MERGE_FIRST', 'SAME_FREEZE'],
  },
  {
    name: 'two moves and a shard that leaves',
    bounds: { shards: 3, moves: 2, departures: 1 },
    needs: ['LEFT_FOR_GOOD', 'WHOLE_MAP'],
  },
];

test('the model of a handover between shards', { skip }, async (t) => {
  const verifier = new Verifier(t, 'shards.pml');
  const { rules } = verifier;
  assert.deepEqual(new Set(searches.flatMap(({ needs }) => needs)), new Set(rules.keys()));

  for (const { bounds, name, needs } of searches) {
    await t.test(`holds with ${name}`, () => assert.equal(verifier.search(bounds), undefined));
    for (const rule of needs) {
      await t.test(`has a counterexample without ${rule}, with ${name}`, () => {
        const violated = verifier.search({ ...bounds, without: rules.get(rule) as number });
        assert.match(violated ?? 'none', /^(oneOwner|isCurrent|isSettled)$/);
      });
    }
  }
});
