import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAddress, readNodes, slotView } from './cluster-node.ts';

const [a, b, c] = ['a', 'b', 'c'].map((letter) => letter.repeat(40));

const table = [
  `${a} 10.0.0.1:7000@17000 myself,master - 0 0 3 connected 0-5460 5462 [5463->-${b}] [9-<-${b}]`,
  `${b} 10.0.0.2:7001@27001,host.name,shard-id=${a} master,fail? - 1 2 4 disconnected 5461`,
  `${c} ::1:7002@17002 slave ${a} 0 0 3 connected`,
  '',
].join('\n');

test('a line of CLUSTER NODES gives the address, role, slots and open slots', () => {
  const [first, second, third] = readNodes(table) ?? [];
  assert.deepEqual([first.host, first.port, first.busPort], ['10.0.0.1', 7000, 17_000]);
  assert.deepEqual(first.slots.ranges(), [
    [0, 5460],
    [5462, 5462],
  ]);
  assert.deepEqual([...first.migrating], [[5463, b]]);
  assert.deepEqual([...first.importing], [[9, b]]);
  assert.deepEqual([second.busPort, second.isConnected, second.epoch], [27_001, false, 4]);
  assert.deepEqual(second.flags, ['master', 'fail?']);
  assert.deepEqual([third.host, third.primaryId, third.slots.size], ['::1', a, 0]);
});

test('any other text is not a node table', () => {
  assert.equal(readNodes('+OK'), undefined);
  assert.equal(readNodes(`${a} nowhere master - 0 0 1 connected`), undefined);
});

test('nodes that agree have the same view, in whatever order they list it', () => {
  const nodes = readNodes(table) ?? [];
  assert.equal(slotView(nodes), slotView([...nodes].reverse()));
  assert.notEqual(slotView(nodes), slotView(nodes.slice(1)));
  assert.equal(slotView(nodes.slice(2)), undefined);
});

test('an address is a host and a port, and may have a bus port', () => {
  assert.deepEqual(readAddress('host:7000'), { host: 'host', port: 7000, busPort: 17_000 });
  assert.deepEqual(readAddress('::1:7000@5'), { host: '::1', port: 7000, busPort: 5 });
  for (const text of ['host', 'host:', 'host:port', '']) assert.equal(readAddress(text), undefined);
});
