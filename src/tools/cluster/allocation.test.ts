import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import type { NodeAddress } from '../client/address.ts';
import { type Assignment, allocate, hostConflicts, separateHosts } from './allocation.ts';

/** `a1` is port 1 of host a. */
function positions(text: string): NodeAddress[] {
  return text.split(' ').map((word) => ({ host: word[0], port: Number(word.slice(1)) }));
}

const name = ({ host, port }: NodeAddress): string => `${host}${port}`;

function shown(assignments: readonly Assignment<NodeAddress>[]): string {
  return assignments.map(({ replica, primary }) => `${name(replica)}>${name(primary)}`).join(' ');
}

test('slots are distributed as redis-cli does', () => {
  const ends = (count: number): number[] =>
    allocate(positions(Array.from({ length: count }, (_, i) => `a${i}`).join(' ')), 0).shares.map(
      ({ last }) => last,
    );
  assert.deepEqual(ends(3), [5460, 10922, 16383]);
  assert.deepEqual(ends(5), [3276, 6553, 9829, 13106, 16383]);
  assert.deepEqual(ends(7), [2340, 4680, 7021, 9361, 11702, 14042, 16383]);
});

test('primaries are taken from the hosts in turn, and replicas are on other hosts', () => {
  const { shares, assignments } = allocate(positions('a1 a2 b1 b2 c1 c2'), 1);
  assert.deepEqual(
    shares.map(({ node }) => name(node)),
    ['a1', 'b1', 'c1'],
  );
  assert.equal(shown(assignments), 'b2>a1 c2>b1 a2>c1');
  assert.equal(hostConflicts(assignments), 0);
});

test('nodes that are left over become replicas too', () => {
  const { assignments, extraCount } = allocate(positions('a1 a2 a3 a4 a5 a6 a7 a8'), 1);
  assert.equal(shown(assignments), 'a6>a1 a7>a2 a8>a3 a5>a4');
  assert.equal(extraCount, 0);
  const more = allocate(positions('a1 a2 a3 a4 a5 a6 a7'), 1);
  assert.equal(shown(more.assignments), 'a5>a1 a6>a2 a7>a3 a4>a1');
  assert.equal(more.extraCount, 1);
});

test('replicas that share a host with their primary are swapped', () => {
  const [a1, b1, a2, b2] = positions('a1 b1 a2 b2');
  const bad = [
    { replica: a2, primary: a1 },
    { replica: b2, primary: b1 },
  ];
  assert.equal(hostConflicts(bad), 20_000);
  assert.equal(shown(separateHosts(bad, new Prng(1))), 'b2>a1 a2>b1');
});

test('the layout is kept if no swap improves it', () => {
  const { assignments } = allocate(positions('a1 a2 a3 a4 a5 a6'), 1);
  assert.equal(separateHosts(assignments, new Prng(1)), assignments);
});
