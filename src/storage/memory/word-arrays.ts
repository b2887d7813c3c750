/** Growing and copying the arrays in which the allocator describes its slabs. */

/**
 * Returns a copy of the first `count` values of `source`, in an array as long as `source`. Reuses
 * `target` if it has that length.
 */
export function copied(
  source: Int32Array<ArrayBuffer>,
  target: Int32Array<ArrayBuffer>,
  count: number,
): Int32Array<ArrayBuffer> {
  const result = target.length === source.length ? target : new Int32Array(source.length);
  result.set(source.subarray(0, count));
  return result;
}

export function grown(array: Int32Array<ArrayBuffer>, length: number): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(length);
  larger.set(array);
  return larger;
}
