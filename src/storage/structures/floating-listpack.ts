/**
 * A floating listpack starts at an offset within its block of memory, so that elements can be added
 * and removed at the front without moving the others. Moving 8 KiB of shared memory would take
 * 1 µs. The listpack itself has the usual format.
 *
 *   0 (4) | start (4) | free space | listpack | free space
 *
 * The block's first word distinguishes a floating listpack from an ordinary one, which starts with
 * its length and thus never with 0. Only lists use floating listpacks.
 *
 * (1) `start` leaves room for the two header words.
 * (2) A listpack stays floating as long as it is changed only at its front or back. Before any
 *     other change, `settle` turns it into an ordinary listpack, which `listpack-editor.ts` can
 *     modify.
 * (3) A listpack starts to float only when it reaches `floatingBytesMin`, because floating does not
 *     make a smaller listpack faster. From that size on, its block is over-allocated and shrinks
 *     only when much of it is unused, so that the listpack rarely moves.
 */
import type { Arena } from '../memory/arena.ts';
import type { View } from '../memory/view.ts';
import { isFitting } from './block.ts';
import { byteLength, countUnknown, headerBytes, headerCount, lastAt, seek } from './listpack.ts';
import type { Listpacks } from './listpack-editor.ts';
import { entryBytes, terminator } from './listpack-entry.ts';

export const startWord = 1;
/** Size of the two header words. */
export const wordsBytes = 8;
export const floatingBytesMin = 256;
/** The minimum free space added when a block grows. */
const roomBytesMin = 64;
/**
 * A block is replaced by a smaller one if its size exceeds `2 * total + wasteBytesMax`, where
 * `total` is the size of its listpack.
 */
const wasteBytesMax = 128;
/** The maximum overhead of an entry, in addition to its string. */
const entryOverheadBytes = 10;

/** Returns the offset of the listpack in its block. */
export function startOf(view: View, ref: number): number {
  return view.i32(ref, 0) !== 0 ? 0 : view.i32(ref, startWord);
}

/** Returns true if a block of `size` bytes is not too wasteful for a listpack of `total` bytes. */
export function isWellUsed(size: number, total: number): boolean {
  return size <= 2 * total + wasteBytesMax;
}

export class FloatingListpacks {
  readonly #arena: Arena;
  readonly #listpacks: Listpacks;
  readonly #share: number;

  /** `share` is the free space added on growth, as a multiple of the bytes needed. */
  constructor(arena: Arena, listpacks: Listpacks, share: number) {
    this.#arena = arena;
    this.#listpacks = listpacks;
    this.#share = share;
  }

  /**
   * Prepends an element. Over-allocation never makes the block larger than `bytesMax`.
   * @hot bench/micro/listpack.ts
   */
  prepend(ref: number, bytes: Uint8Array, start: number, end: number, bytesMax: number): number {
    const arena = this.#arena;
    const listpacks = this.#listpacks;
    const had = startOf(arena, ref);
    if (had === 0 && arena.i32(ref, 0) < floatingBytesMin) {
      return listpacks.prepend(ref, bytes, start, end);
    }
    const added = listpacks.entryBytesFor(bytes, start, end);
    const fits = had >= wordsBytes + added;
    if (!fits && wordsBytes + byteLength(arena, ref, had) + added > bytesMax) {
      return listpacks.prepend(this.settle(ref), bytes, start, end);
    }
    const moved = fits ? ref : this.#float(ref, had, added, 0, bytesMax);
    const from = arena.i32(moved, startWord);
    const total = byteLength(arena, moved, from);
    const count = headerCount(arena, moved, from);
    const to = from - added;
    listpacks.writePlanned(moved, to + headerBytes, bytes, start, end);
    this.#writeHead(moved, to, total + added, count, 1);
    return moved;
  }

  /** Appends an element. */
  append(ref: number, bytes: Uint8Array, start: number, end: number, bytesMax: number): number {
    const arena = this.#arena;
    const listpacks = this.#listpacks;
    const had = startOf(arena, ref);
    if (had === 0) {
      const total = arena.i32(ref, 0);
      const fits = total + end - start + entryOverheadBytes <= arena.sizeOf(ref);
      const needed = fits ? 0 : total + listpacks.entryBytesFor(bytes, start, end);
      return listpacks.append(this.#grown(ref, needed, bytesMax), bytes, start, end);
    }
    const added = listpacks.entryBytesFor(bytes, start, end);
    const total = byteLength(arena, ref, had);
    const fits = had + total + added <= arena.sizeOf(ref);
    const moved = fits ? ref : this.#float(ref, had, 0, added, bytesMax);
    const from = arena.i32(moved, startWord);
    const count = headerCount(arena, moved, from);
    listpacks.writePlanned(moved, from + total - 1, bytes, start, end);
    arena.setU8(moved, from + total + added - 1, terminator);
    this.#writeHead(moved, from, total + added, count, 1);
    return moved;
  }

  /** Removes the first element, which must not be the only one. */
  removeFirst(ref: number): number {
    const arena = this.#arena;
    const from = startOf(arena, ref);
    if (from === 0 && arena.i32(ref, 0) < floatingBytesMin) {
      return this.#listpacks.remove(ref, headerBytes);
    }
    const length = entryBytes(arena.bytes(ref), arena.base(ref) + from + headerBytes);
    return this.#dropFront(ref, from, length, 1);
  }

  /** Removes the last element, which must not be the only one. */
  removeLast(ref: number): number {
    const arena = this.#arena;
    const from = startOf(arena, ref);
    const at = lastAt(arena, ref, from);
    if (at < floatingBytesMin) return this.#listpacks.remove(this.settle(ref), at - from);
    return this.#cutOff(ref, from, at, 1);
  }

  /** Removes up to `count` entries starting at `index`, which counts from the end if negative. */
  removeRange(ref: number, index: number, count: number): number {
    const arena = this.#arena;
    const from = startOf(arena, ref);
    const storedCount = headerCount(arena, ref, from);
    const first = index < 0 ? storedCount + index : index;
    const removed = Math.min(count, storedCount - first);
    const floats = from !== 0 || arena.i32(ref, 0) >= floatingBytesMin;
    if (floats && storedCount !== countUnknown) {
      if (first < 0 || removed <= 0) return ref;
      const at = seek(arena, ref, first, from);
      if (first + removed === storedCount) return this.#cutOff(ref, from, at, removed);
      if (first === 0) {
        return this.#dropFront(ref, from, seek(arena, ref, removed, from) - at, removed);
      }
    }
    return this.#listpacks.removeRange(this.settle(ref), index, count);
  }

  /** Converts the listpack to an ordinary one and returns its reference. */
  settle(ref: number): number {
    const arena = this.#arena;
    const from = startOf(arena, ref);
    if (from === 0) return ref;
    const total = byteLength(arena, ref, from);
    if (!isFitting(this.#arena, this.#arena.sizeOf(ref), total)) return this.#repacked(ref);
    arena.move(ref, 0, from, total);
    arena.clear(ref, total, from);
    return ref;
  }

  /** Releases the excess space of a listpack that is not expected to grow soon. */
  fit(ref: number): number {
    const arena = this.#arena;
    const total = byteLength(arena, ref, startOf(arena, ref));
    return isFitting(arena, arena.sizeOf(ref), total) ? ref : this.#repacked(ref);
  }

  /** Returns an ordinary (not floating) copy. */
  copy(ref: number): number {
    const arena = this.#arena;
    const from = startOf(arena, ref);
    const total = byteLength(arena, ref, from);
    const copied = arena.allocUnfilled(total);
    arena.copyBlock(ref, from, copied, 0, total);
    return copied;
  }

  /** Makes room for at least `inFront` bytes before the listpack and `behind` bytes after it. */
  #float(ref: number, had: number, inFront: number, behind: number, bytesMax: number): number {
    const arena = this.#arena;
    const total = byteLength(arena, ref, had);
    const needed = total + inFront + behind;
    const capacity = this.#roomFor(wordsBytes + needed, bytesMax);
    const fits = arena.sizeOf(ref) >= capacity;
    const moved = fits ? ref : arena.alloc(capacity);
    const spare = arena.sizeOf(moved) - wordsBytes - needed;
    // An append splits the spare room between both ends. A prepend puts all of it at the front.
    const tail = behind === 0 ? 0 : behind + (spare >>> 1);
    const to = arena.sizeOf(moved) - tail - total;
    if (fits) {
      arena.move(ref, to, had, total);
      arena.clear(ref, had, to - had);
      arena.clear(ref, to + total, had - to);
    } else {
      arena.copyBlock(ref, had, moved, to, total);
      arena.free(ref);
    }
    arena.setI32(moved, 0, 0);
    arena.setI32(moved, startWord, to);
    return moved;
  }

  /** Grows the block of an ordinary listpack to `needed` bytes plus spare room. */
  #grown(ref: number, needed: number, bytesMax: number): number {
    const arena = this.#arena;
    if (needed < floatingBytesMin || needed <= arena.sizeOf(ref)) return ref;
    return arena.resize(ref, arena.i32(ref, 0), this.#roomFor(needed, bytesMax));
  }

  /** Returns the block size to allocate for `needed` bytes. */
  #roomFor(needed: number, bytesMax: number): number {
    const room = Math.max(Math.floor(needed * this.#share), roomBytesMin);
    return Math.max(needed, Math.min(needed + room, bytesMax));
  }

  /** Removes the first `removed` entries, which occupy `length` bytes. */
  #dropFront(ref: number, from: number, length: number, removed: number): number {
    const arena = this.#arena;
    const total = byteLength(arena, ref, from) - length;
    const count = headerCount(arena, ref, from);
    let to = from + length;
    if (to < wordsBytes) {
      to = arena.sizeOf(ref) - total;
      if (to < wordsBytes) return this.#listpacks.removeRange(ref, 0, removed);
      arena.move(ref, to + headerBytes, from + length + headerBytes, total - headerBytes);
    }
    arena.clear(ref, from, to - from);
    arena.setI32(ref, 0, 0);
    this.#writeHead(ref, to, total, count, -removed);
    return this.#compacted(ref, total);
  }

  /** Removes the last `removed` entries, the first of which is at `at`. */
  #cutOff(ref: number, from: number, at: number, removed: number): number {
    const arena = this.#arena;
    const total = at + 1 - from;
    arena.clear(ref, at + 1, byteLength(arena, ref, from) - total);
    arena.setU8(ref, at, terminator);
    this.#writeHead(ref, from, total, headerCount(arena, ref, from), -removed);
    return this.#compacted(ref, total);
  }

  #writeHead(ref: number, start: number, total: number, count: number, added: number): void {
    const arena = this.#arena;
    if (start !== 0) arena.setI32(ref, startWord, start);
    arena.setU32(ref, start, total);
    const sum = count === countUnknown ? count : Math.min(count + added, countUnknown);
    arena.setU16(ref, start + 4, sum);
  }

  /** Moves the listpack to a smaller block if the current one is too wasteful. */
  #compacted(ref: number, total: number): number {
    return isWellUsed(this.#arena.sizeOf(ref), total) ? ref : this.#repacked(ref);
  }

  #repacked(ref: number): number {
    const copied = this.copy(ref);
    this.#arena.free(ref);
    return copied;
  }
}
