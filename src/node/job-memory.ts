/**
 * Releases the memory of a finished job in its worker. An idle worker that still referred to a
 * snapshot would keep the whole data set in memory, even after FLUSHALL.
 */
import { getHeapStatistics } from 'node:v8';
import type { Job, ThreadData } from '../platform/threads.ts';
import { setTimeout } from './timers.ts';

/** A compilation that is still in progress can refer to the job's objects. */
const pausesMs = [0, 50, 200];
/** A worker exits if its live objects and its private buffers have grown beyond this size. */
const ownBytesMax = 48 * 1024 * 1024;
/** A job may keep shared buffers of this size. */
const counterBytesMax = 64;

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
