/** Commands on the keys of slots, and multiple databases, on a node that owns all slots. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimServer } from '../testing.ts';

function nodeWithAll(...args: readonly string[]): SimServer {
  const server = new SimServer(1);
  server.start(['--cluster-enabled', 'yes', ...args]);
  assert.ok(server.isReady());
  assert.equal(server.ask('CLUSTER', 'ADDSLOTSRANGE', '0', '16383'), 'OK');
  server.advance(3000);
  return server;
}

/** Runs a complete CLUSTERSCAN and returns the keys. */
function scan(server: SimServer, ...options: readonly string[]): readonly string[] {
  const found: string[] = [];
  let cursor = '0';
  for (let steps = 0; steps < 1000; steps++) {
    const [next, keys] = server.ask('CLUSTERSCAN', cursor, ...options) as [string, string[]];
    found.push(...keys);
    cursor = next;
    if (cursor === '0') return found.sort();
  }
  return assert.fail('the scan has no end');
}

test('CLUSTERSCAN returns every key once, and filters by slot and type', () => {
  const server = nodeWithAll();
  const names = Array.from({ length: 200 }, (_, i) => `{${i % 40}}${i}`).sort();
  for (const name of names) server.ask('SET', name, 'v');
  server.ask('SADD', '{7}set', 'member');
  assert.deepEqual(scan(server, 'TYPE', 'string', 'COUNT', '7'), names);
  assert.deepEqual(scan(server, 'MATCH', '*set'), ['{7}set']);
  const slot = String(server.ask('CLUSTER', 'KEYSLOT', '{7}'));
  assert.equal(scan(server, 'SLOT', slot, 'COUNT', '2').length, 6);
  assert.match(String(server.ask('CLUSTERSCAN', 'abc-def')), /Invalid cursor/);
  assert.match(String(server.ask('CLUSTERSCAN', '0-{7}-0', 'SLOT', '1')), /slot mismatch/);
  // A cursor whose prefix comes from another server restarts the scan of the slot.
  const [, keys] = server.ask('CLUSTERSCAN', 'zzzzzz-{7}-77', 'SLOT', slot) as [string, string[]];
  assert.equal(keys.length, 6);
});

test('SLOT-STATS counts the keys of slots, and FLUSHSLOT deletes them', () => {
  const server = nodeWithAll('--cluster-databases', '2');
  server.ask('SET', '{b}1', 'v');
  server.ask('SET', 'x', 'v');
  server.ask('SELECT', '1');
  server.ask('SET', '{b}2', 'v');
  assert.deepEqual(server.ask('CLUSTER', 'SLOT-STATS', 'SLOTSRANGE', '3300', '3301'), [
    [3300, ['key-count', 2]],
    [3301, ['key-count', 0]],
  ]);
  assert.deepEqual(server.ask('CLUSTER', 'SLOT-STATS', 'ORDERBY', 'key-count', 'LIMIT', '1'), [
    [3300, ['key-count', 2]],
  ]);
  assert.match(
    String(server.ask('CLUSTER', 'SLOT-STATS', 'ORDERBY', 'key-count', 'ASC', 'DESC')),
    /Multiple filters/,
  );
  assert.equal(server.ask('CLUSTER', 'FLUSHSLOT', '3300'), 'OK');
  assert.equal(server.ask('DBSIZE'), 0);
  server.ask('SELECT', '0');
  assert.equal(server.ask('DBSIZE'), 1);
});

test('a cluster has as many databases as cluster-databases says', () => {
  const server = nodeWithAll('--cluster-databases', '3');
  assert.deepEqual(server.ask('CONFIG', 'GET', 'cluster-databases'), ['cluster-databases', '3']);
  server.ask('SET', 'k', 'v');
  assert.equal(server.ask('MOVE', 'k', '2'), 1);
  assert.match(String(server.ask('SELECT', '3')), /out of range/);
  assert.equal(server.ask('SELECT', '2'), 'OK');
  assert.equal(server.ask('GET', 'k'), 'v');
  assert.equal(server.ask('CLUSTER', 'COUNTKEYSINSLOT', '7629'), 1);
  assert.deepEqual(server.ask('CLUSTER', 'GETKEYSINSLOT', '7629', '9'), ['k']);
  assert.match(String(nodeWithAll().ask('SELECT', '1')), /SELECT is not allowed in cluster mode/);
});

test("MIGRATESLOTS accepts valkey-cli's form, with a NUL after an argument", () => {
  const order = ['SLOTSRANGE\0', '0', '1', 'NODE', 'x'];
  assert.match(
    String(nodeWithAll().ask('CLUSTER', 'MIGRATESLOTS', ...order)),
    /Invalid node name: x/,
  );
});

test('SLOT-STATS has the metrics that cluster-slot-stats-enabled selects', () => {
  const server = nodeWithAll('--cluster-slot-stats-enabled', 'cpu mem');
  const names = (): unknown[] => {
    const [[, fields]] = server.ask('CLUSTER', 'SLOT-STATS', 'SLOTSRANGE', 0, 0) as [
      number,
      unknown[],
    ][];
    return fields.filter((_, i) => i % 2 === 0);
  };
  assert.deepEqual(names(), ['key-count', 'cpu-usec']);
  server.ask('CONFIG', 'SET', 'cluster-slot-stats-enabled', 'net');
  assert.deepEqual(names(), ['key-count', 'network-bytes-in', 'network-bytes-out']);
});

test('SLOT-STATS reports the load of slots until they migrate or statistics are reset', () => {
  const server = nodeWithAll('--cluster-slot-stats-enabled', 'yes');
  const bytesOf = (...words: readonly string[]): unknown[] => {
    const [[slot, fields]] = server.ask('CLUSTER', 'SLOT-STATS', ...words) as [number, unknown[]][];
    return [slot, ...fields.slice(4)];
  };
  const counted = (taken: number, sent: number): unknown[] => {
    return [3300, 'network-bytes-in', taken, 'network-bytes-out', sent];
  };
  // The expected values are those of Valkey 9.1.
  server.ask('SET', 'b', 'hello');
  server.ask('GET', 'b');
  server.ask('SET', 'x', 'v');
  assert.deepEqual(bytesOf('ORDERBY', 'network-bytes-out', 'LIMIT', '1'), counted(51, 16));
  server.ask('CONFIG', 'SET', 'cluster-slot-stats-enabled', 'no');
  server.ask('DEL', 'b');
  assert.match(String(server.ask('CLUSTER', 'SLOT-STATS', 'ORDERBY', 'cpu-usec')), /Unrecognized/);
  server.ask('CONFIG', 'SET', 'cluster-slot-stats-enabled', 'yes');
  assert.deepEqual(bytesOf('SLOTSRANGE', '3300', '3300'), counted(51, 16));
  server.ask('CLUSTER', 'DELSLOTS', '3300');
  server.ask('CLUSTER', 'ADDSLOTS', '3300');
  server.advance(6000);
  assert.deepEqual(bytesOf('SLOTSRANGE', '3300', '3300'), counted(0, 0));
  server.ask('GET', 'b');
  assert.deepEqual(bytesOf('SLOTSRANGE', '3300', '3300'), counted(20, 5));
  server.ask('CONFIG', 'RESETSTAT');
  assert.deepEqual(bytesOf('SLOTSRANGE', '3300', '3300'), counted(0, 0));
});
