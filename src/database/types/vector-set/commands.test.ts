import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { connectionCommands } from '../../commands/connection/connection.ts';
import { genericCommands } from '../../commands/generic/generic.ts';
import { stringCommands } from '../../commands/string/string.ts';
import { type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { vectorSetCommands } from './commands.ts';

const newServer = () => testEngine([vectorSetCommands, genericCommands, connectionCommands]);

function vectorOf(prng: Prng, dimension: number): number[] {
  return Array.from({ length: dimension }, () => (prng.below(2001) - 1000) / 500);
}

/** Creates a set `v` of random vectors, the n-th with the attribute {"n": n}. */
function filled({ run }: TestEngine, count: number, ...options: string[]): number[][] {
  const prng = new Prng(1);
  return Array.from({ length: count }, (_, n) => {
    const vector = vectorOf(prng, 8);
    const attribute = `{"n": ${n}, "even": ${n % 2 === 0}, "tags": ["t${n % 3}"]}`;
    run('VADD', 'v', 'VALUES', 8, ...vector, `e${n}`, ...options, 'SETATTR', attribute);
    return vector;
  });
}

test('an element keeps its approximate vector, and one with the same name replaces it', () => {
  const { run } = newServer();
  const blob = Buffer.from(Float32Array.of(3, 0, -4).buffer);
  assert.equal(run('VADD', 'v', 'FP32', blob, 'a'), 1);
  assert.deepEqual((run('VEMB', 'v', 'a') as string[]).map(Math.round as never), [3, 0, -4]);
  assert.equal(run('VADD', 'v', 'VALUES', 3, 1, 1, 1, 'a'), 0);
  assert.equal(run('VADD', 'v', 'VALUES', 3, 1, 1, 1, 'b', 'SETATTR', '{"x":1}'), 1);
  assert.equal(run('VCARD', 'v'), 2);
  assert.equal(run('VGETATTR', 'v', 'b'), '{"x":1}');
  assert.equal(run('VSETATTR', 'v', 'b', ''), 1);
  assert.equal(run('VGETATTR', 'v', 'b'), null);
  assert.deepEqual((run('VSIM', 'v', 'ELE', 'a') as string[]).sort(), ['a', 'b']);
  assert.equal(run('VREM', 'v', 'a'), 1);
  assert.equal(run('VREM', 'v', 'b'), 1);
  assert.equal(run('EXISTS', 'v'), 0);
});

test('an infinite vector has no direction, as in Redis', () => {
  const { run } = newServer();
  run('VADD', 'v', 'VALUES', 3, 'inf', 1, 2, 'a');
  assert.deepEqual((run('VEMB', 'v', 'a', 'RAW') as string[]).slice(2), ['inf', '0']);
});

slowTest('a search finds nearly all results of an exhaustive scan, also after removals', () => {
  for (const quantization of ['Q8', 'NOQUANT', 'BIN']) {
    const server = newServer();
    const { run } = server;
    const vectors = filled(server, 800, quantization, 'M', '8');
    for (let i = 0; i < 800; i += 3) run('VREM', 'v', `e${i}`);
    let found = 0;
    for (const vector of vectors.slice(0, 50)) {
      const search = ['VSIM', 'v', 'VALUES', 8, ...vector, 'WITHSCORES', 'COUNT', 10];
      const exact = run(...search, 'TRUTH') as string[];
      const near = run(...search) as string[];
      // Any of several equally distant elements may be returned.
      found += near.filter((score, i) => i % 2 === 1 && score === exact[i]).length;
    }
    assert.ok(found >= 490, `${quantization}: ${found} of 500`);
  }
});

test('a filter chooses by attributes', () => {
  const server = newServer();
  const { run } = server;
  filled(server, 30);
  const chosen = (filter: string): number[] => {
    const names = run('VSIM', 'v', 'ELE', 'e1', 'COUNT', 100, 'FILTER', filter) as string[];
    return names.map((name) => Number(name.slice(1))).sort((one, other) => one - other);
  };
  assert.deepEqual(chosen('.n > 5 and .n <= 8'), [6, 7, 8]);
  assert.deepEqual(chosen('.even && (.n + 1) * 2 < 8'), [0, 2]);
  assert.deepEqual(chosen('.n in [1, "2", 70] or not (.n < 29)'), [1, 2, 29]);
  assert.deepEqual(chosen('"t1" in .tags and .n < 2 ** 3'), [1, 4, 7]);
  assert.deepEqual(chosen('.n == 1 or .missing'), []);
  run('VSETATTR', 'v', 'e3', '{"name":"blackbird","n":123}');
  for (const filter of ['"bird" in .name', '"" in .name', '.name in "a blackbird sings"']) {
    assert.deepEqual(chosen(filter), [3], filter);
  }
  for (const filter of ['"Bird" in .name', '"2" in .n', '.n in "1234"', '"t" in .tags']) {
    assert.deepEqual(chosen(filter), [], filter);
  }
  for (const [filter, near] of [
    ['.n >', '.n >'],
    ['.n > # 1', '# 1'],
    ['(.n > 1', '(.n > 1'],
    ['.n .n', '.n .n'],
  ]) {
    assert.deepEqual(run('VSIM', 'v', 'ELE', 'e1', 'FILTER', filter), {
      error: `ERR syntax error in FILTER expression near: ${near}`,
    });
  }
});

test('REDUCE shortens vectors, and queries use the original dimension', () => {
  const { run } = newServer();
  for (const [name, vector] of [
    ['a', [1, 2, 3, 4]],
    ['b', [-4, 1, 0, 2]],
  ] as const) {
    run('VADD', 'v', 'REDUCE', 2, 'VALUES', 4, ...vector, name);
  }
  assert.equal(run('VDIM', 'v'), 2);
  assert.equal((run('VSIM', 'v', 'VALUES', 4, -4, 1, 0, 2) as string[])[0], 'b');
  assert.deepEqual(run('VADD', 'v', 'VALUES', 4, 1, 2, 3, 4, 'c'), {
    error: 'ERR Vector dimension mismatch - got 4 but set has 2',
  });
  const wide = ['REDUCE', 2 ** 31, 'VALUES', 4, 1, 2, 3, 4, 'c'];
  assert.deepEqual(run('VADD', 'v', ...wide), {
    error: 'ERR Vector dimension mismatch - got 4 but set has 2',
  });
  assert.deepEqual(run('VADD', 'new', ...wide), { error: 'ERR invalid vector specification' });
});

test('elements are listed in order and at random, and their links are shown', () => {
  const server = newServer();
  const { run } = server;
  filled(server, 25);
  assert.deepEqual(run('VRANGE', 'v', '[e2', '(e22'), ['e2', 'e20', 'e21']);
  assert.deepEqual(run('VRANGE', 'v', '-', '+', 2), ['e0', 'e1']);
  assert.deepEqual(run('VRANGE', 'v', '(e9', '+', 5), []);
  assert.equal(new Set(run('VRANDMEMBER', 'v', 20) as string[]).size, 20);
  assert.equal((run('VRANDMEMBER', 'v', 99) as string[]).length, 25);
  assert.equal((run('VRANDMEMBER', 'v', -99) as string[]).length, 99);
  assert.equal((run('VRANDMEMBER', 'v', '9223372036854775807') as string[]).length, 25);
  assert.match(String(run('VRANDMEMBER', 'v')), /^e\d+$/);
  const layers = run('VLINKS', 'v', 'e3') as Plain[][];
  assert.ok((layers[layers.length - 1] ?? []).length > 0);
  assert.equal(run('VISMEMBER', 'v', 'e3'), 1);
  assert.equal(run('TYPE', 'v'), 'vectorset');
});

test('a count of zero random elements does not look up the key', () => {
  const engine = testEngine([vectorSetCommands, stringCommands]);
  const { run } = engine;
  run('SET', 'text', 'x');
  engine.events();
  assert.deepEqual(run('VRANDMEMBER', 'text', 0), []);
  assert.deepEqual(run('VRANDMEMBER', 'none', 0), []);
  assert.deepEqual(engine.events(), []);
  assert.deepEqual(run('VRANDMEMBER', 'none', 1), []);
  assert.deepEqual(engine.events(), ['keymiss none']);
});
