/**
 * The globals of Node.js that the bundled code uses. The bundler replaces each use with an export
 * of this file (`scripts/bundle/browser.ts`), so the page's own globals are neither used nor
 * changed.
 */

declare const WebAssembly: {
  readonly Memory: new (limits: {
    initial: number;
    maximum: number;
    shared: true;
  }) => { readonly buffer: object };
};

/**
 * Browsers hide `SharedArrayBuffer` unless the page is cross-origin isolated, but a shared
 * WebAssembly memory still has one. Isolation is needed only to pass it to another thread.
 */
function sharedClass(): unknown {
  const limits = { initial: 0, maximum: 0, shared: true } as const;
  return globalThis.SharedArrayBuffer ?? new WebAssembly.Memory(limits).buffer.constructor;
}

// The annotation keeps WebAssembly out of the pages that need only `Buffer`.
const Shared = /* @__PURE__ */ sharedClass();

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
/** The number of arguments of a function call is limited. */
const callBytesMax = 8192;

/** The part of Node's `Buffer` that the server and the embedded API's client need. */
class Bytes extends Uint8Array {
  static override from(source: unknown, at?: unknown, length?: unknown): Bytes {
    if (typeof source === 'string') {
      if (at !== 'latin1') return new Bytes(encoder.encode(source).buffer);
      const bytes = new Bytes(source.length);
      bytes.latin1Write(source, 0, source.length);
      return bytes;
    }
    if (ArrayBuffer.isView(source)) return new Bytes(source as Uint8Array);
    return new Bytes(source as ArrayBuffer, at as number, length as number);
  }

  static alloc(length: number): Bytes {
    return new Bytes(length);
  }

  static allocUnsafe(length: number): Bytes {
    return new Bytes(length);
  }

  static byteLength(text: string): number {
    return /[^\0-\x7f]/.test(text) ? encoder.encode(text).length : text.length;
  }

  static concat(parts: readonly Uint8Array[]): Bytes {
    const whole = new Bytes(parts.reduce((sum, { length }) => sum + length, 0));
    let at = 0;
    for (const part of parts) {
      whole.set(part, at);
      at += part.length;
    }
    return whole;
  }

  write(text: string, at: number): void {
    encoder.encodeInto(text, this.subarray(at));
  }

  override toString(encoding = 'utf8', start = 0, end: number = this.length): string {
    const part = this.subarray(start, end);
    if (encoding === 'latin1') return this.latin1Slice(start, end);
    if (encoding === 'hex') {
      return Array.from(part, (byte) => byte.toString(16).padStart(2, '0')).join('');
    }
    if (!/^utf-?8$/i.test(encoding)) throw new TypeError(`Unknown encoding: ${encoding}`);
    // `TextDecoder` refuses shared memory.
    return decoder.decode(part.buffer instanceof ArrayBuffer ? part : new Uint8Array(part));
  }

  /** `TextDecoder` cannot do this, because its "latin1" is Windows-1252. */
  latin1Slice(this: Uint8Array, start: number, end: number): string {
    let text = '';
    for (let at = start; at < end; at += callBytesMax) {
      const piece = this.subarray(at, Math.min(end, at + callBytesMax));
      text += Reflect.apply(String.fromCharCode, undefined, piece);
    }
    return text;
  }

  latin1Write(this: Uint8Array, text: string, at: number, length: number): void {
    for (let i = 0; i < length; i++) this[at + i] = text.charCodeAt(i);
  }
}

const nodeProcess = { emitWarning: (text: string): void => console.warn(text) };

export { Bytes as Buffer, nodeProcess as process, Shared as SharedArrayBuffer };
