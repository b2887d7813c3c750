/** A primary that loses contact with its Sentinels, its replicas, or both. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BlockingClient } from '../blocking-client.ts';
import type { Machine } from '../machine.ts';
import { serverPort } from '../simulation.ts';
import { Group } from './group.ts';

const refusal = /^-NOREPLICAS This master has lost contact/;

function deployed(downAfterMs: number) {
  const serverLines = (): string[] => ['repl-timeout 12'];
  const group = new Group(1, { shards: [2], sentinels: 1, quorum: 1, downAfterMs, serverLines });
  group.settle();
  group.advance(2000);
  const { world } = group;
  const [{ machine: primary }, { machine: replica }] = group.servers;
  const to = { host: primary.address, port: serverPort };
  const client = BlockingClient.connect(world, world.addMachine('client').boot(), to);
  const cut = (other: Machine): void => {
    world.wire.cut(primary, other);
    world.wire.cut(other, primary);
  };
  const write = (): string => client.ask('SET', 'k', 'v');
  return { client, cut, group, primary, replica, sentinel: group.sentinels[0].machine, write };
}

for (const [replicaFate, sentinelFate] of [
  ['silent', 'up'],
  ['up', 'silent'],
  ['stopped', 'stopped'],
  ['silent', 'stopped'],
  ['stopped', 'silent'],
]) {
  test(`writes continue if the replica is ${replicaFate} and the Sentinel ${sentinelFate}`, () => {
    const { cut, group, replica, sentinel, write } = deployed(60_000);
    for (const [machine, fate] of [
      [replica, replicaFate],
      [sentinel, sentinelFate],
    ] as const) {
      if (fate === 'silent') cut(machine);
      else if (fate === 'stopped') machine.signal('SIGTERM');
    }
    for (let second = 0; second < 15; second++) {
      group.advance(1000);
      assert.equal(write(), 'OK');
    }
  });
}

test('a primary does not take its own stall for the silence of the others', () => {
  const { group, primary } = deployed(60_000);
  primary.pause();
  group.advance(10_000);
  primary.resume();
  group.advance(3000);
  assert.doesNotMatch(primary.lines.join(), /Refusing writes/);
});

test('an isolated primary refuses writes until the Sentinel has demoted it', () => {
  const { client, cut, group, replica, sentinel, write } = deployed(5000);
  const [old, successor] = group.servers;
  write();
  cut(replica);
  cut(sentinel);
  group.advance(6200);
  assert.match(write(), refusal);
  assert.equal(client.ask('GET', 'k'), 'v');
  // By now, the connection of the replica has timed out.
  group.advance(10_000);
  assert.match(write(), refusal);
  assert.ok(successor.isPrimary);
  group.world.wire.healAll();
  group.until(() => !old.isPrimary);
  assert.doesNotMatch(old.machine.lines.join(), /Accepting writes again/);
});

for (const [end, seconds] of [
  ['the replica returns', 5],
  ['the Sentinel returns', 30],
  ['REPLICAOF NO ONE is run', 0],
] as const) {
  test(`an isolated primary that was not replaced accepts writes when ${end}`, () => {
    const { client, cut, group, primary, replica, sentinel, write } = deployed(60_000);
    cut(replica);
    cut(sentinel);
    group.advance(6200);
    assert.match(write(), refusal);
    if (seconds === 0) client.ask('REPLICAOF', 'NO', 'ONE');
    else {
      const other = end === 'the replica returns' ? replica : sentinel;
      group.world.wire.heal(primary, other);
      group.world.wire.heal(other, primary);
    }
    group.advance(1000 * seconds);
    assert.equal(write(), 'OK');
    group.advance(8000);
    assert.equal(write(), 'OK');
  });
}
