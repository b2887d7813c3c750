/**
 * Displays, edits and copies user data, which may contain anything: invalid UTF-8, control
 * characters or bidirectional overrides.
 *
 * (1) Displayed text has no invisible characters. Invalid bytes, control characters and direction
 *     marks are escaped as in redis-cli. Escapes and plain text are returned in separate `Piece`s.
 * (2) Editing preserves every byte. Text that a browser's input field would alter is edited in
 *     escaped form.
 * (3) A copied command represents the same bytes wherever it is pasted, and is always a single
 *     command.
 */
import { byteText, isUnicode, unicodeText } from '../base/byte-text.ts';
import { shellWord } from '../base/shell.ts';
import { quoteText, unquoteWord } from '../base/words.ts';

export interface Piece {
  readonly text: string;
  readonly isEscape: boolean;
}

/**
 * Matches control characters, invisible or confusable spaces, direction marks and Unicode tag
 * characters. It does not match joiners inside emoji sequences.
 */
const unseen = new RegExp(
  [
    '[\\0-\\x1f\\x7f-\\xa0\\xad\\u034f\\u061c\\u115f\\u1160\\u17b4\\u17b5\\u180b-\\u180f]',
    '[\\u2000-\\u200c\\u200e\\u200f\\u2028-\\u202f\\u205f-\\u206f\\u3000\\u3164\\ufe00-\\ufe0e]',
    '[\\ufeff\\uffa0\\ufff0-\\ufffb]|[\\u{e0000}-\\u{e0fff}]',
    '(?<!\\p{Extended_Pictographic}\\ufe0f?)[\\u200d\\ufe0f]',
  ].join('|'),
  'gu',
);
const notPlain = /[^\x20-\x7e]+/g;

/** Splits a byte string into pieces of plain text and escapes. */
export function piecesOf(bytes: string): Piece[] {
  const whole = withoutHalfLetter(bytes);
  const isText = isUnicode(whole);
  const text = isText ? unicodeText(whole) : bytes;
  const pieces: Piece[] = [];
  let at = 0;
  for (const match of text.matchAll(isText ? unseen : notPlain)) {
    if (match.index > at) pieces.push({ text: text.slice(at, match.index), isEscape: false });
    const escaped = isText ? byteText(match[0]) : match[0];
    pieces.push({ text: quoteText(escaped).slice(1, -1), isEscape: true });
    at = match.index + match[0].length;
  }
  if (at < text.length) pieces.push({ text: text.slice(at), isEscape: false });
  if (isText && whole !== bytes) {
    pieces.push({ text: quoteText(bytes.slice(whole.length)).slice(1, -1), isEscape: true });
  }
  return pieces;
}

/** Quotes a byte string as redis-cli does, but leaves printable Unicode unescaped. */
export function quotedText(bytes: string): string {
  const shown = piecesOf(bytes).map(({ isEscape, text }) =>
    isEscape ? text : text.replace(/["\\]/g, '\\$&'),
  );
  return `"${shown.join('')}"`;
}

/** Returns the display text as one truncated string, for titles and names. */
export function shownText(bytes: string, lettersMax = 200): string {
  const text = piecesOf(startOf(bytes, lettersMax))
    .map((piece) => piece.text)
    .join('');
  return bytes.length > lettersMax ? `${text}…` : text;
}

/** Returns at most `bytesMax` bytes, and does not cut within a character. */
export function startOf(bytes: string, bytesMax: number): string {
  return bytes.length > bytesMax ? withoutHalfLetter(bytes.slice(0, bytesMax)) : bytes;
}

/** Removes an incomplete UTF-8 sequence from the end of a truncated string. */
export function withoutHalfLetter(bytes: string): string {
  for (let length = 1; length <= 3 && length <= bytes.length; length++) {
    const code = bytes.charCodeAt(bytes.length - length);
    if (code < 0x80) break;
    if (code >= 0xc0) {
      const needed = code >= 0xf0 ? 4 : code >= 0xe0 ? 3 : 2;
      return needed > length ? bytes.slice(0, -length) : bytes;
    }
  }
  return bytes;
}

export interface Draft {
  /** The contents of the input field. */
  readonly text: string;
  /** Whether the text uses escapes such as `\x00`. */
  readonly isEscaped: boolean;
}

/** Converts bytes to the contents of an input field; see (2). */
export function draftOf(bytes: string): Draft {
  const isPlain = isUnicode(bytes) && !/[^\t\n\x20-\x7e\x80-\xff]/.test(bytes);
  return isPlain
    ? { text: unicodeText(bytes), isEscaped: false }
    : { text: quoteText(bytes).slice(1, -1), isEscaped: true };
}

/** Converts the contents of an input field to bytes. Returns undefined if an escape is invalid. */
export function bytesOfDraft({ text, isEscaped }: Draft): string | undefined {
  if (!isEscaped) return byteText(text);
  const escaped = byteText(text).replace(/\\.|"/gs, (part) => (part === '"' ? '\\"' : part));
  return unquoteWord(`"${escaped}"`);
}

/** Formats a command for the redis-cli prompt. */
export function promptCommand(args: readonly string[]): string {
  return args.map((arg) => (/^[\w:.@%+,/=*-]+$/.test(arg) ? arg : quoteText(arg))).join(' ');
}

/**
 * Formats a redis-cli invocation for a shell. If the arguments have bytes that a shell would alter,
 * the command is escaped and piped to redis-cli's standard input.
 */
export function shellCommand(
  args: readonly string[],
  address: string,
  { database = 0, isCluster = false } = {},
): string {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '');
  const server = /^[/\\]/.test(address)
    ? ['-s', address]
    : ['-h', host, '-p', address.slice(colon + 1)];
  const options = [...(isCluster ? ['-c'] : []), ...(database === 0 ? [] : ['-n', `${database}`])];
  const program = ['redis-cli', ...server, ...options].map(shellWord).join(' ');
  const isPlain = args.every((arg) => arg !== '' && /^[\x20-\x7e]+$/.test(arg));
  if (isPlain) return [program, ...args.map(shellWord)].join(' ');
  return `printf '%s\\n' ${shellWord(promptCommand(args))} | ${program}`;
}

/** Returns a glob pattern that matches exactly the keys with this prefix. */
export function prefixPattern(prefix: string): string {
  return `${prefix.replace(/[\\*?[\]]/g, '\\$&')}*`;
}
