/**
 * The interface through which data structures read blocks of memory. The live arena and snapshots
 * both implement it, so code that takes a `View` works on either.
 *
 * A reference (`…Ref`) identifies a block. It is a signed 32-bit number (arena.ts), with 0 for
 * none. Byte i of the block is `bytes(ref)[base(ref) + i]`. The results of `bytes` and `base` are
 * valid until the next call that may allocate, free or write.
 */
export interface View {
  /** The array that holds the block. */
  bytes(ref: number): Uint8Array;
  /** The offset of the block in `bytes(ref)`. */
  base(ref: number): number;
  /** For hot functions that read many words. The block starts at word `base(ref) >>> 2`. */
  words(ref: number): Int32Array;
  u8(ref: number, at: number): number;
  /** The little-endian 32-bit word at byte `4 * word` of the block. */
  i32(ref: number, word: number): number;
  /**
   * Prefetches the first `count` blocks of `refs` (at most `preparedMax`), which the caller will
   * read next. For each of them, also prefetches the linked block that `leadsTo` returns.
   */
  prepare(refs: Int32Array, count: number, leadsTo: Lead | undefined): void;
  /** The double at byte `8 * index` of the block. */
  f64(ref: number, index: number): number;
  /** Promises never to read the block again, so that a snapshot need not preserve it. */
  pass?(ref: number): void;
  /** True if passing even small blocks is worth its cost, which is a tenth of saving them. */
  readonly isChanging?: boolean;
  /**
   * Promises not to use the earlier results of `bytes` and `words`, so that copies can be reused.
   */
  recycle?(): void;
  /** True once the view has copied enough for one step of a job. */
  readonly isSpent?: boolean;
  beginStep?(): void;
}

export const preparedMax = 128;

/** Returns the block that `ref` links to, or 0. It must not read any block other than `ref`. */
export type Lead = (view: View, ref: number) => number;
