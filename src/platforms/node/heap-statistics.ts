/** The size of the JavaScript heap, and the size at which the runtime ends the process. */
import { totalmem } from 'node:os';
import { getHeapStatistics, type HeapInfo } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';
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
  const jsc = process.getBuiltinModule('bun:jsc') as { heapSize(): number };
  const usedBytes = Math.max(0, jsc.heapSize() - bunBufferBytes());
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
  const configured = configuredOldBytes();
  if (Number.isFinite(configured)) return configured;
  return Math.min(bunLimitBytesMax, memoryBytes() / 2);
}

function memoryBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || totalmem());
}

/** Discards the cached statistics. Call this after a garbage collection. */
export function forgetHeapStatistics(): void {
  cached = undefined;
}

/**
 * Returns the size at which V8 ends the process. Its `heap_size_limit` also includes the young
 * generation, which cannot hold long-lived objects. V8 does not report the limit of either part. It
 * keeps the young one small unless an option or a worker's limits set one of the two.
 */
export function heapLimitBytes(): number {
  const semiSpaceMb = flagValue('max-semi-space-size');
  // The young generation has three such spaces, and some versions round them up.
  const youngMb = 3 * 2 ** Math.ceil(Math.log2(semiSpaceMb));
  const totalBytes = heapStatistics().heap_size_limit;
  const configured = configuredOldBytes();
  if (Number.isFinite(configured)) return Math.min(configured, totalBytes);
  return Math.max(totalBytes - youngMb * mebibyte, totalBytes / 4);
}

/** Returns infinity if no size is configured for the old generation. */
export function configuredOldBytes(): number {
  // Node.js converts a percentage to megabytes, and lets it override the other option.
  const percentage = flagValue('max-old-space-size-percentage');
  const share = percentage && Math.floor((Math.floor(memoryBytes() / mebibyte) * percentage) / 100);
  const megabytes =
    share || flagValue('max-old-space-size') || resourceLimits?.maxOldGenerationSizeMb;
  return (megabytes || Number.POSITIVE_INFINITY) * mebibyte;
}

/** Returns 0 if the option is not set. */
function flagValue(name: string): number {
  const flags = [process.env.NODE_OPTIONS ?? '', ...process.execArgv].join(' ');
  const found = flags.replaceAll('_', '-').matchAll(new RegExp(`--${name}[= ]+([\\d.]+)`, 'g'));
  return Number([...found].at(-1)?.[1] ?? 0);
}
