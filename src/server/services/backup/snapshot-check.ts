/**
 * Verifies a snapshot as it is copied, without parsing its keys. It checks the RDB signature, the
 * end marker and the checksum. It also checks that the snapshot still has the file name under which
 * it was written.
 */
import { joinBytes, latin1 } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import type { Failure } from '../../../common/platform/failure.ts';
import { readHeader } from '../../../database/persistence/rdb/header.ts';
import { headerBytes, opcodes } from '../../../database/persistence/rdb/types.ts';
import { damagedFile, misplacedFile } from './file-faults.ts';
import type { BackupFile, SnapshotFile } from './names.ts';

const checksumBytes = 8;
const tailBytes = 1 + checksumBytes;
/** The aux fields that are checked here are at the start of the file, within this many bytes. */
const headBytesMax = 256;
/**
 * The start of the `ctime` aux field as it is encoded: the length of the name, the name, and the
 * byte that gives the value's encoding.
 */
const creationField = '\x05ctime\xc2';
const skewMs = 5000;
const idField = 'backup-id';

/**
 * Returns the aux field that ties a snapshot to its file name. It must be the first aux field in
 * the file. The value is short and not a number, so that it is stored as plain text.
 */
export function snapshotIdField({ atMs }: Pick<SnapshotFile, 'atMs'>): [string, string] {
  return [idField, `t${atMs}`];
}

export class SnapshotCheck {
  readonly #file: SnapshotFile;
  readonly #others: readonly BackupFile[];
  readonly #crc = new Crc64();
  /** The last bytes so far, which may turn out to be the end marker and the checksum. */
  #tail: Uint8Array = new Uint8Array(0);
  #isFirst = true;

  /** `others` are the other files in the snapshot's directory. */
  constructor(file: SnapshotFile, others: readonly BackupFile[]) {
    this.#file = file;
    this.#others = others;
  }

  /** Adds the next piece. Only the last piece may be shorter than `headBytesMax`. */
  add(piece: Uint8Array, isLast: boolean): Failure | undefined {
    const fault = this.#isFirst ? this.#checkHead(piece) : undefined;
    if (fault !== undefined) return fault;
    this.#isFirst = false;
    let bytes = piece;
    if (piece.length < tailBytes) bytes = joinBytes([this.#tail, piece]);
    else this.#crc.update(this.#tail, 0, this.#tail.length);
    this.#crc.update(bytes, 0, bytes.length - tailBytes);
    this.#tail = Uint8Array.from(bytes.subarray(bytes.length - tailBytes));
    return isLast ? this.#checkTail() : undefined;
  }

  #checkHead(piece: Uint8Array): Failure | undefined {
    const { atMs, name } = this.#file;
    const head = latin1(piece, 0, Math.min(piece.length, headBytesMax));
    const isRdb = typeof readHeader(head.slice(0, headerBytes)) !== 'string';
    if (!isRdb || head.length < headerBytes + tailBytes) return damagedFile(name);
    const idAt = headerBytes + 2 + idField.length;
    if (head.startsWith(idField, headerBytes + 2)) {
      const [, id] = snapshotIdField(this.#file);
      return head.startsWith(id, idAt + 1) ? undefined : misplacedFile(name);
    }
    // Snapshots of earlier releases have no ID, so check their creation time instead. The creation
    // time is never later than the time in the file name. It is much earlier only if a replica took
    // the snapshot and its primary's clock was ahead.
    const at = head.indexOf(creationField) + creationField.length;
    if (at < creationField.length || at + 4 > head.length) return undefined;
    const createdSecond = new DataView(piece.buffer, piece.byteOffset).getInt32(at, true);
    const isOfAnother = (other: BackupFile): boolean =>
      other.is === 'snapshot' &&
      other.atMs < atMs - skewMs &&
      Math.floor(other.atMs / 1000) === createdSecond;
    const isMisplaced = createdSecond * 1000 > atMs || this.#others.some(isOfAnother);
    return isMisplaced ? misplacedFile(name) : undefined;
  }

  #checkTail(): Failure | undefined {
    const tail = this.#tail;
    this.#crc.update(tail, 0, 1);
    // With `rdbchecksum no`, the checksum is written as zeros.
    const isUnchecked = tail.subarray(1).every((byte) => byte === 0);
    const isWhole = tail[0] === opcodes.end && (isUnchecked || this.#crc.matches(tail, 1));
    return isWhole ? undefined : damagedFile(this.#file.name);
  }
}
