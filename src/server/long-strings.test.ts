/** Strings over 32 MiB, which are stored in their receive buffer without a copy. */
import assert from 'node:assert/strict';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { requestOf, TestServer } from './testing.ts';

const mebibyte = 2 ** 20;
const long = 'abcdefg'.repeat(5 * mebibyte);

slowTest('a long string is stored as it arrives, whatever surrounds it', () => {
  const server = new TestServer();
  const client = server.connect();
  const { arena } = server.server.engine.keyspace;
  const before = arena.usedBytes;
  for (const length of [1, 8]) {
    const key = 'k'.repeat(length);
    const next = requestOf('APPEND', key, 'end') + requestOf('GETRANGE', key, '-5', '-1');
    client.send(requestOf('SET', key, long, 'EX', '100') + next);
    assert.equal(client.heard(), `+OK\r\n:${long.length + 3}\r\n$5\r\nfgend\r\n`);
    assert.equal(client.ask('GETRANGE', key, '0', '8'), '$9\r\nabcdefgab\r\n');
    assert.equal(client.ask('DEL', key), ':1\r\n');
  }
  assert.equal(arena.usedBytes, before);
});

slowTest('a long string is allocated only once', () => {
  const server = new TestServer();
  const { arena } = server.server.engine.keyspace;
  const client = server.connect();
  const before = arena.residentBytes;
  client.ask('SET', 'k', long);
  assert.ok(arena.residentBytes - before < long.length + mebibyte);
  assert.match(client.ask('CLIENT', 'LIST', 'ID', '1'), / qbuf=\d+ qbuf-free=\d{1,5} /);
  assert.equal(client.ask('SETRANGE', 'k', '0', 'XY'), `:${long.length}\r\n`);
  assert.equal(client.ask('GET', 'k'), `$${long.length}\r\nXY${long.slice(2)}\r\n`);
});

slowTest('long arguments that are not stored as a string are copied', () => {
  const client = new TestServer().connect();
  assert.equal(client.ask('MSET', 'a', long, 'b', `${long}2`), '+OK\r\n');
  assert.equal(client.ask('SET', 'a', `${long}3`, 'NX'), '$-1\r\n');
  assert.equal(client.ask('DEL', 'b'), ':1\r\n');
  assert.equal(client.ask('GETRANGE', 'a', '-9', '-1'), '$9\r\nfgabcdefg\r\n');
  assert.equal(client.ask('RPUSH', 'list', `${long}4`), ':1\r\n');
  assert.equal(client.ask('LINDEX', 'list', '0'), `$${long.length + 1}\r\n${long}4\r\n`);
});
