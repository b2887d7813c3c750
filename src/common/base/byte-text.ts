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

/** The replacement character, for input that cannot be converted. */
const replacement = '\ufffd';
const surrogatesStart = 0xd800;
const surrogatesEnd = 0xe000;

/** The UTF-8 of a Unicode string, one character per byte. */
export function byteText(unicode: string): string {
  if (isAscii(unicode)) return unicode;
  let bytes = '';
  for (const letter of unicode) {
    const code = letter.codePointAt(0) ?? 0;
    const isHalf = code >= surrogatesStart && code < surrogatesEnd;
    bytes += utf8Of(isHalf ? 0xfffd : code);
  }
  return bytes;
}

/** Decodes UTF-8. Invalid sequences become U+FFFD. */
export function unicodeText(bytes: string): string {
  if (isAscii(bytes)) return bytes;
  let unicode = '';
  for (let at = 0; at < bytes.length; ) {
    const length = sequenceLength(bytes, at);
    unicode += length < 0 ? replacement : decoded(bytes, at, length);
    at += Math.abs(length);
  }
  return unicode;
}

/** Returns true if the bytes are valid UTF-8, so that `unicodeText` is lossless. */
export function isUnicode(bytes: string): boolean {
  for (let at = 0; at < bytes.length; ) {
    const length = sequenceLength(bytes, at);
    if (length < 0) return false;
    at += length;
  }
  return true;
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

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) >= 0x80) return false;
  return true;
}

/** The bytes of a character in UTF-8. */
export function utf8Of(code: number): string {
  if (code < 0x80) return String.fromCharCode(code);
  const last = 0x80 | (code & 0x3f);
  if (code < 0x800) return String.fromCharCode(0xc0 | (code >> 6), last);
  const third = 0x80 | ((code >> 6) & 0x3f);
  if (code < 0x10000) return String.fromCharCode(0xe0 | (code >> 12), third, last);
  return String.fromCharCode(0xf0 | (code >> 18), 0x80 | ((code >> 12) & 0x3f), third, last);
}

function decoded(bytes: string, at: number, length: number): string {
  if (length === 1) return bytes[at];
  let code = bytes.charCodeAt(at) & (0x7f >> length);
  for (let i = 1; i < length; i++) code = (code << 6) | (bytes.charCodeAt(at + i) & 0x3f);
  return String.fromCodePoint(code);
}

/**
 * Returns the length of the UTF-8 character at `at`. If the sequence there is invalid, returns the
 * number of invalid bytes as a negative number.
 */
export function sequenceLength(bytes: string, at: number): number {
  const first = bytes.charCodeAt(at);
  if (first < 0x80) return 1;
  if (first < 0xc2 || first > 0xf4) return -1;
  const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  // Narrower bounds on the second byte exclude overlong forms, surrogates and code points above
  // U+10FFFF.
  let min = 0x80;
  let max = 0xbf;
  if (first === 0xe0) min = 0xa0;
  else if (first === 0xed) max = 0x9f;
  else if (first === 0xf0) min = 0x90;
  else if (first === 0xf4) max = 0x8f;
  for (let i = 1; i < length; i++) {
    const next = at + i < bytes.length ? bytes.charCodeAt(at + i) : 0;
    if (next < min || next > max) return -i;
    min = 0x80;
    max = 0xbf;
  }
  return length;
}
