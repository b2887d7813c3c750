/**
 * Lets `base/shared-copy.ts` use the C library's `memcpy`, through `Buffer.copy`. `memcpy`
 * copies shared memory 2 to 3 times as fast as V8 does, at any alignment
 * (bench/micro/shared-copy.ts).
 */
import { Buffer } from 'node:buffer';
import { useNativeCopy } from '../../common/base/shared-copy.ts';

const { copy } = Buffer.prototype;

export function installNativeCopy(): void {
  if ('bun' in process.versions || 'deno' in process.versions) return;
  useNativeCopy(byCopy);
}

function byCopy(source: Uint8Array, start: number, end: number, target: Uint8Array, at: number) {
  copy.call(source, target, at, start, end);
}
