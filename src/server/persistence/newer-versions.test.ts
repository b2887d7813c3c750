/** Data whose meaning depends on the version of the server or module that wrote it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { encodeRequest } from '../../common/resp/request-writer.ts';
import { encodeAuxiliary } from '../../database/persistence/rdb/auxiliary-data.ts';
import { putFile, SimServer } from '../../platforms/sim/testing.ts';

const rdbFile = (body: string): string => `REDIS0011${body}\xff${'\0'.repeat(8)}`;

function startWith(path: string, content: string, ...args: string[]): SimServer {
  const server = new SimServer(1);
  server.start(args, (platform) => putFile(platform, path, latin1Bytes(content)));
  return server;
}

/** Starts a server from a file with the given number of search indexes, 0 or 1. */
function withIndexes(version: number, count: bigint): SimServer {
  const index = ['index', 0x53n, 1n, 'n', 0n, 2n, 0n, 0n, 'HASH', 1n, '', 0n, 0n, 0n, 0n, 1];
  const items = [count, ...(count === 0n ? [] : [...index, 0n, 0n, 0n, 0n])].map((item) =>
    typeof item === 'string' ? latin1Bytes(`${item}\0`) : item,
  );
  return startWith('/dump.rdb', rdbFile(encodeAuxiliary([{ name: 'ft_index0', version, items }])));
}

test('search indexes of Redis 8.12 load', () => {
  for (const version of [28, 29]) {
    const server = withIndexes(version, 1n);
    assert(server.isReady());
    assert.deepEqual(server.ask('FT._LIST'), ['index']);
  }
});

test('search indexes of an unknown version stop the start, unless there are none', () => {
  const server = withIndexes(30, 1n);
  assert(!server.isReady());
  assert.match(server.machine.lines.join(), /'ft_index0': its encoding version is 30, .* is 29/);
  assert(withIndexes(30, 0n).isReady());
});

test('a count-min sketch with a cell size loads', () => {
  // The module ID of CMSk-TYPE version 1; width 1, depth 2, total 300, cell size 2; the cells.
  const id = '\x81\x08\xc4\xa4\xf9\x36\x0f\x10\x01';
  const sketch = `${id}\x02\x01\x02\x02\x02\x41\x2c\x02\x02\x05\x04\x2c\x01\x2c\x01\x00`;
  const server = startWith('/dump.rdb', rdbFile(`\x07\x01k${sketch}`));
  assert(server.isReady());
  assert.deepEqual(server.ask('CMS.QUERY', 'k', 'item'), [300]);
});

/** Starts a server from an AOF that was written by a server with this `redis-ver`. */
function withLog(version: string, ...requests: string[]): SimServer {
  const base = rdbFile(`\xfa\x09redis-ver${String.fromCharCode(version.length)}${version}`);
  const tail = requests
    .map((request) => encodeRequest(request.split(' ')))
    .map((bytes) => latin1(bytes, 0, bytes.length));
  const server = startWith('/appendonly.aof', base + tail.join(''), '--appendonly', 'yes');
  assert(server.isReady());
  return server;
}

test('an AOF may have both forms of ZMOVEMEMBER', () => {
  const moves = ['ZMOVEMEMBER from to 1 a', 'ZMOVEMEMBER from to NX MEMBERS 1 b'];
  const server = withLog('8.8.0', 'ZADD from 1 a 2 b 3 c', ...moves);
  assert.deepEqual(server.ask('ZRANGE', 'to', 0, -1), ['a', 'b']);
});

test('moved and stored members have the TTLs that the writer of the AOF gave them', () => {
  const atMs = 4_000_000_000_000;
  const add = `SADDEX s PXAT ${atMs} MEMBERS 1 a`;
  const timesIn = (server: SimServer, ...keys: string[]): unknown[] =>
    keys.flatMap((key) => server.ask('SPEXPIRETIME', key, 'MEMBERS', 1, 'a'));
  // Starling 0.2.0 dropped the TTLs, and Redis 8.12 carries them.
  for (const [version, expected] of [
    ['8.8.0', -1],
    ['8.12.0', atMs],
  ] as const) {
    const server = withLog(version, add, 'SUNIONSTORE stored s', 'SMOVE s moved a');
    for (const request of [add, 'SUNIONSTORE stored2 s', 'SMOVE s moved2 a']) {
      server.ask(...request.split(' '));
    }
    server.ask('SHUTDOWN');
    server.start(['--appendonly', 'yes']);
    assert(server.isReady());
    assert.deepEqual(timesIn(server, 'stored', 'moved'), [expected, expected]);
    assert.deepEqual(timesIn(server, 'stored2', 'moved2'), [atMs, atMs]);
  }
});
