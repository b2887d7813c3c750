/** Reading hashes with field TTLs in every layout that servers have written. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { byteLength } from '../../../storage/structures/listpack.ts';
import { PayloadReader, PayloadWriter } from './payload.ts';
import { feedAll, testKeyspace, testNowMs, testReader } from './testing.ts';

type Field = readonly [name: string, value: string, atMs: number];

const firstMs = testNowMs + 500;
const fields: readonly Field[] = [
  ['first', '1', firstMs],
  ['other', 'x', -1],
  ['later', 'y', firstMs + 1000],
];

function int64(value: number): string {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigInt64(0, BigInt(value), true);
  return latin1(bytes, 0, 8);
}

/** Encodes `value` as a 64-bit RDB length. */
function longLength(value: number): string {
  return `\x81${Array.from(int64(value)).reverse().join('')}`;
}

function string(text: string): string {
  return `${String.fromCharCode(0x40 | (text.length >> 8), text.length & 255)}${text}`;
}

/** Triples of field, value and expiry time (0 for none). */
function listpack(): string {
  const { arena, values } = testKeyspace(1);
  let ref = values.listpacks.create(7);
  for (const [name, value, atMs] of fields) {
    for (const text of [name, value, String(Math.max(0, atMs))]) {
      const bytes = latin1Bytes(text);
      ref = values.listpacks.append(ref, bytes, 0, bytes.length);
    }
  }
  const start = arena.base(ref);
  return string(latin1(arena.bytes(ref), start, start + byteLength(arena, ref)));
}

function withTimes(write: (atMs: number) => string): string {
  return fields
    .map(([name, value, atMs]) => `${write(atMs)}${string(name)}${string(value)}`)
    .join('');
}

const tableOf74 = `${int64(firstMs)}\x03${withTimes((atMs) =>
  atMs < 0 ? '\x00' : longLength(atMs - firstMs + 1),
)}`;
const layouts: Readonly<Record<string, readonly [header: string, type: number, value: string]>> = {
  'a table': ['REDIS0012', 24, tableOf74],
  'a listpack': ['REDIS0012', 25, `${int64(firstMs)}${listpack()}`],
  'a table of a release candidate': [
    'REDIS0012',
    22,
    `\x03${withTimes((atMs) => longLength(Math.max(0, atMs)))}`,
  ],
  'a listpack of a release candidate': ['REDIS0012', 23, listpack()],
  'a hash of Valkey': [
    'VALKEY080',
    22,
    `\x03${fields.map((one) => string(one[0]) + string(one[1]) + int64(one[2])).join('')}`,
  ],
};

function read({ databases, values }: Keyspace, ref?: number): Field[] {
  const { cursor } = values.hashes;
  cursor.begin(ref ?? databases[0].find(latin1Bytes('key'), 0, 3));
  const found: Field[] = [];
  while (cursor.next()) {
    const { field, time, value } = cursor;
    found.push([
      latin1(field.bytes, field.start, field.end),
      latin1(value.bytes, value.start, value.end),
      time,
    ]);
  }
  return found.sort((one, other) => (one[0] < other[0] ? -1 : 1));
}

for (const [name, [header, type, value]] of Object.entries(layouts)) {
  const file = latin1Bytes(
    `${header}${String.fromCharCode(type)}${string('key')}${value}\xff${'\0'.repeat(8)}`,
  );

  test(`${name} is read, however the file is split`, () => {
    for (let at = 9; at <= file.length; at++) {
      const keyspace = testKeyspace(2);
      assert.equal(feedAll(testReader(keyspace), file, [at]).error, undefined);
      assert.deepEqual(read(keyspace), [...fields].sort());
      assert.equal(keyspace.databases[0].nextTimedHash(firstMs), 0);
      assert.notEqual(keyspace.databases[0].nextTimedHash(firstMs + 1), 0);
    }
  });

  test(`${name} is read from a payload, and refused if truncated`, () => {
    const keyspace = testKeyspace(2);
    const reader = new PayloadReader(keyspace);
    const before = keyspace.arena.usedBytes;
    const version = header === 'REDIS0012' ? '\x0c' : '\x50';
    for (let length = 0; length <= value.length; length++) {
      const part = value.slice(0, length);
      const bytes = latin1Bytes(
        `key${String.fromCharCode(type)}${part}${version}\0${'\0'.repeat(8)}`,
      );
      const ref = reader.read(bytes, 0, 3, 3, bytes.length);
      assert.equal(ref !== 0, length === value.length, `${length} bytes`);
      if (ref === 0) continue;
      assert.deepEqual(read(keyspace, ref), [...fields].sort());
      keyspace.values.free(ref);
    }
    assert.equal(keyspace.arena.usedBytes, before);
  });
}

test('the writer uses the layout of Redis 7.4, or of 7.2 without expiry times', () => {
  const keyspace = testKeyspace(2);
  const [, type, value] = layouts['a table'];
  const file = latin1Bytes(
    `REDIS0012${String.fromCharCode(type)}${string('key')}${value}\xff${'\0'.repeat(8)}`,
  );
  feedAll(testReader(keyspace), file);
  const db = keyspace.databases[0];
  const ref = db.find(latin1Bytes('key'), 0, 3);
  const writer = new PayloadWriter(keyspace);
  writer.write(ref);
  const payload = latin1(writer.bytes, 0, writer.length);
  assert.equal(payload.slice(0, 10), `\x18${int64(firstMs)}\x03`);
  assert.equal(payload.slice(-10, -8), '\x0c\x00');
  for (const [name] of fields) {
    const bytes = latin1Bytes(name);
    keyspace.values.hashes.clearTime(ref, bytes, 0, bytes.length);
  }
  db.fieldsChanged(ref);
  writer.write(ref);
  const plain = latin1(writer.bytes, 0, writer.length);
  assert.equal(plain.slice(0, 1), '\x10');
  assert.equal(plain.slice(-10, -8), '\x0b\x00');
});

test('duplicate fields and out-of-range times are refused', () => {
  const refused = (type: number, value: string): string => {
    const reader = new PayloadReader(testKeyspace(2));
    const bytes = latin1Bytes(`key${String.fromCharCode(type)}${value}\x0c\0${'\0'.repeat(8)}`);
    assert.equal(reader.read(bytes, 0, 3, 3, bytes.length), 0);
    return reader.complaint;
  };
  const pair = `${string('f')}${string('v')}`;
  assert.match(refused(22, `\x02\x00${pair}\x00${pair}`), /Duplicate hash fields detected/);
  assert.match(refused(22, `\x01${longLength(2 ** 48)}${pair}`), /invalid expireAt time/);
  assert.match(refused(24, `${int64(-1)}\x01\x01${pair}`), /invalid minExpire value/);
  assert.match(refused(25, `${int64(0)}${string('\x07\0\0\0\0\0')}`), /integrity check failed/);
});
