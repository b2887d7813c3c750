import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readLine } from './config-lines.ts';
import { reconnect } from './health.ts';
import { takeHello } from './hello.ts';
import { State } from './state.ts';

test('a primary announced by hostname is adopted once the name is resolved', () => {
  const names = new Map<string, string>();
  const state = new State({
    resolve: (host) => names.get(host),
    isExecutable: () => true,
    below: () => 0,
  });
  const lines = ['resolve-hostnames yes', 'monitor one 10.0.0.1 6379 2', 'config-epoch one 1'];
  for (const line of lines) assert.equal(readLine(state, line.split(' ')), undefined);
  const primary = state.primaries.get('one') ?? assert.fail();
  const hello = (host: string, epoch: number): void =>
    takeHello(state, `10.0.0.9,26379,${'b'.repeat(40)},${epoch},one,${host},6379,${epoch}`);

  hello('first', 2);
  assert.deepEqual([primary.configEpoch, primary.replicas.size], [1, 0]);
  // The name resolves to the known primary, so there is no switch.
  names.set('first', '10.0.0.1');
  hello('first', 2);
  assert.deepEqual([primary.configEpoch, primary.replicas.size], [2, 0]);
  assert.equal(primary.address.ip, '10.0.0.1');
  names.set('second', '10.0.0.2');
  hello('second', 3);
  assert.deepEqual([primary.configEpoch, primary.address.ip], [3, '10.0.0.2']);
  assert.equal(primary.replicas.size, 1);
});

test('a Sentinel with our own address is not added as a peer', () => {
  const state = new State({ resolve: () => undefined, isExecutable: () => true, below: () => 0 });
  state.port = 26_379;
  for (const line of ['announce-ip 10.0.0.9', 'monitor one 10.0.0.1 6379 2']) {
    assert.equal(readLine(state, line.split(' ')), undefined);
  }
  const primary = state.primaries.get('one') ?? assert.fail();
  const hello = (host: string, id: string): void =>
    takeHello(state, `${host},26379,${id.repeat(40)},0,one,10.0.0.1,6379,0`);
  hello('10.0.0.9', 'a');
  assert.equal(primary.peers.size, 0);
  hello('10.0.0.8', 'b');
  assert.equal(primary.peers.size, 1);
});

test("a replica whose name resolves to the primary's address is removed", () => {
  const names = new Map<string, string>();
  const resolve = (host: string): string | undefined => names.get(host);
  const state = new State({ resolve, isExecutable: () => true, below: () => 0 });
  const lines = ['resolve-hostnames yes', 'monitor one 10.0.0.1 6379 2'];
  for (const host of ['first', 'second']) lines.push(`known-replica one ${host} 6379`);
  for (const line of lines) assert.equal(readLine(state, line.split(' ')), undefined);
  const { replicas } = state.primaries.get('one') ?? assert.fail();
  names.set('first', '10.0.0.1').set('second', '10.0.0.2');
  for (const replica of replicas.values()) reconnect(state, replica);
  assert.deepEqual(
    [...replicas.values()].map(({ address }) => address.host),
    ['second'],
  );
});
