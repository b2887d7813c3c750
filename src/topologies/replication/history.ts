/**
 * The replication history of a data set: which replication stream produced it, and up to which
 * offset.
 *
 *   id        the replication ID; only one server ever appends to the stream with this ID
 *   offset    the number of stream bytes that the data set includes
 *   secondId  the previous replication ID, valid up to secondOffset
 *
 *     ── aaaa ──────────────┐ promotion at 1000: secondId aaaa, secondOffset 1001
 *                           └── bbbb ──────▶
 *
 * (1) A server takes a new ID before it appends to a stream that another server wrote.
 * (2) Without a backlog the offset does not advance, and no partial resync is possible.
 * (3) A replica's PSYNC gives the first byte that the replica needs, counted from 1: `offset + 1`.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { assert } from '../../common/base/assert.ts';
import { Backlog } from './backlog.ts';
import type { LastWrite } from './position/data-position.ts';

export const idLength = 40;
export const noId = '0'.repeat(idLength);

/** The answer to PSYNC: `continue`, or the reason for a full sync. */
export type Continuation =
  | 'continue'
  | 'askedForAll'
  | 'unknownId'
  | 'behindSecondId'
  | 'noBacklog'
  | 'behindBacklog'
  | 'beyondBacklog';

export class History {
  id: string;
  secondId = noId;
  /** The first offset (1-based) for which `secondId` is not valid, or -1 if there is none. */
  secondOffset = -1;
  backlog: Backlog | undefined;
  /** The backlog keeps all bytes from this offset on. Raft mode sets it. */
  retainedFrom = Number.POSITIVE_INFINITY;
  /** Replicas are sent no data past this offset. Raft mode sets it. */
  committedOffset = Number.POSITIVE_INFINITY;
  #offset = 0;
  #writeOffset = 0;
  #isWriteExact = true;

  constructor(id: string) {
    this.id = id;
  }

  get offset(): number {
    return this.backlog?.end ?? this.#offset;
  }

  get lastWrite(): LastWrite {
    return { offset: this.#writeOffset, isExact: this.#isWriteExact };
  }

  /** Records that a write ends at the current offset. */
  wrote(): void {
    this.#writeOffset = this.offset;
    this.#isWriteExact = true;
  }

  /** Sets the last write of a data set that was just loaded, from its record if it has one. */
  recallLastWrite(recorded: LastWrite | undefined): void {
    const isValid = recorded !== undefined && recorded.offset <= this.offset;
    this.#writeOffset = isValid ? recorded.offset : this.offset;
    this.#isWriteExact = isValid && recorded.isExact;
  }

  /** Starts a new stream with no previous ID. */
  begin(id: string, backlogBytes: number): void {
    this.id = id;
    this.#forgetSecond();
    this.openBacklog(backlogBytes);
  }

  /** Creates the backlog at the current offset if there is none. */
  openBacklog(backlogBytes: number): void {
    this.backlog ??= new Backlog(this.#offset, backlogBytes);
  }

  /**
   * Drops the backlog and switches to a new ID. Without a backlog, writes change the data but not
   * the offset (2), so the old ID and offset would no longer identify the data.
   */
  end(id: string): void {
    this.closeBacklog();
    this.id = id;
    this.#forgetSecond();
  }

  closeBacklog(): void {
    this.#offset = this.offset;
    this.backlog = undefined;
  }

  /** Continues the stream under a new ID, after our promotion or an ID change on our primary. */
  continueWithNewId(id: string): void {
    this.secondId = this.id;
    this.secondOffset = this.offset + 1;
    this.id = id;
  }

  /** Replaces the ID without keeping the old one, which prevents partial resyncs. */
  rename(id: string): void {
    this.id = id;
    this.#forgetSecond();
  }

  /** Adopts another server's ID and offset together with its data set. */
  adopt(id: string, offset: number, backlogBytes: number): void {
    this.id = id;
    this.#forgetSecond();
    this.backlog = undefined;
    this.#offset = offset;
    this.openBacklog(backlogBytes);
  }

  /**
   * Restores the position after a restart as a primary. The backlog starts empty, so a former
   * replica can resync partially only if it is at exactly this offset.
   */
  resume(id: string, offset: number, backlogBytes: number): void {
    this.#offset = offset;
    this.secondId = id;
    this.secondOffset = offset + 1;
    this.openBacklog(backlogBytes);
  }

  /** Fills the empty backlog with the bytes that precede the current offset. */
  recall(bytes: Uint8Array): void {
    const { backlog, offset } = this;
    assert(backlog?.start === offset, 'history: the backlog is still empty');
    this.backlog = new Backlog(offset - bytes.length, backlog.bytesWanted);
    this.backlog.append(bytes, 0, bytes.length);
  }

  /** Decides whether a replica with `wanted - 1` bytes of stream `id` can resync partially. */
  continuation(id: string, wanted: number): Continuation {
    if (!isSameId(id, this.id)) {
      if (id.startsWith('?')) return 'askedForAll';
      if (!isSameId(id, this.secondId)) return 'unknownId';
      if (wanted > this.secondOffset) return 'behindSecondId';
    }
    const { backlog } = this;
    if (backlog === undefined) return 'noBacklog';
    if (wanted - 1 < backlog.start) return 'behindBacklog';
    return wanted - 1 > backlog.end ? 'beyondBacklog' : 'continue';
  }

  #forgetSecond(): void {
    this.secondId = noId;
    this.secondOffset = -1;
  }
}

/** Compares replication IDs, ignoring case. */
export function isSameId(id: string, other: string): boolean {
  return asciiLower(id) === asciiLower(other);
}
