/**
 * Writes many listpack entries as bulk strings using WebAssembly. The source is `entry-bulks.wat`
 * and the compiled bytes are in `entry-bulks-module.ts`.
 *
 * WebAssembly can copy 16 bytes per instruction, so an element takes 4 to 9 ns instead of 17 to 50
 * ns in JavaScript. The module can access only its own memory, so a piece of the listpack is copied
 * in and the reply is copied out. Each of these two copies takes about as long as writing a few
 * elements (docs/decisions/values.md).
 */

import { instantiate } from '../../common/base/kernels/instantiate.ts';
import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { Arena } from '../../storage/memory/arena.ts';
import { startOf } from '../../storage/structures/floating-listpack.ts';
import { byteLength } from '../../storage/structures/listpack.ts';
import { moduleBytes } from './entry-bulks-module.ts';

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly run: (from: number, fromEnd: number, most: number, to: number, toEnd: number) => number;
  readonly pairs: (
    first: number,
    firstEnd: number,
    second: number,
    secondEnd: number,
    most: number,
    to: number,
    toEnd: number,
  ) => number;
}

/** The minimum number of entries for which WebAssembly is faster despite the two extra copies. */
export const manyEntries = 20;

// The module's memory layout, as defined in entry-bulks.wat.
const stoppedAt = 32_768;
const fromAt = 65_536;
const toAt = 139_264;
const pieceBytesMax = 65_536;
/** When pairs are written, the pieces of the two listpacks share the module's input area. */
const secondAt = fromAt + 24_576;
const firstBytesMax = 24_576 - 32;
const secondBytesMax = 40_960;

/**
 * Enough space for the longest bulk string that the module writes. If the reply buffer has less
 * space left, a new buffer is started.
 */
const roomBytesMin = 4096 + 16;

/** The module is instantiated on first use, which saves a few milliseconds at start-up. */
let parts: ReturnType<typeof makeParts> | null = null;

function makeParts() {
  const exports = instantiate<Exports>(moduleBytes);
  if (exports === undefined) return undefined;
  const { memory, pairs: writePairs, run: write } = exports;
  const bytes = new Uint8Array(memory.buffer);
  return {
    write,
    writePairs,
    bytes,
    written: bytes.subarray(0, 0),
    stopped: new Int32Array(memory.buffer, stoppedAt, 3),
  };
}

/**
 * The listpack offset at which the latest call stopped. When pairs are written, `secondEnd` is the
 * offset in the second listpack.
 */
export const run = { end: 0, secondEnd: 0 };

/**
 * Writes up to `most` entries starting at `at`, stopping at the first string of 4096 bytes or more.
 * Returns the number written. @hot bench/micro/list-range.ts
 */
export function writeMany(
  reply: ReplyWriter,
  arena: Arena,
  listpack: number,
  at: number,
  most: number,
): number {
  run.end = at;
  if (parts === null) parts = makeParts();
  if (parts === undefined) return 0;
  const { bytes, stopped, write } = parts;
  const source = arena.bytes(listpack);
  const base = arena.base(listpack);
  const start = startOf(arena, listpack);
  const end = base + start + byteLength(arena, listpack, start) - 1;
  let from = base + at;
  let left = most;
  while (left > 0) {
    const to = reply.roomFor(roomBytesMin);
    // Give the copy the same alignment as its source. Only then is shared memory copied a word at a
    // time instead of a byte at a time.
    const piece = fromAt + ((source.byteOffset + from) & 7);
    const length = Math.min(end - from, pieceBytesMax);
    bytes.set(source.subarray(from, from + length), piece);
    const room = Math.min(reply.roomEnd - to, pieceBytesMax);
    const written = write(piece, piece + length, left, toAt, toAt + room);
    if (written === 0) break;
    const bulkBytes = stopped[1] - toAt;
    if (parts.written.length !== bulkBytes) parts.written = bytes.subarray(toAt, toAt + bulkBytes);
    reply.roomBytes.set(parts.written, to);
    reply.wroteTo(to + bulkBytes);
    from += stopped[0] - piece;
    left -= written;
  }
  run.end = from - base;
  return most - left;
}

/**
 * Writes up to `most` pairs from two listpacks, starting at the offsets in `run` and stopping at
 * the first string of 4096 bytes or more. Returns the number of pairs written.
 */
export function writeManyPairs(
  reply: ReplyWriter,
  arena: Arena,
  listpack: number,
  second: number,
  most: number,
): number {
  if (parts === null) parts = makeParts();
  if (parts === undefined) return 0;
  const { bytes, stopped, writePairs } = parts;
  let left = most;
  while (left > 0) {
    const to = reply.roomFor(2 * roomBytesMin);
    const piece = pieceOf(bytes, arena, listpack, run.end, fromAt, firstBytesMax);
    const pieceEnd = pieceBytes + piece;
    const other = pieceOf(bytes, arena, second, run.secondEnd, secondAt, secondBytesMax);
    const room = Math.min(reply.roomEnd - to, pieceBytesMax);
    const written = writePairs(piece, pieceEnd, other, pieceBytes + other, left, toAt, toAt + room);
    if (written === 0) break;
    const bulkBytes = stopped[1] - toAt;
    if (parts.written.length !== bulkBytes) parts.written = bytes.subarray(toAt, toAt + bulkBytes);
    reply.roomBytes.set(parts.written, to);
    reply.wroteTo(to + bulkBytes);
    run.end += stopped[0] - piece;
    run.secondEnd += stopped[2] - other;
    left -= written;
  }
  return most - left;
}

/** The number of bytes that the latest call of `pieceOf` copied. */
let pieceBytes = 0;

/**
 * Copies up to `most` bytes from offset `at` of the listpack into the module's memory. Returns the
 * address of the copy.
 */
function pieceOf(
  bytes: Uint8Array,
  arena: Arena,
  listpack: number,
  at: number,
  place: number,
  most: number,
): number {
  const source = arena.bytes(listpack);
  const from = arena.base(listpack) + at;
  // Give the copy the same alignment as its source. Only then is shared memory copied a word at a
  // time instead of a byte at a time.
  const piece = place + ((source.byteOffset + from) & 7);
  pieceBytes = Math.min(byteLength(arena, listpack) - 1 - at, most);
  bytes.set(source.subarray(from, from + pieceBytes), piece);
  return piece;
}
