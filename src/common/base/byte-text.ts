/**
 * Converts between Unicode strings and byte strings, which have one character per byte. Paths,
 * arguments, environment variables and settings are byte strings, because the system, files and
 * clients use bytes. Node's APIs use Unicode strings.
 *
 *   Node: 'été'   ── byteText ──▶   'Ã©tÃ©': its UTF-8 bytes   ── unicodeText ──▶   'été'
 *
 * (1) ASCII text is the same in both forms.
 * (2) Every Unicode string without lone surrogates survives the round trip. Invalid UTF-8 does not;
 *     `isUnicode` detects it.
 */

/** A bundle for browsers has a stand-in for Node's global `Buffer`. */
declare const Buffer: {
  from(
    text: string,
    encoding: 'latin1' | 'utf8',
  ): { toString(encoding: 'latin1' | 'utf8'): string };
};

/** The replacement character, for input that cannot be converted. */
const replacement = '\ufffd';
const nonAscii = /[^\0-\x7f]/;

/** The UTF-8 of a Unicode string, one character per byte. */
export function byteText(unicode: string): string {
  return nonAscii.test(unicode) ? Buffer.from(unicode, 'utf8').toString('latin1') : unicode;
}

/** Decodes UTF-8. Invalid sequences become U+FFFD. */
export function unicodeText(bytes: string): string {
  return nonAscii.test(bytes) ? Buffer.from(bytes, 'latin1').toString('utf8') : bytes;
}

/** Returns true if the bytes are valid UTF-8, so that `unicodeText` is lossless. */
export function isUnicode(bytes: string): boolean {
  const unicode = unicodeText(bytes);
  return !unicode.includes(replacement) || byteText(unicode) === bytes;
}

/**
 * Normalises a hand-edited text file. Removes a byte order mark, and converts the text to UTF-8 if
 * that mark indicates UTF-16. If the file has no line feed, replaces carriage returns with line
 * feeds.
 */
export function fileLines(bytes: string): string {
  let text = bytes;
  if (bytes.startsWith('\xef\xbb\xbf')) text = bytes.slice(3);
  else if (bytes.startsWith('\xff\xfe')) text = byteText(utf16(bytes, 0));
  else if (bytes.startsWith('\xfe\xff')) text = byteText(utf16(bytes, 1));
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

/** Decodes UTF-16 after the byte order mark. `low` is the index of the low byte in each pair. */
function utf16(bytes: string, low: 0 | 1): string {
  let text = '';
  for (let at = 2; at + 1 < bytes.length; at += 2) {
    text += String.fromCharCode(bytes.charCodeAt(at + low) | (bytes.charCodeAt(at + 1 - low) << 8));
  }
  return text;
}

/**
 * Returns the program's last arguments as byte strings. `words` holds those arguments as Node
 * decoded them. If any of them was not valid UTF-8, decoding has lost bytes, so all of them are
 * taken from `commandLine` instead. `commandLine` returns the NUL-terminated arguments as the
 * kernel has them, or '' if they are unavailable.
 */
export function argumentBytes(words: readonly string[], commandLine: () => string): string[] {
  if (words.some((word) => word.includes(replacement))) {
    const all = commandLine().split('\0');
    if (all.length > words.length) return all.slice(-words.length - 1, -1);
  }
  return words.map(byteText);
}
