import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { family } from '../command.ts';
import { TestEngine } from '../testing.ts';
import { Transaction } from '../transaction.ts';
import { gateBits, gatesOf } from './gates.ts';
import { standingRefusal } from './standing.ts';

const common = { group: 'string', categories: 'string', since: '1.0.0' } as const;
const commands = family(
  {
    get: { ...common, arity: -1, flags: 'readonly fast' },
    set: { ...common, arity: -1, flags: 'write denyoom' },
    ping: { ...common, arity: -1, flags: 'fast' },
    info: { ...common, arity: -1, flags: 'loading stale' },
    exec: { ...common, arity: 1, flags: 'noscript loading stale fast' },
  },
  {
    get: ({ reply }) => reply.ok(),
    set: ({ reply }) => reply.ok(),
    ping: ({ reply }) => reply.ok(),
    info: ({ reply }) => reply.ok(),
    exec: ({ reply }) => reply.ok(),
  },
);

const disk = { error: 'MISCONF the disk is full' };
const loading = { error: 'LOADING Redis is loading the dataset in memory' };

function made(): TestEngine {
  return new TestEngine([commands]);
}

test('a command meets only the gates that are on and concern it', () => {
  const { engine } = made();
  const [get, set, , info] = engine.registry.all();
  engine.writeRefusal = disk.error;
  assert.equal(get.gates & engine.gates.bits, 0);
  assert.equal(set.gates & engine.gates.bits, gateBits.disk);
  assert.equal(info.gates & gateBits.loading, 0);
  assert.equal(gatesOf(get) & gateBits.loading, gateBits.loading);
});

test('the standing refusal is the error that a read or a write gets', () => {
  const states: readonly ((engine: TestEngine['engine']) => unknown)[] = [
    () => {},
    ({ gates }) => gates.set('arena', true),
    (engine) => Object.assign(engine, { writeRefusal: disk.error }),
    (engine) => Object.assign(engine, { isLoading: true }),
    (engine) => Object.assign(engine, { role: { writeRefusal: 'NOREPLICAS no' } }),
    (engine) => Object.assign(engine, { role: { readRefusal: 'MASTERDOWN no' } }),
    ({ gates }) => Object.assign(gates, { noSpace: 'MISCONF no space' }),
    ({ gates }) => Object.assign(gates, { busy: 'BUSY no' }),
  ];
  for (const [i, enter] of states.entries()) {
    const { engine, run } = made();
    enter(engine);
    const errors = [false, true].map((isWrite) => standingRefusal(engine, isWrite));
    assert.equal(errors[1] !== undefined, i > 0);
    const replies = [run('GET'), run('SET')].map((reply) => (reply as { error?: string }).error);
    assert.deepEqual(errors, replies);
  }
});

describe('of several reasons, the first in the list is reported', () => {
  test('disk before role before loading', () => {
    const { engine, run } = made();
    engine.isLoading = true;
    assert.deepEqual(run('set'), loading);
    engine.role = { writeRefusal: 'READONLY no', readRefusal: undefined };
    assert.deepEqual(run('set'), { error: 'READONLY no' });
    engine.writeRefusal = disk.error;
    assert.deepEqual([run('set'), run('ping'), run('get')], [disk, disk, loading]);
    engine.writeRefusal = undefined;
    engine.role = undefined;
    engine.isLoading = false;
    assert.equal(run('set'), 'OK');
  });
});

test('EXEC is checked against the commands that it would run', () => {
  for (const [name, answer] of [
    ['get', 'OK'],
    ['set', { error: `EXECABORT Transaction discarded because of: ${disk.error}` }],
  ] as const) {
    const test = made();
    const { run, session } = test.session();
    session.transaction = new Transaction();
    assert.equal(run(name), 'QUEUED');
    test.engine.writeRefusal = disk.error;
    assert.deepEqual(run('exec'), answer);
  }
});
