/** Tests what a replica receives, at any reading speed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requestOf, TestServer } from './testing.ts';

test('a replica that reads slowly gets every byte of the stream as it was written', () => {
  const server = new TestServer({ 'repl-backlog-size': '16384' });
  const { replication } = server.server;
  replication.producer.ensureBacklog();
  const replica = server.connect();
  assert.match(replica.ask('PSYNC', replication.id, '1'), /^\+CONTINUE/);
  const client = server.connect();
  let received = replica.link.read(0);
  let written = requestOf('SELECT', '0');
  for (let i = 0; i < 300; i++) {
    const words = ['SET', 'key', `${i} `.repeat(250)];
    client.ask(...words);
    written += requestOf(...words);
    received += replica.link.read(500);
  }
  received += replica.heard();
  assert.equal(received, written);
});

test('what a stalled replica held is freed when it has caught up, without another write', () => {
  const server = new TestServer({ 'repl-backlog-size': '16384' });
  const { replication } = server.server;
  replication.producer.ensureBacklog();
  const replica = server.connect();
  assert.match(replica.ask('PSYNC', replication.id, '1'), /^\+CONTINUE/);
  replica.link.read(0);
  const client = server.connect();
  const heldBytes = (): number =>
    Number(/repl_backlog_histlen:(\d+)/.exec(client.ask('INFO', 'replication'))?.[1]);
  for (let i = 0; i < 100; i++) client.ask('SET', 'key', 'x'.repeat(40_000));
  assert.ok(heldBytes() > 3_000_000);
  replica.heard();
  const { offset } = replication;
  server.advance(200);
  assert.equal(replication.offset, offset);
  assert.ok(heldBytes() < 1_000_000);
});
