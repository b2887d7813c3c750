/**
 * Releases the memory of jobs in their worker. An idle worker that still referred to a snapshot
 * would keep the whole data set in memory, even after FLUSHALL.
 */
import { getHeapStatistics } from 'node:v8';
import type { Job, ThreadData } from '../../common/platform/threads.ts';
import { setTimeout } from './timers.ts';

/** A compilation that is still in progress can refer to the job's objects. */
const pausesMs = [0, 50, 200];
/** A worker exits if its live objects and its private buffers have grown beyond this size. */
const ownBytesMax = 48 * 1024 * 1024;
/** A job may keep shared buffers of this size. */
const counterBytesMax = 64;

const deadBytesMax = 8 * 1024 * 1024;
/** The least size of the worker's private buffers since the last collection. */
let bufferFloorBytes = 0;

/**
 * Called between the steps of a job. V8 would keep up to 64 MB of dead buffers, which the server's
 * response to memory pressure cannot reach.
 */
export function collectDeadBuffers(): void {
  // Only Node.js is known to measure its heap quickly.
  const { bun, deno } = process.versions;
  if (globalThis.gc === undefined || (bun ?? deno) !== undefined) return;
  const bytes = getHeapStatistics().external_memory;
  bufferFloorBytes = Math.min(bufferFloorBytes, bytes);
  if (bytes - bufferFloorBytes < deadBytesMax) return;
  globalThis.gc({ type: 'minor' });
  bufferFloorBytes = bytes;
}

export type SharedBuffers = readonly WeakRef<SharedArrayBuffer>[];

export function sharedBuffersIn(data: ThreadData): SharedBuffers {
  if (data instanceof SharedArrayBuffer)
    return data.byteLength > counterBytesMax ? [new WeakRef(data)] : [];
  if (ArrayBuffer.isView(data)) return sharedBuffersIn(data.buffer as SharedArrayBuffer);
  return data instanceof Object ? Object.values(data).flatMap(sharedBuffersIn) : [];
}

/** Returns false if only the end of the thread can release the memory. */
export async function releaseJobMemory(job: Job, buffers: SharedBuffers): Promise<boolean> {
  const { gc } = globalThis;
  if (gc === undefined || job.release === undefined) return false;
  job.release();
  for (const pauseMs of pausesMs) {
    await new Promise<void>((resolve) => setTimeout(resolve, pauseMs));
    gc();
    const heap = getHeapStatistics();
    const isSmall = heap.used_heap_size + heap.external_memory <= ownBytesMax;
    if (isSmall && buffers.every((buffer) => buffer.deref() === undefined)) return true;
  }
  return false;
}
