/** Growing and copying the arrays in which the allocator describes its slabs. */

/** Returns an array of `length` values that starts with `source`. Reuses `target` if it fits. */
export function copied(
  source: Int32Array,
  target: Int32Array<ArrayBuffer>,
  length: number,
): Int32Array<ArrayBuffer> {
  const result = target.length === length ? target : new Int32Array(length);
  result.set(source);
  return result;
}

export function grown(array: Int32Array<ArrayBuffer>, length: number): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(length);
  larger.set(array);
  return larger;
}
