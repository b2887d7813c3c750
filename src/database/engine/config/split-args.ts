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
import { isWhitespace } from '../../../common/base/ascii.ts';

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
  const escaped = text.replace(
    /["\\]|[^ -~]/gu,
    (letter) => escapeOf.get(letter) ?? `\\x${hexByte(letter)}`,
  );
  return `"${escaped}"`;
}

function hexByte(letter: string): string {
  return letter.charCodeAt(0).toString(16).padStart(2, '0');
}

/**
 * A cursor over a line. Reading past the end yields an empty string. Words are slices of the line,
 * because a string that is joined from single characters takes 32 bytes for each.
 */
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
    for (const start = this.#at; ; this.#at++) {
      const letter = this.#letter();
      if (endsWord(letter)) return this.#line.slice(start, this.#at);
      if (letter !== '"' && letter !== "'") continue;
      const word = this.#line.slice(start, this.#at);
      const rest = this.#quoted(letter);
      return rest === undefined ? undefined : word + rest;
    }
  }

  #letter(ahead = 0): string {
    return this.#line.charAt(this.#at + ahead);
  }

  /** Between single quotes, a backslash escapes only a single quote. */
  #quoted(mark: string): string | undefined {
    const start = ++this.#at;
    for (; this.#letter() !== mark; this.#at++) {
      if (this.#letter() === '') return undefined;
      if (this.#letter() === '\\' && (mark === '"' || this.#letter(1) === mark)) this.#at++;
    }
    const text = this.#line.slice(start, this.#at);
    return this.#closed(mark === '"' ? unescaped(text) : text.replaceAll("\\'", "'"));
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

function unescaped(text: string): string {
  return text.replace(/\\(?:x[0-9a-fA-F]{2}|.)/gs, (sequence) =>
    sequence.length === 4
      ? String.fromCharCode(Number.parseInt(sequence.slice(2), 16))
      : (escapes.get(sequence[1]) ?? sequence[1]),
  );
}

/** Splits `--option=value` into its two words. Any other word is returned alone. */
export function splitOption(word: string): [name: string] | [name: string, value: string] {
  const found = /^(--[^=]+)=(.*)$/s.exec(word);
  return found === null ? [word] : [found[1], found[2]];
}
