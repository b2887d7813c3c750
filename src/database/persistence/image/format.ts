/**
 * The file of a restart image (docs/internals/restart-image.md). Only the build that wrote a file
 * reads it, so the format can change freely.
 *
 *   signature | length of the label | label | its CRC | state | pieces of the arena | RDB | CRCs
 *
 * The RDB part has no keys. It holds the rest of the data set as an RDB file does: the replication
 * position, the function libraries and the auxiliary state.
 *
 * (1) The CRCs of the parts start from the label's CRC. Neither zeros nor a part of another image
 *     can therefore pass for a part of this one, and the file needs no fsync.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import { readUtf8, utf8Bytes } from '../../../common/base/native-text.ts';
import type { File } from '../../../common/platform/disk.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { ArenaState } from '../../../storage/memory/arena.ts';
import type { SavedState, StateOf } from '../../../storage/memory/saved-state.ts';
import type { LogMark } from '../aof/log-mark.ts';

/** A Raft member's data as of an entry of its log, with what a snapshot of it would record. */
export interface RaftMark {
  readonly group: string;
  readonly index: number;
  readonly term: number;
  readonly offset: number;
  readonly database: number;
  readonly settings: readonly (readonly [name: string, value: string])[];
}

/**
 * The data that an image stands for. `base` identifies the RDB file, the AOF's base file or the
 * Raft snapshot.
 */
export type Anchor =
  | { readonly kind: 'rdb'; readonly base: string }
  | { readonly kind: 'aof'; readonly base: string; readonly mark: LogMark }
  | { readonly kind: 'raft'; readonly base: string; readonly mark: RaftMark };

/** What is checked before the rest of the file is read. */
export interface ImageLabel {
  readonly build: string;
  /** The settings that shape the data. */
  readonly settings: string;
  readonly anchor: Anchor;
  readonly stateBytes: number;
  /** The size of the derived state, as its types estimated it. */
  readonly derivedBytes: number;
}

export type ImageState = {
  readonly arena: ArenaState;
  readonly keyspace: StateOf<Keyspace>;
  /** By type name: what the types have derived from the keys, such as search indexes. */
  readonly derived: { readonly [type: string]: SavedState };
};

const signature = 'STARLING-IMAGE\r\n';
const labelAt = signature.length + 4;
const labelBytesMax = 64 * 1024 * 1024;
export const crcBytes = 8;
/** The limit of the state and of the RDB part, each of which is read into one buffer. */
export const partBytesMax = 1024 * 1024 * 1024;

/** Returns the start of the file, which ends with the label's CRC. */
export function encodeHead(label: ImageLabel): Uint8Array {
  const text = utf8Bytes(JSON.stringify(label));
  const head = new Uint8Array(labelAt + text.length + crcBytes);
  head.set(latin1Bytes(signature));
  new DataView(head.buffer).setUint32(signature.length, text.length, true);
  head.set(text, labelAt);
  const crc = new Crc64();
  crc.update(head, 0, head.length - crcBytes);
  crc.write(head, head.length - crcBytes);
  return head;
}

/** Returns undefined if the file does not start with an intact label. */
export function readHead(file: File): { head: Uint8Array; label: ImageLabel } | undefined {
  const read = (length: number): Uint8Array | undefined => {
    const bytes = new Uint8Array(length);
    return file.readAtNow(0, bytes, 0, length) === length ? bytes : undefined;
  };
  const start = read(labelAt);
  if (start === undefined || latin1(start, 0, signature.length) !== signature) return undefined;
  const length = new DataView(start.buffer).getUint32(signature.length, true);
  const head = length > labelBytesMax ? undefined : read(labelAt + length + crcBytes);
  if (head === undefined) return undefined;
  const crc = new Crc64();
  crc.update(head, 0, labelAt + length);
  if (!crc.matches(head, labelAt + length)) return undefined;
  return { head, label: JSON.parse(readUtf8(head, labelAt, head.length - crcBytes)) };
}

/** Returns the CRC with which each part starts; see (1). */
export function partCrc(head: Uint8Array): Crc64 {
  const crc = new Crc64();
  crc.update(head, head.length - crcBytes, head.length);
  return crc;
}
