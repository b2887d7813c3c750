/**
 * A *subject* is a small piece of a member's state that has one checksum. Each process orders its
 * hash tables differently, so the leader names the subjects, and every member looks them up.
 * docs/formats/raft.md describes their encoding.
 */
import { FieldReader, FieldWriter, unlessMalformed } from '../storage/fields.ts';

/**
 *   sizes        the number of keys in each database, which reveals keys that the leader lacks
 *   setting      the shared directive or cached script `name`, all users, or all functions
 *   definitions  the state outside of keys, such as the definitions of search indexes
 *   key          a key's type, expiry and length, and the first part of its value
 *   part         the part of an ordered value that begins at `at`
 *   elements     the hash fields or set members `names`
 *   value        the whole value of a registered type, such as JSON
 *   document     what the index `names[0]` holds for a key
 *   index        the number of keys in the index `name`
 */
const kinds = [
  'sizes',
  'setting',
  'definitions',
  'key',
  'part',
  'elements',
  'value',
  'document',
  'index',
] as const;

export interface Subject {
  readonly kind: (typeof kinds)[number];
  readonly database: number;
  /** The key, unless the kind says otherwise. */
  readonly name: string;
  readonly at: readonly number[];
  readonly names: readonly string[];
}

/**
 * Results that say nothing about the data; see `IndexChecksum`. `ahead`: the member has a later
 * state of the subject. Checksums are higher.
 */
export const unknown = { building: 0, expiring: 1, ahead: 1 } as const;

const none: readonly never[] = [];
const shownLengthMax = 100;

export function subjectOf(kind: Subject['kind'], name = '', database = 0): Subject {
  return { kind, database, name, at: none, names: none };
}

export function encodeSubjects(subjects: readonly Subject[]): Uint8Array {
  const writer = new FieldWriter();
  for (const { at, database, kind, name, names } of subjects) {
    writer.byte(kinds.indexOf(kind));
    writer.count(database);
    writer.text(name);
    writer.byte(at.length);
    for (const number of at) writer.count(number);
    writer.byte(names.length);
    for (const text of names) writer.text(text);
  }
  return writer.bytes.subarray(0, writer.length);
}

/** Returns undefined if the bytes are invalid. */
export function decodeSubjects(bytes: Uint8Array): Subject[] | undefined {
  const reader = new FieldReader(bytes);
  const listOf = <Item>(read: () => Item): readonly Item[] => {
    const length = reader.byte();
    return length === 0 ? none : Array.from({ length }, read);
  };
  const count = (): number => reader.count();
  const text = (): string => reader.text();
  const subjects: Subject[] = [];
  return unlessMalformed(() => {
    while (!reader.isDone) {
      const kind = kinds[reader.byte()];
      if (kind === undefined) return undefined;
      subjects.push({
        kind,
        database: count(),
        name: text(),
        at: listOf(count),
        names: listOf(text),
      });
    }
    return subjects;
  });
}

export function encodeSums(sums: readonly number[]): Uint8Array {
  const writer = new FieldWriter();
  for (const sum of sums) writer.count(sum);
  return writer.bytes.subarray(0, writer.length);
}

export function decodeSums(bytes: Uint8Array): number[] {
  const reader = new FieldReader(bytes);
  const sums: number[] = [];
  for (let left = bytes.length >>> 2; left > 0; left--) sums.push(reader.count());
  return sums;
}

/** Names the subject in one line of ASCII. It shows no value, because a value may be a secret. */
export function describe({ database, kind, name, names }: Subject): string {
  if (kind === 'sizes') return 'the number of keys';
  if (kind === 'setting') return `the setting ${quoted(name)}`;
  if (kind === 'definitions') return 'the search definitions';
  const where = `${quoted(name)} in database ${database}`;
  if (kind === 'index') return `the size of index ${where}`;
  return kind === 'document'
    ? `what index ${quoted(names[0])} has for key ${where}`
    : `key ${where}`;
}

function quoted(name: string): string {
  const escaped = name
    .slice(0, shownLengthMax)
    .replace(/[^ -~]|["\\]/g, (one) => `\\x${one.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return `"${escaped}"${name.length > shownLengthMax ? '...' : ''}`;
}
