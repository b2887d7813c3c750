import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { bitmapCommands } from '../bitmap/bitmap.ts';
import { genericCommands } from '../generic/generic.ts';
import { stringCommands } from '../string/string.ts';
import { hyperloglogCommands } from './hyperloglog.ts';

const notHyperloglog = { error: 'WRONGTYPE Key is not a valid HyperLogLog string value.' };
const corrupt = { error: 'INVALIDOBJ Corrupted HLL object detected' };
const denseBytes = 16 + 12_288;

function started(): TestEngine {
  return testEngine([stringCommands, bitmapCommands, genericCommands, hyperloglogCommands]);
}

function elements(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `e${i}`);
}

describe('PFADD', () => {
  test('writes the bytes that Redis writes', () => {
    const { run } = started();
    assert.equal(run('PFADD', 'k'), 1);
    assert.equal(run('GET', 'k'), 'HYLL\x01\0\0\0\0\0\0\0\0\0\0\x80\x7f\xff');
    assert.equal(run('PFADD', 'k'), 0);
    assert.equal(run('PFADD', 'k', 'a', 'b', 'c', 'd', 'e', 'f', 'g'), 1);
    assert.equal(
      run('PFDEBUG', 'DECODE', 'k'),
      'Z:1646 v:1,1 Z:5645 v:1,1 Z:1085 v:2,1 z:57 v:1,1 Z:4274 v:2,1 Z:2445 v:1,1 Z:622 v:1,1 Z:603',
    );
    assert.equal(run('PFADD', 'k', 'a', 'g'), 0);
  });

  test('becomes dense at hll-sparse-max-bytes', () => {
    const { keyspace, run } = started();
    run('PFADD', 'k', ...elements(1000));
    assert.equal(run('PFDEBUG', 'ENCODING', 'k'), 'sparse');
    run('PFADD', 'k', ...elements(3000));
    assert.equal(run('PFDEBUG', 'ENCODING', 'k'), 'dense');
    assert.equal(run('STRLEN', 'k'), denseBytes);
    assert.equal(run('PFADD', 'k', ...elements(3000)), 0);
    assert.equal(run('PFADD', 'k', ...elements(4000)), 1);
    assert.equal(run('PFCOUNT', 'k'), 3974);
    keyspace.values.hllEditor.sparseBytesMax = 30;
    run('PFADD', 'small', ...elements(12));
    assert.equal(run('PFDEBUG', 'ENCODING', 'small'), 'dense');
  });

  test('reports a change only if it has raised a register', () => {
    const engine = started();
    engine.run('PFADD', 'k', 'a');
    engine.feed();
    engine.events();
    engine.run('PFADD', 'k', 'a');
    assert.deepEqual([engine.feed(), engine.events()], [[], []]);
    engine.run('PFADD', 'k', 'a', 'b');
    assert.deepEqual([engine.feed(), engine.events()], [['PFADD k a b'], ['pfadd k']]);
  });
});

describe('PFCOUNT', () => {
  test('caches the count in the value, and propagates that', () => {
    const engine = started();
    engine.run('PFADD', 'k', 'a', 'b', 'c');
    engine.feed();
    assert.equal(engine.run('PFCOUNT', 'k'), 3);
    assert.equal(engine.run('GETRANGE', 'k', 8, 15), '\x03\0\0\0\0\0\0\0');
    assert.deepEqual(engine.feed(), ['PFCOUNT k']);
    assert.equal(engine.run('PFCOUNT', 'k'), 3);
    assert.deepEqual(engine.feed(), []);
    engine.run('SETRANGE', 'k', 8, '\x09');
    assert.equal(engine.run('PFCOUNT', 'k'), 9);
    engine.run('PFADD', 'k', 'd');
    assert.equal(engine.run('PFCOUNT', 'k'), 4);
  });

  test('of several keys counts their union, and changes nothing', () => {
    const engine = started();
    engine.run('PFADD', 'a', ...elements(100));
    engine.run('PFADD', 'b', ...elements(150));
    engine.run('PFADD', 'c', 'x');
    engine.feed();
    assert.equal(engine.run('PFCOUNT', 'a', 'b', 'none', 'c'), 151);
    assert.equal(engine.run('PFCOUNT', 'none', 'none'), 0);
    assert.equal(engine.run('PFCOUNT', 'none'), 0);
    assert.deepEqual(engine.feed(), []);
  });
});

describe('PFMERGE', () => {
  test('stores the union, which is dense if any source is', () => {
    const { run } = started();
    run('PFADD', 'a', 'a', 'b');
    run('PFADD', 'b', 'b', 'c', 'd');
    assert.equal(run('PFMERGE', 'c', 'a', 'b', 'none'), 'OK');
    assert.equal(run('PFCOUNT', 'c'), 4);
    assert.equal(run('PFDEBUG', 'ENCODING', 'c'), 'sparse');
    assert.equal(run('PFDEBUG', 'TODENSE', 'b'), 1);
    assert.equal(run('PFDEBUG', 'TODENSE', 'b'), 0);
    run('PFMERGE', 'c', 'b');
    assert.equal(run('PFDEBUG', 'ENCODING', 'c'), 'dense');
    assert.equal(run('PFCOUNT', 'c'), 4);
    assert.equal(run('PFMERGE', 'empty'), 'OK');
    assert.equal(run('PFCOUNT', 'empty'), 0);
  });
});

describe('strings that are not a HyperLogLog', () => {
  test('are refused, whatever is wrong about them', () => {
    const { run } = started();
    run('PFADD', 'good', 'a');
    const good = run('GET', 'good') as string;
    const bad = ['', '12', 'HYLL', `hYLL${good.slice(4)}`, `HYLL\x02${good.slice(5)}`];
    for (const value of [...bad, `HYLL\0${good.slice(5)}`]) {
      run('SET', 'k', value);
      assert.deepEqual(run('PFADD', 'k', 'a'), notHyperloglog);
      assert.deepEqual(run('PFCOUNT', 'k'), notHyperloglog);
      assert.deepEqual(run('PFCOUNT', 'good', 'k'), notHyperloglog);
      assert.deepEqual(run('PFMERGE', 'good', 'k'), notHyperloglog);
      assert.deepEqual(run('PFDEBUG', 'GETREG', 'k'), notHyperloglog);
      assert.equal(run('GET', 'k'), value);
    }
    assert.equal(run('GET', 'good'), good);
  });

  test('and those whose runs do not add up are corrupt', () => {
    const { run } = started();
    run('PFADD', 'k', 'a', 'b', 'c');
    run('APPEND', 'k', 'hello');
    assert.deepEqual(run('PFCOUNT', 'k'), corrupt);
    assert.deepEqual(run('PFCOUNT', 'k', 'k'), corrupt);
    assert.deepEqual(run('PFMERGE', 'other', 'k'), corrupt);
    assert.deepEqual(run('PFDEBUG', 'TODENSE', 'k'), corrupt);
    run('SET', 'k', `HYLL\x01${'\0'.repeat(10)}\x80${'\0'.repeat(9)}`);
    assert.deepEqual(run('PFADD', 'k', ...elements(9)), corrupt);
    run('SET', 'k', `HYLL\x01${'\0'.repeat(10)}\x80${'\0'.repeat(40_000)}`);
    assert.deepEqual(run('PFADD', 'k', 'a'), corrupt);
    assert.equal(run('GET', 'other'), null);
  });

  test('and so are those with values after the last register', () => {
    const { run } = started();
    run('PFADD', 'k', 'a', 'b', 'c');
    run('APPEND', 'k', '\xff');
    assert.deepEqual(run('PFCOUNT', 'k'), corrupt);
    assert.deepEqual(run('PFCOUNT', 'k', 'k'), corrupt);
    assert.deepEqual(run('PFMERGE', 'other', 'k'), corrupt);
    assert.deepEqual(run('PFDEBUG', 'TODENSE', 'k'), corrupt);
    assert.equal(run('EXISTS', 'other'), 0);
  });

  test('are raw strings once a command has read them, corrupt or not', () => {
    const { run } = started();
    run('PFADD', 'good', 'a');
    const good = run('GET', 'good') as string;
    const looks = [
      ['PFADD', 'k', 'a'],
      ['PFCOUNT', 'k'],
      ['PFDEBUG', 'x', 'k'],
    ];
    for (const value of [good, `${good}\0`, `${good.slice(0, 16)}\0`]) {
      for (const words of looks) {
        run('SET', 'k', value);
        assert.equal(run('OBJECT', 'ENCODING', 'k'), 'embstr');
        run(...words);
        assert.equal(run('OBJECT', 'ENCODING', 'k'), 'raw', `${words}`);
      }
    }
  });

  test('registers that no set could fill give the count that Redis gives', () => {
    const { run } = started();
    run('SET', 'k', `HYLL${'\0'.repeat(11)}\x80${'\xff'.repeat(12_288)}`);
    assert.equal(run('PFCOUNT', 'k'), -(2n ** 63n));
    assert.equal(run('PFADD', 'k', 'a'), 0);
  });
});

test('PFDEBUG shows registers and refuses unknown subcommands', () => {
  const engine = started();
  const { run } = engine;
  run('PFADD', 'k', 'a');
  engine.feed();
  const registers = run('PFDEBUG', 'GETREG', 'k') as number[];
  assert.equal(registers.length, 16_384);
  assert.deepEqual(
    registers.filter((value) => value > 0),
    [2],
  );
  assert.deepEqual(engine.feed(), ['PFDEBUG GETREG k']);
  assert.deepEqual(run('PFDEBUG', 'DECODE', 'k'), { error: 'ERR HLL encoding is not sparse' });
  assert.deepEqual(run('PFDEBUG', 'x', 'k'), { error: "ERR Unknown PFDEBUG subcommand 'x'" });
  assert.deepEqual(run('PFDEBUG', 'x', 'none'), {
    error: 'ERR The specified key does not exist',
  });
});

slowTest('PFSELFTEST finds nothing', () => {
  assert.equal(started().run('PFSELFTEST'), 'OK');
});
