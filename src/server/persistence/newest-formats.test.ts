/** The RDB formats of Redis 8.10, Redis 8.12 and Valkey 9.2, built from the documented layouts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { slowTest } from '../../common/base/slow-test.conformance.ts';
import { bitmapCommands } from '../../database/commands/bitmap/bitmap.ts';
import { databaseCommands, genericCommands } from '../../database/commands/generic/generic.ts';
import { hashCommands } from '../../database/commands/hash/hash.ts';
import { setCommands } from '../../database/commands/set/set.ts';
import { stringCommands } from '../../database/commands/string/string.ts';
import { transactionCommands } from '../../database/commands/transactions/transactions.ts';
import { type TestEngine, testEngine } from '../../database/engine/testing.ts';
import { dumpFamily } from '../../database/persistence/dump-commands.ts';
import { loadOptions } from '../../database/persistence/load-options.ts';
import { Loading } from '../../database/persistence/loading.ts';
import {
  dumpPayload,
  fixed,
  inlineCommand,
  length,
  listpack,
  rdbFile,
  record,
  strings,
} from '../../database/persistence/newest-formats.conformance.ts';
import type { RdbReaderOptions } from '../../database/persistence/rdb/rdb-reader.ts';
import {
  digestOf,
  feedAll,
  saved,
  testNowMs,
  testReader,
} from '../../database/persistence/rdb/testing.ts';
import { rdbVersions } from '../../database/persistence/rdb/types.ts';

function server(): TestEngine {
  const keyFamilies = [genericCommands, databaseCommands, transactionCommands, dumpFamily()];
  return testEngine([bitmapCommands, hashCommands, setCommands, stringCommands, ...keyFamilies]);
}

/** Loads a file in chunks of 3 bytes. Returns the error's lines, or '' if it was loaded. */
function load(
  into: TestEngine,
  file: string | Uint8Array,
  options: Partial<RdbReaderOptions> = {},
): string {
  const bytes = typeof file === 'string' ? latin1Bytes(file) : file;
  const ends = Array.from({ length: bytes.length / 3 }, (_, i) => 3 * (i + 1));
  const reader = testReader(into.keyspace, {
    ...loadOptions({ engine: into.engine, loading: new Loading(into.engine) }),
    ...options,
  });
  return feedAll(reader, bytes, ends).error?.lines.join('\n') ?? '';
}

function loaded(file: string | Uint8Array, options: Partial<RdbReaderOptions> = {}): TestEngine {
  const tested = server();
  assert.equal(load(tested, file, options), '');
  return tested;
}

function refusal(header: string, ...parts: string[]): string {
  return load(server(), rdbFile(header, ...parts));
}

const template = `\xf2${length(7)}${length(2)}${strings('id', 'name')}`;
const templateHashes = [
  template,
  record(30, 'a', listpack(7, 1, 'ann')),
  record(32, 'b', length(7) + strings('2', 'bob')),
];

const soonMs = testNowMs + 5000;
const timedSets = [
  record(34, 'small', fixed(soonMs, 8) + listpack('a', soonMs, 12, soonMs + 7, 'c', 0)),
  record(
    35,
    'large',
    fixed(soonMs, 8) +
      length(3) +
      [1, 8, 0].map((time, i) => length(time) + strings(`m${i}`)).join(''),
  ),
];

const shorts = (...values: number[]): string => values.map((value) => fixed(value, 2)).join('');

/** Encodes a Roaring bitmap of `bytes` bytes that has one 32-bit bitmap. */
function roaring(bytes: number, bitmap: string): string {
  return length(bytes) + strings(fixed(1, 8) + fixed(0, 4) + bitmap);
}

function sortedArray(bytes: number, ...offsets: number[]): string {
  const head = fixed(12_346, 4) + fixed(1, 4) + shorts(0, offsets.length - 1) + fixed(16, 4);
  return roaring(bytes, head + shorts(...offsets));
}

test('template hashes load as ordinary hashes', () => {
  const { run } = loaded(rdbFile('REDIS0015', ...templateHashes));
  assert.deepEqual(run('HGETALL', 'a'), ['id', '1', 'name', 'ann']);
  assert.deepEqual(run('HGETALL', 'b'), ['id', '2', 'name', 'bob']);
});

test('RESTORE takes the payloads that HIMPORT propagates, but none that names a template', () => {
  const { run } = server();
  for (const names of [`\x00${listpack('id', 'name')}`, `\x01\x02${strings('id', 'name')}`]) {
    for (const [type, values] of [
      [29, listpack(0, 1, 'ann')],
      [31, strings('1', 'ann')],
    ] as const) {
      const unsummed = dumpPayload(15, type, names + values).slice(0, -8) + fixed(0, 8);
      run('DEL', 'h');
      assert.equal(run('RESTORE', 'h', 0, unsummed, 'REPLACE'), 'OK');
      assert.deepEqual(run('HGETALL', 'h'), ['id', '1', 'name', 'ann']);
    }
  }
  const bad = { error: 'ERR Bad data format' };
  assert.deepEqual(run('RESTORE', 'x', 0, dumpPayload(15, 32, length(7) + strings('1', 'a'))), bad);
  assert.deepEqual(
    run('RESTORE', 'x', 0, dumpPayload(15, 31, `\x02\x01${strings('f', 'v')}`)),
    bad,
  );
});

test('invalid templates are refused', () => {
  const errorOf = (...parts: string[]): string => refusal('REDIS0015', ...parts);
  assert.match(errorOf(template, template), /Duplicate hash template ID/);
  assert.match(errorOf('\xf2\x01\x00'), /no fields/);
  assert.match(errorOf(template, record(32, 'h', length(8))), /Unknown hash template ID/);
  assert.match(errorOf(template, record(30, 'h', listpack('x', 1, 2))), /Unknown hash template ID/);
  assert.match(errorOf(template, record(30, 'h', listpack(7, 1))), /number of values/);
  assert.match(
    errorOf(`\xf2\x01\x02${strings('f', 'f')}`, record(30, 'h', listpack(1, 1, 2))),
    /Duplicate hash fields/,
  );
});

test('sets keep the TTLs of their members, and keys their NO-EVICT mark', () => {
  const marked = [
    '\xf9\x05\xf1',
    record(0, 'kept', strings('v')),
    record(0, 'plain', strings('v')),
  ];
  const first = loaded(rdbFile('REDIS0017', ...timedSets, ...marked));
  const second = loaded(saved(first.keyspace, { version: rdbVersions.redis812 }));
  for (const { keyspace, run } of [first, second]) {
    assert.deepEqual(run('SPTTL', 'small', 'MEMBERS', 3, 'a', '12', 'c'), [5000, 5007, -1]);
    assert.deepEqual(run('SPTTL', 'large', 'MEMBERS', 3, 'm0', 'm1', 'm2'), [5000, 5007, -1]);
    assert.deepEqual(
      [run('BLESS', 'GET', 'kept'), run('BLESS', 'GET', 'plain')],
      [['NO-EVICT'], []],
    );
    assert.equal(keyspace.noEvictKeys, 1);
  }
  const payload = first.run('DUMP', 'large') as string;
  assert.equal(payload.slice(-10, -8), fixed(17, 2));
  assert.equal(first.run('RESTORE', 'kept', 0, payload, 'REPLACE'), 'OK');
  assert.deepEqual(first.run('SPTTL', 'kept', 'MEMBERS', 1, 'm1'), [5007]);
  assert.deepEqual(first.run('BLESS', 'GET', 'kept'), ['NO-EVICT']);
  const twice = record(34, 's', fixed(soonMs, 8) + listpack('a', soonMs, 'a', 0));
  assert.match(refusal('REDIS0017', twice), /Set listpack integrity check failed/);
});

test('a Roaring bitmap loads as the string that SETBIT would have built', () => {
  const runs = shorts(2, 3, 1, 13, 30);
  const bitset = '\x03\x80'.padEnd(1202, '\x55').padEnd(8192, '\x00');
  const head = `${shorts(12_347, 2)}\x01${shorts(0, 32, 1, 4802, 2, 1)}`;
  const mixed = roaring(16_400, head + runs + bitset + shorts(0, 127));
  const { run } = loaded(
    rdbFile(
      'REDIS0017',
      record(33, 'mixed', mixed),
      record(33, 'few', sortedArray(2, 1, 15)),
      record(33, 'zeros', length(3) + strings(fixed(0, 8))),
    ),
  );
  const offsets = [3, 4, 65_536, 65_537, 65_551, 131_072, 131_199];
  for (let i = 13; i <= 43; i++) offsets.push(i);
  for (let i = 0; i < 4800; i++) offsets.push(65_552 + 2 * i);
  for (const offset of offsets) run('SETBIT', 'expected', offset, 1);
  assert.equal(run('GET', 'mixed'), run('GET', 'expected'));
  assert.deepEqual(run('MGET', 'few', 'zeros'), ['\x40\x01', '\x00\x00\x00']);
});

test('an invalid Roaring bitmap is refused', () => {
  for (const bitmap of [
    sortedArray(2, 1, 16),
    sortedArray(2, 5, 4),
    sortedArray(2, 5, 5),
    roaring(2, fixed(12_345, 4) + fixed(0, 4)),
    roaring(2, `${fixed(12_346, 4)}${fixed(0, 4)}x`),
    roaring(9000, `${shorts(12_347, 0)}\x01${shorts(0, 9, 1, 65_530, 9)}`),
    roaring(2, `${shorts(12_347, 0)}\x01${shorts(0, 5, 1, 0, 1)}`),
    length(2) + strings(fixed(2 ** 50, 8)),
  ]) {
    assert.match(refusal('REDIS0017', record(33, 'b', bitmap)), /Invalid Roaring bitmap/);
  }
});

test('sparse bitmaps load only within rdb-expansion-limit', () => {
  const file = rdbFile(
    'REDIS0017',
    ...['a', 'b', 'c'].map((key) => record(33, key, sortedArray(400_000, 1))),
  );
  assert.match(
    load(server(), file, { expansionBytes: 1e6 }),
    /^Cannot load key 'c': .*rdb-expansion-limit/,
  );
  assert.equal(loaded(file, { expansionBytes: 2e6 }).run('STRLEN', 'c'), 400_000);
  assert.match(
    refusal('REDIS0017', record(33, 'b', sortedArray(2 ** 40, 1))),
    /'b': a bitmap of \d+ bytes is too long/,
  );
});

test('a type that Starling lacks is refused with its key and name', () => {
  assert.equal(
    refusal('VALKEY081', record(23, 'tree', '\x00')),
    "Cannot load key 'tree': type 23 (path-hash) is not supported",
  );
  assert.equal(
    refusal('REDIS0017', record(36, 'rate', '\x00')),
    "Cannot load key 'rate': type 36 (gcra) is not supported",
  );
  assert.deepEqual(server().run('RESTORE', 'k', 0, dumpPayload(81, 23, '\x00')), {
    error: 'ERR Cannot restore the value: type 23 (path-hash) is not supported',
  });
});

test('a number means nothing in a version or family that lacks it', () => {
  assert.match(
    refusal('REDIS0015', record(33, 'k', sortedArray(1, 1))),
    /Unknown RDB encoding type 33/,
  );
  assert.match(refusal('VALKEY081', record(24, 'k', '\x00')), /Unknown RDB encoding type 24/);
  assert.match(refusal('VALKEY080', record(242, 'k', '')), /Unknown RDB encoding type 242/);
});

/** Metadata of the class `ABCD` with an integer and a string. Flag 1 allows skipping it. */
function moduleMetadata(flags: number): string {
  return `\xf3\x01${fixed(0x10_8300 + flags, 4)}\x02\x09\x05${strings('x')}\x00`;
}

test('module metadata is skipped with a warning, but only if its module allows that', () => {
  const warnings: string[] = [];
  const key = record(0, 'k', strings('v'));
  const { run } = loaded(rdbFile('REDIS0014', moduleMetadata(1), key), {
    warning: (line) => warnings.push(line),
  });
  assert.equal(run('GET', 'k'), 'v');
  assert.deepEqual(warnings, ["Skipping the key metadata of class 'ABCD'"]);
  assert.match(
    refusal('REDIS0014', moduleMetadata(0), key),
    /class 'ABCD', which is not supported/,
  );
  assert.equal(
    run(
      'RESTORE',
      'r',
      0,
      dumpPayload(14, 0xf3, `${moduleMetadata(1).slice(1)}\x00${strings('w')}`),
    ),
    'OK',
  );
  assert.equal(run('GET', 'r'), 'w');
});

const forkless = [
  record(0, 'flushed', strings('v')),
  inlineCommand('FLUSHDB'),
  `\xfc${fixed(testNowMs - 1, 8)}${record(0, 'n', strings('1'))}`,
  inlineCommand('MULTI') +
    inlineCommand('PERSIST', 'n') +
    inlineCommand('INCR', 'n') +
    inlineCommand('EXEC'),
  `\xfe\x02${inlineCommand('SET', 'n', 'other')}\xfe\x00${record(0, 'last', strings('v'))}`,
];

test("Valkey's inline commands run between the keys, in the selected database", () => {
  const tested = server();
  tested.keyspace.settings.expiry = 'off';
  assert.equal(load(tested, rdbFile('VALKEY081', ...forkless)), '');
  assert.deepEqual(tested.run('MGET', 'flushed', 'n', 'last'), [null, '2', 'v']);
  assert.equal(tested.run('TTL', 'n'), -1);
  assert.equal(tested.keyspace.databases[2].size, 1);
  assert.deepEqual(tested.feed(), []);
});

test('an inline command that cannot be applied stops the load', () => {
  const errorOf = (...words: string[]): string => refusal('VALKEY081', inlineCommand(...words));
  assert.match(errorOf('PHSET', 'k'), /inline command 'PHSET' is not supported/);
  assert.match(errorOf('KEYS', '*'), /inline command 'KEYS' is not supported/);
  assert.match(errorOf('RENAME', 'a', 'b'), /inline command 'rename' failed/);
  assert.match(refusal('VALKEY081', '\xf2SET a b\r\n'), /Invalid inline command/);
  assert.match(
    load(server(), rdbFile('VALKEY081', ...forkless), { command: undefined }),
    /only a server/,
  );
});

slowTest('a file that is truncated or has a changed byte is refused', () => {
  const redis = rdbFile(
    'REDIS0017',
    ...templateHashes,
    ...timedSets,
    '\xf1',
    moduleMetadata(1),
    record(33, 'bits', sortedArray(2, 1, 15)),
  );
  for (const file of [redis, rdbFile('VALKEY081', ...forkless)]) {
    const tested = server();
    const isRefused = (text: string): boolean => {
      tested.run('FLUSHALL');
      return load(tested, text, { expansionBytes: 0 }) !== '';
    };
    assert(!isRefused(file));
    for (let at = 0; at < file.length; at++) {
      assert(isRefused(file.slice(0, at)), `cut at ${at}`);
      const changed = fixed(file.charCodeAt(at) ^ (1 << (at % 8)), 1);
      assert(isRefused(file.slice(0, at) + changed + file.slice(at + 1)), `changed at ${at}`);
    }
  }
});

test('rdb-version-check relaxed loads a newer file that has known contents and a checksum', () => {
  const relaxed = { isRelaxed: true, checksSum: false };
  const key = record(0, 'k', strings('v'));
  const expected = digestOf(loaded(rdbFile('REDIS0011', key)).keyspace);
  for (const header of ['REDIS0018', 'VALKEY082']) {
    const file = rdbFile(header, key);
    assert.match(load(server(), file), /rdb-version-check relaxed/);
    assert.equal(digestOf(loaded(file, relaxed).keyspace), expected);
    assert.match(load(server(), file.replace('v', 'w'), relaxed), /Wrong RDB checksum/);
    assert.match(load(server(), file.slice(0, -8) + fixed(0, 8), relaxed), /needs a checksum/);
    assert.match(
      load(server(), rdbFile(header, key, '\xf0'), relaxed),
      /type or opcode 240 is unknown/,
    );
  }
  const { engine, run } = server();
  const payload = dumpPayload(18, 0, strings('v'));
  const wrong = { error: 'ERR DUMP payload version or checksum are wrong' };
  assert.deepEqual(run('RESTORE', 'k', 0, payload), wrong);
  engine.config.decide('rdb-version-check', 'relaxed');
  assert.deepEqual(run('RESTORE', 'k', 0, payload.slice(0, -8) + fixed(0, 8)), wrong);
  assert.equal(run('RESTORE', 'k', 0, payload), 'OK');
});
