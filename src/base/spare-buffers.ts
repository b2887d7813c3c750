/**
 * Buffers that their owner may need again soon. V8 starts a full garbage collection for every 32 MB
 * of new buffers, which costs more than filling them.
 *
 * (1) Spares are held weakly, so the next collection takes them from an owner that has become idle.
 * (2) The contents of a buffer are arbitrary. Nothing may depend on whether it is a spare.
 */
const countMax = 16;
const bytesMax = 4 * 1024 * 1024;

export class SpareBuffers {
  #spares: WeakRef<Uint8Array[]> | undefined;

  /** Returns a buffer of at least `length` bytes. */
  take(length: number): Uint8Array {
    const spare = this.#spares?.deref()?.pop();
    return spare !== undefined && spare.length >= length ? spare : new Uint8Array(length);
  }

  /** Nothing may use the buffer afterwards. */
  give(bytes: Uint8Array): void {
    if (bytes.length > bytesMax) return;
    const spares = this.#spares?.deref();
    if (spares === undefined) this.#spares = new WeakRef([bytes]);
    else if (spares.length < countMax) spares.push(bytes);
  }
}
