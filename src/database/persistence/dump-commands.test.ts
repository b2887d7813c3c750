import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { accessClock, expiryOf } from '../../storage/values/value.ts';
import { type TestEngine, testEngine } from '../engine/testing.ts';
import { dumpFamily } from './dump-commands.ts';

/** The reply of Redis 7.2 to DUMP of the string "hello". */
const hello = '\x00\x05hello\x0b\x00\x0a\xad\x62\x05\x98\xab\xc9\x83';
const badFormat = { error: 'ERR Bad data format' };
const wrongFoot = { error: 'ERR DUMP payload version or checksum are wrong' };

function engineWithKey(): TestEngine {
  const tested = testEngine([dumpFamily()]);
  tested.keyspace.setTime(tested.nowMs);
  const value = latin1Bytes('hello');
  tested.keyspace.databases[0].addString(latin1Bytes('k'), 0, 1, value, 0, value.length);
  return tested;
}

function recordOf({ keyspace }: TestEngine, name: string): number {
  const key = latin1Bytes(name);
  return keyspace.databases[0].find(key, 0, key.length);
}

/** Builds a DUMP payload of this type, and turns off checksum verification in the engine. */
function payload(tested: TestEngine, type: number, bytes: string): string {
  tested.engine.switches.skipsChecksums = true;
  return `${String.fromCharCode(type)}${bytes}\x0b\x00${'\x00'.repeat(8)}`;
}

test("a payload matches Redis's byte for byte, and restores the value", () => {
  const tested = engineWithKey();
  assert.equal(tested.run('DUMP', 'k'), hello);
  assert.equal(tested.run('DUMP', 'none'), null);
  assert.equal(tested.run('RESTORE', 'copy', 0, hello), 'OK');
  assert.equal(tested.run('DUMP', 'copy'), hello);
  assert.deepEqual(tested.events(), ['keymiss none', 'restore copy']);
  assert.deepEqual(tested.feed(), [`RESTORE copy 0 ${hello}`]);
});

test('strings are compressed as configured', () => {
  const tested = engineWithKey();
  // The type, a 2-byte length and the string precede the footer.
  const plain = `\x00\x40\x64${'x'.repeat(100)}`;
  const dumped = (): string => String(tested.run('DUMP', 'long'));
  tested.run('RESTORE', 'long', 0, payload(tested, 0, plain.slice(1)));
  tested.engine.config.decide('rdbcompression', 'no');
  assert.equal(dumped().slice(0, -10), plain);
  tested.engine.config.decide('rdbcompression', 'yes');
  assert.equal(dumped().slice(0, -10), '\x00\xc3\x09\x40\x64\x01xx\xe0\x57\x00\x01xx');
});

test('an existing key is kept without REPLACE', () => {
  const tested = engineWithKey();
  const busy = { error: 'BUSYKEY Target key name already exists.' };
  assert.deepEqual(tested.run('RESTORE', 'k', 0, hello), busy);
  assert.deepEqual(tested.run('RESTORE', 'k', -1, hello), busy);
  assert.equal(tested.run('RESTORE', 'k', 0, hello, 'replace'), 'OK');
});

test('a TTL is propagated as an absolute time', () => {
  const tested = engineWithKey();
  const { nowMs } = tested;
  assert.equal(tested.run('RESTORE', 'a', 5000, hello), 'OK');
  assert.equal(tested.run('RESTORE', 'b', nowMs + 7, hello, 'ABSTTL'), 'OK');
  assert.deepEqual(tested.feed(), [
    `RESTORE a ${nowMs + 5000} ${hello} ABSTTL`,
    `RESTORE b ${nowMs + 7} ${hello} ABSTTL`,
  ]);
  assert.equal(expiryOf(tested.keyspace.arena, recordOf(tested, 'a')), nowMs + 5000);
  assert.equal(expiryOf(tested.keyspace.arena, recordOf(tested, 'b')), nowMs + 7);
});

test('a relative TTL that overflows is refused, and the key is kept', () => {
  const tested = engineWithKey();
  const words = ['RESTORE', 'k', '9223372036854775807', hello, 'REPLACE'];
  assert.match(
    JSON.stringify(tested.run(...words)),
    /ERR invalid expire time in 'restore' command/,
  );
  assert.notEqual(recordOf(tested, 'k'), 0);
  assert.equal(tested.run(...words, 'ABSTTL'), 'OK');
});

test('an already expired key is not created, and deletes the key that it replaces', () => {
  const tested = engineWithKey();
  assert.equal(tested.run('RESTORE', 'a', 1, hello, 'ABSTTL'), 'OK');
  assert.deepEqual(tested.events(), []);
  assert.equal(tested.run('RESTORE', 'k', 1, hello, 'ABSTTL', 'REPLACE'), 'OK');
  assert.deepEqual(tested.events(), ['del k']);
  assert.deepEqual(tested.feed(), ['DEL k']);
  assert.equal(recordOf(tested, 'k'), 0);
});

test('an expired key is replaced silently', () => {
  const tested = engineWithKey();
  assert.equal(tested.run('RESTORE', 'a', 10, hello), 'OK');
  tested.events();
  tested.nowMs += 11;
  assert.equal(tested.run('RESTORE', 'a', 0, hello, 'REPLACE'), 'OK');
  assert.deepEqual(tested.events(), ['restore a']);
  assert.equal(tested.keyspace.expiredKeys, 0);
  assert.equal(expiryOf(tested.keyspace.arena, recordOf(tested, 'a')), -1);
});

test('the access clock is restored if the eviction policy uses it', () => {
  const tested = engineWithKey();
  const { keyspace } = tested;
  tested.run('RESTORE', 'a', 0, hello, 'IDLETIME', 1000);
  assert.equal(accessClock(keyspace.arena, recordOf(tested, 'a')), keyspace.clock - 1000);
  tested.run('RESTORE', 'b', 0, hello, 'FREQ', 99);
  assert.equal(accessClock(keyspace.arena, recordOf(tested, 'b')), keyspace.clock);
  keyspace.settings.usesLfu = true;
  tested.run('RESTORE', 'c', 0, hello, 'FREQ', 99);
  assert.equal(accessClock(keyspace.arena, recordOf(tested, 'c')) & 255, 99);
});

test('invalid arguments are refused before the payload is read', () => {
  const { run } = engineWithKey();
  const syntax = { error: 'ERR syntax error' };
  assert.deepEqual(run('RESTORE', 'a', 0, hello, 'IDLETIME', 1, 'FREQ', 1), syntax);
  assert.deepEqual(run('RESTORE', 'a', 0, hello, 'FREQ'), syntax);
  assert.deepEqual(run('RESTORE', 'a', 0, hello, 'IDLETIME', -1), {
    error: 'ERR Invalid IDLETIME value, must be >= 0',
  });
  assert.deepEqual(run('RESTORE', 'a', 0, hello, 'FREQ', 256), {
    error: 'ERR Invalid FREQ value, must be >= 0 and <= 255',
  });
  assert.deepEqual(run('RESTORE', 'a', -1, hello), {
    error: 'ERR Invalid TTL value, must be >= 0',
  });
});

test('a payload with an invalid footer is refused', () => {
  const { run } = engineWithKey();
  assert.deepEqual(run('RESTORE', 'a', 0, ''), wrongFoot);
  assert.deepEqual(run('RESTORE', 'a', 0, `\x01${hello.slice(1)}`), wrongFoot);
  assert.deepEqual(run('RESTORE', 'a', 0, `${hello.slice(0, 7)}\x0c${hello.slice(8)}`), wrongFoot);
});

test('corrupt values are refused', () => {
  const tested = engineWithKey();
  assert.deepEqual(tested.run('RESTORE', 'a', 0, payload(tested, 11, '\x01x')), badFormat);
  assert.deepEqual(tested.run('RESTORE', 'a', 0, payload(tested, 2, '\x02\x01a\x01a')), badFormat);
  assert.deepEqual(tested.run('RESTORE', 'a', 0, payload(tested, 99, '')), badFormat);
  assert.deepEqual(tested.run('RESTORE', 'a', 0, payload(tested, 0, '\x05hell')), badFormat);
  // A collection without elements.
  assert.deepEqual(tested.run('RESTORE', 'a', 0, payload(tested, 4, '\x00')), badFormat);
});

test('duplicates in a listpack are refused if payloads are sanitized', () => {
  const tested = engineWithKey();
  const listpack = '\x0d\x00\x00\x00\x02\x00\x81a\x02\x81a\x02\xff';
  const twice = payload(tested, 20, `${String.fromCharCode(listpack.length)}${listpack}`);
  assert.equal(tested.run('RESTORE', 'a', 0, twice), 'OK');
  assert.equal(tested.engine.stats.payloadsSanitized, 0);
  tested.engine.config.decide('sanitize-dump-payload', 'clients');
  assert.deepEqual(tested.run('RESTORE', 'b', 0, twice), badFormat);
  assert.equal(tested.engine.stats.payloadsSanitized, 1);
});

test('a payload is propagated with the version of Redis 7.2 if it needs no later one', () => {
  const propagated = (value: string, version: string): string[] => {
    const tested = engineWithKey();
    const sent = `${value}${version}\x00${'\x00'.repeat(8)}`;
    assert.equal(tested.run('RESTORE', 'copy', 0, sent), 'OK');
    return tested.feed().map((request) => request.replace(sent, 'same'));
  };
  for (const version of ['\x0c', '\x0e', '\x50']) {
    assert.deepEqual(propagated('\x00\x05hello', version), [`RESTORE copy 0 ${hello} ABSTTL`]);
  }
  assert.deepEqual(propagated('\x00\x05hello', '\x0a'), ['RESTORE copy 0 same']);
  const timedHash = `\x16\x01\x01f\x01v${'\x00'.repeat(5)}\x20\x00\x00`;
  assert.deepEqual(propagated(timedHash, '\x50'), ['RESTORE copy 0 same']);
});

test('a payload with a boundary entry keeps its version', () => {
  const uint32 = (value: number): number[] => [0, 8, 16, 24].map((bits) => (value >> bits) & 0xff);
  const text = (bytes: number[]): string => String.fromCharCode(...bytes);
  const rdbString = (value: string): string =>
    `\x80${text(uint32(value.length).reverse())}${value}`;
  const small = (...values: number[]): string[] => values.map((value) => text([value, 1]));
  const listpack = (...entries: string[]): string => {
    const body = entries.join('');
    return rdbString(`${text([...uint32(body.length + 7), entries.length, 0])}${body}\xff`);
  };
  const values = (entry: string): Record<string, string> => {
    const node = (value: string): string =>
      listpack(...small(1, 0, 1, 7, 0, 2, 0, 0), value, ...small(4));
    const id = (ms: number): string =>
      rdbString(`${'\x00'.repeat(7)}${text([ms])}${'\x00'.repeat(8)}`);
    const nodes = `${id(1)}${node(small(5)[0])}${id(2)}${node(entry)}`;
    return {
      hash: `\x10${listpack(...small(1), entry)}`,
      zset: `\x11${listpack(entry, ...small(1))}`,
      set: `\x14${listpack(entry)}`,
      list: `\x12\x02\x01${rdbString('plain')}\x02${listpack(entry)}`,
      stream: `\x15\x02${nodes}${text([2, 2, 0, 1, 0, 0, 0, 2, 0])}`,
    };
  };
  const cases = [
    { length: 16_377, backLength: '\x7f\xfe', isKept: false },
    { length: 16_378, backLength: '\x7f\xff', isKept: true },
    { length: 16_378, backLength: '\x00\xff\xff', isKept: true },
  ];
  for (const { backLength, isKept, length } of cases) {
    const entry = `\xf0${text(uint32(length))}${'x'.repeat(length)}${backLength}`;
    for (const [type, value] of Object.entries(values(entry))) {
      const tested = engineWithKey();
      const sent = `${value}\x50${'\x00'.repeat(9)}`;
      assert.equal(tested.run('RESTORE', 'copy', 0, sent), 'OK', type);
      const [request] = tested.feed();
      assert.ok(request.includes(`${value}${isKept ? '\x50' : '\x0b'}\x00`), `${type}, ${length}`);
    }
  }
});
