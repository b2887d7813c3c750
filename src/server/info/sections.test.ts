/** Fields of INFO that Redis 7.4 to 8.8 and Valkey added. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimServer } from '../../platforms/sim/testing.ts';
import { TestServer } from '../testing.ts';

function made(directives: Record<string, string> = {}) {
  const server = new TestServer(directives);
  const client = server.connect();
  const ask = (line: string): string => client.ask(...line.split(' '));
  const fields = (...names: string[]): (string | undefined)[] => {
    const info = ask('INFO clients stats errorstats');
    return names.map((name) => new RegExp(`^${name}:(.*)`, 'm').exec(info)?.[1]);
  };
  return { ask, client, fields, server };
}

function started(...args: string[]): SimServer {
  const server = new SimServer(1);
  server.start(args);
  assert(server.isReady());
  return server;
}

test('keysizes has a histogram for each database and type, also after a restart', () => {
  const server = started();
  server.ask('MSET', 'empty', '', 'number', 100, 'text', 'abc');
  server.ask('SETRANGE', 'long', 2000, 'x');
  server.ask('RPUSH', 'list', 1, 2, 3, 4, 5);
  server.ask('HSET', 'hash', 'f', 'v');
  server.ask('XADD', 'stream', '*', 'f', 'v');
  server.ask('SADD', 'set', 1, 2);
  server.ask('MOVE', 'set', 3);
  const expected = [
    '# Keysizes',
    'db0_distrib_strings_sizes:0=1,2=2,1K=1',
    'db0_distrib_lists_items:4=1',
    'db0_distrib_hashes_items:1=1',
    'db3_distrib_sets_items:2=1',
    '',
  ].join('\r\n');
  assert.equal(server.ask('INFO', 'keysizes'), expected);
  server.ask('SHUTDOWN', 'SAVE');
  server.start([]);
  assert(server.isReady());
  assert.equal(server.ask('INFO', 'keysizes'), expected);
});

test('the reported version can be overridden, and HELLO names the availability zone', () => {
  const { ask } = made();
  const info = started('--reported-redis-version', '8.0.1').ask('INFO');
  assert.match(String(info), /^redis_version:8\.0\.1\r$/m);
  assert.doesNotMatch(ask('HELLO 3'), /availability_zone/);
  assert.match(ask('CONFIG SET reported-redis-version 8'), /^-ERR .*MAJOR\.MINOR\.PATCH/);
  assert.equal(ask('CONFIG SET reported-redis-version 7.2.6 availability-zone west'), '+OK\r\n');
  assert.match(ask('HELLO 3'), /^%8\r.*\n7\.2\.6\r.*availability_zone\r\n\$4\r\nwest\r\n$/s);
});

test('expiry by the background cycle is counted apart from expiry on access', () => {
  const { ask, fields, server } = made();
  for (const line of ['SET a 1 PX 5', 'SET b 1 PX 5', 'HSETEX h PX 5 FIELDS 2 f 1 g 1']) ask(line);
  server.advance(10);
  ask('GET a');
  server.advance(500);
  const names = ['expired_keys', 'expired_keys_active', 'expired_subkeys_active'];
  assert.deepEqual(fields(...names), ['2', '1', '2']);
  ask('CONFIG RESETSTAT');
  assert.deepEqual(fields(...names), ['0', '0', '0']);
});

test('pipelines and recently active clients are counted', () => {
  const { fields, server } = made();
  const gets = Array.from({ length: 100 }, (_, i) => `*2\r\n$3\r\nGET\r\n$3\r\n${100 + i}\r\n`);
  server.connect().send(gets.join(''));
  assert.deepEqual(fields('active_clients', 'io_threaded_total_prefetch_entries'), ['2', '100']);
  server.advance(600);
  // The two requests for INFO are pipelines of length 1.
  assert.deepEqual(fields('active_clients', 'avg_pipeline_length_sum', 'avg_pipeline_length'), [
    '1',
    '102',
    '34.00',
  ]);
});

test('a pause shows its reason, scope and remaining time', () => {
  const { ask, fields, server } = made();
  const names = ['paused_reason', 'paused_actions', 'paused_timeout_milliseconds'];
  ask('CLIENT PAUSE 1000 WRITE');
  server.advance(400);
  assert.deepEqual(fields(...names), ['client_pause', 'write', '600']);
  server.advance(700);
  assert.deepEqual(fields(...names), ['none', 'none', '0']);
});

test('the slow log is counted, and its entries are truncated as configured', () => {
  const { ask, fields } = made({
    'slowlog-log-slower-than': '0',
    'slowlog-entry-max-argc': '3',
    'slowlog-entry-max-string-len': '4',
  });
  ask('MSET abcdef 1 b 2');
  assert.deepEqual(fields('slowlog_commands_count'), ['1']);
  assert.match(ask('SLOWLOG GET'), /abcd\.\.\. \(2 more bytes\)\r.*\.\.\. \(3 more arguments\)/s);
});

test('scripts grow neither the script cache nor the error statistics without bound', () => {
  const { ask, client, fields, server } = made();
  // In the test's small heap, the limit in bytes would apply before the limit of 500 scripts.
  server.server.engine.heapUse.limitBytes *= 2;
  for (let i = 0; i < 510; i++) client.ask('EVAL', `return {err='E${i} failed'}`, '0');
  ask('NOSUCH');
  assert.equal(ask('INFO errorstats').match(/^errorstat_/gm)?.length, 130);
  assert.deepEqual(fields('errorstat_ERRORSTATS_OVERFLOW', 'errorstat_ERR', 'evicted_scripts'), [
    'count=382',
    'count=1',
    '10',
  ]);
});

test('hotkeys has fields from START to RESET', () => {
  const server = started();
  const states = ['START METRICS 1 CPU', 'STOP', 'RESET'].map((words) => {
    server.ask('HOTKEYS', ...words.split(' '));
    return /hotkeys-tracking-active:(.)/.exec(String(server.ask('INFO')))?.[1];
  });
  assert.deepEqual(states, ['1', '0', undefined]);
});
