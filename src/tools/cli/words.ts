/**
 * Text inside the CLI is a *byte string*, with one character per byte (latin1), so binary arguments
 * are preserved. `base/byte-text.ts` converts such strings, and `output.ts` prints them.
 */

/** Converts a byte string to a path for `node:fs`. */
export function fileName(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}
