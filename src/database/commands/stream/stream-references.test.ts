/** ACKED and DELREF on streams with enough groups for the index of referrers. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Id } from '../../../storage/structures/id.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { type Part, type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { streamCommands } from './stream.ts';

const entries = 12;

function withGroups(groups: number, lastId: Part): TestEngine {
  const made = testEngine([streamCommands, genericCommands]);
  for (let i = 1; i <= entries; i++) made.run('XADD', 's', i, 'f', 'v');
  for (let i = 0; i < groups; i++) made.run('XGROUP', 'CREATE', 's', `g${i}`, lastId);
  return made;
}

/** Returns the groups that have not read the entry, and those in which it is pending. */
function referrers({ run }: TestEngine, id: number): { unread: Plain[]; pending: Plain[] } {
  const groups = run('XINFO', 'GROUPS', 's') as string[][];
  const holds = (name: string) => (run('XPENDING', 's', name, id, id, 1) as Plain[]).length > 0;
  return {
    unread: groups.filter((group) => Number.parseInt(group[7], 10) < id),
    pending: groups.map((group) => group[1]).filter(holds),
  };
}

test('the index agrees with the groups through every kind of change', () => {
  const made = withGroups(20, '$');
  const { keyspace, run } = made;
  const random = new Prng(1);
  const seen = new Set<boolean>();
  for (let step = 0; step < 500; step++) {
    const id = 1 + random.below(entries);
    const group = `g${7 * random.below(4)}`;
    const consumer = `c${random.below(2)}`;
    const changes: Part[][] = [
      ['XCLAIM', 's', group, consumer, 0, id, 'FORCE'],
      ['XREADGROUP', 'GROUP', group, consumer, 'STREAMS', 's', '>'],
      ['XNACK', 's', group, 'FAIL', 'IDS', 1, id, 'FORCE'],
      ['XACK', 's', group, id],
      ['XGROUP', 'SETID', 's', group, id],
      ['XGROUP', 'DELCONSUMER', 's', group, consumer],
      ['XGROUP', 'DESTROY', 's', group],
      ['XGROUP', 'CREATE', 's', group, id],
    ];
    run(...changes[random.below(changes.length)]);
    const { pending, unread } = referrers(made, id);
    const isNeeded = unread.length + pending.length > 0;
    seen.add(isNeeded);
    const { groups } = keyspace.values.streams;
    const root = rootOf(keyspace.arena, keyspace.databases[0].find(latin1Bytes('s'), 0, 1));
    const asked = new Id().setFirst(id);
    assert.equal(groups.isReadByAll(root, asked), unread.length === 0);
    assert.equal(groups.isPending(root, asked), pending.length > 0);
    assert.equal(groups.holders(root, asked).length, pending.length);
  }
  assert.equal(seen.size, 2);
});

test('DELREF acknowledges an entry in each group, and ACKED spares a needed one', () => {
  const made = withGroups(20, '$');
  const { run } = made;
  assert.deepEqual(run('XDELEX', 's', 'ACKED', 'IDS', 1, 1), [1]);
  for (const group of ['g9', 'g1']) run('XCLAIM', 's', group, 'c', 0, 2, 3, 'FORCE');
  run('XGROUP', 'CREATE', 's', 'late', 4);
  assert.deepEqual(run('XDELEX', 's', 'ACKED', 'IDS', 2, 2, 5), [2, 2]);
  made.feed();
  assert.deepEqual(run('XDELEX', 's', 'DELREF', 'IDS', 1, 2), [1]);
  assert.deepEqual(made.feed(), ['XACK s g1 2-0', 'XACK s g9 2-0', 'XDEL s 2-0']);
  assert.equal(run('XTRIM', 's', 'MAXLEN', 0, 'ACKED'), 1);
  assert.equal(run('XLEN', 's'), entries - 3);
});

test('the index is freed with its stream or its last group, and a copy has its own', () => {
  const { keyspace, run } = withGroups(0, '$');
  run('COPY', 's', 'copy');
  run('DEL', 'copy');
  const { usedBytes } = keyspace.arena;
  for (let i = 0; i < 20; i++) run('XGROUP', 'CREATE', 's', i, '$');
  run('XCLAIM', 's', 1, 'c', 0, 2, 'FORCE');
  assert.deepEqual(run('XDELEX', 's', 'ACKED', 'IDS', 1, 2), [2]);
  run('COPY', 's', 'copy');
  assert.deepEqual(run('XACKDEL', 'copy', 1, 'ACKED', 'IDS', 1, 2), [1]);
  assert.deepEqual(run('XDELEX', 's', 'ACKED', 'IDS', 1, 2), [2]);
  run('DEL', 'copy');
  for (let i = 0; i < 20; i++) run('XGROUP', 'DESTROY', 's', i);
  assert.equal(keyspace.arena.usedBytes, usedBytes);
});

/** Returns the number of words that the second of two calls reads. */
function wordsRead(t: TestContext, made: TestEngine, request: (id: number) => Part[]): number {
  made.run('XCLAIM', 's', 'g9', 'c', 0, 1, 2, 'FORCE');
  made.run(...request(1));
  const { mock } = t.mock.method(made.keyspace.arena, 'i32');
  made.run(...request(2));
  return mock.callCount();
}

for (const policy of ['ACKED', 'DELREF']) {
  test(`deleting with ${policy} does not visit the dormant groups`, (t) => {
    const requests = [
      (id: number) => ['XACKDEL', 's', 'g9', policy, 'IDS', 1, id],
      (id: number) => ['XDELEX', 's', policy, 'IDS', 1, id],
      (id: number) => ['XTRIM', 's', 'MINID', id + 1, policy],
    ];
    for (const request of requests) {
      const [few, many] = [30, 300].map((groups) => wordsRead(t, withGroups(groups, '$'), request));
      assert.ok(many < 1.5 * few, `${request(1).join(' ')}: ${few}, ${many}`);
    }
  });
}

test('DELREF finds the only group of an entry without visiting the others', (t) => {
  const [few, many] = [30, 300].map((groups) => {
    const made = withGroups(groups, '$');
    made.run('XCLAIM', 's', 'g8', 'c', 0, 4, 'FORCE');
    const words = wordsRead(t, made, (id) => ['XDELEX', 's', 'DELREF', 'IDS', 1, id * id]);
    assert.deepEqual(made.run('XPENDING', 's', 'g8', '-', '+', 1), []);
    return words;
  });
  assert.equal(many, few);
});

test('XINFO STREAM does not visit the nodes', (t) => {
  const [few, many] = [3, 60].map((nodes) => {
    const made = withGroups(10, '$');
    for (let i = 0; i < nodes; i++) made.run('XADD', 's', 100 + i, 'f', 'v'.repeat(5000));
    return wordsRead(t, made, () => ['XINFO', 'STREAM', 's']);
  });
  assert.ok(many < 1.5 * few, `${few}, ${many}`);
});

test('XINFO GROUPS counts consumers without visiting them', (t) => {
  const [few, many] = [1, 200].map((consumers) => {
    const made = withGroups(10, '$');
    for (let i = 0; i < consumers; i++) made.run('XGROUP', 'CREATECONSUMER', 's', 'g0', i);
    made.run('XNACK', 's', 'g0', 'FAIL', 'IDS', 1, 3, 'FORCE');
    assert.equal((made.run('XINFO', 'GROUPS', 's') as Plain[][])[0][3], consumers);
    return wordsRead(t, made, () => ['XINFO', 'GROUPS', 's']);
  });
  assert.equal(many, few);
});

test('the size of many groups is estimated from a sample', (t) => {
  const { keyspace } = withGroups(300, '$');
  const ref = keyspace.databases[0].find(latin1Bytes('s'), 0, 1);
  const exact = keyspace.values.bytesUsed(ref, 0);
  const { mock } = t.mock.method(keyspace.arena, 'sizeOf');
  assert.ok(Math.abs(keyspace.values.bytesUsed(ref, 10) / exact - 1) < 0.05);
  assert.ok(mock.callCount() < 100);
});
