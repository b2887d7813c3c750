/** Compares the planner of `spread` with an exhaustive search. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import type { ShardNodes } from '../members.ts';
import type { Location } from '../zones.ts';
import { planSpread, primariesAfter } from './plan.ts';

type Shard = ShardNodes<Location>;

/** `a1 b2` is a shard with its primary on machine 1 of zone a, and a replica in zone b. */
function shardOf(text: string): Shard {
  const [primary, ...replicas] = text.split(' ').map((machine) => ({ zone: machine[0], machine }));
  return { primary, replicas };
}

function planOf(...shards: readonly string[]): string[] {
  return planSpread(shards.map(shardOf)).map(
    (one) => `${one.primary.machine}>${one.replica.machine}`,
  );
}

function clusters(shardsMax: number) {
  const node = fc
    .tuple(fc.constantFrom(...'abcd'), fc.constantFrom(1, 2, 3))
    .map((n) => n.join(''));
  const shard = fc.array(node, { minLength: 1, maxLength: 3 }).map((n) => shardOf(n.join(' ')));
  return fc.array(shard, { minLength: 1, maxLength: shardsMax, size: 'max' });
}

function countsOf(primaries: readonly Location[], kind: keyof Location): Map<string, number> {
  const counts = new Map<string, number>();
  for (const node of primaries) counts.set(node[kind], (counts.get(node[kind]) ?? 0) + 1);
  return counts;
}

/** The planner's goals, as the digits of one number. */
function scoreOf(shards: readonly Shard[], primaries: readonly Location[]): number {
  const sum = (kind: keyof Location, term: (count: number) => number): number =>
    [...countsOf(primaries, kind).values()].reduce((total, count) => total + term(count), 0);
  return [
    sum('machine', (count) => Math.max(0, count + 1 - Math.ceil(shards.length / 2))),
    sum('zone', (count) => count * count),
    sum('machine', (count) => count * count),
    primaries.filter((node, i) => node !== shards[i].primary).length,
  ].reduce((score, digit) => 100 * score + digit);
}

function layoutsOf([shard, ...rest]: readonly Shard[]): Location[][] {
  if (shard === undefined) return [[]];
  const tails = layoutsOf(rest);
  return [shard.primary, ...shard.replicas].flatMap((node) => tails.map((tail) => [node, ...tail]));
}

test('no choice of primaries is better than the plan', async () => {
  await fc.assert(
    fc.property(clusters(7), (shards) => {
      const best = Math.min(...layoutsOf(shards).map((layout) => scoreOf(shards, layout)));
      assert.equal(scoreOf(shards, primariesAfter(shards, planSpread(shards))), best);
    }),
  );
});

test('after an interruption, the next plan has just the remaining number of failovers', async () => {
  await fc.assert(
    fc.property(clusters(40), fc.nat(), (shards, seed) => {
      const plan = planSpread(shards);
      const doneCount = seed % (plan.length + 1);
      const now = primariesAfter(shards, plan.slice(0, doneCount)).map((primary, i) => ({
        primary,
        replicas: [shards[i].primary, ...shards[i].replicas].filter((node) => node !== primary),
      }));
      assert.equal(planSpread(now).length, plan.length - doneCount);
    }),
  );
});

test('on the way, a zone has at most one primary more than at the start or the end', async () => {
  await fc.assert(
    fc.property(clusters(40), (shards) => {
      const plan = planSpread(shards);
      const after = (steps: number) =>
        countsOf(primariesAfter(shards, plan.slice(0, steps)), 'zone');
      const ends = [after(0), after(plan.length)];
      for (let steps = 1; steps < plan.length; steps++) {
        for (const [zone, count] of after(steps)) {
          assert.ok(count <= 1 + Math.max(...ends.map((counts) => counts.get(zone) ?? 0)));
        }
      }
    }),
  );
});

test('a primary moves through a third zone, which makes room first', () => {
  assert.deepEqual(planOf('a1 b1', 'a1', 'b1 c1'), ['b1>c1', 'a1>b1']);
});

test('with two zones, no machine keeps half of the primaries', () => {
  assert.deepEqual(planOf('a1', 'a2', 'b1', 'b1 a3'), ['b1>a3']);
});

test('300 shards return to a zone with one failover for each of its primaries', () => {
  const shards = Array.from({ length: 300 }, (_, i) => {
    const zones = [
      ['ba', 'ca'],
      ['bc', 'ba'],
      ['ca', 'cb'],
    ][i % 3][i % 2];
    return shardOf([...zones].map((zone) => `${zone}${i}`).join(' '));
  });
  const plan = planSpread(shards);
  assert.equal(plan.length, 100);
  assert.deepEqual([...countsOf(primariesAfter(shards, plan), 'zone').values()], [100, 100, 100]);
});
