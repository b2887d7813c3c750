/** What a Sentinel lets other hosts do, with and without a password. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfiguredNode, mainFile } from '../configuration/testing.ts';

const changes = [
  'SENTINEL REMOVE main',
  'SENTINEL SET main quorum 1',
  'SENTINEL MONITOR other 10.9.9.8 6379 1',
  'SENTINEL FAILOVER main',
  'SENTINEL RESET *',
  'SENTINEL CONFIG SET announce-port 1',
  'SENTINEL DEBUG ping-period 1',
  'ACL SETUSER default >taken',
  'CLIENT PAUSE 100000',
  'SHUTDOWN',
];

function sentinel(lines = ''): ConfiguredNode {
  const text = `port 6379\nsentinel monitor main 10.9.9.9 6379 2\n${lines}`;
  const node = new ConfiguredNode({ [mainFile]: text }, ['--sentinel']);
  // The second start reads the file that the Sentinel has written.
  assert.ok(node.start() && node.start(), node.output);
  return node;
}

const ask = (node: ConfiguredNode, line: string): string => String(node.ask(...line.split(' ')));

test('a Sentinel without a password serves lookups, votes and hellos from any host', () => {
  const node = sentinel();
  const peer = 'a'.repeat(40);
  assert.equal(ask(node, 'SENTINEL GET-MASTER-ADDR-BY-NAME main'), '10.9.9.9,6379');
  assert.equal(ask(node, 'SENTINEL CONFIG GET announce-port'), 'announce-port,0');
  const hello = `10.9.9.7,26379,${peer},0,main,10.9.9.9,6379,0`;
  assert.equal(ask(node, `PUBLISH __sentinel__:hello ${hello}`), '1');
  assert.match(ask(node, 'SENTINEL SENTINELS main'), /10\.9\.9\.7/);
  assert.equal(ask(node, `SENTINEL IS-MASTER-DOWN-BY-ADDR 10.9.9.9 6379 1 ${peer}`), `0,${peer},1`);
});

test('a password or a stated protected-mode no lets other hosts change a Sentinel', () => {
  assert.equal(ask(sentinel('protected-mode no\n'), changes[0]), 'OK');
  const node = sentinel('requirepass secret\n');
  assert.equal(ask(node, 'AUTH secret'), 'OK');
  assert.equal(ask(node, changes[0]), 'OK');
});

test('other hosts cannot change a Sentinel that has default settings', () => {
  const node = sentinel('sentinel auth-pass main secret\n');
  const before = node.file();
  ask(node, 'AUTH default anything');
  for (const line of changes) assert.match(ask(node, line), /^-DENIED .* requirepass/, line);
  assert.equal(node.file(), before);
});
