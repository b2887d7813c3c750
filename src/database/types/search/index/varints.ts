/** Variable-length integers: 7 bits per byte, lowest first, with the top bit set if more follow. */

/** Writes a non-negative 31-bit integer and returns the position after it. */
export function writeVarint(value: number, target: Uint8Array, start: number): number {
  let at = start;
  let rest = value;
  while (rest > 127) {
    target[at++] = rest | 128;
    rest >>>= 7;
  }
  target[at++] = rest;
  return at;
}

export function varintLength(value: number): number {
  return value < 128 ? 1 : ((38 - Math.clz32(value)) / 7) | 0;
}

export function readVarint(source: Uint8Array, start: number): number {
  let value = 0;
  for (let at = start, shift = 0; ; at++, shift += 7) {
    value |= (source[at] & 127) << shift;
    if (source[at] < 128) return value;
  }
}

export function afterVarint(source: Uint8Array, start: number): number {
  let at = start;
  while (source[at++] > 127);
  return at;
}
