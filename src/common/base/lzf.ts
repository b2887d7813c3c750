/**
 * LZF (Marc Lehmann's LibLZF), which compresses long strings and listpacks in RDB files.
 *
 *   000lllll                       a run of l + 1 literal bytes (1 … 32) follows
 *   LLLooooo oooooooo              L in 1 … 6: copy L + 2 bytes from o + 1 bytes back
 *   111ooooo llllllll oooooooo     copy l + 9 bytes from o + 1 bytes back
 *
 * A copy may overlap its own output. The compressor finds matches through a table of 2^16 slots
 * that maps each 3-byte sequence to its last position. The hash function, table size and insertion
 * policy are those of Redis, so that equal values produce identical files.
 */
import { blockBytes, copyBlocks } from './bytes.ts';
import { type Kernels, kernelsFor } from './kernels/kernels.ts';

const literalMax = 32;
const offsetMax = 8192;
const copyMax = 264;
const hashSlots = 0x1_0000;

/**
 * The last position of each 3-byte sequence, stored as the sum of its offset in the input and the
 * epoch of the current call. The epoch is a number that exceeds every value stored by earlier
 * calls. Stale entries can therefore be recognised, and the 256 KiB table need not be cleared for
 * each short string.
 */
const seen = new Int32Array(hashSlots);
let nextEpoch = 1;

/** Returns a new epoch for an input of this length. */
function beginEpoch(length: number): number {
  if (nextEpoch + length >= 0x7fff_ffff) {
    seen.fill(0);
    nextEpoch = 1;
  }
  nextEpoch += length;
  return nextEpoch - length;
}

function threeAt(source: Uint8Array, at: number): number {
  return (source[at] << 16) | (source[at + 1] << 8) | source[at + 2];
}

/** Returns the index in `seen` for three bytes, which are packed into one number. */
function slotOf(three: number): number {
  return ((three >>> 8) - three * 5) & (hashSlots - 1);
}

/**
 * Returns the length of the match between position `a` and the later position `b`. The length is at
 * least 3, and is normally limited by `room`, the remaining input without its last two bytes. As in
 * Redis, which compares blocks of 16 bytes when it can, a match can sometimes extend into those
 * last two bytes.
 */
function commonLength(source: Uint8Array, a: number, b: number, room: number): number {
  const limit = room > 16 ? Math.max(room, 19) : room;
  let length = 3;
  while (length < limit && source[a + length] === source[b + length]) length++;
  return length;
}

function writeCopy(length: number, offset: number, target: Uint8Array, at: number): number {
  const high = (offset - 1) >> 8;
  let next = at;
  if (length < 9) {
    target[next++] = ((length - 2) << 5) | high;
  } else {
    target[next++] = 0xe0 | high;
    target[next++] = length - 9;
  }
  target[next++] = offset - 1;
  return next;
}

/** Writes source[from, to) as runs of literals. */
function writeLiterals(
  source: Uint8Array,
  from: number,
  to: number,
  target: Uint8Array,
  at: number,
): number {
  let out = at;
  for (let next = from; next < to;) {
    const runEnd = Math.min(next + literalMax, to);
    target[out++] = runEnd - next - 1;
    while (next < runEnd) target[out++] = source[next++];
  }
  return out;
}

/**
 * Compresses source[start, end) into target[at, targetEnd). Returns the end position, or -1 if the
 * output does not fit, in which case the target's content is undefined.
 *
 * Literals are copied only at the end of their run, which keeps the per-byte search loop short: a
 * 230-byte listpack takes 0.9 µs instead of 1.3.
 * @hot bench/micro/lzf.ts
 */
export function lzfCompress(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
  targetEnd: number,
): number {
  if (start === end || at === targetEnd) return -1;
  const epoch = beginEpoch(end - start);
  const shift = epoch - start;
  const matchEnd = end - 2;
  let from = start;
  let out = at;
  let literalsAt = start;
  let three = (source[from] << 8) | source[from + 1];
  while (from < matchEnd) {
    three = ((three << 8) | source[from + 2]) & 0xffffff;
    const slot = slotOf(three);
    const entry = seen[slot];
    seen[slot] = from + shift;
    // As in Redis, a back-reference never points to the first byte of the input.
    if (entry <= epoch || threeAt(source, entry - shift) !== three) {
      from++;
      continue;
    }
    const earlier = entry - shift;
    if (from - earlier > offsetMax) {
      from++;
      continue;
    }
    const literals = from - literalsAt;
    const runs = ((literals + literalMax - 1) / literalMax) | 0;
    if (out + literals + runs + 4 >= targetEnd) return -1;
    out = writeLiterals(source, literalsAt, from, target, out);
    const length = commonLength(source, earlier, from, Math.min(matchEnd - from, copyMax));
    out = writeCopy(length, from - earlier, target, out);
    from += length;
    literalsAt = from;
    if (from >= matchEnd) break;
    three = threeAt(source, from - 2);
    seen[slotOf(three)] = from - 2 + shift;
    three = ((three << 8) | source[from + 1]) & 0xffffff;
    seen[slotOf(three)] = from - 1 + shift;
  }
  // At most two input bytes are left. Redis nevertheless requires output space for three bytes,
  // plus the header byte of a run of literals.
  const literals = from - literalsAt;
  if (out + literals + Math.floor(literals / literalMax) + 4 > targetEnd) return -1;
  return writeLiterals(source, literalsAt, end, target, out);
}

const wordBytes = 4;
// Cached views for copying by words. The cache does not keep an array larger than this limit, so
// that such an array can be garbage collected. The buffers used for reading files are within the
// limit.
const viewedBytesMax = 1 << 22;
const noBytes = new Uint8Array(0);
const noView = new DataView(noBytes.buffer);
let viewedSource: Uint8Array = noBytes;
let sourceView: DataView = noView;
let viewedTarget: Uint8Array = noBytes;
let targetView: DataView = noView;

function beginViews(source: Uint8Array, target: Uint8Array): void {
  if (source !== viewedSource) {
    sourceView = new DataView(source.buffer, source.byteOffset, source.byteLength);
    viewedSource = source;
  }
  if (target !== viewedTarget) {
    targetView = new DataView(target.buffer, target.byteOffset, target.byteLength);
    viewedTarget = target;
  }
}

function endViews(): void {
  if (viewedSource.length > viewedBytesMax) {
    viewedSource = noBytes;
    sourceView = noView;
  }
  if (viewedTarget.length > viewedBytesMax) {
    viewedTarget = noBytes;
    targetView = noView;
  }
}

/** The kernel's input and output, with the bytes that it may overrun, each fit in 32 KiB. */
const kernelBytesMax = 32_000;
const kernelSourceAt = 32_768;
/** Longer ranges are copied to and from the kernel natively. */
const loopCopyBytesMax = 512;
/** Counts the output until it is enough to repay the loading of the kernels. */
let decompressedBytes = 0;
let kernels: Kernels | undefined;

/** Decompresses source[start, end). Returns true if it fills target[at, targetEnd) exactly. @hot */
export function lzfDecompress(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
  targetEnd: number,
): boolean {
  beginViews(source, target);
  if (kernels === undefined) {
    decompressedBytes += targetEnd - at;
    kernels = kernelsFor(decompressedBytes);
  }
  const isWhole =
    kernels !== undefined && suitsKernel(end - start) && suitsKernel(targetEnd - at)
      ? decompressByKernel(kernels, start, end, at, targetEnd - at)
      : decompress(source, start, end, target, at, targetEnd);
  endViews();
  return isWhole;
}

function suitsKernel(length: number): boolean {
  return length >= blockBytes && length <= kernelBytesMax;
}

/** @hot bench/micro/lzf.ts */
function decompressByKernel(
  { exports, input, inputView }: Kernels,
  start: number,
  end: number,
  at: number,
  length: number,
): boolean {
  if (end - start > loopCopyBytesMax) input.set(viewedSource.subarray(start, end), kernelSourceAt);
  else copyBlocks(sourceView, start, end, inputView, kernelSourceAt);
  if (exports.decompress(end - start, length) === 0) return false;
  if (length > loopCopyBytesMax) viewedTarget.set(input.subarray(0, length), at);
  else copyBlocks(inputView, 0, length, targetView, at);
  return true;
}

function decompress(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
  targetEnd: number,
): boolean {
  const from4 = sourceView;
  const to4 = targetView;
  // Up to these positions, literals can be copied as whole words. That can write a few bytes too
  // many, but later output overwrites them.
  const wordsInEnd = source.length - literalMax - wordBytes;
  const wordsOutEnd = targetEnd - literalMax - wordBytes;
  let from = start;
  let out = at;
  while (from < end) {
    const control = source[from++];
    if (control < literalMax) {
      const length = control + 1;
      if (out + length > targetEnd || from + length > end) return false;
      if (from <= wordsInEnd && out <= wordsOutEnd) {
        to4.setInt32(out, from4.getInt32(from, true), true);
        for (let i = wordBytes; i < length; i += wordBytes) {
          to4.setInt32(out + i, from4.getInt32(from + i, true), true);
        }
      } else {
        for (let i = 0; i < length; i++) target[out + i] = source[from + i];
      }
      from += length;
      out += length;
      continue;
    }
    let length = (control >> 5) + 2;
    if (length === 9) {
      if (from >= end) return false;
      length += source[from++];
    }
    if (from >= end) return false;
    const offset = ((control & 0x1f) << 8) + source[from++] + 1;
    if (out - offset < at || out + length > targetEnd) return false;
    // Copy byte by byte if a word would overlap its own output or pass the end.
    if (offset >= wordBytes && out + length + wordBytes <= targetEnd) {
      to4.setInt32(out, to4.getInt32(out - offset, true), true);
      for (let i = wordBytes; i < length; i += wordBytes) {
        to4.setInt32(out + i, to4.getInt32(out - offset + i, true), true);
      }
    } else {
      for (let i = 0; i < length; i++) target[out + i] = target[out - offset + i];
    }
    out += length;
  }
  return out === targetEnd;
}
