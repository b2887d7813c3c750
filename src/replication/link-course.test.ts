/** Tests how a replica reacts to a lost, silent or misbehaving primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LinkEffect, LinkStateMachine } from './link-course.ts';

const nowMs = 1_000_000;
const timeoutMs = 60_000;

/** The effects without the log lines. */
function acts(effects: readonly LinkEffect[]): string[] {
  return effects.flatMap((effect) => {
    if (effect.do === 'log') return [];
    return effect.do === 'connect' && effect.isQuiet ? ['seek'] : [effect.do];
  });
}

function connected(): LinkStateMachine {
  const course = new LinkStateMachine('primary:6379', true);
  course.begun(nowMs, false);
  course.online();
  return course;
}

/** Counts how often a link can be lost and reconnect immediately before it has to wait. */
function attemptsAtOnce(course: LinkStateMachine): number {
  for (let count = 0; ; count++) {
    const done = acts(course.lost(''));
    course.gaveUp(nowMs);
    if (!done.includes('connect')) return count;
    course.begun(nowMs, false);
    course.state = 'connected';
  }
}

test('a lost link reconnects immediately, a limited number of times per second', () => {
  const course = connected();
  assert.equal(attemptsAtOnce(course), 100);
  assert.equal(course.downSinceMs, nowMs);
  assert.deepEqual(acts(course.second(nowMs, timeoutMs)), ['connect']);
});

test('an interrupted full sync is retried immediately, once per second', () => {
  const course = connected();
  for (const wanted of [['giveUp', 'connect'], ['giveUp']]) {
    course.state = 'transfer';
    assert.deepEqual(acts(course.lost('')), wanted);
    course.gaveUp(nowMs);
  }
});

test('a protocol error in the stream forces a full sync, once per second', () => {
  const course = connected();
  assert.deepEqual(acts(course.nonsense()), ['giveUp', 'connect']);
  assert.equal(course.known, false);
  assert.equal(attemptsAtOnce(course), 0);
});

test('an unreachable primary is retried on each tick, silently', () => {
  const course = new LinkStateMachine('primary:6379', false);
  course.begun(nowMs, false);
  assert.deepEqual(acts(course.failed('ECONNREFUSED', 'refused')), ['giveUp']);
  course.gaveUp(nowMs);
  assert.deepEqual(acts(course.soon(nowMs + 50)), []);
  assert.deepEqual(acts(course.soon(nowMs + 100)), ['seek']);
  const [said] = course.begun(nowMs + 100, true);
  assert.equal(said.do === 'log' && said.level, 'debug');
});

test('the timeout applies in every state except loading', () => {
  const lateMs = nowMs + timeoutMs + 1;
  for (const state of ['connecting', 'handshake', 'transfer', 'connected'] as const) {
    const course = connected();
    course.state = state;
    assert.deepEqual(acts(course.second(lateMs, timeoutMs)), ['giveUp', 'connect'], state);
    assert.deepEqual(acts(course.second(lateMs - 1, timeoutMs)), [], state);
  }
  const course = connected();
  course.state = 'loading';
  assert.deepEqual(acts(course.second(lateMs, timeoutMs)), []);
});

test('setting the clock back does not keep a silent link open', () => {
  const course = connected();
  course.state = 'connecting';
  const backMs = nowMs - 3_600_000;
  assert.deepEqual(acts(course.second(backMs, timeoutMs)), []);
  assert.deepEqual(acts(course.second(backMs + timeoutMs + 1, timeoutMs)), ['giveUp', 'connect']);
  course.gaveUp(nowMs);
  course.fullSyncFailed('strange', nowMs);
  course.fullSyncFailed('strange', nowMs);
  assert.deepEqual(acts(course.second(backMs, timeoutMs)), ['connect']);
});

test('an unusable RDB payload is requested again with backoff', () => {
  const course = connected();
  assert.deepEqual(acts(course.fullSyncFailed('strange', nowMs)), ['giveUp', 'connect']);
  course.gaveUp(nowMs);
  assert.deepEqual(acts(course.fullSyncFailed('strange', nowMs)), ['giveUp']);
  assert.deepEqual(acts(course.second(nowMs + 999, timeoutMs)), []);
  assert.deepEqual(acts(course.second(nowMs + 1000, timeoutMs)), ['connect']);
});

test('a command that cannot be run stops all reconnection attempts', () => {
  const course = connected();
  const refusal = { isTorn: true, command: undefined, text: 'ERR unknown command' };
  assert.deepEqual(acts(course.refused(refusal, 5)), ['forget', 'giveUp']);
  course.gaveUp(nowMs);
  assert.deepEqual(acts(course.second(nowMs + 1e9, timeoutMs)), []);
});
