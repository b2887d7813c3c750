/** A stream keeps the state of its consumer groups and producers when its slot moves. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyIn, ShardedCluster } from './cluster.ts';

/** A key in the first batch that the first shard gives away. */
const key = keyIn(16_000);

test('a stream keeps its pending entries, even deleted ones, and the times of its consumers', () => {
  const cluster = new ShardedCluster(1, 1, { size: 1 });
  for (const id of [1, 2, 3, 4]) cluster.ask('XADD', key, id, 'field', id);
  const produce = ['XADD', key, 'IDMP', 'producer', 'message', '*', 'field', 5];
  const produced = cluster.ask(...produce);
  cluster.ask('XGROUP', 'CREATE', key, 'group', 0);
  cluster.ask('XREADGROUP', 'GROUP', 'group', 'consumer', 'STREAMS', key, '>');
  assert.equal(cluster.ask('XNACK', key, 'group', 'FAIL', 'IDS', 2, 3, 2), 2);
  assert.equal(cluster.ask('XTRIM', key, 'MINID', 3), 2);
  cluster.ask('PEXPIRE', key, 1e9);
  const state = () => [
    cluster.ask('XINFO', 'STREAM', key, 'FULL'),
    cluster.ask('PEXPIRETIME', key),
  ];
  const before = state();
  const target = cluster.add({ size: 3 });
  cluster.balance();
  assert.deepEqual(state(), before);
  assert.equal(target.ask(target.leader, 'RAFT', 'COMPARE'), 1);
  assert.equal(cluster.ask(...produce), produced);
});

test('a stream that changes during a move arrives with all its state', () => {
  const cluster = new ShardedCluster(1, 1, { size: 1, args: ['--cluster-move-rate', '100'] });
  const [source] = cluster.groups;
  const shard = cluster.shardOf(source);
  cluster.ask('XGROUP', 'CREATE', key, 'group', 0, 'MKSTREAM');
  cluster.add();
  source.until('the keys are copied', () => shard.leader?.moves.export?.phase === 'catching-up');
  // No Redis command can repeat this write, because it trims its own entry.
  const produce = ['XADD', key, 'IDMP', 'producer', 'message', 'MAXLEN', 0, '*', 'field', 1];
  const produced = source.ask(source.leader, ...produce);
  assert.match(String(produced), /^\d+-\d+$/);
  cluster.balance();
  assert.equal(cluster.ask(...produce), produced);
});

test('a stream that is too large for one RESTORE keeps the state of its groups', () => {
  const cluster = new ShardedCluster(1, 1, { size: 1 });
  for (let id = 1; id <= 6; id++) cluster.ask('XADD', key, id, 'field', id);
  for (const group of [0, 1, 3]) {
    cluster.ask('XGROUP', 'CREATE', key, group, group);
    cluster.ask('XREADGROUP', 'GROUP', group, 'consumer', 'STREAMS', key, '>');
  }
  cluster.ask('XNACK', key, 1, 'FAIL', 'IDS', 1, 4);
  assert.equal(cluster.ask('XDEL', key, 4, 6), 2);
  assert.equal(cluster.ask('XTRIM', key, 'MINID', 3), 2);
  const grow = "return redis.call('XADD', KEYS[1], 7, 'field', string.rep('x', 8.5e6))";
  assert.equal(cluster.ask('EVAL', grow, 1, key), '7-0');
  const state = () => [
    cluster.ask('XINFO', 'STREAM', key, 'FULL', 'COUNT', 2),
    cluster.ask('XPENDING', key, 0),
    cluster.ask('XPENDING', key, 1),
  ];
  const before = state();
  cluster.add();
  cluster.balance();
  assert.deepEqual(state(), before);
});
