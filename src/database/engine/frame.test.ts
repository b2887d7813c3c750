import assert from 'node:assert/strict';
import { test } from 'node:test';
import { types } from '../../storage/values/value.ts';
import type { Args } from './args.ts';
import { type CommandRows, family } from './command.ts';
import type { Context } from './context.ts';
import { callInside, frame, type InnerRequest } from './frame.ts';
import { fail } from './reply-error.ts';
import { type Part, TestEngine } from './testing.ts';

const common = { group: 'string', categories: 'string', since: '1.0.0' } as const;
const rows = {
  /** `NEST arg…` runs each argument as a nested command, whose words are separated by commas. */
  nest: { ...common, arity: -1, flags: 'write' },
  change: { ...common, arity: -2, flags: 'write' },
  broken: { ...common, arity: 1, flags: 'write' },
  take: { ...common, arity: 2, flags: 'write blocking' },
  select: { ...common, arity: 2, flags: 'fast' },
  watch: { ...common, arity: 1, flags: 'fast' },
} as const satisfies CommandRows;

function requestOf(args: Args, index: number): InnerRequest {
  const bytes = args.copy(index);
  const bounds = [0];
  for (const [at, byte] of bytes.entries()) if (byte === 0x2c) bounds.push(at, at + 1);
  bounds.push(bytes.length);
  return { bytes, bounds: Int32Array.from(bounds), count: bounds.length / 2 };
}

function nest(ctx: Context): void {
  const { args, command, db, engine, reply, session } = ctx;
  const requests: InnerRequest[] = [];
  for (let i = 1; i < args.count; i++) requests.push(requestOf(args, i));
  reply.array(requests.length + 1);
  frame(engine, session, () => {
    for (const request of requests) {
      const { bounds, bytes } = request;
      const inner = engine.registry.find(bytes, bounds[0], bounds[1]);
      assert.ok(inner !== undefined);
      callInside(engine, session, inner, request);
    }
  });
  const isBack = ctx.command === command && ctx.db === db && ctx.reply === reply;
  reply.bulkText(isBack ? args.text(0) : 'lost');
}

const commands = family(rows, {
  nest,
  change(ctx) {
    ctx.dirty(1);
    ctx.reply.integer(ctx.db.index);
  },
  broken: () => fail('ERR broken'),
  take(ctx) {
    ctx.block({ firstKey: 1, lastKey: 1, type: types.list, timeoutMs: 0, denied: 'null' });
  },
  select(ctx) {
    ctx.session.database = ctx.args.integer(1);
    ctx.reply.ok();
  },
  watch(ctx) {
    ctx.engine.monitors.add(ctx.session);
    ctx.reply.ok();
  },
});

/** Creates an engine that adds `|` to `propagated` after each atomic group of changes (a unit). */
function made(): TestEngine {
  const test = new TestEngine([commands]);
  const { feed } = test.engine;
  assert.ok(feed !== undefined);
  test.engine.feed = {
    ...feed,
    unitEnds: () => {
      test.propagated.push('|');
      return true;
    },
  };
  return test;
}

const run = (...parts: Part[]) => made().run(...parts);

test('the outer command resumes unchanged after a nested command', () => {
  assert.deepEqual(run('nest', 'change,x', 'select,3'), [0, 'OK', 'nest']);
});

test('the error of an inner command is its own reply', () => {
  assert.deepEqual(run('nest', 'broken', 'change,x'), [{ error: 'ERR broken' }, 0, 'nest']);
});

test('frames can be nested', () => {
  assert.deepEqual(run('nest', 'nest,change', 'change,x'), [[0, 'nest'], 0, 'nest']);
});

test('nothing blocks inside a frame, and later commands may block again', () => {
  const { engine, run } = made();
  assert.deepEqual(run('nest', 'take,k'), [null, 'nest']);
  assert.equal(engine.blocking.count, 0);
  assert.equal(run('take', 'k'), undefined);
  assert.equal(engine.blocking.count, 1);
});

test('a database selected inside a frame applies to the next commands', () => {
  const { run } = made();
  assert.deepEqual(run('nest', 'select,3', 'change,x'), ['OK', 3, 'nest']);
  assert.equal(run('change', 'x'), 3);
});

test('changes inside a frame form one unit, without the outer command', () => {
  const test = made();
  test.run('nest', 'change,a', 'change,b');
  test.run('change', 'c');
  assert.deepEqual(test.feed(), ['change a', 'change b', '|', 'change c', '|']);
});

test('monitors and the slow log see inner commands with their own arguments', () => {
  const test = made();
  test.engine.config.set([['slowlog-log-slower-than', '0']], { isLocal: true, isLoading: false });
  const monitor = test.session();
  monitor.send('watch');
  monitor.received();
  test.run('nest', 'change,a');
  const seen = monitor.received().map((line) => String(line).split('] ')[1]);
  assert.deepEqual(seen, ['"change" "a"', '"nest" "change,a"']);
  const logged = test.engine.logs.slow.latest(2).map(({ words }) => words.join(' '));
  assert.deepEqual(logged, ['nest change,a', 'change a']);
});
