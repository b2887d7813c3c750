/** The interfaces that a reply writer depends on: the output destination and the output limit. */

/** Where replies go: a connection. */
export interface ReplySink {
  /**
   * Returns true if the bytes were consumed and the buffer can be reused. Returns false if the sink
   * keeps the buffer; the caller must then wait for the sink to drain before writing more.
   */
  write(bytes: Uint8Array, start: number, end: number): boolean;
}

/**
 * Limits pending output. The writer calls `allows` for each output buffer after the first, rather
 * than for each reply element.
 */
export interface ReplyGuard {
  allows(pendingBytes: number): boolean;
}
