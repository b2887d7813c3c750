import assert from 'node:assert/strict';
import { test } from 'node:test';
import { splitArgs } from '../../database/engine/config/split-args.ts';
import { linesOf, lineText, ownedLines, readingOrder, readLine } from './config-lines.ts';
import { State } from './state.ts';

const id = 'a'.repeat(40);
const other = 'b'.repeat(40);

/** Applies the lines in reading order. Returns the state, or the first error message. */
function load(lines: readonly string[]): State | string {
  const state = new State({
    resolve: () => undefined,
    isExecutable: (path) => path === '/bin/true',
    below: () => 0,
  });
  const all = lines.map((line) => (splitArgs(line) ?? []).slice(1));
  for (const order of [0, 1, 2]) {
    for (const words of all.filter((each) => readingOrder(each) === order)) {
      const wrong = readLine(state, words);
      if (wrong !== undefined) return wrong;
    }
  }
  return state;
}

const file = [
  `sentinel myid ${id}`,
  'sentinel deny-scripts-reconfig no',
  'sentinel resolve-hostnames no',
  'sentinel announce-hostnames no',
  'sentinel monitor one 10.0.0.1 6379 2',
  'sentinel down-after-milliseconds one 1000',
  'sentinel notification-script one /bin/true',
  'sentinel auth-pass one "a b\\n\\"c\\""',
  'sentinel rename-command one CONFIG hidden',
  'sentinel config-epoch one 3',
  'sentinel leader-epoch one 4',
  'sentinel known-replica one 10.0.0.2 6379',
  `sentinel known-sentinel one 10.0.0.3 26379 ${other}`,
  'sentinel current-epoch 7',
  'sentinel announce-ip 1.2.3.4',
];

test('the configuration round-trips', () => {
  const state = load(file);
  assert.ok(typeof state !== 'string', String(state));
  assert.deepEqual(linesOf(state).map(lineText), file);
  assert.equal(state.primaries.get('one')?.authPass, 'a b\n"c"');
});

test('lines may be in any order', () => {
  const state = load([...file].reverse());
  assert.ok(typeof state !== 'string', String(state));
  assert.deepEqual(linesOf(state).map(lineText), file);
});

test("a setting is read under Valkey's name and written under Redis's", () => {
  const line = 'sentinel primary-reboot-down-after-period one 5000';
  const state = load(['sentinel monitor one 10.0.0.1 6379 2', line]);
  assert.ok(typeof state !== 'string', String(state));
  const written = 'sentinel master-reboot-down-after-period one 5000';
  assert.ok(linesOf(state).map(lineText).includes(written));
  assert.ok(ownedLines.includes('primary-reboot-down-after-period'));
});

test('a file may allow no replica to be reconfigured before the failover ends', () => {
  const line = 'sentinel parallel-syncs one 0';
  const state = load(['sentinel monitor one 10.0.0.1 6379 2', line]);
  assert.ok(typeof state !== 'string', String(state));
  assert.ok(linesOf(state).map(lineText).includes(line));
});

test('during a switch the old primary is written as a replica', () => {
  const state = load(file);
  assert.ok(typeof state !== 'string');
  const primary = state.primaries.get('one');
  assert.ok(primary !== undefined);
  [primary.promoted] = primary.replicas.values();
  primary.failover = 'reconf_slaves';
  const lines = linesOf(state).map(lineText);
  assert.ok(lines.includes('sentinel monitor one 10.0.0.2 6379 2'));
  assert.ok(lines.includes('sentinel known-replica one 10.0.0.1 6379'));
});

test("invalid lines get Redis's error messages", () => {
  const cases: readonly (readonly [line: string, complaint: string])[] = [
    ['sentinel monitor one 10.0.0.1 6379 0', 'Quorum must be 1 or greater.'],
    ['sentinel monitor one some-host 6379 1', "Can't resolve instance hostname."],
    ['sentinel monitor one 10.0.0.1 70000 1', 'Invalid port number.'],
    ['sentinel quorum one 2', 'Unrecognized sentinel configuration statement.'],
    ['sentinel parallel-syncs two 1', 'No such master with specified name.'],
    ['sentinel myid short', 'Malformed Sentinel id in myid option.'],
  ];
  for (const [line, complaint] of cases) assert.equal(load([line]), complaint);
  const monitor = 'sentinel monitor one 10.0.0.1 6379 1';
  assert.equal(load([monitor, monitor]), 'Duplicate master name.');
  assert.equal(
    load([monitor, 'sentinel down-after-milliseconds one 0']),
    'negative or zero time parameter.',
  );
  assert.equal(
    load([monitor, 'sentinel notification-script one /nothing']),
    'Notification script seems non existing or non executable.',
  );
});
