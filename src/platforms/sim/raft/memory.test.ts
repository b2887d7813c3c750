/** The bound on a Raft member's memory use. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Arena } from '../../../storage/memory/arena.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

const megabyte = 1024 * 1024;

function arenaOf({ server }: RaftMember): Arena {
  assert.ok(server !== undefined);
  return server.engine.keyspace.arena;
}

/** Adds about 2 MB in small keys. */
function fill(group: Group): void {
  const script = "for i = 1, 2000 do redis.call('SETRANGE', i, 1000, 'x') end";
  assert.equal(group.ask(group.leader, 'EVAL', script, 0), null);
  group.settle();
}

test('the cached log counts as memory in use until it ages, and evicts no key', () => {
  const group = new Group(3, { args: ['--maxmemory', '5mb', '--maxmemory-policy', 'allkeys-lru'] });
  const info = (member: RaftMember, field: string) =>
    Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(String(group.ask(member, 'INFO')))?.[1]);
  for (let i = 0; i < 60; i++) group.ask(group.leader, 'SET', 'key', 'x'.repeat(100_000));
  group.settle();
  for (const member of group.members) {
    for (const field of ['mem_raft_buffers', 'mem_not_counted_for_evict', 'used_memory']) {
      assert.ok(info(member, field) > 6_000_000, field);
    }
    assert.equal(info(member, 'evicted_keys'), 0);
  }
  group.advance(25_000);
  assert.ok(info(group.leader, 'mem_raft_buffers') < megabyte);
});

test("the leader's automatic limit evicts cache keys on every member, and no other key", () => {
  const group = new Group(3, { args: ['--cache-prefixes', 'page:'] });
  for (const member of group.members) {
    const host = member.server?.platform.host ?? assert.fail();
    host.memoryLimitBytes = () => 16 * megabyte;
    host.memoryChargedBytes = () => 6 * megabyte + arenaOf(member).residentBytes;
  }
  const grow = (key: string) => group.ask(group.leader, 'SETRANGE', key, 199_999, 'x');
  for (let i = 0; i < 110; i++) assert.equal(grow(i < 5 ? `job:${i}` : `page:${i}`), 200_000);
  group.settle();
  for (const { server } of group.members) {
    const { databases, eviction } = server?.engine.keyspace ?? assert.fail();
    assert.equal(databases[0].size, group.ask(group.leader, 'DBSIZE'));
    assert.equal(databases[0].size - eviction.cacheKeys, 5);
    assert.ok(eviction.cacheKeys > 5 && eviction.cacheKeys < 30, `${eviction.cacheKeys} keys`);
  }
});

test('data that is deleted during a snapshot does not pile up on any member', () => {
  const group = new Group(1, { args: ['--rdb-key-save-delay', '100000'] });
  fill(group);
  const dataBytes = arenaOf(group.leader).usedBytes;
  for (const { raft } of group.members) raft?.snapshots.want(1);
  const isTaking = () => group.members.every(({ raft }) => raft?.snapshots.isTaking);
  group.until('the snapshots begin', isTaking);
  for (let round = 0; round < 3; round++) {
    assert.equal(group.ask(group.leader, 'FLUSHALL'), 'OK');
    fill(group);
  }
  group.advance(20);
  assert.ok(isTaking());
  for (const member of group.members) {
    const { usedBytes } = arenaOf(member);
    assert.ok(usedBytes < 1.1 * dataBytes, `${usedBytes} bytes for ${dataBytes} bytes of data`);
  }
});

test('a member that loads a snapshot frees its former data at the same pace', () => {
  const group = new Group(2, { args: ['--rdbcompression', 'no'] });
  const [member] = group.followers;
  const { raft } = member;
  assert.ok(raft !== undefined);
  fill(group);
  const arena = arenaOf(member);
  const dataBytes = arena.usedBytes;
  const { taken } = raft.snapshots;
  raft.snapshots.want(raft.log.lastIndex);
  group.until('the snapshot is saved', () => raft.snapshots.taken > taken);
  raft.event(() => raft.applier.rollBack());
  let peakBytes = 0;
  group.until('the snapshot is loaded', () => {
    peakBytes = Math.max(peakBytes, arena.usedBytes);
    return raft.applier.state === 'ready';
  });
  assert.ok(peakBytes < dataBytes + megabyte, `${peakBytes} bytes for ${dataBytes} bytes of data`);
  group.settle();
  assert.equal(group.ask(member, 'DBSIZE'), 2000);
});
