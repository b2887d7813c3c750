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
 * (3) The files grow only within the directory's budget, and are freed when a necessary file needs
 *     the space or a call fails.
 * (4) Clients never wait for the spill. While the disk is slow or has no room, the stream stays in
 *     memory, up to the usual limit.
 */
import { assert } from '../../../common/base/assert.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Holder } from '../../../database/persistence/directory/budget.ts';
import { type Backlog, copyFrom } from '../backlog.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import type { Replica } from './replica.ts';
import { SpillFiles } from './spill-files.ts';

const segmentsWanted = 16;
/** This much more than necessary is spilled, so that small turns share one write. */
const batchBytesMax = 256 * 1024;
/** How much is requested from the budget at a time. No write is longer. */
const grantBytesMax = 8 * 1024 * 1024;
/** How long spilling pauses after the budget has refused, and after the files had to be freed. */
const refusalRetrySeconds = 5;
const errorRetrySeconds = 60;

export class Spill implements Holder {
  readonly files: SpillFiles;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  /** The replicas between the start of their snapshot and the moment they have caught up. */
  readonly #syncing = new Set<Replica>();
  #pausedSeconds = 0;
  #isLogged = false;
  /** True during a write, or a request to the budget. */
  #isBusy = false;
  #grantedBytes = 0;
  /** Writes use a copy, because the backlog may reuse a block before a slow write ends. */
  #batch: Uint8Array | undefined;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
    const { directory, platform } = server;
    this.files = new SpillFiles(platform.disk, (number) =>
      directory.temporaryPath('spill', number),
    );
    directory.budget.addHolder(this);
  }

  get sizeBytes(): number {
    return this.files.sizeBytes;
  }

  /** True if a slow, full or failing disk keeps the stream in memory. */
  get isWaiting(): boolean {
    return this.#pausedSeconds > 0 || this.#isBusy;
  }

  add(replica: Replica): void {
    this.#syncing.add(replica);
    this.#isLogged = false;
  }

  remove(replica: Replica): void {
    if (this.#syncing.delete(replica)) this.#trim();
    if (this.#syncing.size > 0) return;
    this.#batch = undefined;
    this.#grantedBytes = 0;
  }

  /** Must be called after the backlog has grown, before output buffer limits are checked. */
  update(): void {
    if (this.#syncing.size === 0) return;
    this.#trim();
    const { backlog } = this.#replication.history;
    if (backlog === undefined) return;
    const { keptBytes } = this;
    if (backlog.end - this.#nextOffset <= keptBytes || !this.#isEnabled) return;
    const until = backlog.end - Math.max(Math.floor(keptBytes / 2), keptBytes - batchBytesMax);
    while (!this.isWaiting && this.#nextOffset < until) this.#advance(backlog, until);
  }

  /** Called once a second. */
  tick(): void {
    if (this.#pausedSeconds > 0) this.#pausedSeconds--;
    this.update();
  }

  /**
   * Reads the stream at the replica's offset. If that fails, the replica is disconnected instead.
   */
  read(replica: Replica, target: Uint8Array, done: (count: number) => void): void {
    if (!this.files.has(replica.offset)) {
      replica.abort('spillFailed');
      return;
    }
    this.files.read(replica.offset, target, (count) =>
      this.#server.event(() => {
        if (!this.#syncing.has(replica)) return;
        if (count instanceof Failure) this.#failed(count);
        else done(count);
      }),
    );
  }

  release(): void {
    this.files.freeNow();
    this.#pause(new Failure('ENOSPC', 'other files need the space'), errorRetrySeconds);
    // The caller may be the very save that a disconnection would cancel.
    this.#server.platform.clock.soon(() => this.#server.event(() => this.#abortStranded()));
  }

  #failed(error: Failure): void {
    this.files.trim(Number.POSITIVE_INFINITY);
    this.#pause(error, errorRetrySeconds);
    this.#abortStranded();
  }

  /** Disconnects the replicas whose stream was only in the files. */
  #abortStranded(): void {
    const start = this.#replication.history.backlog?.start ?? 0;
    for (const replica of this.#syncing) if (replica.offset < start) replica.abort('spillFailed');
  }

  /** Disconnects a replica, or starts a disk call. */
  #advance(backlog: Backlog, until: number): void {
    const { files } = this;
    const { config, directory, log } = this.#server;
    const bytesMax = config.integer('repl-spill-max-size');
    files.segmentBytes = Math.ceil(bytesMax / segmentsWanted);
    const grantBytes = Math.min(grantBytesMax, files.segmentBytes);
    if (files.sizeBytes >= bytesMax) {
      const oldest = this.#oldestOffset;
      for (const replica of this.#syncing)
        if (replica.offset === oldest) replica.abort('spillLimit');
    } else if (this.#grantedBytes === 0) {
      const answered = this.#busyUntil((refusal) => {
        if (refusal === undefined) this.#grantedBytes = grantBytes;
        else this.#pause(refusal, refusalRetrySeconds);
      });
      directory.budget.request(grantBytes, answered);
    } else {
      if (!this.#isLogged)
        log.write('notice', 'Spilling the replication stream to disk until the full sync is done');
      this.#isLogged = true;
      const offset = this.#nextOffset;
      const length = Math.min(until - offset, bytesMax - files.sizeBytes, this.#grantedBytes);
      this.#grantedBytes -= length;
      assert(this.#grantedBytes >= 0, 'spill: the files grow only within the budget');
      this.#batch ??= new Uint8Array(grantBytesMax);
      const written = this.#busyUntil((error) => error && this.#failed(error));
      files.append(offset, copyFrom(backlog, offset, this.#batch.subarray(0, length)), written);
      assert(files.sizeBytes <= bytesMax, 'spill: the files stay within their limit');
    }
  }

  #busyUntil(done: Done<undefined>): Done<undefined> {
    this.#isBusy = true;
    return (result) =>
      this.#server.event(() => {
        this.#isBusy = false;
        done(result);
        this.update();
        this.#replication.trimBacklog();
      });
  }

  #pause({ message }: Failure, seconds: number): void {
    this.#pausedSeconds = Math.max(this.#pausedSeconds, seconds);
    this.#grantedBytes = 0;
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
  get keptBytes(): number {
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
