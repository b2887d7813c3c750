/**
 * Copies long ranges to, from and within shared memory.
 *
 * V8 copies shared memory by words if source and target have the same alignment modulo 8, and
 * otherwise byte by byte. Private memory is copied by the C library, which is fast at any
 * alignment. A misaligned range is therefore realigned in a private staging buffer. Copying 8000
 * bytes then takes 0.8 µs instead of 4.4 µs, and copying 1000 bytes takes 0.2 µs instead of 0.6 µs
 * (bench/micro/shared-copy.ts). These functions also work on private memory, but there they are
 * slower than a direct copy.
 *
 * If the platform provides a native copy function (see `useNativeCopy`), that function is used
 * instead. Within one buffer it is slow, so such a range still passes through the staging buffer.
 */

const wordBytes = 8;
const wordMask = wordBytes - 1;
/** The minimum length at which copying through the staging buffer is faster than a direct copy. */
const stagedBytesMin = 384;
const stageBytes = 32_768;

const stage = new Uint8Array(stageBytes + wordBytes);
let zeros: Uint8Array | undefined;

/** Copies source[start, end) to target[at, …). The arrays have different buffers. */
type NativeCopy = typeof copyShared;

let nativeCopy: NativeCopy = () => {};
let nativeBytesMin = Number.POSITIVE_INFINITY;

/** Makes this thread use `copy` for all ranges that are not empty. */
export function useNativeCopy(copy: NativeCopy): void {
  nativeCopy = copy;
  nativeBytesMin = 1;
}

/** Copies source[start, end) to target[at, …). The ranges may overlap. @hot */
export function copyShared(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  const length = end - start;
  if (length >= nativeBytesMin && source.buffer !== target.buffer) {
    nativeCopy(source, start, end, target, at);
  } else if (length < stagedBytesMin || hasSameAlignment(source, start, target, at)) {
    target.set(source.subarray(start, end), at);
  } else if (length <= stageBytes) {
    copyStaged(source, start, end, target, at);
  } else if (
    source.buffer === target.buffer &&
    source.byteOffset + start < target.byteOffset + at
  ) {
    copyFromEnd(source, start, end, target, at);
  } else {
    copyFromStart(source, start, end, target, at);
  }
}

/** Moves bytes within one array; the ranges may overlap. @hot */
export function moveShared(bytes: Uint8Array, to: number, from: number, length: number): void {
  if (length < stagedBytesMin || ((to - from) & wordMask) === 0) {
    bytes.copyWithin(to, from, from + length);
  } else {
    copyShared(bytes, from, from + length, bytes, to);
  }
}

/** Fills bytes[start, end). V8 would write each byte singly, so long runs of zeros are copied. */
export function fillShared(bytes: Uint8Array, value: number, start: number, end: number): void {
  if (value !== 0 || end - start < stagedBytesMin) {
    bytes.fill(value, start, end);
    return;
  }
  zeros ??= new Uint8Array(stageBytes + wordBytes);
  const from = (bytes.byteOffset + start) & wordMask;
  for (let at = start; at < end; at += stageBytes) {
    copyShared(zeros, from, from + Math.min(stageBytes, end - at), bytes, at);
  }
}

/** `copyFromShared` may overwrite this many bytes after its target range. */
export const copySlackBytes = wordBytes;

/**
 * Copies source[start, end) to private memory at `at`. The bytes are copied to the nearest position
 * at or after `at` that has the same alignment as the source, and are then moved down to `at`.
 * Copying 1000 bytes this way takes 150 ns instead of 700 ns (bench/micro/reply-writer.ts).
 */
export function copyFromShared(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  if (end - start >= nativeBytesMin) {
    nativeCopy(source, start, end, target, at);
    return;
  }
  const likeAt = at + ((source.byteOffset + start - target.byteOffset - at) & wordMask);
  target.set(source.subarray(start, end), likeAt);
  if (likeAt !== at) target.copyWithin(at, likeAt, likeAt + end - start);
}

function hasSameAlignment(
  source: Uint8Array,
  start: number,
  target: Uint8Array,
  at: number,
): boolean {
  return ((source.byteOffset + start - target.byteOffset - at) & wordMask) === 0;
}

/**
 * Copies a range that fits in the staging buffer. The range is realigned inside the buffer, so that
 * V8 can copy whole words both into and out of it.
 */
function copyStaged(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  const length = end - start;
  if (length >= nativeBytesMin) {
    nativeCopy(source, start, end, stage, 0);
    nativeCopy(stage, 0, length, target, at);
    return;
  }
  const inAt = (source.byteOffset + start) & wordMask;
  const outAt = (target.byteOffset + at) & wordMask;
  stage.set(source.subarray(start, end), inAt);
  stage.copyWithin(outAt, inAt, inAt + length);
  target.set(stage.subarray(outAt, outAt + length), at);
}

function copyFromStart(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  for (let from = start; from < end; from += stageBytes) {
    copyStaged(source, from, Math.min(from + stageBytes, end), target, at + from - start);
  }
}

/** Copies backwards, because a target above the source could overwrite unread bytes. */
function copyFromEnd(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  for (let to = end; to > start; to -= stageBytes) {
    const from = Math.max(to - stageBytes, start);
    copyStaged(source, from, to, target, at + from - start);
  }
}
