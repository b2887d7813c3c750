/**
 * Size limits of list nodes. `fill` is the value of list-max-listpack-size. Values from -1 to -5
 * limit a node to 4, 8, 16, 32 or 64 KiB. Values of 0 or more limit the number of elements (0
 * counts as 1). With such a value, a node that has several elements is also limited to 8 KiB. The
 * same limits apply to a list that is a single listpack.
 */

const fillBytes = [4096, 8192, 16_384, 32_768, 65_536];
const fillMin = -5;
const fillMax = 32_767;
/** The byte limit of a node whose `fill` limits the number of elements. */
const safeBytesMax = 8192;

/**
 * An element of at least this size gets a plain node, which stores that single element directly
 * rather than in a listpack. `setPackedThreshold` overrides this default.
 */
export const packedThresholdDefault = 1 << 30;
/** Longer elements always get a plain node, because a listpack is limited to 512 MiB. */
export const packedBytesMax = 256 * 1024 * 1024;

/** The estimated overhead of an element in a listpack. */
export const entryOverheadBytes = 8;

/** Returns the `fill` for a list that is a single listpack: at least -5, with no upper bound. */
export function flooredFill(fill: number): number {
  return Math.max(fill, fillMin);
}

/** Returns `fill` clamped to the range that a quicklist stores. */
export function clampedFill(fill: number): number {
  return Math.min(flooredFill(fill), fillMax);
}

/** Returns the byte limit of a node, or infinity if `fill` limits the number of elements. */
export function nodeBytesMax(fill: number): number {
  return fill < 0 ? fillBytes[-1 - fill] : Number.POSITIVE_INFINITY;
}

/** Returns the element limit of a node, or infinity if `fill` limits the bytes. */
export function nodeElementsMax(fill: number): number {
  return fill < 0 ? Number.POSITIVE_INFINITY : Math.max(fill, 1);
}

/** Returns the maximum size of a node with several elements. */
export function nodeBytesUsual(fill: number): number {
  return fill < 0 ? fillBytes[-1 - fill] : safeBytesMax;
}

/** Returns true if a node of several elements would exceed the limit. `fill` must be clamped. */
export function exceedsLimit(fill: number, bytes: number, elements: number): boolean {
  if (fill < 0) return bytes > fillBytes[-1 - fill];
  return bytes > safeBytesMax || elements > (fill === 0 ? 1 : fill);
}
