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
