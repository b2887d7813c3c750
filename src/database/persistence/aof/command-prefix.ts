/**
 * Classifies an unparsable tail of an AOF file. The tail is either the prefix of a command, left by
 * a crash, or bytes that no server writes. The file may be truncated only in the first case.
 *
 *   *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nva        a prefix
 *   *3\n$3\nSET\n$1\nk\n$5\nvalue\n               an altered file, whose data may be intact
 *
 * Like Redis, the request parser is lenient about line endings, so it would treat the second
 * example as incomplete and wait for more input. This check is stricter: it requires the exact
 * bytes that a server writes.
 */
import { markedEncoding } from '../../../common/base/byte-text.ts';

const star = 42;
const hash = 35;
const dollar = 36;
const zero = 48;
const carriageReturn = 13;
const newline = 10;
/** Maximum digits in a count or length that a server writes. */
const digitsMax = 16;

/** Returns true if bytes[at, end) is empty or a proper prefix of a command or annotation. */
export function isCommandPrefix(bytes: Uint8Array, at: number, end: number): boolean {
  if (at === end) return true;
  if (bytes[at] === hash) return bytes.subarray(at, end).indexOf(newline) < 0;
  const header = { at, value: 0 };
  let isWhole = readHeader(bytes, header, end, star);
  if (isWhole !== true) return isWhole === undefined;
  for (let left = header.value; left > 0; left--) {
    isWhole = readHeader(bytes, header, end, dollar);
    if (isWhole !== true) return isWhole === undefined;
    const lineEnd = header.at + header.value;
    if (lineEnd < end && bytes[lineEnd] !== carriageReturn) return false;
    if (lineEnd + 1 < end && bytes[lineEnd + 1] !== newline) return false;
    header.at = lineEnd + 2;
    if (header.at >= end) return left > 1 || header.at > end;
  }
  return false;
}

/**
 * Consumes a `sign`, a number and CRLF. Returns false if the bytes are invalid, and undefined if
 * they end too early.
 */
function readHeader(
  bytes: Uint8Array,
  header: { at: number; value: number },
  end: number,
  sign: number,
): boolean | undefined {
  let { at } = header;
  if (at >= end) return undefined;
  if (bytes[at++] !== sign) return false;
  const digitsAt = at;
  let value = 0;
  for (; at < end && bytes[at] !== carriageReturn; at++) {
    const digit = bytes[at] - zero;
    if (digit < 0 || digit > 9 || at - digitsAt === digitsMax) return false;
    value = value * 10 + digit;
  }
  if (at === end) return undefined;
  if (at === digitsAt) return false;
  if (at + 1 === end) return undefined;
  if (bytes[at + 1] !== newline) return false;
  header.at = at + 2;
  header.value = value;
  return true;
}

/** Explains how a file with these bytes was probably damaged, or returns undefined. */
export function likelyCause(bytes: Uint8Array, at: number, end: number): string | undefined {
  let text = '';
  for (let i = at; i < Math.min(end, at + digitsMax); i++) text += String.fromCharCode(bytes[i]);
  if (markedEncoding(text) !== undefined) {
    return 'The file starts with a byte-order mark. It may have been saved by a text editor.';
  }
  // Require two altered lines, because a single one could be just a corrupt byte.
  if (!/^\*\d+(\n|\r\r\n|\r(?=\$))(\$\d+\1|\$\d*$|$)/.test(text)) return undefined;
  return (
    "The file's line endings are no longer CRLF. A text-mode transfer, git or an editor may " +
    'have converted them. Copy the file again in binary mode, or try starling-check-aof --fix.'
  );
}
