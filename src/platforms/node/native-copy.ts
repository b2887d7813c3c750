/**
 * Lets `base/shared-copy.ts` use the C library's `memcpy`, through methods of `Buffer`. `memcpy`
 * copies shared memory 2 to 3 times as fast as V8 does, at any alignment
 * (bench/micro/shared-copy.ts).
 */
import { Buffer } from 'node:buffer';
import { useNativeCopy } from '../../common/base/shared-copy.ts';

const { copy, fill } = Buffer.prototype;

/** Before this Node version, `Buffer.copy` uses V8's slower routine, at least for shared memory. */
const versionThatCopies = 26;
/** Below this length, the overhead of `fill` exceeds the gain. */
const filledBytesMin = 1024;

export function installNativeCopy(): void {
  if ('bun' in process.versions || 'deno' in process.versions) return;
  if (Number.parseInt(process.versions.node, 10) >= versionThatCopies) useNativeCopy(byCopy, 1);
  else useNativeCopy(byFill, filledBytesMin);
}

function byCopy(source: Uint8Array, start: number, end: number, target: Uint8Array, at: number) {
  copy.call(source, target, at, start, end);
}

/** Filling a range with a pattern of the same length is a single `memcpy`. */
function byFill(source: Uint8Array, start: number, end: number, target: Uint8Array, at: number) {
  fill.call(target, source.subarray(start, end), at, at + end - start);
}
