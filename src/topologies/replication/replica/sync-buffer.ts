/**
 * Holds the stream that a replica receives before it has loaded the payload of a full sync, so that
 * the stream does not fill the primary's output buffer.
 *
 * (1) Nothing in it has been applied or acknowledged, so it may be dropped at any time.
 */
import { assert } from '../../../common/base/assert.ts';
import { systemMemory } from '../../../common/base/system-memory.ts';
import { Backlog } from '../backlog.ts';
import type { ReplicationHost } from '../host.ts';

/** The limit if neither directive sets one. */
const defaultLimitBytes = 1024 * 1024 * 1024;
/** The data set needs the rest of what a system limit leaves. */
const spareShareMax = 1 / 4;
/** A backlog of this size has the largest blocks. */
const backlogBytes = 4 * 1024 * 1024;

export class SyncBuffer {
  /** Fixed for one connection, because the primary has been told. */
  limitBytes = 0;
  peakBytes = 0;
  readonly #server: ReplicationHost;
  #blocks: Backlog | undefined;
  #offset = 0;

  constructor(server: ReplicationHost) {
    this.#server = server;
  }

  get length(): number {
    return (this.#blocks?.end ?? 0) - this.#offset;
  }

  get isFull(): boolean {
    return this.length > this.limitBytes;
  }

  /** Sets `limitBytes` for a new connection, and returns it. */
  renewLimit(): number {
    const { config } = this.#server;
    const wanted =
      config.integer('replica-full-sync-buffer-limit') ||
      config.outputLimits().replica.hardBytes ||
      defaultLimitBytes;
    const spare = Math.floor(systemMemory.spareBytes() * spareShareMax);
    this.limitBytes = Math.min(wanted, spare, Number.MAX_SAFE_INTEGER);
    return this.limitBytes;
  }

  add(bytes: Uint8Array, start: number, end: number): void {
    this.#blocks ??= new Backlog(0, backlogBytes);
    this.#blocks.append(bytes, start, end);
    this.peakBytes = Math.max(this.peakBytes, this.length);
  }

  /** Removes the oldest bytes. They are valid until the next `add`. */
  shift(): Uint8Array {
    const blocks = this.#blocks;
    assert(blocks !== undefined, 'sync buffer: it is not empty');
    const { bytes, length, start } = blocks.blockAt(this.#offset);
    assert(start === this.#offset, 'sync buffer: no byte is applied twice');
    this.#offset = start + length;
    if (this.length === 0) this.clear();
    else this.#server.engine.keyspace.arena.droppedBytes += blocks.trim(this.#offset);
    return bytes.subarray(0, length);
  }

  clear(): void {
    this.#server.engine.keyspace.arena.droppedBytes += this.#blocks?.heldBytes ?? 0;
    this.#blocks = undefined;
    this.#offset = 0;
  }
}
