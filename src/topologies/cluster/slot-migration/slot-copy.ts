/**
 * Produces the contents of some slots as commands: first a snapshot of their keys, in pieces, and
 * then the changes since that snapshot.
 */

import type { Platform } from '../../../common/platform/platform.ts';
import type { Threads } from '../../../common/platform/threads.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { ChangeFeed } from '../../../database/engine/feed.ts';
import type { SnapshotJobs } from '../../../database/persistence/snapshot-jobs.ts';
import { pieceMemory, pieceOf, slotJob } from '../../../database/persistence/stream-job.ts';
import { SlotStream } from './slot-stream.ts';

type SlotCopyEngine = Pick<Engine, 'keyspace' | 'pause' | 'registry' | 'scheduler' | 'stats'>;

/** What copying and deleting slots needs from the server. */
export interface SlotHost {
  readonly engine: SlotCopyEngine;
  readonly platform: Platform;
  readonly snapshots: SnapshotJobs;
  readonly feed: ChangeFeed;
  feedChanged(): void;
  event(work: () => void): void;
}

export interface CopyListener {
  snapshotStarted(): void;
  /** The bytes are valid until the piece has been released. */
  piece(bytes: Uint8Array): void;
  copied(): void;
  lost(reason: string): void;
}

export class SlotCopy {
  readonly #server: SlotHost;
  readonly #slots: readonly number[];
  readonly #listener: CopyListener;
  #stream: SlotStream | undefined;
  #isCopying = false;
  #isClosed = false;

  constructor(server: SlotHost, slots: readonly number[], listener: CopyListener) {
    this.#server = server;
    this.#slots = slots;
    this.#listener = listener;
  }

  /** The size of the changes that have not been taken. */
  get changedBytes(): number {
    return this.#stream?.length ?? 0;
  }

  /** Takes the snapshot as soon as no other snapshot is running. */
  start(threads: Threads = this.#server.platform.threads): void {
    const { clock } = this.#server.platform;
    this.#server.snapshots.whenIdle(() => {
      // Defer the start to a new callback. The code that ended the previous snapshot may not have
      // returned yet, and may be about to start a snapshot of its own.
      clock.soon(() => this.#during(() => this.#startNow(threads)));
    });
  }

  #during(work: () => void): void {
    if (!this.#isClosed) this.#server.event(work);
  }

  #startNow(threads: Threads): void {
    const { engine, snapshots } = this.#server;
    if (snapshots.running !== undefined) {
      this.start(threads);
      return;
    }
    const pieces = pieceMemory(engine.keyspace.arena.usedBytes);
    const databases = engine.keyspace.databases.flatMap((one) =>
      one.traversal.rootsOf(this.#slots),
    );
    const failed = snapshots.run('slots', {
      kind: slotJob,
      threads,
      data: ({ keyDelay, memory, progress }) => ({
        memory,
        pieces,
        progress,
        databases: databases.map((roots) => ({ ...roots })),
        format: { stampSeconds: 0, joinsStrings: true, restoresGroups: true },
        keyDelay,
      }),
      reported: (report) => this.#during(() => this.#listener.piece(pieceOf(report, pieces))),
      done: (outcome) => {
        this.#isCopying = false;
        if (this.#isClosed) return;
        if (outcome.is === 'done') this.#listener.copied();
        else this.#listener.lost('Failed to perform snapshot');
      },
    });
    if (failed !== undefined) {
      this.#listener.lost(`Failed to start snapshot: ${failed.message}`);
      return;
    }
    this.#isCopying = true;
    this.collectChanges();
    this.#listener.snapshotStarted();
  }

  /** Begins to collect changes. For slots without keys, this can replace `start`. */
  collectChanges(): void {
    this.#stream = new SlotStream(this.#server.engine, this.#slots);
    this.#server.feed.add(this.#stream);
    this.#server.feedChanged();
  }

  /** Lets the snapshot job reuse the memory of the oldest pieces. */
  release(pieces: number): void {
    if (pieces > 0 && this.#isCopying) this.#server.snapshots.sendToJob(pieces);
  }

  takeChanges(): Uint8Array {
    const bytes = this.#stream?.bytes.slice(0, this.changedBytes) ?? new Uint8Array(0);
    this.#stream?.taken(bytes.length);
    return bytes;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#stream !== undefined) this.#server.feed.remove(this.#stream);
    this.#server.feedChanged();
    this.#stream = undefined;
    if (this.#isCopying) this.#server.snapshots.cancel();
  }
}
