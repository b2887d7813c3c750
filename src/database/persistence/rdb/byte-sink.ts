/** A destination for written bytes, such as a file, a socket or a reply. */
export interface ByteSink {
  /** Consumes bytes[start, end), which are valid only during the call. */
  write(bytes: Uint8Array, start: number, end: number): void;
}
