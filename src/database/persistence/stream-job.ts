/**
 * The background job that streams a snapshot, as RDB or as commands, to replicas and other nodes.
 * It splits its output into chunks and reports each chunk to its owner, the code that started the
 * job. The owner acknowledges the chunks that it has consumed.
 *
 * Chunks are passed in reusable buffers of shared memory, called slots (unrelated to hash slots).
 * Sending each chunk as a message would make the owner's thread run a full GC marking pass for
 * every 32 MB.
 *
 * The job takes no further step while more than `aheadMax` chunks are unacknowledged. If a
 * single step fills all slots, its remaining chunks are copied into messages.
 *
 * (1) A slot is reused only after its chunk was acknowledged.
 */

import { assert } from '../../common/base/assert.ts';
import { copyShared } from '../../common/base/shared-copy.ts';
import type { Job, JobHost, JobKind, ThreadData } from '../../common/platform/threads.ts';
import { type FrozenAuxiliary, frozenBulk } from '../../storage/keyspace/auxiliary.ts';
import type { DatabaseRoots } from '../../storage/keyspace/key-walk.ts';
import type { SnapshotMemory } from '../../storage/memory/pages.ts';
import { SnapshotView } from '../../storage/memory/snapshot-view.ts';
import { BaseCommands, type BaseCommandsOptions } from './aof/base-commands.ts';
import { JobProgress } from './job-progress.ts';
import { KeyPace } from './key-pace.ts';
import type { ByteSink } from './rdb/byte-sink.ts';
import { RdbWriter, type RdbWriterOptions } from './rdb/rdb-writer.ts';
import type { Plain } from './save-job.ts';

const pieceBytes = 256 * 1024;
const slotsMax = 40;
const aheadMax = 32;
/** How long the job sleeps when too many chunks are unacknowledged. */
const waitUs = 500;
const noBytes = new Uint8Array(0);

/**
 * Allocates only as many slots as a job that writes about `dataBytes` needs. The memory has to be
 * zeroed, so allocating `slotsMax` slots would dominate the time of a small full sync.
 */
export function pieceMemory(dataBytes: number): SharedArrayBuffer {
  const slots = Math.min(slotsMax, 2 + Math.ceil(dataBytes / pieceBytes));
  return new SharedArrayBuffer(slots * pieceBytes);
}

/** Returns the chunk that a report refers to. The chunk is valid until it is acknowledged. */
export function pieceOf(report: ThreadData, memory: SharedArrayBuffer): Uint8Array {
  if (report instanceof Uint8Array) return report;
  const [slot, length] = report as readonly [number, number];
  return new Uint8Array(memory, slot * pieceBytes, length);
}

export interface StreamJobData {
  readonly memory: SnapshotMemory;
  readonly auxiliary?: readonly FrozenAuxiliary[];
  readonly pieces: SharedArrayBuffer;
  readonly databases: readonly Plain<DatabaseRoots>[];
  readonly format: Plain<RdbWriterOptions> | Plain<BaseCommandsOptions>;
  /** The memory of a `JobProgress`. */
  readonly progress: SharedArrayBuffer;
  /** One int32 that holds `rdb-key-save-delay`; see key-pace.ts. */
  readonly keyDelay: SharedArrayBuffer;
  readonly [name: string]: ThreadData;
}

class Pieces implements ByteSink {
  readonly #host: JobHost;
  #memory: Uint8Array = noBytes;
  /** Writable slots. The first one is being filled. */
  readonly #free: number[];
  /** Slots of the unacknowledged chunks; -1 for a chunk that was sent as a copy. */
  readonly #ahead: number[] = [];
  #length = 0;

  constructor(host: JobHost, memory: SharedArrayBuffer) {
    this.#host = host;
    this.#memory = new Uint8Array(memory);
    this.#free = Array.from({ length: memory.byteLength / pieceBytes }, (_, slot) => slot);
  }

  get isFarAhead(): boolean {
    return this.#ahead.length > aheadMax;
  }

  write(bytes: Uint8Array, start: number, end: number): void {
    for (let at = start; at < end;) {
      const count = Math.min(end - at, pieceBytes - this.#length);
      copyShared(bytes, at, at + count, this.#memory, this.#free[0] * pieceBytes + this.#length);
      this.#length += count;
      at += count;
      if (this.#length === pieceBytes) this.flush();
    }
  }

  flush(): void {
    const length = this.#length;
    if (length === 0) return;
    const [slot] = this.#free;
    assert(!this.#ahead.includes(slot), 'stream job: only an acknowledged slot is reused');
    const mayKeep = this.#free.length > 1;
    const from = slot * pieceBytes;
    this.#host.report(mayKeep ? [slot, length] : this.#memory.slice(from, from + length));
    this.#ahead.push(mayKeep ? slot : -1);
    if (mayKeep) this.#free.shift();
    this.#length = 0;
  }

  taken(pieces: number): void {
    for (const slot of this.#ahead.splice(0, pieces)) if (slot >= 0) this.#free.push(slot);
  }

  release(): void {
    this.#memory = noBytes;
  }
}

export const streamJob: JobKind<StreamJobData> = {
  module: 'database/persistence/stream-job',
  name: 'streamJob',
  isAwaited: true,
  begin(data, host): Job {
    const { auxiliary, databases, format, keyDelay, memory, pieces: slotMemory, progress } = data;
    const pieces = new Pieces(host, slotMemory);
    // A slot migration reads too little of the memory to gain from passing it.
    const view = new SnapshotView(memory, { passes: 'version' in format });
    const writer =
      'version' in format
        ? new RdbWriter(view, pieces, format)
        : new BaseCommands(view, pieces, format);
    const counters = new JobProgress(progress);
    const pace = new KeyPace(keyDelay, (us) => host.pause(us));
    let isWritten = false;
    writer.begin(databases, counters.counting(frozenBulk(auxiliary)));
    return {
      step(units) {
        if (pieces.isFarAhead) {
          host.pause(waitUs);
          return false;
        }
        if (pace.sleepIfDue()) return false;
        if (isWritten) return true;
        const { keys } = writer;
        isWritten = writer.step(pace.unitsOf(units));
        counters.publish(writer.keys, view.readBytes);
        if (isWritten || pace.isSlow) pieces.flush();
        pace.wrote(writer.keys - keys);
        return isWritten && !pace.isSlow;
      },
      receive(taken) {
        if (typeof taken === 'number') pieces.taken(taken);
      },
      release() {
        view.release();
        pieces.release();
      },
    };
  },
};

/** The same job, used for cluster slot migration. Changes accumulate until it finishes. */
export const slotJob: JobKind<StreamJobData> = { ...streamJob, name: 'slotJob', isUrgent: true };
