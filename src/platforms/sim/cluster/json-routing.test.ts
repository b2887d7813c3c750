/** JSON commands never report a document as missing because it is on another node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keySlot } from '../../../common/base/crc16.ts';
import { TestCluster } from './testing.ts';

const countFound = `
  table.insert(ARGV, '$')
  local found = 0
  for _, text in ipairs(redis.call('JSON.MGET', unpack(ARGV))) do
    if text then found = found + 1 end
  end
  return tostring(found)`;

test('JSON.MGET reads the keys of one node, and refuses those that may be elsewhere', () => {
  const cluster = new TestCluster(0);
  const [first, second] = cluster.members;
  const ask = (line: string, node = first): string => cluster.ask(node, ...line.split(' '));
  // The first node has the slots of b and f, and the second node that of c.
  for (const key of ['b', '{b}2', 'f']) ask(`JSON.SET ${key} $ 7`);
  ask('JSON.SET c $ 7', second);
  const count = (line: string): string =>
    cluster.ask(first, 'EVAL', countFound, 0, ...line.split(' ')).replace(/ script: .*/, '');
  assert.doesNotMatch(ask('JSON.MGET b f $'), /^[A-Z]+ /);
  assert.equal(count('b {b}2 f {f}none'), '3');
  assert.match(ask('JSON.MGET b f $', second), /^MOVED/);
  assert.match(ask('JSON.MGET b c $'), /^CROSSSLOT/);
  assert.match(count('b c'), /^ERR .*(same slot|non local)/);
  assert.match(ask('JSON.DEBUG MEMORY c'), /^MOVED/);

  const slot = keySlot(Uint8Array.of(98), 0, 1);
  ask(`CLUSTER SETSLOT ${slot} IMPORTING ${ask('CLUSTER MYID')}`, second);
  ask(`CLUSTER SETSLOT ${slot} MIGRATING ${ask('CLUSTER MYID', second)}`);
  assert.equal(ask(`MIGRATE ${second.machine.address} 6379 {b}2 0 1000`), 'OK');
  for (const keys of ['b {b}2', '{b}2 b', 'f {b}2', '{b}2 f']) {
    assert.match(ask(`JSON.MGET ${keys} $`), /^TRYAGAIN/, keys);
  }
});
