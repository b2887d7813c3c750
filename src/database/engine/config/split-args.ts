/**
 * Splits a line into words with optional quoting, as used by configuration files, inline commands
 * and the interactive client.
 *
 *   word          ends at whitespace
 *   "a b\n\x00"   escapes: \n \r \t \b \a, \xHH; before any other character a backslash is dropped
 *   'a b'         only \' is an escape
 *
 * A quote may also open inside a word (`--a="b c"`). A closing quote must be followed by whitespace
 * or the end of the line. Lines are Latin-1. `splitArgs` can parse the output of `quote`.
 */
import { asciiLower, isWhitespace } from '../../../common/base/ascii.ts';

const escapes: ReadonlyMap<string, string> = new Map([
  ['n', '\n'],
  ['r', '\r'],
  ['t', '\t'],
  ['b', '\b'],
  ['a', '\x07'],
]);

const escapeOf: ReadonlyMap<string, string> = new Map([
  ['\\', '\\\\'],
  ['"', '\\"'],
  ...[...escapes].map(([letter, meaning]): [string, string] => [meaning, `\\${letter}`]),
]);

/**
 * Splits the line up to its first NUL. Returns undefined if a quote is unterminated or a closing
 * quote is not followed by whitespace.
 */
export function splitArgs(line: string): string[] | undefined {
  const words: string[] = [];
  const reader = new LineReader(line);
  while (reader.skipWhitespace()) {
    const word = reader.word();
    if (word === undefined) return undefined;
    words.push(word);
  }
  return words;
}

/** Quotes the string, unless `splitArgs` would read it back unchanged without quotes. */
export function quoteIfNeeded(text: string): string {
  const quoted = quote(text);
  const isPlain = quoted === `"${text}"` && !/^$|[ ']/.test(text);
  return isPlain ? text : quoted;
}

/** Wraps the string in double quotes and escapes every byte that is not printable ASCII. */
export function quote(text: string): string {
  let quoted = '"';
  for (const letter of text) {
    const isPlain = letter >= ' ' && letter <= '~';
    const escaped = escapeOf.get(letter);
    if (escaped !== undefined) quoted += escaped;
    else quoted += isPlain ? letter : `\\x${hexByte(letter)}`;
  }
  return `${quoted}"`;
}

function hexByte(letter: string): string {
  return letter.charCodeAt(0).toString(16).padStart(2, '0');
}

/** A cursor over a line. Reading past the end yields an empty string. */
class LineReader {
  readonly #line: string;
  #at = 0;

  constructor(line: string) {
    const nul = line.indexOf('\0');
    this.#line = nul < 0 ? line : line.slice(0, nul);
  }

  /** Skips whitespace. Returns true if another word follows. */
  skipWhitespace(): boolean {
    while (isWhitespace(this.#letter())) this.#at++;
    return this.#letter() !== '';
  }

  word(): string | undefined {
    let word = '';
    for (;;) {
      const letter = this.#letter();
      if (letter === '"' || letter === "'") {
        const rest = letter === '"' ? this.#doubleQuoted() : this.#singleQuoted();
        return rest === undefined ? undefined : word + rest;
      }
      if (endsWord(letter)) return word;
      word += letter;
      this.#at++;
    }
  }

  #letter(ahead = 0): string {
    return this.#line.charAt(this.#at + ahead);
  }

  #doubleQuoted(): string | undefined {
    let text = '';
    for (this.#at++; this.#letter() !== '"'; this.#at++) {
      if (this.#letter() === '') return undefined;
      text += this.#letter() === '\\' ? this.#escaped() : this.#letter();
    }
    return this.#closed(text);
  }

  /** Decodes the escape at the cursor and leaves the cursor on its last character. */
  #escaped(): string {
    const digits = this.#letter(2) + this.#letter(3);
    if (this.#letter(1) === 'x' && isHexPair(digits)) {
      this.#at += 3;
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    const letter = this.#letter(1);
    if (letter === '') return '\\';
    this.#at++;
    return escapes.get(letter) ?? letter;
  }

  #singleQuoted(): string | undefined {
    let text = '';
    for (this.#at++; this.#letter() !== "'"; this.#at++) {
      if (this.#letter() === '') return undefined;
      if (this.#letter() === '\\' && this.#letter(1) === "'") this.#at++;
      text += this.#letter();
    }
    return this.#closed(text);
  }

  /** Consumes a closing quote, which must be followed by whitespace or the end of the line. */
  #closed(text: string): string | undefined {
    this.#at++;
    const next = this.#letter();
    return next === '' || isWhitespace(next) ? text : undefined;
  }
}

/** Vertical tabs and form feeds are skipped between words, but inside a word they are kept. */
function endsWord(letter: string): boolean {
  return letter === '' || letter === ' ' || letter === '\n' || letter === '\r' || letter === '\t';
}

function isHexPair(text: string): boolean {
  return text.length === 2 && isHexDigit(text[0]) && isHexDigit(text[1]);
}

function isHexDigit(letter: string): boolean {
  const lower = asciiLower(letter);
  return (lower >= '0' && lower <= '9') || (lower >= 'a' && lower <= 'f');
}

/** Splits `--option=value` into its two words. Any other word is returned alone. */
export function splitOption(word: string): [name: string] | [name: string, value: string] {
  const found = /^(--[^=]+)=(.*)$/s.exec(word);
  return found === null ? [word] : [found[1], found[2]];
}
