import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Plain, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from '../transactions/transactions.ts';
import { hotkeysFamily } from './hotkeys.ts';

function collecting(ownsSlots?: (slot: number) => boolean) {
  let userSeconds = 1;
  const host = {
    cpu: () => ({ userSeconds: userSeconds++, systemSeconds: 2 }),
    ownsSlots: () => ownsSlots,
  };
  const families = [hotkeysFamily(host), stringCommands, genericCommands, transactionCommands];
  return testEngine(families);
}

/** Returns the single map in the HOTKEYS GET reply. */
function factsOf(reply: Plain): Map<string, Plain> {
  const [facts] = reply as [readonly Plain[]];
  const pairs: [string, Plain][] = [];
  for (let i = 0; i < facts.length; i += 2) pairs.push([String(facts[i]), facts[i + 1]]);
  return new Map(pairs);
}

test('HOTKEYS reports the most expensive keys between START and STOP', () => {
  const server = collecting();
  const { run } = server;
  assert.equal(run('HOTKEYS', 'GET'), null);
  assert.equal(run('HOTKEYS', 'STOP'), null);
  run('SET', 'before', 'x');
  assert.equal(run('HOTKEYS', 'START', 'METRICS', 2, 'NET', 'cpu', 'COUNT', 2), 'OK');
  assert.deepEqual(run('HOTKEYS', 'START', 'METRICS', 1, 'CPU'), {
    error: 'ERR hotkey tracking session already in progress',
  });
  run('SET', 'large', 'x'.repeat(1000));
  for (let i = 0; i < 30; i++) run('GET', 'often');
  run('MGET', 'x', 'y');
  run('PING');
  server.nowMs += 5000;
  assert.equal(run('HOTKEYS', 'STOP'), 'OK');
  run('GET', 'after');
  const facts = factsOf(run('HOTKEYS', 'GET'));
  assert.deepEqual(
    [...facts.keys()],
    [
      'tracking-active',
      'sample-ratio',
      'selected-slots',
      'all-commands-all-slots-us',
      'net-bytes-all-commands-all-slots',
      'collection-start-time-unix-ms',
      'collection-duration-ms',
      'total-cpu-time-user-ms',
      'total-cpu-time-sys-ms',
      'total-net-bytes',
      'by-cpu-time-us',
      'by-net-bytes',
    ],
  );
  assert.equal(facts.get('tracking-active'), 0);
  assert.deepEqual(facts.get('selected-slots'), [[0, 16383]]);
  assert.equal(facts.get('collection-duration-ms'), 5000);
  assert.equal(facts.get('total-cpu-time-user-ms'), 1000);
  assert.equal(facts.get('total-cpu-time-sys-ms'), 0);
  const [first, , second] = facts.get('by-net-bytes') as Plain[];
  assert.deepEqual([first, second], ['large', 'often']);
  const [slowest, us] = facts.get('by-cpu-time-us') as Plain[];
  assert.equal(slowest, 'often');
  assert.ok(Number(us) >= 30);
  assert.equal(run('HOTKEYS', 'RESET'), 'OK');
  assert.equal(run('HOTKEYS', 'GET'), null);
});

test('a collection ends automatically after its duration', () => {
  const server = collecting();
  const { run } = server;
  run('HOTKEYS', 'START', 'METRICS', 1, 'NET', 'DURATION', 3);
  run('GET', 'in');
  assert.deepEqual(run('HOTKEYS', 'RESET'), {
    error: 'ERR hotkey tracking session in progress, stop tracking first',
  });
  server.nowMs += 3000;
  run('GET', 'late');
  assert.equal(server.engine.commandTiming.hotKeys, undefined);
  const facts = factsOf(run('HOTKEYS', 'GET'));
  assert.equal(facts.get('tracking-active'), 0);
  assert.equal(facts.get('collection-duration-ms'), 3000);
  assert.equal((facts.get('by-net-bytes') as Plain[])[0], 'in');
  assert.equal((facts.get('by-net-bytes') as Plain[]).length, 2);
  assert.equal(run('HOTKEYS', 'START', 'METRICS', 1, 'NET'), 'OK');
});

test('commands of a transaction are counted individually', () => {
  const { run } = collecting();
  run('HOTKEYS', 'START', 'METRICS', 1, 'NET');
  run('MULTI');
  run('GET', 'a');
  run('GET', 'b');
  run('EXEC');
  const hot = factsOf(run('HOTKEYS', 'GET')).get('by-net-bytes') as Plain[];
  assert.deepEqual([hot[0], hot[2]], ['a', 'b']);
});

test("sampled keys are scaled up, and the sample's totals are as measured", () => {
  const { run } = collecting();
  run('HOTKEYS', 'START', 'METRICS', 1, 'NET', 'SAMPLE', 10);
  for (let i = 0; i < 2000; i++) run('GET', 'k');
  const facts = factsOf(run('HOTKEYS', 'GET'));
  const all = Number(facts.get('net-bytes-all-commands-all-slots'));
  const reported = Number((facts.get('by-net-bytes') as Plain[])[1]);
  assert.ok(reported > all / 2 && reported < all * 2, `${reported} of ${all}`);
  assert.equal(facts.get('total-net-bytes'), reported);
});

test('invalid arguments start no collection', () => {
  const { run } = collecting();
  const errors: readonly (readonly [string, string])[] = [
    ['', 'METRICS parameter is required'],
    ['COUNT 3', 'METRICS parameter is required'],
    ['METRICS 3 CPU', 'METRICS count must be > 0 and <= 2'],
    ['METRICS 2 CPU CPU', 'METRICS CPU defined more than once!'],
    ['METRICS 2 CPU', 'METRICS count does not match number of metric types provided'],
    ['METRICS 1 DISK', 'METRICS no valid metrics passed. Supported: CPU|NET'],
    ['METRICS 1 CPU COUNT 65', 'COUNT must be between 1 and 64'],
    ['METRICS 1 CPU DURATION -1', 'DURATION must be between 0 and 1000000'],
    ['METRICS 1 CPU SAMPLE 0', 'SAMPLE ratio must be positive'],
    ['METRICS 1 CPU SLOTS 1 5', 'SLOTS parameter cannot be used in non-cluster mode'],
    ['METRICS 1 CPU COUNT', 'syntax error'],
  ];
  for (const [words, error] of errors) {
    const parts = words === '' ? [] : words.split(' ');
    assert.deepEqual(run('HOTKEYS', 'START', ...parts), { error: `ERR ${error}` }, words);
  }
  assert.equal(run('HOTKEYS', 'GET'), null);
});

test('in a cluster slots can be chosen among those of the node', () => {
  const { run } = collecting((slot) => slot < 100 && slot !== 50);
  const start = ['HOTKEYS', 'START', 'METRICS', 1, 'CPU', 'SLOTS'] as const;
  assert.deepEqual(run(...start, 1, 100), { error: 'ERR slot 100 not handled by this node' });
  assert.deepEqual(run(...start, 2, 7, 7), { error: 'ERR duplicate slot number' });
  assert.deepEqual(run(...start, 2, 7), { error: 'ERR not enough slot numbers provided' });
  assert.equal(run(...start, 3, 8, 7, 3, 'COUNT', 1), 'OK');
  const facts = factsOf(run('HOTKEYS', 'GET'));
  assert.deepEqual(facts.get('selected-slots'), [[3], [7, 8]]);
  assert.equal(facts.get('all-commands-selected-slots-us'), 0);
  run('HOTKEYS', 'STOP');
  run('HOTKEYS', 'START', 'METRICS', 1, 'CPU');
  const slots = factsOf(run('HOTKEYS', 'GET')).get('selected-slots');
  assert.deepEqual(slots, [
    [0, 49],
    [51, 99],
  ]);
});
