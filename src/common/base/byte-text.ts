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
  ): Uint8Array & { toString(encoding: 'latin1' | 'utf8'): string };
};
declare const TextDecoder: new (encoding: string) => { decode(bytes: Uint8Array): string };

/** The replacement character, for input that cannot be converted. */
const replacement = '\ufffd';
const nonAscii = /[^\0-\x7f]/;
const byteOrderMarks = [
  ['\xef\xbb\xbf', 'utf-8'],
  ['\xff\xfe', 'utf-16le'],
  ['\xfe\xff', 'utf-16be'],
];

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

/** Returns the encoding that a byte order mark at the start of the bytes names. */
export function markedEncoding(bytes: string): string | undefined {
  return byteOrderMarks.find(([mark]) => bytes.startsWith(mark))?.[1];
}

/**
 * Decodes a text file that a user wrote, into UTF-8 without a byte order mark. Only UTF-16 is
 * converted, because a password or a key need not be valid UTF-8.
 */
export function fileText(bytes: string): string {
  const encoding = markedEncoding(bytes);
  if (encoding === undefined) return bytes;
  if (encoding === 'utf-8') return bytes.slice(3);
  return byteText(new TextDecoder(encoding).decode(Buffer.from(bytes, 'latin1')));
}

/** Like `fileText`. If the file has no line feed, its carriage returns end its lines. */
export function fileLines(bytes: string): string {
  const text = fileText(bytes);
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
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
