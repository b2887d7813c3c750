import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PipelinedClient } from '../pipelined-client.ts';
import { Group } from './group.ts';

/** Returns what a client of a follower reads when the follower has missed the latest write. */
function readBehind(group: Group, ...prelude: string[]): string {
  const { followers, leader } = group;
  const client = group.connect(followers[0]);
  assert.equal(group.ask(client, ...prelude), 'OK');
  group.ask(leader, 'SET', 'k', 'old');
  group.settle();
  group.isolate(followers[0]);
  group.ask(leader, 'SET', 'k', 'new');
  const reply = group.ask(client, 'GET', 'k');
  group.world.wire.healAll();
  return String(reply);
}

function forwardedBy(group: Group, client: PipelinedClient): number {
  return Number(/raft_forwarded_commands:(\d+)/.exec(String(group.ask(client, 'INFO')))?.[1]);
}

test('READONLY gives no stale read', () => {
  const group = new Group(1);
  const client = group.connect(group.followers[0]);
  group.ask(client, 'READONLY');
  for (let i = 0; i < 5; i++) {
    group.ask(group.leader, 'SET', 'k', i);
    assert.equal(group.ask(client, 'GET', 'k'), `${i}`);
  }
  assert.match(readBehind(group, 'READONLY'), /^-NOLEADER/);
});

test('the operator or the client can allow stale reads', () => {
  const args = ['--raft-stale-reads', 'yes'];
  assert.equal(readBehind(new Group(2, { args }), 'READONLY'), 'old');
  assert.match(readBehind(new Group(2, { args }), 'READWRITE'), /^-NOLEADER/);
  assert.equal(readBehind(new Group(2), 'RAFT', 'STALEREADS'), 'old');
});

test('a write interrupts neither the scan nor the pages of a READONLY client', () => {
  for (const allowed of ['no', 'yes']) {
    const group = new Group(3, { args: ['--raft-stale-reads', allowed] });
    const names = Array.from({ length: 200 }, (_, i) => `name${i}`);
    group.ask(group.leader, 'SADD', 'set', ...names);
    group.settle();
    const client = group.connect(group.followers[0]);
    const [scanned, paged]: unknown[][] = [[], []];
    group.ask(client, 'READONLY');
    for (let cursor = ''; cursor !== '0'; group.ask(client, 'INCR', 'n')) {
      const [next, found] = group.ask(client, 'SSCAN', 'set', cursor || 0) as [string, string[]];
      scanned.push(...found);
      cursor = next;
    }
    for (let at = 0; at < names.length; at += 50, group.ask(client, 'INCR', 'n')) {
      paged.push(...(group.ask(client, 'SORT_RO', 'set', 'BY', 'x', 'LIMIT', at, 50) as string[]));
    }
    for (const found of [scanned, paged]) assert.deepEqual(found.sort(), names.toSorted());
  }
});

for (const allowed of ['no', 'yes']) {
  test(`EVALSHA_RO finds the script of EVAL_RO with raft-stale-reads ${allowed}`, () => {
    const group = new Group(4, { args: ['--raft-stale-reads', allowed] });
    const client = group.connect(group.followers[0]);
    group.ask(client, 'READONLY');
    assert.equal(group.ask(client, 'EVAL_RO', 'return 1', 0), 1);
    group.advance(500);
    const before = forwardedBy(group, client);
    assert.equal(group.ask(client, 'EVALSHA_RO', 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db', 0), 1);
    assert.equal(group.ask(client, 'EVAL_RO', 'return 1', 0), 1);
    assert.equal(forwardedBy(group, client) - before, allowed === 'yes' ? 0 : 2);
  });
}
