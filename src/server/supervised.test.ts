import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { Failure } from '../common/platform/failure.ts';
import type { ProgramEnd } from '../common/platform/host.ts';
import { Group } from '../platforms/sim/raft/group.ts';
import type { RaftMember } from '../platforms/sim/raft/member.ts';
import { SimServer } from '../platforms/sim/testing.ts';

const success = { code: 0, signal: 0 };

/**
 * Restarts a server that has saved a key. Returns each program that it ran, with the log so far.
 */
function restart(mode: string, socket: string | undefined, end: ProgramEnd = success) {
  const sim = new SimServer(1);
  sim.start([]);
  assert.ok(sim.isReady());
  sim.ask('SET', 'k', 'v');
  sim.ask('SHUTDOWN', 'SAVE');
  const runs: { args: readonly string[]; log: string }[] = [];
  sim.start(['--supervised', mode], ({ host }) => {
    host.environment = (name) => (name === 'NOTIFY_SOCKET' ? socket : undefined);
    host.runProgram = (args, ended) => {
      runs.push({ args, log: sim.machine.lines.join('\n') });
      ended(end);
      return { pid: 1, kill() {} };
    };
    return undefined;
  });
  assert.ok(sim.isReady());
  return { runs, log: sim.machine.lines.join('\n') };
}

test('a supervised server notifies systemd once, after it has loaded its data', () => {
  for (const mode of ['systemd', 'auto']) {
    const { log, runs } = restart(mode, '/run/notify');
    assert.equal(runs.length, 1);
    assert.deepEqual(runs[0].args.slice(0, 2), ['systemd-notify', '--ready']);
    assert.match(runs[0].log, /DB loaded from disk/);
    assert.doesNotMatch(log, /Failed to report/);
  }
});

test('a notification needs both the directive and the socket', () => {
  assert.deepEqual(restart('no', '/run/notify').runs, []);
  const { log, runs } = restart('systemd', undefined);
  assert.deepEqual(runs, []);
  assert.match(log, /NOTIFY_SOCKET not found/);
});

test('a server that cannot notify systemd says so and keeps running', () => {
  const ends = [new Failure('EACCES', 'denied'), { code: 1, signal: 0 }, { code: 0, signal: 31 }];
  for (const end of ends) {
    assert.match(restart('systemd', '/run/notify', end).log, /Failed to report readiness/);
  }
});

/** Starts a stopped member under systemd. Returns its number of keys at the notification. */
function keysWhenReady(group: Group, member: RaftMember): number | undefined {
  const counts: (number | undefined)[] = [];
  member.args = ['--supervised', 'systemd', ...member.args];
  member.equip = (platform) => {
    platform.host.environment = (name) => (name === 'NOTIFY_SOCKET' ? '/run/notify' : undefined);
    platform.host.runProgram = (_args, ended) => {
      counts.push(member.server?.engine.keyspace.databases[0].size);
      ended(success);
      return { pid: 1, kill() {} };
    };
    return platform;
  };
  member.boot();
  group.advance(5000);
  assert.equal(counts.length, 1);
  return counts[0];
}

slowTest('a Raft member notifies systemd when it has loaded what it can without the others', () => {
  for (const size of [3, 1]) {
    const args = ['--raft-log-size', '64kb', '--rdbcompression', 'no'];
    const group = new Group(1, { size, args });
    const { leader } = group;
    for (let i = 0; i < 8; i++) group.ask(leader, 'SET', `k${i}`, `${i}`.repeat(100_000));
    group.advance(3000);
    group.ask(leader, 'SET', 'logged', 'v');
    for (const { machine } of group.members) machine.stop();
    assert.equal(keysWhenReady(group, leader), size === 1 ? 9 : 8);
  }
});

test('a new Raft member notifies systemd without waiting for the others', () => {
  for (const size of [1, 3]) {
    const group = new Group(1, { size, starts: false });
    assert.equal(keysWhenReady(group, group.members[0]), 0);
  }
});
