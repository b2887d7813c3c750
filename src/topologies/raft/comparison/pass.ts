/**
 * A *pass* lists the subjects that together cover the leader's state. It spans many rounds, while
 * commands change the data. Like SCAN, it covers everything that exists from its start to its end.
 *
 * (1) The pass can pause after any subject, so it keeps names and positions, never a reference.
 * (2) The caller computes the checksum of each subject before it asks for the next. That is how the
 *     pass learns where the next part of a value begins.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { Database } from '../../../storage/keyspace/database.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { Element } from '../../../storage/structures/element.ts';
import { readKey } from '../../../storage/structures/record.ts';
import { scanTable } from '../../../storage/structures/table-walk.ts';
import { HashCursor } from '../../../storage/values/hash-cursor.ts';
import { SetCursor } from '../../../storage/values/set-cursor.ts';
import { fieldsOf } from '../../../storage/values/timed-root.ts';
import { encodingOf, encodings, isTypeTag, typeOf, types } from '../../../storage/values/value.ts';
import { partElements } from './element-sum.ts';
import { type Subject, subjectOf } from './subject.ts';
import type { ValueSums } from './value-sums.ts';

export interface PassOptions {
  readonly keyspace: Keyspace;
  readonly values: ValueSums;
  /** The names of the group's settings. */
  readonly settings: readonly string[];
  /** True for RAFT COMPARE, which reads values in full however long that takes. */
  readonly isThorough: boolean;
}

/** A key, field or member with a longer name is only counted. */
const nameBytesMax = 64 * 1024;
/** A costlier value of a registered type would delay clients by several milliseconds. */
const wholeCostMax = 2 * 1024 * 1024;
const keysPerScan = 32;

export function* pass(options: PassOptions): Generator<Subject, void> {
  const { auxiliary, databases } = options.keyspace;
  const named = options.settings.filter((name) => /^(config|script) /.test(name));
  for (const name of ['users', 'functions', 'scripts', ...named]) yield subjectOf('setting', name);
  yield subjectOf('definitions');
  for (const db of databases) {
    for (const { name } of auxiliary.indexes(db.index)) yield subjectOf('index', name, db.index);
    for (let cursor = 0; db.size > 0;) {
      const found: number[] = [];
      cursor = db.traversal.scan(cursor, keysPerScan, found);
      for (const name of namesOf(options.keyspace, found)) yield* keySubjects(options, db, name);
      if (cursor === 0) break;
    }
  }
}

function* keySubjects(options: PassOptions, db: Database, name: string): Generator<Subject, void> {
  const { isThorough, keyspace, values } = options;
  const subject = subjectOf('key', name, db.index);
  const key = latin1Bytes(name);
  const find = (): number => db.find(key, 0, key.length);
  yield subject;
  for (let left = values.parts; values.next !== undefined && left > 0; left--) {
    yield { ...subject, kind: 'part', at: values.next };
  }
  const ref = find();
  if (ref !== 0 && isTypeTag(typeOf(keyspace.arena, ref))) {
    if (isThorough || values.costOfWhole(ref) <= wholeCostMax) yield { ...subject, kind: 'value' };
  } else if (isUnordered(keyspace, ref) && values.lengthOf(ref) > partElements) {
    for (const all of elementNames(keyspace, find)) {
      for (let i = 0; i < all.length; i += partElements) {
        yield { ...subject, kind: 'elements', names: all.slice(i, i + partElements) };
      }
    }
  }
  for (const index of keyspace.auxiliary.indexes(db.index)) {
    if (index.covers(key)) yield { ...subject, kind: 'document', names: [index.name] };
  }
}

function isUnordered({ arena }: Keyspace, ref: number): boolean {
  return ref !== 0 && (typeOf(arena, ref) === types.hash || typeOf(arena, ref) === types.set);
}

/** Lists the fields of a hash or the members of a set, a few at a time. */
function* elementNames(keyspace: Keyspace, find: () => number): Generator<string[], void> {
  const { arena, tables } = keyspace;
  for (let cursor = 0, ref = find(); isUnordered(keyspace, ref); ref = find()) {
    const encoding = encodingOf(arena, ref);
    if (encoding !== encodings.table && encoding !== encodings.timedTable) {
      yield compactNames(keyspace, ref);
      return;
    }
    const found: number[] = [];
    cursor = scanTable(tables, fieldsOf(arena, ref), cursor, partElements / 2, found);
    yield namesOf(keyspace, found);
    if (cursor === 0) return;
  }
}

function compactNames({ arena }: Keyspace, ref: number): string[] {
  const cursor = typeOf(arena, ref) === types.hash ? new HashCursor(arena) : new SetCursor(arena);
  const name = cursor instanceof HashCursor ? cursor.field : cursor.member;
  const names: string[] = [];
  for (cursor.begin(ref); cursor.next();) addName(names, name);
  return names;
}

function namesOf({ arena }: Keyspace, records: readonly number[]): string[] {
  const name = new Element();
  const names: string[] = [];
  for (const record of records) {
    readKey(arena, record, name);
    addName(names, name);
  }
  return names;
}

function addName(names: string[], { bytes, end, start }: Element): void {
  if (end - start <= nameBytesMax) names.push(latin1(bytes, start, end));
}
