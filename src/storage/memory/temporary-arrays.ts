/**
 * Allocates zeroed typed arrays that a command needs only while it runs. V8 takes about a
 * microsecond to allocate and free a buffer outside its heap, which is more than a short command's
 * own work. Short arrays are therefore cut from a common slab. No part of a slab is used twice, and
 * the garbage collector frees it with the last of its arrays.
 */

const slabBytes = 16_384;
const cutBytesMax = 2048;

interface ArrayType<T> {
  readonly BYTES_PER_ELEMENT: number;
  new (length: number): T;
  new (buffer: ArrayBuffer, at: number, length: number): T;
}

let slab = new ArrayBuffer(0);
let freeBytes = 0;

export function temporaryArray<T>(type: ArrayType<T>, length: number): T {
  // Whole multiples of 8 bytes keep every array aligned.
  const bytes = Math.ceil((length * type.BYTES_PER_ELEMENT) / 8) * 8;
  if (bytes > cutBytesMax) return new type(length);
  if (bytes > freeBytes) {
    slab = new ArrayBuffer(slabBytes);
    freeBytes = slabBytes;
  }
  freeBytes -= bytes;
  return new type(slab, freeBytes, length);
}
