/**
 * The primary's side of a full sync. A background job serializes one snapshot, which is shared by
 * all replicas that were waiting for it.
 *
 *   disk      the job writes a file, which is then sent to each replica  $1234\r\n…
 *   sockets   the job produces pieces of RDB data, sent to all replicas  $EOF:<mark>\r\n…<mark>
 *
 * (1) `offset` is the replication offset at which the snapshot was taken. The first command in the
 *     replication stream after that offset is SELECT.
 * (2) A diskless job (`sockets` above) waits when the slowest replica is a fixed number of pieces
 *     behind.
 * (3) A diskless job is cancelled when its last replica disconnects.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { File } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { noChecksumField } from '../../../database/persistence/rdb/types.ts';
import { rootsOf, type SnapshotOutcome } from '../../../database/persistence/snapshot-jobs.ts';
import { pieceMemory, pieceOf, streamJob } from '../../../database/persistence/stream-job.ts';
import type { ReplicationHost } from '../host.ts';
import { isSamePayloadKind, type PayloadKind } from './preferences.ts';
import type { Payload, PayloadPiece, Replica } from './replica.ts';
import { type PieceReader, SharedPieces } from './shared-pieces.ts';

export interface FullSync {
  readonly offset: number;
  /** Returns true if a new replica that needs this kind of payload can still join. */
  isFor(copy: PayloadKind): boolean;
  add(replica: Replica): void;
  remove(replica: Replica): void;
}

export interface SyncOwner {
  /** Called when the snapshot has ended. `isWhole` is true if it succeeded. */
  made(sync: FullSync, isWhole: boolean): void;
}

const filePieceBytes = 64 * 1024;

/** Sends a finished RDB file to one replica. */
class FilePayload implements Payload {
  readonly isMarked = false;
  readonly isReady = true;
  readonly #file: File;
  readonly #sizeBytes: number;
  readonly #piece = new Uint8Array(filePieceBytes);
  readonly #failed: (why: string) => void;
  #at = -1;
  #isClosed = false;

  constructor(file: File, sizeBytes: number, failed: (why: string) => void) {
    this.#failed = failed;
    this.#file = file;
    this.#sizeBytes = sizeBytes;
  }

  next(): PayloadPiece | 'end' | undefined {
    if (this.#isClosed) return undefined;
    if (this.#at < 0) {
      this.#at = 0;
      const bytes = latin1Bytes(`$${this.#sizeBytes}\r\n`);
      return { bytes, start: 0, end: bytes.length };
    }
    const piece = this.#piece;
    const end = Math.min(piece.length, this.#sizeBytes - this.#at);
    const read = end === 0 ? 0 : this.#file.readAtNow(this.#at, piece, 0, end);
    if (read instanceof Failure || read === 0) {
      this.close();
      if (end === 0) return 'end';
      this.#failed(read instanceof Failure ? read.message : 'premature EOF');
      return undefined;
    }
    this.#at += read;
    return { bytes: piece, start: 0, end: read };
  }

  close(): void {
    if (!this.#isClosed) this.#file.closeNow();
    this.#isClosed = true;
  }
}

/** The placeholder payload while the file is being written. */
const unwritten: Payload = { isMarked: false, isReady: false, next: () => undefined };

export class DiskSync implements FullSync {
  readonly offset: number;
  readonly #server: ReplicationHost;
  readonly #owner: SyncOwner;
  readonly #replicas = new Set<Replica>();
  #isWritten = false;

  readonly #copy: PayloadKind;

  constructor(server: ReplicationHost, owner: SyncOwner, offset: number, copy: PayloadKind) {
    this.#server = server;
    this.#owner = owner;
    this.offset = offset;
    this.#copy = copy;
  }

  isFor(copy: PayloadKind): boolean {
    return !this.#isWritten && isSamePayloadKind(copy, this.#copy);
  }

  /** Returns false if the job could not be started. */
  start(): boolean {
    const { saving } = this.#server;
    const done = (failed: Failure | undefined): void => this.#written(failed === undefined);
    return saving.saveInBackground(done, this.#copy) === 'started';
  }

  add(replica: Replica): void {
    this.#replicas.add(replica);
    replica.payload = unwritten;
  }

  /** Cancels the save when the last replica leaves, unless save points are configured. */
  remove(replica: Replica): void {
    const { config, saving } = this.#server;
    const isLast = this.#replicas.delete(replica) && this.#replicas.size === 0;
    if (isLast && !this.#isWritten && config.savePoints().length === 0) saving.cancel();
  }

  #written(isSaved: boolean): void {
    this.#isWritten = true;
    const { directory, log, platform } = this.#server;
    const { disk, rdbPath: path } = directory;
    let isWhole = isSaved;
    for (const replica of this.#replicas) {
      const stat = disk.statNow(path);
      const file = isSaved && !(stat instanceof Failure) ? disk.openNow(path, 'read') : undefined;
      if (file === undefined || file instanceof Failure || stat instanceof Failure) {
        log.write('warning', "SYNC failed. Can't open/stat DB after BGSAVE");
        isWhole = false;
        replica.connection.close('now');
        continue;
      }
      replica.payload = new FilePayload(file, stat.sizeBytes, (why) => {
        log.write('warning', `Read error sending DB to replica: ${why}`);
        // The connection is in the middle of a flush.
        platform.clock.soon(() => this.#server.event(() => replica.connection.close('now')));
      });
      replica.connection.wake();
    }
    this.#owner.made(this, isWhole);
  }
}

export class SocketSync implements FullSync {
  readonly offset: number;
  readonly #server: ReplicationHost;
  readonly #owner: SyncOwner;
  readonly #replicas = new Map<Replica, PieceReader>();
  readonly #shared = new SharedPieces((pieces) => this.#released(pieces));
  readonly #eofMark: string;
  #isHeadReleased = false;
  #isOver = false;
  readonly #copy: PayloadKind;

  constructor(server: ReplicationHost, owner: SyncOwner, offset: number, copy: PayloadKind) {
    this.#server = server;
    this.#owner = owner;
    this.offset = offset;
    this.#copy = copy;
    this.#eofMark = server.randomId();
  }

  /** No replica can join late, because earlier pieces have been discarded. */
  isFor(): boolean {
    return false;
  }

  /** Returns false if the job could not be started. */
  start(): boolean {
    const { engine, log, platform, snapshots } = this.#server;
    const { rdbVersion, wantsNoKeys } = this.#copy;
    const usual = this.#server.payloadFormat(this.#copy);
    const all = [...this.#replicas.keys()].map(({ preferences }) => preferences);
    const sums = usual.sums && !all.every((it) => it.wantsNoChecksum);
    const made = {
      ...usual,
      compresses: usual.compresses && !all.every((it) => it.wantsNoCompression),
      sums,
      aux: sums ? usual.aux : [...usual.aux, [noChecksumField, '1'] as const],
    };
    // The keys may require a newer RDB version than the replica requested. A payload that contains
    // only functions has no keys, so it uses the requested version.
    const format = wantsNoKeys ? { ...made, version: rdbVersion } : made;
    const roots = wantsNoKeys ? [] : rootsOf(engine.keyspace);
    this.#push(latin1Bytes(`$EOF:${this.#eofMark}\r\n`));
    const pieces = pieceMemory(engine.keyspace.arena.usedBytes);
    const failed = snapshots.run('replicas', {
      kind: streamJob,
      data: ({ freezeAuxiliary, keyDelay, memory, progress }) => ({
        auxiliary: freezeAuxiliary(),
        memory,
        pieces,
        progress,
        databases: roots.map((root) => ({ ...root })),
        format: { ...format },
        keyDelay,
      }),
      reported: (report) => this.#server.event(() => this.#push(pieceOf(report, pieces))),
      done: (outcome) => this.#ended(outcome),
    });
    if (failed !== undefined) {
      log.write('warning', `Can't save in background: fork: ${failed.message}`, 'saveFailure');
      return false;
    }
    log.write('notice', `Background RDB transfer started by pid ${platform.host.pid}`);
    return true;
  }

  add(replica: Replica): void {
    const reader = this.#shared.read(() => {
      replica.progressMs = this.#server.engine.keyspace.nowMs;
    });
    this.#replicas.set(replica, reader);
    replica.payload = reader;
  }

  remove(replica: Replica): void {
    const reader = this.#replicas.get(replica);
    if (reader === undefined) return;
    this.#replicas.delete(replica);
    this.#shared.leave(reader);
    if (this.#replicas.size > 0 || this.#isOver) return;
    const { log, snapshots } = this.#server;
    log.write('notice', 'Diskless rdb transfer, last replica dropped, killing fork child.');
    if (snapshots.running === 'replicas') snapshots.cancel();
  }

  #push(piece: Uint8Array): void {
    this.#shared.push(piece);
    for (const { connection } of this.#replicas.keys()) connection.wake();
  }

  /** Lets the job reuse the memory of pieces that have been sent to every replica. */
  #released(pieces: number): void {
    // The first piece is the `$EOF` header, which does not come from the job.
    const made = this.#isHeadReleased ? pieces : pieces - 1;
    this.#isHeadReleased = true;
    const { snapshots } = this.#server;
    if (made > 0 && !this.#isOver && snapshots.running === 'replicas') snapshots.sendToJob(made);
  }

  #ended(outcome: SnapshotOutcome): void {
    this.#isOver = true;
    const { log } = this.#server;
    const isWhole = outcome.is === 'done';
    if (isWhole) {
      const count = this.#replicas.size;
      log.write(
        'notice',
        `Diskless rdb transfer, done reading from pipe, ${count} replicas still up.`,
      );
      log.write('notice', 'Background RDB transfer terminated with success');
      this.#shared.end();
      this.#push(latin1Bytes(this.#eofMark));
    } else {
      if (outcome.is === 'failed') log.write('warning', outcome.why);
      log.write('warning', 'Background transfer error');
      for (const { connection } of [...this.#replicas.keys()]) connection.close('now');
    }
    this.#owner.made(this, isWhole);
  }
}
