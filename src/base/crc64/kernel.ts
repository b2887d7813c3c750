/** Runs `kernel.wat`, which checksums long inputs about three times as fast as JavaScript. */
import { moduleBytes } from './kernel-module.ts';

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Exports };
};

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly prepare: () => void;
  readonly update: (length: number) => void;
}

interface Halves {
  lo: number;
  hi: number;
}

/** Adds as much of the range as is a multiple of 16 bytes, and returns where that ends. */
export type Kernel = (crc: Halves, bytes: Uint8Array, start: number, end: number) => number;

const crcAt = 32_768;
const inputAt = 49_152;
const inputBytes = 16_384;

/** `los` and `his` begin with the halves of the CRC of each byte. */
export function loadKernel(los: Int32Array, his: Int32Array): Kernel {
  let exports: Exports;
  try {
    ({ exports } = new WebAssembly.Instance(new WebAssembly.Module(Uint8Array.from(moduleBytes))));
  } catch {
    // Node has no WebAssembly without a JIT, and a limit on address space can refuse its memory.
    return (_crc, _bytes, start) => start;
  }
  const memory = new Uint8Array(exports.memory.buffer);
  const view = new DataView(memory.buffer);
  for (let byte = 0; byte < 256; byte++) {
    view.setInt32(8 * byte, los[byte], true);
    view.setInt32(8 * byte + 4, his[byte], true);
  }
  exports.prepare();
  return (crc, bytes, start, end) => {
    const wholeEnd = end - ((end - start) & 15);
    view.setInt32(crcAt, crc.lo, true);
    view.setInt32(crcAt + 4, crc.hi, true);
    for (let at = start; at < wholeEnd; at += inputBytes) {
      const length = Math.min(inputBytes, wholeEnd - at);
      memory.set(bytes.subarray(at, at + length), inputAt);
      exports.update(length);
    }
    crc.lo = view.getInt32(crcAt, true);
    crc.hi = view.getInt32(crcAt + 4, true);
    return wholeEnd;
  };
}
