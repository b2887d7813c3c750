/**
 * Tells an RDB file from a single-file AOF. An AOF may begin with a complete RDB file, so a caller
 * asks at the start of the file, and again where the RDB data ends.
 */

/** One file of a multi-part AOF. */
export interface AofPart {
  readonly file: File;
  readonly isBase: boolean;
}

/** How much of the file `beginsAof` needs. */
export const aofHeadBytes = 256;

/** Returns true if the bytes begin with a command or an annotation. */
export function beginsAof(head: Uint8Array): boolean {
  return /^(?:\*\d+|#[ -~]*)\r\n/.test(String.fromCharCode(...head));
}
