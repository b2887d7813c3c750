/**
 * The messages that members exchange, and their encoding; see docs/formats/raft.md. A frame is a
 * 32-bit length, the message's position in `schemas`, and its fields in the order given there.
 *
 * For compatibility between releases, messages and fields are only ever appended. Unknown messages
 * and trailing fields are skipped. The kind of an appended field ends in `?`: if the sender does
 * not know the field, it reads as zero or empty.
 */

import { type Integrity, integrities } from '../core/membership.ts';
import { type CoreFields, coreSchemas, type Entry, type Messages } from '../core/protocol.ts';
import { type FieldReader, FieldWriter, Malformed } from '../storage/fields.ts';
import { checkPayload, decodeRecord } from '../storage/record.ts';

interface FieldTypes extends CoreFields {
  readonly text: string;
  /** In a received message, valid only while the message is being handled. */
  readonly bytes: Uint8Array;
  readonly 'number?': number;
  readonly 'text?': string;
}

const absent = { number: 0, text: '' };

const identity = {
  id: 'text',
  runId: 'text',
  group: 'text',
  address: 'text',
  listed: 'text',
  hasData: 'flag',
  databases: 'number',
  /** The format version, twice. No supported release reads it, but a field keeps its position. */
  version: 'number?',
  markedVersion: 'number?',
  /** `Sharding.kind`, or empty without `cluster-enabled`. */
  sharding: 'text?',
  /** See releases.ts. */
  release: 'text?',
} as const;

const schemas = {
  // The handshake (handshake.ts).
  challenge: { nonce: 'text', group: 'text' },
  hello: { nonce: 'text', proofs: 'text', ...identity },
  welcome: { proof: 'text', ...identity },
  refusal: { reason: 'text' },
  // Joining and liveness.
  join: { address: 'text' },
  /** `isOrdered`: an operator has named the receiver in RAFT ADD. */
  adopt: { group: 'text', sealedKey: 'text', keyGeneration: 'text', isOrdered: 'flag' },
  ping: {
    /** The sender has committed entries up to here on its disk. */
    ownIndex: 'number',
    /** The highest `ownIndex` that the sender has seen from the receiver. */
    yourIndex: 'number',
    lastIndex: 'number',
    offset: 'number',
    wallMs: 'number',
    mayLead: 'flag',
    integrity: 'integrity',
    address: 'text',
    // Unused, like the versions in `identity`.
    markedVersion: 'number',
    readyVersion: 'number',
    // See leadership/preference.ts, membership/zones.ts and snapshots/backpressure.ts.
    priority: 'number',
    zone: 'text',
    pressure: 'number',
    /** See membership/group-key.ts. */
    keyProof: 'text',
    /** The sender's `raft-sentinel-port`. */
    sentinelPort: 'number',
    /** `Sharding.announced`. */
    endpoints: 'text',
    /** The sender's monotonic clock; see latencies.ts. */
    sentMs: 'number',
    /** The latest `sentMs` from the receiver, plus the time since it arrived. */
    echoMs: 'number',
    syncMs: 'number',
    /** The sender's term if it leads or follows the receiver, and otherwise 0. */
    ledTerm: 'number',
  },
  ...coreSchemas,
  // Snapshots (snapshot-transfer.ts) and shared settings.
  installSnapshot: { term: 'number', description: 'bytes', position: 'number', bytes: 'bytes' },
  installSnapshotReply: { isStored: 'flag' },
  wantSnapshot: { index: 'number' },
  configure: { settings: 'bytes' },
  // Operators' orders (orders.ts).
  order: { kind: 'text', subject: 'text' },
  orderRefused: { kind: 'text', subject: 'text', reason: 'text' },
  // Forwarded clients (clients/).
  attach: { term: 'number', attachment: 'number' },
  attached: { attachment: 'number', index: 'number' },
  resumed: {},
  detached: {},
  open: { client: 'number', addresses: 'text', deadlineMs: 'number', changes: 'bytes' },
  request: { client: 'number', changes: 'bytes', bytes: 'bytes' },
  flow: { client: 'number', isPaused: 'flag' },
  close: { client: 'number' },
  reply: {
    client: 'number',
    turn: 'number',
    entryIndex: 'number',
    isOwnEntry: 'flag',
    consumedBytes: 'number',
    changes: 'bytes',
    bytes: 'bytes',
  },
  withheld: { client: 'number', entryIndex: 'number' },
  released: { turn: 'number', index: 'number' },
  /** `isAbrupt`: the client was killed or exceeded a limit, so its unsent output is dropped. */
  closed: { client: 'number', isAbrupt: 'flag' },
  // The beacon's signal (peers.ts).
  /** `term` is the one that the sender leads, or 0. */
  busy: { token: 'text', term: 'number' },
  // A follower's file for ACL LOAD (acl-files.ts).
  aclFile: { path: 'text', text: 'text', error: 'text' },
  // The comparison of the members (comparison/).
  compare: {
    term: 'number',
    round: 'number',
    index: 'number',
    window: 'number',
    subjects: 'bytes',
    /** The entry at which the latest pass began that found all members equal, or 0. */
    confirmedIndex: 'number',
  },
  /** `sums` is empty if the sender's data set is not at the round's index. */
  compareReply: {
    term: 'number',
    round: 'number',
    sums: 'bytes',
    source: 'text',
    /** The entry that the sender could not run, while it awaits the verdict. Otherwise 0. */
    refusedIndex: 'number',
  },
  diverged: { term: 'number', report: 'text' },
  compareAll: { request: 'number' },
  compareAllReply: { request: 'number', keys: 'number', problem: 'text' },
  // Hints for eviction (read-reports.ts).
  keysRead: { keys: 'bytes' },
  /** A forwarded client has closed its side. */
  finished: { client: 'number' },
} as const satisfies Record<string, Record<string, keyof FieldTypes>>;

type Schemas = typeof schemas;
type MessageType = keyof Schemas;

export type MessageOf<Type extends MessageType> = Messages<Schemas, FieldTypes>[Type];
export type Message = MessageOf<MessageType>;

/** What a server says about itself when it connects. */
export type Identity = Omit<MessageOf<'welcome'>, 'type' | 'proof'>;

export const lengthBytes = 4;

const types = Object.keys(schemas) as MessageType[];
const codes = new Map(types.map((type, code) => [type, code]));
const fields = types.map((type) =>
  Object.entries<keyof FieldTypes>(schemas[type]).map(
    ([name, kind]) => [name, kind.replace('?', ''), kind.endsWith('?')] as const,
  ),
);

export function writeMessage(writer: FieldWriter, message: Message): void {
  const code = codes.get(message.type) as number;
  const values: Readonly<Record<string, unknown>> = message;
  const start = writer.length;
  writer.count(0);
  writer.byte(code);
  for (const [name, kind] of fields[code]) {
    const value = values[name];
    if (kind === 'number') writer.number(value as number);
    else if (kind === 'bytes') writer.byteString(value as Uint8Array);
    else if (kind === 'flag') writer.byte(value === true ? 1 : 0);
    else if (kind === 'text') writer.text(value as string);
    else if (kind === 'integrity') writer.byte(integrities.indexOf(value as Integrity));
    else writeEntries(writer, value as readonly Entry[]);
  }
  writer.setCount(start, writer.length - start - lengthBytes);
}

export function frameOf(message: Message): Uint8Array {
  const writer = new FieldWriter();
  writeMessage(writer, message);
  return writer.bytes.slice(0, writer.length);
}

function writeEntries(writer: FieldWriter, entries: readonly Entry[]): void {
  const at = writer.length;
  writer.count(0);
  for (const { record } of entries) writer.raw(record, 0, record.length);
  writer.setCount(at, writer.length - at - lengthBytes);
}

/** Reads the frame after its length. Returns undefined for a message of a later release. */
export function readMessage(reader: FieldReader): Message | undefined {
  const code = reader.byte();
  if (code >= types.length) return undefined;
  const values: Record<string, unknown> = { type: types[code] };
  for (const [name, kind, isOptional] of fields[code]) {
    if (isOptional && reader.isDone) values[name] = absent[kind as keyof typeof absent];
    else if (kind === 'number') values[name] = reader.number();
    else if (kind === 'bytes') values[name] = reader.byteString();
    else if (kind === 'flag') values[name] = reader.byte() === 1;
    else if (kind === 'text') values[name] = reader.text();
    else if (kind === 'integrity') values[name] = integrities[reader.byte()] ?? 'damaged';
    else values[name] = readEntries(reader, values.prevLogIndex as number);
  }
  return values as Message;
}

const noEntries: readonly Entry[] = [];

function readEntries(reader: FieldReader, prevLogIndex: number): readonly Entry[] {
  const received = reader.byteString();
  if (received.length === 0) return noEntries;
  // The log keeps the records. `slice` would not copy them if the network passed a Node.js Buffer.
  const bytes = new Uint8Array(received);
  const entries: Entry[] = [];
  for (let at = 0; at < bytes.length;) {
    const entry = decodeRecord(bytes, at);
    if (entry === undefined || entry.kind === 'checkpoint') throw new Malformed('wrong checksum');
    if (entry.index !== prevLogIndex + entries.length + 1) throw new Malformed('wrong index');
    checkPayload(entry);
    entries.push(entry);
    at += entry.record.length;
  }
  return entries;
}
