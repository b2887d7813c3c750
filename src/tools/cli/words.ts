/**
 * Text inside the CLI is a *byte string*, with one character per byte (latin1), so binary arguments
 * are preserved. `utf8ToText` converts an ordinary string from Node to a byte string, and
 * `textToUtf8` converts it back. `fileName` converts a byte string to a path for Node. `output.ts`
 * prints byte strings.
 */

/** Converts a string from Node, such as a terminal line, to a byte string of its UTF-8 encoding. */
export function utf8ToText(value: string): string {
  return Buffer.from(value, 'utf8').toString('latin1');
}

export function textToUtf8(text: string): string {
  return Buffer.from(text, 'latin1').toString('utf8');
}

/** Converts a byte string to a path for `node:fs`. */
export function fileName(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}
