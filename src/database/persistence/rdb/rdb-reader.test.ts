import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { PoisonedArena } from '../../../storage/memory/testing.ts';
import { Element } from '../../../storage/structures/element.ts';
import { accessClock, expiryOf } from '../../../storage/values/value.ts';
import type { RdbReader, RdbReaderOptions } from './rdb-reader.ts';
import {
  digestOf,
  feedAll,
  fillAtRandom,
  saved,
  testKeyspace,
  testNowMs,
  testReader,
} from './testing.ts';

/** Reads a file of version 11 with these bytes between its header and its checksum, which is 0. */
function read(text: string, options: Partial<RdbReaderOptions> = {}): RdbReader {
  const file = latin1Bytes(`REDIS0011${text}\xff${'\x00'.repeat(8)}`);
  return feedAll(testReader(options.keyspace ?? testKeyspace(1), options), file);
}

function errorOf(text: string): string | undefined {
  return read(text).error?.lines[0];
}

function string(text: string): string {
  return String.fromCharCode(text.length) + text;
}

function pair(key: string, value: string): string {
  return `\x00${string(key)}${string(value)}`;
}

function recordOf({ databases }: Keyspace, key: string): number {
  return databases[0].find(latin1Bytes(key), 0, key.length);
}

function textOf(keyspace: Keyspace, key: string): string | undefined {
  const ref = recordOf(keyspace, key);
  if (ref === 0) return undefined;
  const element = new Element();
  keyspace.records.readString(ref, element);
  return latin1(element.bytes, element.start, element.end);
}

/** Encodes milliseconds as in an RDB file. */
function time(ms: number): string {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigInt64(0, BigInt(ms), true);
  return latin1(bytes, 0, 8);
}

test('an invalid signature or an unknown version is refused', () => {
  const lineFor = (header: string): string | undefined =>
    feedAll(testReader(testKeyspace(1)), latin1Bytes(`${header}\xff`)).error?.lines[0];
  assert.equal(lineFor('RADIS0011'), 'Wrong signature trying to load DB from file');
  assert.equal(lineFor('REDIS0018'), "Can't handle RDB format version 18");
  assert.equal(lineFor('REDIS0000'), "Can't handle RDB format version 0");
  assert.equal(lineFor('REDISabcd'), "Can't handle RDB format version 0");
  // Before version 5 there was no checksum.
  assert.equal(lineFor('REDIS0004'), undefined);
});

test('files of newer servers are refused with their names', () => {
  const reported = (file: string): string =>
    feedAll(testReader(testKeyspace(1)), latin1Bytes(file)).error?.lines.at(-1) ?? '';
  assert.match(
    reported('VALKEY082\xff'),
    /Valkey version newer than 9\.2.*rdb-version-check relaxed/,
  );
  assert.match(
    reported('REDIS0018\xff'),
    /Redis version newer than 8\.12.*rdb-version-check relaxed/,
  );
  assert.match(reported('REDIS0012\x63\x01k\x01\x01'), /keys read/);
});

test('a slot that Valkey was importing is reported', () => {
  const reported: string[] = [];
  const options = { aux: (name: string, value: string) => void reported.push(`${name} ${value}`) };
  const name = 'a'.repeat(40);
  const file = (last: string): Uint8Array =>
    latin1Bytes(`VALKEY080\xf3\x28${name}\x02\x01\x05\x40\x64${last}\xff${'\0'.repeat(8)}`);
  const errorOf = (last: string) => feedAll(testReader(testKeyspace(1), options), file(last)).error;
  assert.match(errorOf('\x05')?.lines.join(' ') ?? '', /Invalid slot import range/);
  assert.equal(errorOf('\x40\x65'), undefined);
  assert.deepEqual(reported, [`slot-import ${name} 1-5 100-101`]);
});

test('bytes after the end of the RDB are not consumed', () => {
  const keyspace = testKeyspace(1);
  const file = saved(keyspace);
  const reader = testReader(keyspace);
  const bytes = Uint8Array.from([...file, ...latin1Bytes('*1\r\n')]);
  reader.step(1);
  reader.feed(bytes, 0, bytes.length);
  while (reader.step(1000) === 'more');
  assert.equal(reader.step(1000), 'done');
  assert.equal(latin1(reader.restBytes, reader.restAt, reader.restEnd), '*1\r\n');
  assert.equal(reader.position, file.length);
});

test('expiry times are read in both units, and expired keys are skipped', () => {
  const keyspace = testKeyspace(1);
  const later = Math.floor(testNowMs / 1000) + 10;
  const seconds = String.fromCharCode(
    later & 255,
    (later >> 8) & 255,
    (later >> 16) & 255,
    later >>> 24,
  );
  const text =
    `\xfd${seconds}${pair('a', '1')}` +
    `\xfc${time(testNowMs + 5)}${pair('b', '2')}` +
    `\xfc${time(testNowMs - 1)}${pair('c', '3')}` +
    `\xfc${time(testNowMs - 1)}\x01${string('d')}\x01${string('e')}` +
    `\xfc${time(-1)}${pair('f', '4')}`;
  const reader = read(text, { keyspace });
  assert.equal(reader.error, undefined);
  assert.deepEqual([reader.keysLoaded, reader.keysExpired], [3, 2]);
  assert.equal(expiryOf(keyspace.arena, recordOf(keyspace, 'a')), later * 1000);
  assert.equal(expiryOf(keyspace.arena, recordOf(keyspace, 'b')), testNowMs + 5);
  assert.equal(expiryOf(keyspace.arena, recordOf(keyspace, 'f')), -1);
  assert.equal(keyspace.databases[0].expiringSize, 2);
  const all = read(text, { dropsExpired: false });
  assert.deepEqual([all.keysLoaded, all.keysExpired], [5, 0]);
});

test('access clocks are restored for the current eviction policy', () => {
  const keyspace = testKeyspace(1);
  const text = `\xf8\x41\x00${pair('a', '1')}\xf9\x63${pair('b', '2')}${pair('c', '3')}`;
  read(text, { keyspace });
  const clockOf = (key: string): number => accessClock(keyspace.arena, recordOf(keyspace, key));
  assert.equal(clockOf('a'), keyspace.clock - 256);
  assert.equal(clockOf('b'), keyspace.clock);
  const frequent = testKeyspace(1);
  frequent.settings.usesLfu = true;
  frequent.setTime(testNowMs);
  read(text, { keyspace: frequent });
  assert.equal(accessClock(frequent.arena, recordOf(frequent, 'b')) & 255, 0x63);
  assert.equal(accessClock(frequent.arena, recordOf(frequent, 'c')), frequent.clockOfNewKeys);
});

test('a duplicate key is an error, unless duplicates may overwrite', () => {
  const line = "RDB has duplicated key 'a' in DB 0";
  assert.equal(errorOf(pair('a', '1') + pair('a', '2')), line);
  const arena = new PoisonedArena();
  const keyspace = testKeyspace(1, { arena });
  const before = arena.usedBytes;
  const many = Array.from({ length: 300 }, (_, i) => pair(`k${i % 200}`, `${i}`)).join('');
  assert.equal(read(many, { keyspace, replaces: true }).error, undefined);
  assert.equal(keyspace.databases[0].size, 200);
  assert.equal(textOf(keyspace, 'k7'), '207');
  keyspace.empty(keyspace.databases[0], false);
  assert.equal(arena.usedBytes, before);
});

test('an out-of-range database is an error', () => {
  assert.match(`${errorOf(`\xfe\x04${pair('a', '1')}`)}`, /^FATAL: Data file was created with/);
  assert.equal(errorOf(`\xfe\x03${pair('a', '1')}`), undefined);
});

test('hints are skipped', () => {
  assert.equal(
    errorOf(`\xfb\x81${'\xff'.repeat(8)}\x00\xf4\x01\x02\x03${pair('a', '1')}`),
    undefined,
  );
});

test('module and function data is refused by name', () => {
  // The module ID of the type "abcdefghi". Its low ten bits hold the version, which is 1.
  const id = 'abcdefghi'.split('').reduce((sum, letter) => {
    return (sum << 6n) | BigInt(26 + letter.charCodeAt(0) - 97);
  }, 0n);
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, (id << 10n) | 1n);
  const length = `\x81${latin1(bytes, 0, 8)}`;
  assert.equal(
    errorOf(`\x07${string('key')}${length}\x00`),
    "The RDB file contains module data I can't load: no matching module 'abcdefghi'",
  );
  // Auxiliary data of an unknown module is skipped: an integer, a float, a double and a string.
  const items = `\x02\x07\x03${'\0'.repeat(4)}\x04${'\0'.repeat(8)}\x05${string('text')}`;
  const warnings: string[] = [];
  const reader = read(`\xf7${length}\x02\x01${items}\x00${pair('k', 'v')}`, {
    warning: (line) => warnings.push(line),
  });
  assert.deepEqual([reader.error, reader.keysLoaded], [undefined, 1]);
  assert.match(warnings.join(), /^Skipping the auxiliary data of module 'abcdefghi'/);
  assert.match(`${errorOf(`\xf7${length}\x02\x01\x09`)}`, /Unknown tag 9 in module data/);
  assert.match(`${errorOf('\xf6')}`, /Pre-release function format not supported\.$/);
});

test('a wrong checksum is detected unless verification is disabled', () => {
  const keyspace = testKeyspace(1);
  fillAtRandom(keyspace, new Prng(1), 5);
  const file = saved(keyspace);
  file[file.length - 1] ^= 1;
  const reader = feedAll(testReader(testKeyspace(2)), file);
  assert.equal(reader.error?.kind, 'corrupt');
  assert.match(reader.error.lines[0], /^Wrong RDB checksum expected: \([0-9a-f]+\) but got \(/);
  const careless = testKeyspace(3);
  assert.equal(feedAll(testReader(careless, { checksSum: false }), file).error, undefined);
  assert.equal(digestOf(careless), digestOf(keyspace));
});

test('announcing that there is no checksum does not excuse a wrong one', () => {
  const text = `\xfa${string('no-checksum')}${string('1')}${pair('a', '1')}`;
  assert.equal(errorOf(text), undefined);
  const file = latin1Bytes(`REDIS0011${text}\xff12345678`);
  assert.equal(feedAll(testReader(testKeyspace(1)), file).error?.kind, 'corrupt');
});

test('an error names the key being read, and earlier keys are kept', () => {
  const arena = new PoisonedArena();
  const keyspace = testKeyspace(1, { arena });
  const before = arena.usedBytes;
  const reader = read(`${pair('a', '1')}\x04${string('bad')}\x02${string('f').repeat(3)}\xc4`, {
    keyspace,
  });
  const reported =
    'Internal error in RDB reading offset 27, function at rdb.c:0 -> ' +
    'Unknown RDB string encoding type 4';
  assert.deepEqual(reader.error?.lines, [
    reported,
    '--- RDB ERROR DETECTED ---',
    `[offset 27] ${reported}`,
    '[additional info] While doing: read-object-value',
    "[additional info] Reading key 'bad'",
    '[additional info] Reading type 4 (hash-hashtable)',
    '[info] 1 keys read',
  ]);
  assert.equal(textOf(keyspace, 'a'), '1');
  keyspace.empty(keyspace.databases[0], false);
  assert.equal(arena.usedBytes, before);
});

test('empty keys are skipped and reported, the first ten by name', () => {
  const lines: string[] = [];
  const text = Array.from({ length: 12 }, (_, i) => `\x04${string(`empty${i}`)}\x00`).join('');
  const reader = read(text, { notice: (line) => lines.push(line) });
  assert.equal(reader.emptyKeysSkipped, 12);
  assert.equal(lines[0], 'rdbLoadObject skipping empty key: empty0');
  assert.equal(lines.filter((line) => line.includes('skipping')).length, 10);
  assert.match(
    lines[lines.length - 1],
    /keys loaded: 0, keys expired: 0, empty keys skipped: 12\.$/,
  );
});

test('space is reserved for the announced keys only after a share of them has arrived', () => {
  const bytesFor = (hint: string, count: number): number => {
    const keyspace = testKeyspace(2);
    const keys = Array.from({ length: count }, (_, i) => `\x00\x05${10_000 + i}\x01v`).join('');
    assert.equal(read(hint + keys, { keyspace }).error, undefined);
    assert.equal(keyspace.databases[0].size, count);
    return keyspace.arena.usedBytes;
  };
  const hint65536 = '\xfb\x80\x00\x01\x00\x00\x00';
  assert.equal(bytesFor(hint65536, 2000), bytesFor('', 2000));
  assert.ok(bytesFor(hint65536, 2100) > 8 * 65_536);
  assert.equal(bytesFor(`\xfe\x01${hint65536}\xfe\x00`, 2100), bytesFor('', 2100));
});
