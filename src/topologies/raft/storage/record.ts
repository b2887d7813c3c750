/**
 * The records of the log; see docs/formats/raft.md. An entry is encoded once, by the leader. The
 * same bytes are sent to the members and stored by them, so one checksum covers the whole way.
 *
 *   OFFSET  SIZE  FIELD
 *        0     3  "RFT"
 *        3     1  kind
 *        4     4  length of the payload
 *        8     8  index
 *       16     8  term
 *       24     8  replication offset
 *       32     n  payload
 *     32+n     8  CRC-64 of all bytes before it
 */
import { Crc64 } from '../../../common/base/crc64.ts';
import type { Member, Membership } from '../core/membership.ts';
import type { Entry, EntryKind } from '../core/protocol.ts';
import { FieldReader, FieldWriter } from './fields.ts';

export const headerBytes = 32;
const checksumBytes = 8;
/** The size of a record without a payload. */
export const recordBytesMin = headerBytes + checksumBytes;
export const payloadBytesMax = 1536 * 1024 * 1024;

const magic = Uint8Array.of(0x52, 0x46, 0x54);
/** A `checkpoint` is local to one member's files. It is not an entry. */
const kinds = ['checkpoint', 'empty', 'membership', 'data'] as const;

/** Precedes each write to a file. All entries up to `syncedIndex` had been fsynced by then. */
export interface Checkpoint {
  readonly kind: 'checkpoint';
  readonly syncedIndex: number;
  readonly commitIndex: number;
  readonly record: Uint8Array;
}

/**
 * A change of a shared setting. An undefined value removes the setting. From version 2 on, an entry
 * may also say at which replication offset the change was made, and by whom.
 */
export type SettingChange = readonly [
  name: string,
  value: string | undefined,
  offset?: number,
  origin?: string,
];

/** The payload of a `data` entry. */
export interface Changes {
  /** Whole commands and transactions of the replication stream. */
  readonly stream: Uint8Array;
  /** The IDs of the forwarded clients whose commands made these changes. */
  readonly writers: readonly number[];
  readonly settings: readonly SettingChange[];
}

type Position = Pick<Entry, 'index' | 'offset' | 'term'>;

const writer = new FieldWriter();
const checksum = new Crc64();

function encode(kind: (typeof kinds)[number], at: Position, payload: () => void): Uint8Array {
  writer.raw(magic, 0, magic.length);
  writer.byte(kinds.indexOf(kind));
  writer.count(0);
  writer.number(at.index);
  writer.number(at.term);
  writer.number(at.offset);
  payload();
  const end = writer.length;
  writer.setCount(4, end - headerBytes);
  writer.number(0);
  checksum.reset();
  checksum.update(writer.bytes, 0, end);
  checksum.write(writer.bytes, end);
  const record = writer.bytes.slice(0, writer.length);
  writer.clear();
  return record;
}

function entryOf(kind: Exclude<EntryKind, 'unknown'>, at: Position, payload: () => void): Entry {
  const record = encode(kind, at, payload);
  return { index: at.index, term: at.term, kind, offset: at.offset, record };
}

export function checkpointRecord(syncedIndex: number, commitIndex: number): Uint8Array {
  return encode('checkpoint', { index: syncedIndex, term: commitIndex, offset: 0 }, () => {});
}

export function controlEntry(at: Position, membership: Membership | undefined): Entry {
  if (membership === undefined) return entryOf('empty', at, () => {});
  return entryOf('membership', at, () => writeMembership(writer, membership));
}

/** `stream` holds consecutive pieces of the replication stream. */
export function dataEntry(
  at: Position,
  stream: readonly Uint8Array[],
  { settings, writers }: Omit<Changes, 'stream'>,
): Entry {
  return entryOf('data', at, () => {
    writer.count(stream.reduce((sum, { length }) => sum + length, 0));
    for (const piece of stream) writer.raw(piece, 0, piece.length);
    writer.count(writers.length);
    for (const id of writers) writer.number(id);
    writeSettings(writer, settings);
    if (settings.every(([, , offset]) => offset === undefined)) return;
    for (const [, , offset = at.offset, origin = ''] of settings) {
      writer.number(offset);
      writer.text(origin);
    }
  });
}

/** Returns the size of the record at `at`, whose header is complete, or 0 if there is none. */
export function recordBytesAt(bytes: Uint8Array, at: number): number {
  if (magic.some((byte, i) => bytes[at + i] !== byte)) return 0;
  const length =
    bytes[at + 4] + bytes[at + 5] * 2 ** 8 + bytes[at + 6] * 2 ** 16 + bytes[at + 7] * 2 ** 24;
  return length > payloadBytesMax ? 0 : recordBytesMin + length;
}

/** Returns undefined unless a whole, intact record begins at `at`. The result refers to `bytes`. */
export function decodeRecord(bytes: Uint8Array, at: number): Entry | Checkpoint | undefined {
  const size = at + headerBytes <= bytes.length ? recordBytesAt(bytes, at) : 0;
  if (size === 0 || at + size > bytes.length) return undefined;
  checksum.reset();
  checksum.update(bytes, at, at + size - checksumBytes);
  if (!checksum.matches(bytes, at + size - checksumBytes)) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, headerBytes);
  const index = view.getFloat64(8, true);
  const term = view.getFloat64(16, true);
  const offset = view.getFloat64(24, true);
  const kind = kinds.at(bytes[at + 3]) ?? 'unknown';
  const record = bytes.subarray(at, at + size);
  if (kind === 'checkpoint') return { kind, syncedIndex: index, commitIndex: term, record };
  return { index, term, kind, offset, record };
}

function payloadOf({ record }: Entry): FieldReader {
  return new FieldReader(record, headerBytes, record.length - checksumBytes);
}

export function changesOf(entry: Entry): Changes {
  const reader = payloadOf(entry);
  const stream = reader.byteString();
  const writers: number[] = [];
  for (let count = reader.count(); count > 0; count--) writers.push(reader.number());
  const settings = readSettings(reader);
  if (reader.isDone) return { stream, writers, settings };
  const placed = ([name, value]: SettingChange): SettingChange => {
    return [name, value, reader.number(), reader.text()];
  };
  return { stream, writers, settings: settings.map(placed) };
}

/** Throws `Malformed` unless the entry's payload can be read. */
export function checkPayload(entry: Entry): void {
  if (entry.kind === 'data') changesOf(entry);
  else if (entry.kind === 'membership') membershipOf(entry);
}

export function membershipOf(entry: Entry): Membership {
  return readMembership(payloadOf(entry));
}

export function writeSettings(to: FieldWriter, settings: readonly SettingChange[]): void {
  to.count(settings.length);
  for (const [name, value] of settings) {
    to.text(name);
    to.byte(value === undefined ? 0 : 1);
    if (value !== undefined) to.text(value);
  }
}

export function readSettings(reader: FieldReader): SettingChange[] {
  const settings: SettingChange[] = [];
  for (let count = reader.count(); count > 0; count--) {
    settings.push([reader.text(), reader.byte() === 0 ? undefined : reader.text()]);
  }
  return settings;
}

export function writeMembership(to: FieldWriter, { awaited, members, removed }: Membership): void {
  to.count(members.length);
  for (const { address, id, isVoter } of members) {
    to.text(id);
    to.text(address);
    to.byte(isVoter ? 1 : 0);
  }
  for (const texts of [awaited, removed]) {
    to.count(texts.length);
    for (const text of texts) to.text(text);
  }
}

export function readMembership(reader: FieldReader): Membership {
  const count = reader.count();
  const members: Member[] = [];
  while (members.length < count) {
    members.push({ id: reader.text(), address: reader.text(), isVoter: reader.byte() === 1 });
  }
  const texts = (): string[] => {
    const list: string[] = [];
    for (let left = reader.count(); left > 0; left--) list.push(reader.text());
    return list;
  };
  return { members, awaited: texts(), removed: texts() };
}
