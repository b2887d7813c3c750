/** A server moves while DNS is slow or down, and another server gets its address. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serverPort } from '../simulation.ts';
import { goodConditions } from './conditions.ts';
import { startMonitor, startServer } from './replication-scripts.ts';
import { ConditionsStage } from './stage.ts';
import { lastingConditions } from './topology.ts';

function arrange() {
  const dns = { ...goodConditions };
  const stage = new ConditionsStage({ ...lastingConditions.draw(1), conditions: dns }, () => {});
  const [named, stranger] = ['named', 'stranger'].map((name) => startServer(stage, name, []));
  stage.ask(named, ['SET', 'key', 1]);
  const move = (): void => {
    stage.ask(named, ['SAVE']);
    const [one, other] = [named.machine, stranger.machine];
    for (const machine of [one, other]) machine.stop();
    [one.address, other.address] = [other.address, one.address];
    for (const member of [named, stranger]) member.boot();
  };
  return { dns, move, named, stage, stranger };
}

test("a replica does not sync with the server that has its primary's old address", () => {
  const { dns, move, stage } = arrange();
  const replica = startServer(stage, 'replica', ['--replicaof', 'named', `${serverPort}`]);
  stage.advance(8_000_000);
  dns.lookupFailureShare = 1;
  move();
  stage.advance(4_000_000);
  dns.lookupFailureShare = 0;
  stage.advance(15_000_000);
  assert.equal(replica.syncState, 'synced');
  assert.equal(stage.ask(replica, ['DBSIZE']), 1);
});

test('MIGRATE waits for a slow answer', () => {
  const { dns, move, named, stage } = arrange();
  const source = startServer(stage, 'source', []);
  stage.ask(source, ['MSET', 'a', 1, 'b', 2]);
  stage.ask(source, ['MIGRATE', 'named', serverPort, 'a', 0, 5000]);
  dns.lookupMs = 800;
  move();
  stage.advance(1_000_000);
  stage.ask(source, ['MIGRATE', 'named', serverPort, 'b', 0, 5000], { ms: 5000 });
  assert.equal(stage.ask(named, ['EXISTS', 'a', 'b']), 2);
});

test('a Sentinel looks a name up again before it reconnects', () => {
  const { dns, move, named, stage, stranger } = arrange();
  startMonitor(stage, 'sentinel', named.name);
  stage.advance(5_000_000);
  dns.lookupMs = 1500;
  move();
  stage.advance(5_000_000);
  const channels = [named, stranger].map((it) => `${stage.ask(it, ['PUBSUB', 'CHANNELS'])}`);
  assert.deepEqual(channels, ['__sentinel__:hello', '']);
});
