/**
 * The base class for the stores of the probabilistic types. It allocates, copies and frees their
 * values. A value consists of a root block and byte arrays called parts, which are stored in pages
 * of up to 64 KiB (layout.ts).
 */
import type { Digest } from '../../../common/base/digest.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import type { TypeStore } from '../../../storage/values/type-registry.ts';
import { rootOf } from '../../../storage/values/value.ts';
import {
  firstPart,
  isPaged,
  PartCursor,
  pageBytes,
  pageCount,
  pageOf,
  pagesOf,
  partAt,
  partCount,
  partHeadDoubles,
  partLength,
  partsOf,
} from './layout.ts';

export class PartStore implements TypeStore {
  readonly arena: Arena;
  readonly cursor: PartCursor;

  constructor(arena: Arena) {
    this.arena = arena;
    this.cursor = new PartCursor(arena);
  }

  /**
   * Allocates a root that has no parts yet. The root is an array of doubles. The values in `fields`
   * are stored in that array, starting at index 1.
   */
  createRoot(fields: readonly number[], fieldsPerPart = 0): number {
    const { arena } = this;
    const root = arena.alloc(8 * firstPart);
    arena.setI32(root, 0, 0);
    arena.setI32(root, 1, partHeadDoubles + fieldsPerPart);
    for (let i = 1; i < firstPart; i++) arena.setF64(root, i, fields[i - 1] ?? 0);
    return root;
  }

  /** Appends a part that is filled with zeros. Returns the new root. */
  addPart(root: number, length: number, fields: readonly number[] = []): number {
    const grown = this.addEmptyPart(root, length, fields);
    const part = this.lastPart(grown);
    for (let at = 0; at < length; at += pageBytes) {
      this.arena.fill(this.addPage(grown, part), 0, Math.min(pageBytes, length - at), 0);
    }
    return grown;
  }

  /**
   * Appends a part without pages, which the caller must add with `addPage`. Returns the new root.
   */
  addEmptyPart(root: number, length: number, fields: readonly number[] = []): number {
    const { arena } = this;
    const count = partCount(arena, root);
    const part = partAt(arena, root, count);
    const grown = arena.resize(root, 8 * part, 8 * partAt(arena, root, count + 1));
    arena.setI32(grown, 0, count + 1);
    this.#beginPart(grown, part, length);
    for (const [i, field] of fields.entries()) {
      arena.setF64(grown, part + partHeadDoubles + i, field);
    }
    return grown;
  }

  #beginPart(root: number, part: number, length: number): void {
    const { arena } = this;
    const directoryRef = length > pageBytes ? arena.alloc(4 * Math.ceil(length / pageBytes)) : 0;
    arena.setI32(root, 2 * part, directoryRef);
    arena.setI32(root, 2 * part + 1, 0);
    arena.setF64(root, part + 1, length);
  }

  /** Allocates the next page of a part, uninitialised. */
  addPage(root: number, part: number): number {
    const { arena } = this;
    const page = pageCount(arena, root, part);
    const pageRef = arena.alloc(
      Math.min(pageBytes, partLength(arena, root, part) - page * pageBytes),
    );
    if (isPaged(arena, root, part)) arena.setI32(arena.i32(root, 2 * part), page, pageRef);
    else arena.setI32(root, 2 * part, pageRef);
    arena.setI32(root, 2 * part + 1, page + 1);
    return pageRef;
  }

  /** Changes the length of a part. Its content is undefined afterwards. */
  replacePart(root: number, part: number, length: number): void {
    if (length === partLength(this.arena, root, part)) return;
    this.#freePages(root, part, Number.POSITIVE_INFINITY);
    this.#beginPart(root, part, length);
    for (let at = 0; at < length; at += pageBytes) this.addPage(root, part);
  }

  lastPart(root: number): number {
    return partAt(this.arena, root, partCount(this.arena, root) - 1);
  }

  removeLastPart(root: number): void {
    this.#freePages(root, this.lastPart(root), Number.POSITIVE_INFINITY);
    this.arena.setI32(root, 0, partCount(this.arena, root) - 1);
  }

  /**
   * Frees up to `limit` pages of a part. If no page remains, also frees the part's page directory.
   */
  #freePages(root: number, part: number, limit: number): void {
    const { arena } = this;
    let count = pageCount(arena, root, part);
    for (let left = limit; left > 0 && count > 0; left--) {
      arena.free(pageOf(arena, root, part, --count));
    }
    arena.setI32(root, 2 * part + 1, count);
    if (count === 0 && isPaged(arena, root, part)) arena.free(arena.i32(root, 2 * part));
  }

  /**
   * Adds 1 to a counter that is stored in the root. The counter stops at the largest safe integer,
   * because the RDB reader rejects larger values.
   */
  increment(root: number, index: number): void {
    const count = this.arena.f64(root, index);
    if (count < Number.MAX_SAFE_INTEGER) this.arena.setF64(root, index, count + 1);
  }

  /** The number of pages, which measures the cost of freeing the value. */
  length(ref: number): number {
    const { arena } = this;
    const root = rootOf(arena, ref);
    return partsOf(arena, root).reduce((sum, part) => sum + pageCount(arena, root, part), 0);
  }

  bytesUsed(ref: number): number {
    const { arena } = this;
    const root = rootOf(arena, ref);
    let bytes = arena.sizeOf(root);
    for (const part of partsOf(arena, root)) {
      const count = pageCount(arena, root, part);
      if (count > 0) bytes += arena.sizeOf(pageOf(arena, root, part, count - 1));
      if (count <= 1) continue;
      const directoryRef = arena.i32(root, 2 * part);
      bytes += arena.sizeOf(directoryRef) + (count - 1) * arena.sizeOf(arena.i32(directoryRef, 0));
    }
    return bytes;
  }

  copy(ref: number): number {
    const { arena } = this;
    const root = rootOf(arena, ref);
    const rootBytes = 8 * partAt(arena, root, partCount(arena, root));
    const copied = arena.alloc(rootBytes);
    arena.copyBlock(root, 0, copied, 0, rootBytes);
    for (const part of partsOf(arena, root)) {
      const length = partLength(arena, root, part);
      this.#beginPart(copied, part, length);
      for (let at = 0; at < length; at += pageBytes) {
        const from = pageOf(arena, root, part, at / pageBytes);
        arena.copyBlock(from, 0, this.addPage(copied, part), 0, Math.min(pageBytes, length - at));
      }
    }
    return copied;
  }

  freeSlice(ref: number, items: number): boolean {
    const { arena } = this;
    const root = rootOf(arena, ref);
    for (let left = items; partCount(arena, root) > 0;) {
      if (left <= 0) return false;
      const part = this.lastPart(root);
      const count = pageCount(arena, root, part);
      this.#freePages(root, part, left);
      if (count <= left) arena.setI32(root, 0, partCount(arena, root) - 1);
      left -= count;
    }
    arena.free(root);
    return true;
  }

  digest(ref: number, digest: Digest): void {
    const root = rootOf(this.arena, ref);
    this.digestRoot(root, digest);
    for (const part of partsOf(this.arena, root)) this.digestPart(root, part, digest);
  }

  protected digestRoot(root: number, digest: Digest): void {
    const start = this.arena.base(root);
    digest.mix(this.arena.bytes(root), start + 8, start + 8 * firstPart);
  }

  protected digestPart(root: number, part: number, digest: Digest): void {
    const { arena } = this;
    const start = arena.base(root) + 8 * part;
    digest.mix(arena.bytes(root), start + 8, start + 8 * arena.i32(root, 1));
    for (const page of pagesOf(arena, root, part)) digest.mix(page, 0, page.length);
  }

  /** Full pages are too large to move, so only each part's directory and last page are moved. */
  *defragment(locate: Locator, mover: Relocator): Walk {
    const { arena } = this;
    for (let i = 0, root = locate(); root !== 0 && i < partCount(arena, root); i++) {
      const part = partAt(arena, root, i);
      const dataRef = mover.moveAt(root, 2 * part);
      if (isPaged(arena, root, part)) mover.moveAt(dataRef, pageCount(arena, root, part) - 1);
      if (!mover.isSpent) continue;
      yield;
      root = locate();
    }
  }
}
