/** All servers restart after a failover, with the roles of their command lines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serverPort } from '../simulation.ts';
import { type DataMember, Group } from './group.ts';

function send(group: Group, { machine }: DataMember, ...words: string[]): void {
  group.order(machine, serverPort, words);
  group.advance(100);
}

/** Returns the former primary and its successor, which has one more key. Both are stopped. */
function afterFailover(line: string, how: 'SIGTERM' | 'kill', isDemoted: boolean, hasTail = false) {
  const group = new Group(1, { shards: [2], failoverTimeoutMs: 20_000, serverLines: () => [line] });
  const [old, next] = group.servers;
  const stop = ({ machine }: DataMember): void => {
    if (how === 'kill') machine.stop();
    else machine.signal(how);
    group.until(() => !machine.isRunning);
  };
  next.args = ['--replicaof', old.machine.address, `${serverPort}`];
  group.settle();
  send(group, old, 'SET', 'before', '1');
  if (hasTail) {
    // The replica loses this write together with its process.
    next.machine.pause();
    send(group, old, 'SET', 'unreplicated', 'x'.repeat(1000));
    stop(next);
  }
  stop(old);
  if (hasTail) next.boot();
  group.until(() => next.isPrimary && group.isAgreed());
  if (isDemoted) {
    old.boot();
    group.until(() => group.isAgreed());
    group.advance(1000);
    stop(old);
  }
  send(group, next, 'SET', 'after', '1');
  stop(next);
  return { group, old, next };
}

function keysAfterRestart(group: Group, primary: DataMember, limitMs: number): unknown[] {
  for (const server of group.servers) server.boot();
  group.advance(500);
  group.until(() => group.isAgreed(), limitMs * 1000);
  assert.ok(group.primary === primary);
  send(group, primary, 'SET', 'new', '1');
  group.advance(2000);
  return group.servers.map(({ server }) => server?.engine.keyspace.databases[0].size);
}

for (const [line, how, isDemoted] of [
  ['save 3600 1', 'SIGTERM', false],
  ['appendonly yes', 'SIGTERM', false],
  ['appendonly yes', 'kill', false],
  ['save 3600 1', 'SIGTERM', true],
  ['appendonly yes', 'kill', true],
] as const) {
  const named = isDemoted ? 'its own replica' : 'a stale primary';
  test(`a primary that restarts as a replica of ${named} is promoted (${line}, ${how})`, () => {
    const { group, next } = afterFailover(line, how, isDemoted);
    assert.deepEqual(keysAfterRestart(group, next, 25_000), [3, 3]);
  });
}

test('a promoted replica keeps its writes although the former primary has one of its own', () => {
  const { group, next } = afterFailover('appendonly yes', 'kill', false, true);
  assert.deepEqual(keysAfterRestart(group, next, 25_000), [3, 3]);
});

test('cp -r of the former primary changes nothing', () => {
  const { group, next, old } = afterFailover('save 3600 1', 'SIGTERM', false);
  for (const path of ['/dump.rdb', '/.dump.rdb.state']) {
    old.machine.disk.setModified(path, group.world.wallMs);
  }
  assert.deepEqual(keysAfterRestart(group, next, 25_000), [3, 3]);
});

test('a restore on the former primary is not undone', () => {
  const { group, old } = afterFailover('save 3600 1', 'SIGTERM', false);
  old.machine.disk.setModified('/dump.rdb', group.world.wallMs);
  assert.deepEqual(keysAfterRestart(group, old, 60_000), [2, 2]);
});
