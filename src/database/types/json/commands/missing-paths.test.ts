import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { type Plain, type TestEngine, testEngine } from '../../../engine/testing.ts';
import { dumpFamily } from '../../../persistence/dump-commands.ts';
import { jsonCommands } from '../commands.ts';
import { limitErrors } from '../limits.ts';
import { pick } from '../testing.ts';

function newServer(value: string, document: string): TestEngine {
  const server = testEngine([jsonCommands, dumpFamily()]);
  const caller = { isLocal: true, isLoading: false };
  server.engine.config.set([['json-auto-create-deep-paths', value]], caller);
  if (document !== '') server.run('JSON.SET', 'k', '$', document);
  server.feed();
  return server;
}

/** Runs the line on `server`, and checks that a replica without the directive stays equal. */
function replicated(server: TestEngine, replica: TestEngine, line: string): Plain {
  const reply = server.run(...`JSON.${line}`.split(' '));
  const link = replica.session();
  link.session.isPrimary = true;
  for (const command of server.feed()) {
    const restore = /^(RESTORE) (k) (0) (.*) (REPLACE) (ABSTTL)$/s.exec(command);
    link.send(...(restore?.slice(1) ?? command.split(' ')));
  }
  assert.equal(replica.run('JSON.GET', 'k'), server.run('JSON.GET', 'k'), line);
  return reply;
}

const cases: readonly (readonly [before: string, line: string, reply: Plain, after?: string])[] = [
  ['{}', 'SET k $.x.y [1]', 'OK', '{"x":{"y":[1]}}'],
  ['[{}]', 'SET k $[0].x.y [0.5] NX FPHA FP16', 'OK', '[{"x":{"y":[0.5]}}]'],
  ['{}', 'SET k $.x.y 1 XX', null],
  ['{"x":1}', 'SET k $.x.y.z 1', null],
  ['{}', 'SET k $.x[0] 1', { error: 'ERR array index out of range' }],
  ['{}', `SET k $${'.x'.repeat(128)} 1`, { error: limitErrors.depth }],
  ['', 'MSET k x.y 1 k z.y 2', 'OK', '{"x":{"y":1},"z":{"y":2}}'],
  ['{}', 'MERGE k $.x.y {"z":1}', 'OK', '{"x":{"y":{"z":1}}}'],
  ['[{},1,{"x":1}]', 'SET k $[*].x 2', 'OK', '[{"x":2},1,{"x":2}]'],
  ['[{},{"x":1}]', 'SET k $[*].x 2 NX', 'OK', '[{"x":2},{"x":1}]'],
  ['{"x":{},"y":{}}', 'SET k $..x 2', 'OK', '{"x":2,"y":{"x":2}}'],
  ['[{},{"x":""},{"x":1}]', 'NUMINCRBY k $[*].x 2', '[2,null,3]', '[{"x":2},{"x":""},{"x":3}]'],
  ['{}', 'NUMINCRBY k x.y true', { error: 'bad input number' }],
  ['[{},{"x":1e308}]', 'NUMINCRBY k $[*].x 1e308', { error: 'ERR result is not a number' }],
  ['{}', 'NUMMULTBY k $.x 2', '[]'],
  ['{}', 'STRAPPEND k x.y "abc"', 3, '{"x":{"y":"abc"}}'],
  ['{}', 'ARRAPPEND k $.x.y 1 2', [2], '{"x":{"y":[1,2]}}'],
  ['{"x":[{}]}', 'ARRINSERT k $..x 0 1', [2, 1], '{"x":[1,{"x":[1]}]}'],
  ['{}', 'ARRINSERT k $.x 1 1', []],
];

test('writes create missing members, or change nothing', () => {
  for (const [before, line, reply, after = before] of cases) {
    const server = newServer('yes', before);
    assert.deepEqual(replicated(server, newServer('no', before), line), reply, line);
    assert.equal(server.run('JSON.GET', 'k'), after, line);
  }
});

slowTest('a replica without the directive follows random writes', () => {
  const steps = ['.x', '.y', '.x', '..x', '.*', '[0]', "['x','x']", '[?(@.y!=1)]'];
  const values = ['1', '"s"', '{}', '[{}]', '{"x":{},"y":null}', `"${'long'.repeat(2000)}"`];
  const names = ['SET', 'MSET', 'MERGE', 'NUMINCRBY', 'STRAPPEND', 'ARRAPPEND', 'ARRINSERT'];
  const prng = new Prng(1);
  for (const value of ['yes', 'no']) {
    const [server, replica] = [newServer(value, ''), newServer('no', '')];
    for (let i = 0; i < 1000; i++) {
      if (i % 10 === 0) replicated(server, replica, 'SET k $ {}');
      const path = Array.from({ length: 1 + prng.below(3) }, () => pick(prng, steps)).join('');
      const name = pick(prng, names);
      const index = name === 'ARRINSERT' ? ' 0' : '';
      replicated(server, replica, `${name} k $${path}${index} ${pick(prng, values)}`);
    }
  }
});

test("the directive applies to a primary's commands, but not to Starling's own log", () => {
  for (const isPrimary of [true, false]) {
    const server = newServer('yes', '[{}]');
    const link = server.session();
    Object.assign(link.session, { isPrimary, carriesMemberTimes: false });
    link.send('JSON.NUMINCRBY', 'k', '$[*].x', 1);
    assert.equal(server.run('JSON.GET', 'k'), isPrimary ? '[{"x":1}]' : '[{}]');
  }
});
