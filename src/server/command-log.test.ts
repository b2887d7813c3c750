import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestServer } from './testing.ts';

const limits = { 'commandlog-request-larger-than': '100', 'commandlog-reply-larger-than': '200' };

test('large requests and large replies have a log each', () => {
  const client = new TestServer(limits).connect();
  client.ask('SET', 'k', 'x'.repeat(300));
  client.ask('GET', 'k');
  client.ask('SET', 'small', 'x');
  client.ask('GET', 'small');
  const length = (type: string): string => client.ask('COMMANDLOG', 'LEN', type);
  assert.equal(length('large-request'), ':1\r\n');
  assert.equal(length('LARGE-REPLY'), ':1\r\n');
  assert.equal(length('slow'), ':0\r\n');
  const entry = client.ask('COMMANDLOG', 'GET', '-1', 'large-reply');
  assert.match(entry, /^\*1\r\n\*6\r\n:0\r\n:\d+\r\n:308\r\n\*2\r\n\$3\r\nGET\r\n\$1\r\nk\r\n/);
  assert.match(client.ask('COMMANDLOG', 'GET', '1', 'large-request'), /SET\r\n/);
  client.ask('COMMANDLOG', 'RESET', 'large-reply');
  assert.equal(length('large-reply'), ':0\r\n');
  assert.equal(
    length('fast'),
    '-ERR type should be one of the following: slow, large-request, large-reply\r\n',
  );
});

test('a large reply is found among small ones of the same command', () => {
  const client = new TestServer({ 'commandlog-reply-larger-than': '20000' }).connect();
  client.ask('MSET', 'a', 'x', 'b', 'y'.repeat(30_000), 'c', 'z');
  for (const key of ['a', 'b', 'c', 'a']) client.say('GET', key);
  client.heard();
  assert.match(client.ask('COMMANDLOG', 'GET', '-1', 'large-reply'), /^\*1\r\n.*\$1\r\nb\r\n/s);
});

test("Valkey's directive names configure the slow log", () => {
  const client = new TestServer({ 'commandlog-execution-slower-than': '0' }).connect();
  client.ask('SET', 'k', 'v');
  assert.match(client.ask('SLOWLOG', 'GET', '-1'), /SET\r\n/);
  assert.match(client.ask('COMMANDLOG', 'GET', '-1', 'slow'), /SET\r\n/);
});
