/**
 * Spills the stream that accumulates during a full sync to disk, so that the replica stays below
 * its output buffer limit until it has caught up. All syncing replicas share the files.
 *
 *     [ spill files                ][ backlog: at most half of the output buffer limit ]
 *         ^ a syncing replica's offset
 *
 * (1) While a replica's offset is in the files, the backlog keeps everything after their end.
 * (2) The files hold at most `repl-spill-max-size` bytes. At that size, the replica that is
 *     furthest behind is disconnected.
 * (3) Persistence has priority. A segment is created only if it leaves room for a save, and a
 *     failed write frees all segments. The stream then stays in memory, up to the usual limit.
 */
import { Failure } from '../../platform/failure.ts';
import type { Backlog } from '../backlog.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import type { Replica } from './replica.ts';
import { SpillFiles } from './spill-files.ts';

const segmentsWanted = 16;
/** This much more than necessary is spilled, so that small turns share one write. */
const batchBytesMax = 256 * 1024;
/** How long spilling pauses after a segment could not be created, and after an I/O error. */
const createRetrySeconds = 5;
const errorRetrySeconds = 60;

export class Spill {
  readonly files: SpillFiles;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  /** The replicas between the start of their snapshot and the moment they have caught up. */
  readonly #syncing = new Set<Replica>();
  #pausedSeconds = 0;
  #isLogged = false;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
    this.files = new SpillFiles(server.platform);
  }

  /** True if a disk problem keeps the stream in memory. */
  get isFailing(): boolean {
    return this.#pausedSeconds > 0;
  }

  add(replica: Replica): void {
    this.#syncing.add(replica);
    this.#isLogged = false;
  }

  remove(replica: Replica): void {
    if (this.#syncing.delete(replica)) this.#trim();
  }

  /** Must be called after the backlog has grown, before output buffer limits are checked. */
  update(): void {
    if (this.#syncing.size === 0) return;
    this.#trim();
    const { backlog } = this.#replication.history;
    if (backlog === undefined) return;
    const keptBytes = this.#keptBytes;
    if (backlog.end - this.#nextOffset <= keptBytes || !this.#isEnabled) return;
    const until = backlog.end - Math.max(Math.floor(keptBytes / 2), keptBytes - batchBytesMax);
    while (!this.isFailing && this.#nextOffset < until) this.#spillBlock(backlog, until);
  }

  /** Called once a second. */
  tick(): void {
    if (this.#pausedSeconds > 0) this.#pausedSeconds--;
    this.update();
  }

  /** Frees the files after an I/O error, and disconnects the replicas that depend on them. */
  failed(error: Failure): void {
    this.#pause(error, errorRetrySeconds);
    this.files.trim(Number.POSITIVE_INFINITY);
    const start = this.#replication.history.backlog?.start ?? 0;
    for (const replica of this.#syncing) if (replica.offset < start) replica.abort('spillFailed');
  }

  #spillBlock(backlog: Backlog, until: number): void {
    const { files } = this;
    const offset = this.#nextOffset;
    const bytesMax = this.#server.config.integer('repl-spill-max-size');
    const allowedBytes = bytesMax - files.sizeBytes;
    if (allowedBytes <= 0) {
      const oldest = this.#oldestOffset;
      for (const replica of this.#syncing)
        if (replica.offset === oldest) replica.abort('spillLimit');
    } else if (files.roomBytes === 0) {
      this.#addSegment(offset, Math.ceil(bytesMax / segmentsWanted));
    } else {
      const { bytes, length, start } = backlog.blockAt(offset);
      const end = Math.min(start + length, until, offset + Math.min(allowedBytes, files.roomBytes));
      const error = files.append(bytes, offset - start, end - start);
      if (error !== undefined) this.failed(error);
    }
  }

  #addSegment(offset: number, sizeBytes: number): void {
    const { engine, log, platform } = this.#server;
    const freeBytes = platform.disk.freeBytesNow?.(platform.host.currentDirectory());
    const neededBytes = sizeBytes + engine.keyspace.arena.usedBytes;
    const error =
      typeof freeBytes === 'number' && freeBytes < neededBytes
        ? new Failure('ENOSPC', `the disk has ${freeBytes} bytes free, of ${neededBytes} required`)
        : this.files.addSegment(offset, sizeBytes);
    if (error !== undefined) this.#pause(error, createRetrySeconds);
    else if (!this.#isLogged) {
      this.#isLogged = true;
      log.write('notice', 'Spilling the replication stream to disk until the full sync is done');
    }
  }

  #pause({ message }: Failure, seconds: number): void {
    this.#pausedSeconds = seconds;
    this.#server.log.write('warning', `Can't spill the replication stream to disk: ${message}`);
  }

  #trim(): void {
    this.files.trim(this.#oldestOffset);
  }

  /** The lowest offset of a syncing replica. One that joined before the files' start is ignored. */
  get #oldestOffset(): number {
    const { start } = this.files;
    let oldest = Number.POSITIVE_INFINITY;
    for (const { offset } of this.#syncing) if (offset >= start) oldest = Math.min(oldest, offset);
    return oldest;
  }

  /** The offset of the next byte to spill. */
  get #nextOffset(): number {
    return Math.max(this.files.end, this.#oldestOffset);
  }

  /** How much of a replica's stream may stay in memory. A limit of 0 means no limit. */
  get #keptBytes(): number {
    const { hardBytes, softBytes } = this.#server.config.outputLimits().replica;
    const none = Number.POSITIVE_INFINITY;
    const hard = Math.max(hardBytes || none, this.#replication.backlogBytes);
    return Math.floor(Math.min(hard, softBytes || none) / 2);
  }

  get #isEnabled(): boolean {
    const { config } = this.#server;
    const mode = config.enumeration('repl-spill');
    if (mode !== 'auto') return mode === 'yes';
    return (
      config.savePoints().length > 0 ||
      config.bool('appendonly') ||
      !config.bool('repl-diskless-sync') ||
      this.#replication.isRaftMember
    );
  }
}
