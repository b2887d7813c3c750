/**
 * A `Replica` object holds the primary's state for one replica. The object also supplies the RDB
 * payload and the replication stream to the replica's connection, which sends them after any
 * pending command replies.
 *
 *   waiting ──▶ transfer: RDB payload ──▶ sent ──▶ online: the stream, from the backlog
 *      └─── partial resync ────────────────────────────▲
 *
 * (1) From the `transfer` state on, the backlog keeps all data after `offset`, as well as the data
 *     that the connection is still sending. A replica has no copy of the stream in an output buffer
 *     of its own, however slow it is. During a full sync, the older part may be on disk (spill.ts).
 * (2) In the `sent` state, a diskless payload is complete but the stream waits for the replica's
 *     ACK, because the replica recognizes the EOF mark only if nothing follows it.
 * (3) A replica with a sync buffer gets its payload in frames (sync-frames.ts), so (2) is optional.
 *     Once its stream has reached a quarter of the output buffer limit, it is *sent ahead*.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Connection } from '../../../common/platform/network.ts';
import type { Stats } from '../../../database/engine/stats/stats.ts';
import { type Backlog, copyFrom } from '../backlog.ts';
import type { History } from '../history.ts';
import type { HostConnection } from '../host.ts';
import type { SyncFailure } from '../journal.ts';
import { type FrameKind, frameHeader, frameKinds } from '../sync-frames.ts';
import type { Preferences } from './preferences.ts';
import type { Spill } from './spill.ts';

const copyBytesMin = 16 * 1024;
const catchUpBufferBytes = 256 * 1024;
/** A read of the spill takes a turn, and must outpace the writes of that turn. */
const spillReadBytes = 4 * 1024 * 1024;

export type ReplicaState = 'waiting' | 'transfer' | 'sent' | 'online';

/** An RDB payload being sent to one replica. */
export interface Payload {
  /** Returns the next piece, `undefined` if none is ready yet, or `'end'` after the last. */
  next(): PayloadPiece | undefined | 'end';
  /** True if the payload ends with an EOF mark, so that the stream must wait for an ACK. */
  readonly isMarked: boolean;
  /** False while the RDB file is still being written. */
  readonly isReady: boolean;
  /** Called if the replica disconnects before the end. */
  close?(): void;
}

export interface PayloadPiece {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

export interface ReplicaOptions {
  readonly connection: HostConnection;
  readonly preferences: Preferences;
  readonly history: History;
  readonly spill: Spill;
  readonly stats: Stats;
  /**
   * True if the replica used SYNC instead of PSYNC. Such a replica never sends acknowledgements.
   */
  readonly isOld: boolean;
  readonly nowMs: number;
  /** Called when the whole payload has been sent. */
  readonly payloadSent: (replica: Replica) => void;
}

export class Replica {
  readonly connection: HostConnection;
  readonly preferences: Preferences;
  readonly isOld: boolean;
  readonly askedMs: number;
  state: ReplicaState = 'waiting';
  /** True once the replica has confirmed that it has our data set. */
  isLoaded = false;
  /** The offset up to which the stream has been sent. */
  offset = 0;
  /**
   * The offsets that the replica has acknowledged. `ackOffset` is how far it has applied the
   * stream. `syncedOffset` is how far it has fsynced its AOF, or -1 if it has not reported that.
   */
  ackOffset = 0;
  syncedOffset = -1;
  /** After this offset, the replica may have skipped a write that it acknowledges. */
  trustedOffset = Number.POSITIVE_INFINITY;
  /** When the replica was last heard from. */
  ackMs: number;
  /** The session's `bytesRead` at the previous check. */
  receivedBytes = 0;
  payload: Payload | undefined;
  /** When the connection last accepted part of the payload. */
  progressMs: number;
  /** True if the payload was last held back because it includes uncommitted writes. */
  awaitsCommit = false;
  /** Why this server ended the replica's full sync, if it did. */
  failure: SyncFailure | undefined;
  /** True from the snapshot until the replica has loaded it and has been sent the whole stream. */
  #isSyncing = false;
  #snapshotOffset = 0;
  /** How much of the stream may be sent in frames. If 0, the payload has no frames either. */
  #framedBytesMax = 0;
  /** The piece of the payload that waits behind the stream. */
  #piece: PayloadPiece | undefined;
  #catchUpBuffer: Uint8Array | undefined;
  /** The stream at `offset`, from the spill. */
  #fromSpill: Uint8Array | 'reading' | undefined;
  /** The start offset of the range of stream data that the connection is still sending. */
  #takenOffset = Number.POSITIVE_INFINITY;
  readonly #remoteHost: string;
  readonly #history: History;
  readonly #spill: Spill;
  readonly #stats: Stats;
  readonly #payloadSent: (replica: Replica) => void;

  constructor(options: ReplicaOptions) {
    this.connection = options.connection;
    const { remoteAddress } = options.connection;
    const hostEnd = remoteAddress.lastIndexOf(':');
    this.#remoteHost = remoteAddress.slice(0, hostEnd).replace(/[[\]]/g, '');
    this.preferences = options.preferences;
    this.isOld = options.isOld;
    this.askedMs = options.nowMs;
    this.ackMs = options.nowMs;
    this.progressMs = options.nowMs;
    this.#history = options.history;
    this.#spill = options.spill;
    this.#stats = options.stats;
    this.#payloadSent = options.payloadSent;
  }

  /** The announced address, or else the connection's remote address. */
  get host(): string {
    const { address } = this.preferences;
    return address === '' ? this.#remoteHost : address;
  }

  /** The announced listening port, or 0 if there is none. */
  get port(): number {
    return this.preferences.port;
  }

  /** Returns true if this object and `other` are connections from the same replica server. */
  isSame(other: Replica): boolean {
    return this.port !== 0 && this.port === other.port && this.host === other.host;
  }

  /** The name used in the log. */
  get name(): string {
    const { host, port } = this;
    if (port !== 0) return `${host}:${port}`;
    return `client id #${this.connection.session.id} (${this.connection.remoteAddress})`;
  }

  /** The state as INFO reports it. Only `online` counts for `min-replicas-to-write`. */
  get reportedState(): string {
    if (this.state === 'waiting') return 'wait_bgsave';
    if (this.state !== 'transfer') return this.isLoaded ? 'online' : 'send_bulk';
    const isFile = this.payload?.isMarked === false && this.payload.isReady;
    return isFile ? 'send_bulk' : 'wait_bgsave';
  }

  get isOnline(): boolean {
    return this.state === 'sent' || this.state === 'online';
  }

  /**
   * False for a tool that only reads the stream, such as `starling-backup run`. It can never
   * replace this server, so it does not count for WAIT, `repl-sync-replicas` or
   * `min-replicas-to-write`.
   */
  get isServer(): boolean {
    return !this.isOld && !(this.preferences.makesBackups && this.port === 0);
  }

  /** True if the backlog must keep the data after `offset` for this replica. */
  get holdsBacklog(): boolean {
    return this.state !== 'waiting' && !this.preferences.wantsDataOnly;
  }

  /** The oldest backlog offset that this replica still needs. */
  get neededFrom(): number {
    return this.holdsBacklog
      ? Math.min(this.#memoryOffset, this.#takenOffset)
      : Number.POSITIVE_INFINITY;
  }

  /** The unsent bytes in memory, which count towards the output buffer limit. */
  get pendingBytes(): number {
    return this.holdsBacklog ? Math.max(0, this.#history.offset - this.#memoryOffset) : 0;
  }

  /** The offset of the first unsent byte that is not on disk. */
  get #memoryOffset(): number {
    const { files } = this.#spill;
    return this.#isSyncing && files.has(this.offset) ? files.end : this.offset;
  }

  /** See (3). */
  get sendsAhead(): boolean {
    if (this.#framedBytesMax === 0) return false;
    return this.#history.offset - this.#snapshotOffset > this.#spill.keptBytes / 2;
  }

  /** Starts a full sync from the snapshot at `offset`. */
  beginSync(offset: number): void {
    this.offset = offset;
    this.state = 'transfer';
    this.#isSyncing = this.holdsBacklog;
    if (!this.#isSyncing) return;
    this.#snapshotOffset = offset;
    this.#framedBytesMax = this.preferences.syncBufferBytes;
    this.#spill.add(this);
  }

  /** Disconnects the replica. `cause` is recorded if that ends a full sync. */
  abort(cause?: SyncFailure): void {
    if (this.#isSyncing) this.failure = cause;
    this.#spill.remove(this);
    this.connection.close('now');
  }

  overflowed(): void {
    if (this.#isSyncing) this.failure = this.#spill.isWaiting ? 'spillFailed' : 'outputLimit';
  }

  send(link: Connection): boolean {
    if (this.state === 'transfer' && !this.#sendPayload(link)) return false;
    const streams = this.state === 'online' || (this.state === 'sent' && this.sendsAhead);
    return !streams || this.#sendStream(link);
  }

  #sendPayload(link: Connection): boolean {
    const { payload } = this;
    this.awaitsCommit = this.offset > this.#history.committedOffset;
    if (payload === undefined || this.awaitsCommit) return true;
    for (;;) {
      // The next piece is taken first, because no frame may follow the last one.
      const piece = this.#piece ?? payload.next();
      if (piece === 'end') {
        this.payload = undefined;
        this.state = payload.isMarked ? 'sent' : 'online';
        this.#payloadSent(this);
        return true;
      }
      this.#piece = piece;
      const aheadEnd = this.#snapshotOffset + this.#framedBytesMax;
      if (this.sendsAhead && !this.#sendCopies(link, aheadEnd)) return false;
      if (piece === undefined || this.connection.session.isClosing) return true;
      this.#piece = undefined;
      const bytes = piece.bytes.subarray(piece.start, piece.end);
      if (!this.#writePart(link, frameKinds.payload, bytes)) return false;
    }
  }

  #sendStream(link: Connection): boolean {
    const { backlog, committedOffset } = this.#history;
    assert(this.payload === undefined, 'replica: the stream follows the whole payload');
    if (this.#isSyncing && backlog !== undefined) return this.#catchUp(link, backlog);
    while (backlog !== undefined && this.offset < Math.min(backlog.end, committedOffset)) {
      const { bytes, length, start } = backlog.blockAt(this.offset);
      const from = this.offset - start;
      this.#takenOffset = this.offset;
      this.offset = Math.min(start + length, committedOffset);
      if (!this.#write(link, bytes, from, this.offset - start)) return false;
    }
    this.#takenOffset = Number.POSITIVE_INFINITY;
    return true;
  }

  /** Sends the stream that accumulated during the full sync. */
  #catchUp(link: Connection, backlog: Backlog): boolean {
    if (!this.#sendCopies(link, backlog.end)) return false;
    if (this.isLoaded && this.offset >= backlog.start) {
      this.#isSyncing = false;
      this.#catchUpBuffer = undefined;
      this.#spill.remove(this);
    }
    return true;
  }

  /**
   * Sends the stream before offset `endMax`, as far as it is at hand. It sends copies, because a
   * block that waits in a stalled connection would keep all later blocks in memory.
   */
  #sendCopies(link: Connection, endMax: number): boolean {
    const { backlog, committedOffset, offset } = this.#history;
    const end = Math.min(endMax, offset, committedOffset);
    while (backlog !== undefined && this.offset < end && this.#fromSpill !== 'reading') {
      const bytes = this.#fromSpill ?? this.#copy(backlog, end - this.offset);
      if (bytes === undefined) break;
      this.#fromSpill = undefined;
      this.offset += bytes.length;
      if (!this.#writePart(link, frameKinds.stream, bytes)) return false;
    }
    return true;
  }

  /** Returns the stream at `offset`, or starts to read it from the spill. */
  #copy(backlog: Backlog, bytesMax: number): Uint8Array | undefined {
    const isInMemory = this.offset >= backlog.start;
    const size = isInMemory ? catchUpBufferBytes : spillReadBytes;
    if (this.#catchUpBuffer === undefined || this.#catchUpBuffer.length < size)
      this.#catchUpBuffer = new Uint8Array(size);
    // What the connection has not sent yet counts toward the output buffer limit.
    const length = Math.min(size, bytesMax, Math.max(copyBytesMin, this.#spill.keptBytes / 2));
    const target = this.#catchUpBuffer.subarray(0, Math.floor(length));
    if (isInMemory) return copyFrom(backlog, this.offset, target);
    this.#fromSpill = 'reading';
    this.#spill.read(this, target, (count) => {
      this.#fromSpill = target.subarray(0, count);
      this.connection.wake();
    });
    return undefined;
  }

  #writePart(link: Connection, kind: FrameKind, bytes: Uint8Array): boolean {
    const isFramed = this.state === 'transfer' && this.#framedBytesMax > 0;
    const header = isFramed ? frameHeader(kind, bytes.length) : undefined;
    const isHeaderSent = header === undefined || this.#write(link, header, 0, header.length);
    return this.#write(link, bytes, 0, bytes.length) && isHeaderSent;
  }

  #write(link: Connection, bytes: Uint8Array, start: number, end: number): boolean {
    this.#stats.replicationBytesOut += end - start;
    this.connection.session.bytesWritten += end - start;
    return link.write(bytes, start, end);
  }
}
