/** Compaction on servers that only apply the writes and evictions of another. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Group } from './group.ts';
import { digestOn, Outsider } from './outsider.ts';

const mebibyte = 1024 * 1024;
const limit = ['--maxmemory', '12mb', '--maxmemory-policy', 'allkeys-random'];
const script = `for i = 1, ARGV[3] do
  redis.call('SETRANGE', ARGV[1] .. ':' .. i, ARGV[2], i)
end`;

test('all Raft members and a replica stay near maxmemory while values grow', () => {
  const group = new Group(1, { args: [...limit, '--repl-diskless-sync-delay', '0'] });
  const primary = ['--replicaof', group.leader.name, '6379'];
  const replica = new Outsider(group, 'replica', [...limit, ...primary]);
  group.advance(2000);
  const members = [...group.members, replica];
  // A server with memory to spare tolerates 16 MiB of holes. Setting a directive applies the limit.
  for (const { server } of members) {
    assert.ok(server !== undefined);
    server.platform.host.memoryLimitBytes = () => 32 * mebibyte;
    const caller = { isLocal: true, isLoading: false };
    server.config.set([['active-defrag-threshold-lower', '11']], caller);
  }
  for (let round = 0; round < 120; round++) {
    const bytes = round < 50 ? 2000 : 6000;
    assert.equal(group.ask(group.leader, 'EVAL', script, 0, round, bytes, 240_000 / bytes), null);
    group.advance(5);
    for (const { server } of members) {
      const activeBytes = server?.engine.keyspace.arena.activeBytes;
      assert.ok(Number(activeBytes) < 17 * mebibyte, `${activeBytes} bytes in round ${round}`);
    }
  }
  group.advance(500);
  assert.equal(new Set(members.map(digestOn)).size, 1);
  for (const { server } of members)
    assert.ok(Number(server?.engine.keyspace.defragmenter.keyHits) > 0);
});
