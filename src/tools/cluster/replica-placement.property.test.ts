/** Tests how `create` and `add-node` place replicas in zones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { Prng } from '../../common/base/prng.ts';
import { allocate, separateHosts } from './allocation.ts';
import { primaryForZone } from './replica-placement.ts';
import type { Location } from './zones.ts';

const nodeIn = (zone: string, port: number) => {
  const host = `${zone}${port % 3}`;
  return { zone, host, machine: host, port };
};

/** The zones of `count` nodes in each of the zones, in any order. */
function shuffled(zones: string, count: number) {
  const all = [...zones.repeat(count)];
  return fc.shuffledSubarray(all, { minLength: all.length });
}

/** Returns the zones of each shard, such as `ab`, beginning with the primary's. */
function created(zones: readonly string[], replicas: number): string[] {
  const { assignments, shares } = allocate(zones.map(nodeIn), replicas);
  const best = separateHosts(assignments, new Prng(1));
  return shares.map(({ node }) => {
    const own = best.filter(({ primary }) => primary === node);
    return node.zone + own.map(({ replica }) => replica.zone).join('');
  });
}

test('create gives equal zones equal shares, and puts the nodes of a shard in different zones', async () => {
  const zones = fc.integer({ min: 3, max: 12 }).chain((count) => shuffled('abc', count));
  await fc.assert(
    fc.property(zones, fc.constantFrom(1, 2), (order, replicas) => {
      const shards = created(order, replicas);
      const counts = [...'abc'].map((zone) => shards.filter((one) => one[0] === zone).length);
      assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `${shards}`);
      for (const shard of shards) assert.equal(new Set(shard).size, shard.length, `${shards}`);
    }),
  );
});

test('create confines a shard to one zone only if that zone has more than half of the nodes', async () => {
  const zones = fc.array(fc.constantFrom(...'aabc'), { minLength: 6, maxLength: 16 });
  await fc.assert(
    fc.property(zones, (all) => {
      const order = all.slice(all.length % 2);
      const most = Math.max(...[...'abc'].map((zone) => order.filter((z) => z === zone).length));
      const confined = created(order, 1).filter(([primary, replica]) => primary === replica);
      assert.equal(confined.length, Math.max(0, most - order.length / 2));
    }),
  );
});

test("create divides the replicas of a zone's primaries among the other zones", () => {
  assert.deepEqual(created([...'aaaabbbbcccc'], 1).sort(), ['ab', 'ac', 'ba', 'bc', 'ca', 'cb']);
});

test('replicas that are added one by one, in any order, land in zones that their shards lack', async () => {
  const rounds = fc
    .integer({ min: 1, max: 5 })
    .chain((count) =>
      fc.tuple(shuffled('abc', count), shuffled('abc', count), shuffled('abc', count)),
    );
  await fc.assert(
    fc.property(rounds, ([primaries, ...replicaRounds]) => {
      const shards = primaries.map((zone, i) => ({
        primary: nodeIn(zone, i),
        replicas: [] as Location[],
      }));
      for (const [round, zones] of replicaRounds.entries()) {
        for (const node of zones.map(nodeIn)) {
          const chosen = primaryForZone<Location>(shards, node);
          shards.find(({ primary }) => primary === chosen)?.replicas.push(node);
        }
        for (const { primary, replicas } of shards) {
          assert.equal(new Set([primary, ...replicas].map(({ zone }) => zone)).size, round + 2);
        }
      }
    }),
  );
});

test('a primary without a replica gets the new one, even in its own zone', () => {
  const [a, b, c] = [...'abc'].map(nodeIn);
  const shards = [
    { primary: b, replicas: [c] },
    { primary: a, replicas: [] },
  ];
  assert.equal(primaryForZone(shards, nodeIn('a', 4)), a);
});
