/** What a replica serves while it does not follow its primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { Machine } from '../machine.ts';
import { asked, Shard } from '../shard/testing.ts';

function pair() {
  const shard = new Shard(1, ['primary', 'replica'], []);
  const [primary, replica] = shard.machines;
  const ask = (to: Machine, ...words: string[]) => asked(shard, shard.connect(to), ...words);
  ask(primary, 'SET', 'k', 'old');
  shard.advance(100);
  return { ask, primary, replica, shard };
}

test('a stalled replica refuses reads until it has recovered with a full sync', () => {
  const { ask, primary, replica, shard } = pair();
  const server = shard.server(primary);
  server.event(() => server.replication.producer.inject(encodeRequest(['NO-SUCH-COMMAND'])));
  ask(primary, 'SET', 'k', 'new');
  shard.advance(100);
  assert.match(String(ask(replica, 'GET', 'k')), /^-MASTERDOWN/);
  shard.advance(3000);
  assert.equal(ask(replica, 'GET', 'k'), 'new');
  assert.equal(server.engine.stats.fullSyncs, 2);
  assert.doesNotMatch(replica.lines.join(), /Lost writes|Primary restarted/);
});

test('a replica serves reads while its primary is down', () => {
  const { ask, primary, replica, shard } = pair();
  primary.stop();
  shard.advance(3000);
  assert.equal(ask(replica, 'GET', 'k'), 'old');
});
