import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from './current-state.ts';

function reported(...infos: readonly string[]): string[] {
  return present(infos.map((info, i) => ({ address: `h:${i}`, info })));
}

function replicaOf(port: number, link = 'up'): string {
  return `role:slave\r\nmaster_host:h\r\nmaster_port:${port}\r\nmaster_link_status:${link}\r\n`;
}

test("a server's state is described for an operator", () => {
  const output = reported(
    'role:master\r\nconnected_slaves:2\r\nsync_writes_state:on\r\n',
    'role:master\r\nconnected_slaves:0\r\n',
    `${replicaOf(0, 'down')}lost_writes_commands:0\r\nlost_writes_unsaved:7\r\n`,
    replicaOf(2),
    'role:master\r\nconnected_slaves:0\r\nsync_writes_state:on\r\n',
    'role:master\r\nconnected_slaves:1\r\nsync_writes_state:fallback\r\n',
  );
  assert.deepEqual(output, [
    'h:0  primary with 2 replicas',
    'h:1  primary, WITHOUT A REPLICA',
    'h:2  replica of h:0, WITHOUT A LINK to it; ' +
      '7 writes that no other node has CANNOT BE SAVED: do not restart it; see its log',
    'h:3  replica of h:2, WHICH IS A REPLICA itself',
    'h:4  primary, WITHOUT A REPLICA; no replica can confirm its writes (repl-sync-replicas)',
    'h:5  primary with 1 replica; it acknowledges writes WITHOUT WAITING for replicas',
  ]);
  assert.deepEqual(present([{ address: 'h:0', error: 'Refused' }]), ['h:0  UNREACHABLE: Refused']);
});

test('lost writes are shown with advice, also on a server that is a primary again', () => {
  const lost = 'lost_writes_commands:40\r\n';
  const primary = `role:master\r\nconnected_slaves:1\r\n${lost}`;
  const [line, ...advice] = reported(primary);
  assert.equal(line, 'h:0  primary with 1 replica; holds 40 writes lost in a failover');
  assert.match(advice.join(' '), /until they are replayed.*REPLICATION LEDGER/);
  assert.doesNotMatch(advice.join(' '), /same writes/);
  assert.match(reported(primary, replicaOf(0) + lost).join(' '), /same writes/);
});
