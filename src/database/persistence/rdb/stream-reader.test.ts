/** Reading each RDB stream type, and rejecting invalid streams. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { EntryBuffer } from '../../../storage/structures/entry-buffer.ts';
import { Id } from '../../../storage/structures/id.ts';
import { emptyBytes } from '../../../storage/structures/listpack.ts';
import { Listpacks } from '../../../storage/structures/listpack-editor.ts';
import { blockIn } from '../../../storage/values/named-blocks.ts';
import { producedTexts } from '../../../storage/values/stream/produced-text.ts';
import {
  greatestId,
  smallestId,
  streamWords,
} from '../../../storage/values/stream/stream-cursor.ts';
import {
  consumerWords,
  groupWords,
  pendingCount,
} from '../../../storage/values/stream/stream-groups.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import { idAt, int64At } from '../../../storage/values/stream/stream-words.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { PayloadReader } from './payload.ts';
import { testKeyspace } from './testing.ts';
import { valueTypes } from './types.ts';

const foot = '\x0b\x00'.padEnd(10, '\x00');
const byte = (value: number): string => String.fromCharCode(value);
const string = (text: string): string => byte(text.length) + text;
const rawId = (ms: number, sequence: number): string =>
  `${byte(ms).padStart(8, '\x00')}${byte(sequence).padStart(8, '\x00')}`;
const time = (ms: number): string => byte(ms).padEnd(8, '\x00');
const id = (ms: number, sequence: number): string => byte(ms) + byte(sequence);

/** A listpack of these integers and strings. */
function listpack(...elements: (number | string)[]): string {
  const { arena } = testKeyspace(1);
  const listpacks = new Listpacks(arena);
  const entries = new EntryBuffer();
  for (const element of elements) {
    const text = latin1Bytes(String(element));
    entries.addString(text, 0, text.length);
  }
  const ref = listpacks.appendEncoded(listpacks.create(emptyBytes), entries, 0);
  const start = arena.base(ref);
  return latin1(arena.bytes(ref), start, start + arena.i32(ref, 0));
}

/** Entries 5-1 and 5-3 with the field f; 5-2 was deleted. */
const good = [2, 1, 1, 'f', 0, 2, 0, 0, 'a', 4, 3, 0, 1, 'b', 4, 0, 0, 2, 1, 'f', 'c', 6];
const node = (elements = good): string => string(rawId(5, 1)) + string(listpack(...elements));
const facts = `${byte(2)}${id(5, 3)}${id(5, 1)}${id(5, 2)}${byte(3)}`;
const consumer = `${string('c')}${time(7)}${time(8)}\x01${rawId(5, 3)}`;
const group = `${string('g')}${id(5, 3)}${byte(3)}\x01${rawId(5, 3)}${time(9)}\x02\x01${consumer}`;
const whole = `\x01${node()}${facts}\x01${group}`;

function read(type: number, value: string): { problem: string; told: unknown } {
  const keyspace = testKeyspace(1);
  const { arena, values } = keyspace;
  const before = arena.usedBytes;
  const reader = new PayloadReader(keyspace);
  const bytes = latin1Bytes(`key${byte(type)}${value}${foot}`);
  const ref = reader.read(bytes, 0, 3, 3, bytes.length);
  if (ref === 0) {
    assert.equal(arena.usedBytes, before);
    return { problem: reader.complaint.split(' -> ')[1] ?? 'short', told: undefined };
  }
  const root = rootOf(arena, ref);
  const { cursor } = values.streams;
  const entries: string[] = [];
  cursor.begin(root, smallestId, greatestId, true);
  while (cursor.next()) {
    cursor.readPair();
    const { bytes: text, end, start } = cursor.value;
    entries.push(`${streamIdText(cursor.id)} ${latin1(text, start, end)}`);
  }
  const groups = arena.i32(root, streamWords.groups);
  if (groups === 0) return { problem: '', told: entries };
  const found = blockIn(arena, groups, 0);
  const reads = int64At(arena, found, groupWords.entriesRead);
  const owner = blockIn(arena, arena.i32(found, groupWords.consumers), 0);
  const seen = int64At(arena, owner, consumerWords.seen);
  const active = int64At(arena, owner, consumerWords.active);
  const first = streamIdText(idAt(arena, root, streamWords.firstId, new Id()));
  const reported = [...entries, first, pendingCount(arena, owner), reads, seen, active];
  return { problem: '', told: reported };
}

test('streams of all RDB types are read with their metadata', () => {
  const entries = ['5-1 a', '5-3 c', '5-1'];
  assert.deepEqual(read(valueTypes.streamListpacks3, whole).told, [...entries, 1, 3n, 7n, 8n]);
  const older = whole.replace(time(8), '');
  assert.deepEqual(read(valueTypes.streamListpacks2, older).told, [...entries, 1, 3n, 7n, 7n]);
  const oldest = older
    .replace(facts, `${byte(2)}${id(5, 3)}`)
    .replace(`${string('g')}${id(5, 3)}${byte(3)}`, `${string('g')}${id(5, 3)}`);
  assert.deepEqual(read(valueTypes.streamListpacks, oldest).told, [...entries, 1, 2n, 7n, 7n]);
  assert.deepEqual(read(valueTypes.streamListpacks3, '\x00'.repeat(10)).told, []);
});

test('the state of idempotent producers is restored', () => {
  const remembered = (value: string): string[] => {
    const keyspace = testKeyspace(1);
    const before = keyspace.arena.usedBytes;
    const type = byte(valueTypes.streamListpacks4);
    const bytes = latin1Bytes(`key${type}${whole}${value}${foot}`);
    const ref = new PayloadReader(keyspace).read(bytes, 0, 3, 3, bytes.length);
    if (ref === 0) assert.equal(keyspace.arena.usedBytes, before);
    return ref === 0 ? ['broken'] : [...producedTexts(keyspace.arena, ref)];
  };
  const messages = `${string('m')}${id(5, 1)}${string('n')}${id(5, 3)}`;
  const producers = `\x02${string('p')}\x02${messages}${string('q')}\x01${string('m')}${id(5, 2)}`;
  assert.deepEqual(remembered(`\x3c\x32${producers}\x09\x04`), [
    's3:key2:602:50',
    'm3:key1:p1:m3:5-11:n3:5-3',
    'm3:key1:q1:m3:5-2',
    's3:key2:602:501:91:4',
  ]);
  // Invalid settings fall back to the defaults.
  assert.equal(remembered(`\x00\x32${producers}\x09\x04`)[0], 's3:key3:1003:100');
  assert.deepEqual(remembered(`\x3c\x32${producers}\x09`), ['broken']);
  assert.deepEqual(remembered(`\x3c\x32\x00\x00\x00`), ['s3:key2:602:50', 's3:key2:602:501:01:0']);
  assert.deepEqual(remembered('\x40\x64\x40\x64\x00\x00\x00'), []);
});

test('nodes whose counts, flags or lengths are wrong are refused', () => {
  const problem = 'Stream listpack integrity check failed.';
  const changed = (at: number, value: number | string): (number | string)[] =>
    good.map((element, i) => (i === at ? value : element));
  const broken = [
    changed(0, 3),
    changed(1, 0),
    changed(2, 2),
    changed(4, 1),
    changed(5, 'x'),
    changed(5, 200),
    changed(6, 'x'),
    changed(9, 5),
    changed(9, 0),
    changed(15, 2),
    good.slice(0, -1),
    [...good, 1],
    [1],
  ];
  for (const elements of broken) {
    const value = whole.replace(node(), node(elements));
    assert.equal(read(valueTypes.streamListpacks3, value).problem, problem, String(elements));
  }
  const empty = whole.replace(node(), node([]));
  assert.equal(read(valueTypes.streamListpacks3, empty).problem, 'Empty listpack inside stream');
});

test('inconsistent parts are refused, and nothing leaks', () => {
  const cases: readonly (readonly [string, string])[] = [
    [`\x02${node()}${node()}${facts}\x00`, 'Listpack re-added with existing key'],
    [
      whole.replace(string(rawId(5, 1)), string('short')),
      'Stream node key entry is not the size of a stream ID',
    ],
    [
      whole.replace(facts, facts.replace('\x02', '\x03')),
      'Stream length inconsistent with rax entries',
    ],
    [
      whole.replace(`${byte(2)}${id(5, 3)}`, `${byte(2)}${id(4, 3)}`),
      'Stream length inconsistent with rax entries',
    ],
    [`\x01${node()}${facts}\x02${group}${group}`, 'Duplicated consumer group name'],
    [
      whole.replace(
        `\x01${rawId(5, 3)}${time(9)}\x02`,
        `\x02${`${rawId(5, 3)}${time(9)}\x02`.repeat(2)}`,
      ),
      'Duplicated global PEL entry loading stream consumer group',
    ],
    [
      whole.replace(`\x01${consumer}`, `\x02${consumer}${consumer}`),
      'Duplicate stream consumer detected.',
    ],
    [
      whole.replace(`\x01${consumer}`, `\x02${consumer}${consumer.replace('c', 'd')}`),
      'Duplicated consumer PEL entry  loading a stream consumer group',
    ],
    [
      whole.replace(consumer, consumer.replace(rawId(5, 3), rawId(5, 1))),
      'Consumer entry not found in group global PEL',
    ],
    [whole.replace(`\x01${consumer}`, '\x00'), 'Stream CG PEL entry without consumer'],
    [whole.slice(0, -1), 'short'],
  ];
  for (const [value, problem] of cases) {
    assert.equal(read(valueTypes.streamListpacks3, value).problem, problem);
  }
});
