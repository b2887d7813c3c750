/**
 * Node's native conversions between bytes and latin1 strings. They take about 50 ns, almost
 * regardless of length, whereas a JavaScript loop takes 1 to 4 ns per byte.
 */

/**
 * The methods of Node's global `Buffer` that this file uses. They accept any byte array, even one
 * in shared memory.
 */
declare const Buffer: {
  readonly prototype: {
    readonly latin1Slice: (this: Uint8Array, start: number, end: number) => string;
    readonly latin1Write: (this: Uint8Array, text: string, at: number, length: number) => number;
  };
  from(source: Uint8Array | string): Uint8Array;
  from(buffer: ArrayBufferLike, at: number, length: number): { toString(as?: 'base64'): string };
};

const { latin1Slice, latin1Write } = Buffer.prototype;

/** @hot bench/micro/bytes.ts */
export function readNatively(bytes: Uint8Array, start: number, end: number): string {
  return latin1Slice.call(bytes, start, end);
}

/** @hot bench/micro/bytes.ts */
export function writeNatively(text: string, target: Uint8Array, at: number): void {
  latin1Write.call(target, text, at, text.length);
}

/** Invalid sequences become U+FFFD. */
export function readUtf8(bytes: Uint8Array, start: number, end: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString();
}

export function readBase64(bytes: Uint8Array, start: number, end: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('base64');
}

export function utf8Bytes(text: string): Uint8Array {
  return Buffer.from(text);
}

export function copyToBuffer(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return Buffer.from(bytes.subarray(start, end));
}
