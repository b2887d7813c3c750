/** Tests how a replica reacts to a lost, silent or misbehaving primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LinkEffect, LinkStateMachine } from './link-state-machine.ts';

const nowMs = 1_000_000;
const timeoutMs = 60_000;

/** Returns the actions that the state machine requested, except for log lines. */
function acts(effects: readonly LinkEffect[]): string[] {
  return effects.flatMap((effect) => {
    if (effect.do === 'log') return [];
    return effect.do === 'connect' && effect.isQuiet ? ['seek'] : [effect.do];
  });
}

function connected(): LinkStateMachine {
  const stateMachine = new LinkStateMachine('primary:6379', true);
  stateMachine.begun(nowMs, false);
  stateMachine.online(0);
  return stateMachine;
}

/** Counts how often a link can be lost and reconnect immediately before it has to wait. */
function attemptsAtOnce(stateMachine: LinkStateMachine): number {
  for (let count = 0; ; count++) {
    const done = acts(stateMachine.lost(''));
    stateMachine.disconnected(nowMs);
    if (!done.includes('connect')) return count;
    stateMachine.begun(nowMs, false);
    stateMachine.state = 'connected';
  }
}

test('a lost link reconnects immediately, a limited number of times per second', () => {
  const stateMachine = connected();
  assert.equal(attemptsAtOnce(stateMachine), 100);
  assert.equal(stateMachine.downSinceMs, nowMs);
  assert.deepEqual(acts(stateMachine.second(nowMs, timeoutMs)), ['connect']);
});

test('an interrupted full sync is retried immediately, once per second', () => {
  const stateMachine = connected();
  for (const wanted of [['disconnect', 'connect'], ['disconnect']]) {
    stateMachine.state = 'transfer';
    assert.deepEqual(acts(stateMachine.lost('')), wanted);
    stateMachine.disconnected(nowMs);
  }
});

test('a protocol error in the stream forces a full sync, once per second', () => {
  const stateMachine = connected();
  assert.deepEqual(acts(stateMachine.protocolError()), ['disconnect', 'connect']);
  assert.equal(stateMachine.canResume, false);
  assert.equal(attemptsAtOnce(stateMachine), 0);
});

test('an unreachable primary is retried on each tick, silently', () => {
  const stateMachine = new LinkStateMachine('primary:6379', false);
  stateMachine.begun(nowMs, false);
  assert.deepEqual(acts(stateMachine.failed('ECONNREFUSED', 'refused')), ['disconnect']);
  stateMachine.disconnected(nowMs);
  assert.deepEqual(acts(stateMachine.soon(nowMs + 50)), []);
  assert.deepEqual(acts(stateMachine.soon(nowMs + 100)), ['seek']);
  const [output] = stateMachine.begun(nowMs + 100, true);
  assert.equal(output.do === 'log' && output.level, 'debug');
});

test('the timeout applies in every state except loading', () => {
  const lateMs = nowMs + timeoutMs + 1;
  for (const state of ['connecting', 'handshake', 'transfer', 'connected'] as const) {
    const stateMachine = connected();
    stateMachine.state = state;
    assert.deepEqual(
      acts(stateMachine.second(lateMs, timeoutMs)),
      ['disconnect', 'connect'],
      state,
    );
    assert.deepEqual(acts(stateMachine.second(lateMs - 1, timeoutMs)), [], state);
  }
  const stateMachine = connected();
  stateMachine.state = 'loading';
  assert.deepEqual(acts(stateMachine.second(lateMs, timeoutMs)), []);
});

test('setting the clock back does not keep a silent link open', () => {
  const stateMachine = connected();
  stateMachine.state = 'connecting';
  const backMs = nowMs - 3_600_000;
  assert.deepEqual(acts(stateMachine.second(backMs, timeoutMs)), []);
  assert.deepEqual(acts(stateMachine.second(backMs + timeoutMs + 1, timeoutMs)), [
    'disconnect',
    'connect',
  ]);
  stateMachine.disconnected(nowMs);
  stateMachine.fullSyncFailed('strange', nowMs);
  stateMachine.fullSyncFailed('strange', nowMs);
  assert.deepEqual(acts(stateMachine.second(backMs, timeoutMs)), ['connect']);
});

test('an unusable RDB payload is requested again with backoff', () => {
  const stateMachine = connected();
  assert.deepEqual(acts(stateMachine.fullSyncFailed('strange', nowMs)), ['disconnect', 'connect']);
  stateMachine.disconnected(nowMs);
  assert.deepEqual(acts(stateMachine.fullSyncFailed('strange', nowMs)), ['disconnect']);
  assert.deepEqual(acts(stateMachine.second(nowMs + 999, timeoutMs)), []);
  assert.deepEqual(acts(stateMachine.second(nowMs + 1000, timeoutMs)), ['connect']);
});

test('after a command that cannot be run, the next attempt follows a backoff', () => {
  const stateMachine = connected();
  const refusal = { isTorn: true, command: undefined, text: 'ERR unknown command' };
  assert.deepEqual(acts(stateMachine.refused(refusal, 5, nowMs)), ['forget', 'disconnect']);
  stateMachine.disconnected(nowMs);
  assert.deepEqual(acts(stateMachine.second(nowMs + 1, timeoutMs)), []);
  assert.deepEqual(acts(stateMachine.second(nowMs + 1e9, timeoutMs)), ['connect']);
});
