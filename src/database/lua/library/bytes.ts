/**
 * Converts between numbers and binary strings, for the `struct`, `cmsgpack` and `bit` libraries.
 */

const view = new DataView(new ArrayBuffer(8));

function textOf(count: number): string {
  let text = '';
  for (let i = 0; i < count; i++) text += String.fromCharCode(view.getUint8(i));
  return text;
}

function take(text: string, at: number, count: number): void {
  for (let i = 0; i < count; i++) view.setUint8(i, text.charCodeAt(at + i));
}

/** Encodes the low `size` bytes of `value` in big-endian order. */
export function bigEndian(value: number, size: 1 | 2 | 4): string {
  view.setUint32(0, value);
  return textOf(4).slice(4 - size);
}

export function bigEndian64(value: bigint): string {
  view.setBigInt64(0, value);
  return textOf(8);
}

export function floatText(value: number, isLittle: boolean): string {
  view.setFloat32(0, value, isLittle);
  return textOf(4);
}

export function doubleText(value: number, isLittle: boolean): string {
  view.setFloat64(0, value, isLittle);
  return textOf(8);
}

export function floatAt(text: string, at: number, isLittle: boolean): number {
  take(text, at, 4);
  return view.getFloat32(0, isLittle);
}

export function doubleAt(text: string, at: number, isLittle: boolean): number {
  take(text, at, 8);
  return view.getFloat64(0, isLittle);
}

/** Reads an unsigned big-endian number of up to 6 bytes. */
export function numberAt(text: string, at: number, size: number): number {
  let value = 0;
  for (let i = 0; i < size; i++) value = value * 256 + text.charCodeAt(at + i);
  return value;
}

/** Rounds a number to the nearest integer (ties to even), and returns the low 32 bits. */
export function lowBits(value: number): number {
  view.setFloat64(0, value + 6755399441055744);
  return view.getInt32(4);
}
