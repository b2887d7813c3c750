import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstShardKey, TestCluster } from './testing.ts';
import { WriteCounter } from './write-counter.ts';

test('a write that empties the database counts, and FLUSHALL does not', () => {
  const cluster = new TestCluster(0);
  const [primary] = cluster.members;
  assert.ok(primary.server !== undefined);
  const counter = new WriteCounter(primary.server.engine);
  const set = ['SET', firstShardKey, 'v'];
  const counted = [set, ['DEL', firstShardKey], set, ['FLUSHALL'], ['PING']].map((words) => {
    cluster.ask(primary, ...words);
    return counter.hasWritten();
  });
  assert.deepEqual(counted, [true, true, true, false, false]);
});
