/** The size of the JavaScript heap, and the size at which the runtime ends the process. */
import { totalmem } from 'node:os';
import { getHeapStatistics, type HeapInfo } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';
import { builtin } from './builtin.ts';
import { monotonicMs } from './timers.ts';

type HeapSize = Pick<HeapInfo, 'used_heap_size' | 'heap_size_limit'> & Partial<HeapInfo>;

const mebibyte = 1024 * 1024;
/**
 * How long the statistics are cached. On Bun, computing them can take milliseconds. Bun's heap has
 * no hard limit, so slightly stale values are safe.
 */
const cachedMs = process.versions.bun === undefined ? 0 : 100;
/** The default heap limit on Bun is about that of Node: half of the memory, up to this size. */
const bunLimitBytesMax = 4096 * mebibyte;

let cached: HeapSize | undefined;
let cachedAtMs = 0;

export function heapStatistics(): HeapSize {
  if (cachedMs === 0) return getHeapStatistics();
  if (cached === undefined || monotonicMs() - cachedAtMs >= cachedMs) {
    cached = bunStatistics();
    cachedAtMs = monotonicMs();
  }
  return cached;
}

/**
 * Gives Bun's figures the meaning that they have in V8. Bun counts buffers as heap, which includes
 * the data set. Its `getHeapStatistics` reports ten times the peak resident size as the limit, and
 * visits every object, which takes 100 ms for a million.
 */
function bunStatistics(): HeapSize {
  const usedBytes = Math.max(0, builtin('bun:jsc').heapSize() - bunBufferBytes());
  return { used_heap_size: usedBytes, heap_size_limit: bunLimitBytes() };
}

function bunBufferBytes(): number {
  try {
    return process.memoryUsage().arrayBuffers;
  } catch {
    // No file descriptor is free. This figure needs none, but also includes the text of strings.
    return getHeapStatistics().external_memory;
  }
}

function bunLimitBytes(): number {
  const configured = oldGenerationBytesMax();
  if (Number.isFinite(configured)) return configured;
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || totalmem());
  return Math.min(bunLimitBytesMax, memoryBytes / 2);
}

/** Discards the cached statistics. Call this after a garbage collection. */
export function forgetHeapStatistics(): void {
  cached = undefined;
}

/**
 * Returns the configured size of the old generation, or infinity if none is configured. V8's
 * `heap_size_limit` overstates the room for long-lived objects, because it includes the young
 * generation (192 MB on Node 24), which cannot hold such objects.
 */
export function oldGenerationBytesMax(): number {
  const flags = [process.env.NODE_OPTIONS ?? '', ...process.execArgv].join(' ');
  const last = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1);
  const megabytes = Number(last?.[1]) || resourceLimits?.maxOldGenerationSizeMb;
  return (megabytes || Number.POSITIVE_INFINITY) * mebibyte;
}
