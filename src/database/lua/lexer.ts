/**
 * Splits the source of a chunk into tokens. Token names and error messages match PUC Lua 5.1.
 *
 * A token is represented by a string: either its own spelling (`while`, `==`, `(`) or one of the
 * four kinds in `tokens`.
 */
import { LuaError } from './error.ts';
import type { Heap } from './heap.ts';
import { parseNumber } from './number-text.ts';
import { TextBuilder } from './text-builder.ts';
import { internalized } from './value.ts';

export const tokens = {
  number: '<number>',
  name: '<name>',
  string: '<string>',
  end: '<eof>',
} as const;

/** Maps each keyword to itself, because V8 compares these copies by address. */
const reserved: ReadonlyMap<string, string> = new Map(
  (
    'and break do else elseif end false for function if in local nil not or repeat return then ' +
    'true until while'
  )
    .split(' ')
    .map((word) => [word, internalized(word)]),
);

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

const numeral = /[\d.]+(?:[Ee][+-]?)?\w*/y;
const plainText = /[^\\"'\n\r]+/y;
const restOfLine = /[^\n\r]*/y;
const longText = /[^[\]\n\r]*/y;

const lineFeed = 10;
const carriageReturn = 13;
const backslash = 92;

/** An upper bound on the syntax tree's memory per token. */
const treeBytesPerToken = 128;

export class Lexer {
  readonly #text: string;
  readonly #heap: Heap;
  tokenCount = 0;
  readonly source: string;
  #at = 0;
  /** The line of the last character that was read. */
  line = 1;
  /** The line where the token before the current one ended. */
  lastLine = 1;
  token: string = tokens.end;
  /** The value of a name, string or number token. */
  value: string | number = '';
  #ahead: { token: string; value: string | number; spelling: string } | undefined;
  /** The text that an error message quotes for a name, string or number token. */
  #spelling = '';

  constructor(text: string, source: string, heap: Heap) {
    this.#text = text;
    this.#heap = heap;
    this.source = source;
    this.next();
  }

  next(): void {
    this.tokenCount++;
    this.#heap.reserve(treeBytesPerToken);
    this.lastLine = this.line;
    const ahead = this.#ahead;
    if (ahead === undefined) {
      this.token = this.#read();
      return;
    }
    this.#ahead = undefined;
    this.token = ahead.token;
    this.value = ahead.value;
    this.#spelling = ahead.spelling;
  }

  /** Returns the next token without consuming it. */
  peek(): string {
    if (this.#ahead === undefined) {
      const { value } = this;
      const spelling = this.#spelling;
      const token = this.#read();
      this.#ahead = { token, value: this.value, spelling: this.#spelling };
      this.value = value;
      this.#spelling = spelling;
    }
    return this.#ahead.token;
  }

  /** Throws an error at the current token. */
  fail(message: string): never {
    return this.#failAt(message, this.token);
  }

  /** Throws an error whose message does not quote a token. */
  failWithoutToken(message: string): never {
    throw new LuaError(`${this.source}:${this.line}: ${message}`, 0);
  }

  #failAt(message: string, token: string): never {
    // In PUC Lua the zero byte is token 0, which means "no token".
    if (token === '\0') return this.failWithoutToken(message);
    const quoted =
      token === tokens.name || token === tokens.string || token === tokens.number
        ? this.#spelling
        : tokenText(token);
    // As in C, the quoted string ends at a zero byte.
    return this.failWithoutToken(`${message} near '${quoted.split('\0', 1)[0]}'`);
  }

  #match(pattern: RegExp): string {
    const start = this.#at;
    this.#skip(pattern);
    return this.#text.slice(start, this.#at);
  }

  #skip(pattern: RegExp): void {
    pattern.lastIndex = this.#at;
    if (pattern.test(this.#text)) this.#at = pattern.lastIndex;
  }

  /** Returns -1 after the end. V8 deoptimizes code that reads beyond a string. */
  #codeAt(at: number): number {
    return at < this.#text.length ? this.#text.charCodeAt(at) : -1;
  }

  #read(): string {
    for (;;) {
      let at = this.#at;
      let code = this.#codeAt(at);
      while (isBlank(code)) code = this.#codeAt(++at);
      this.#at = at;
      if (code < 0) return tokens.end;
      if (isLetter(code)) return this.#word();
      const character = this.#text[at];
      const next = this.#codeAt(at + 1);
      if (code === lineFeed || code === carriageReturn) this.#newLine();
      else if (character === '-' && next === code) this.#comment();
      else if (isDigit(code) || (character === '.' && isDigit(next))) return this.#number();
      else if (character === '"' || character === "'") return this.#quoted(character);
      else if (character === '[') {
        const level = this.#bracket();
        if (level >= 0) return this.#long(level, true);
        if (level === -1) return '[';
        this.#failAt('invalid long string delimiter', tokens.string);
      } else {
        const token = this.#operator(character, next);
        this.#at += token.length;
        return token;
      }
    }
  }

  #operator(character: string, next: number): string {
    if (next === 46 && character === '.') return this.#codeAt(this.#at + 2) === 46 ? '...' : '..';
    if (next !== 61) return character;
    if (character === '=') return '==';
    if (character === '~') return '~=';
    if (character === '<') return '<=';
    return character === '>' ? '>=' : character;
  }

  #newLine(): void {
    const text = this.#text;
    const old = text[this.#at++];
    const next = text[this.#at];
    if ((next === '\n' || next === '\r') && next !== old) this.#at++;
    this.line++;
  }

  #comment(): void {
    const text = this.#text;
    this.#at += 2;
    if (text[this.#at] === '[') {
      const level = this.#bracket();
      if (level >= 0) {
        this.#long(level, false);
        return;
      }
    }
    this.#skip(restOfLine);
  }

  #word(): string {
    const start = this.#at;
    let end = start + 1;
    for (let code = this.#codeAt(end); isLetter(code) || isDigit(code);) code = this.#codeAt(++end);
    this.#at = end;
    const found = this.#text.slice(start, end);
    const keyword = found.length <= 'function'.length ? reserved.get(found) : undefined;
    if (keyword !== undefined) return keyword;
    this.value = found;
    this.#spelling = found;
    return tokens.name;
  }

  #number(): string {
    const found = this.#match(numeral);
    this.#spelling = found;
    const value = parseNumber(found);
    if (value === undefined) return this.#failAt('malformed number', tokens.number);
    this.value = value;
    return tokens.number;
  }

  /**
   * Reads a bracket and the `=` signs after it. If the same bracket follows the signs, returns
   * their count. Otherwise returns `-count - 1`. The second bracket is not consumed.
   */
  #bracket(): number {
    const text = this.#text;
    const start = this.#at;
    const bracket = text[this.#at++];
    while (text[this.#at] === '=') this.#at++;
    const count = this.#at - start - 1;
    this.#spelling = text.slice(start, this.#at);
    return text[this.#at] === bracket ? count : -count - 1;
  }

  #long(level: number, isString: boolean): string {
    const text = this.#text;
    this.#at++;
    if (text[this.#at] === '\n' || text[this.#at] === '\r') this.#newLine();
    const content = new TextBuilder(this.#heap);
    let from = this.#at;
    for (;;) {
      this.#skip(longText);
      const character = text[this.#at];
      if (character === undefined) {
        const what = isString ? 'string' : 'comment';
        return this.#failAt(`unfinished long ${what}`, tokens.end);
      }
      if (character === ']') {
        const start = this.#at;
        if (this.#bracket() === level) {
          this.#at++;
          content.add(text.slice(from, start));
          break;
        }
      } else if (character === '[' && level === 0) {
        if (this.#bracket() === 0) this.#failAt('nesting of [[...]] is deprecated', '[');
      } else if (character === '\n' || character === '\r') {
        content.add(`${text.slice(from, this.#at)}\n`);
        this.#newLine();
        from = this.#at;
      } else this.#at++;
    }
    const value = content.finish();
    this.value = value;
    const signs = '='.repeat(level);
    this.#spelling = `[${signs}[${value}]${signs}]`;
    return tokens.string;
  }

  #quoted(quote: string): string {
    const text = this.#text;
    const start = ++this.#at;
    let end = start;
    const closing = quote.charCodeAt(0);
    let code = this.#codeAt(end);
    while (code > carriageReturn && code !== closing && code !== backslash)
      code = this.#codeAt(++end);
    if (code === closing) {
      this.#at = end + 1;
      this.value = text.slice(start, end);
      this.#spelling = text.slice(start - 1, end + 1);
      return tokens.string;
    }
    const content = new TextBuilder(this.#heap);
    for (;;) {
      content.add(this.#match(plainText));
      const character = text[this.#at];
      if (character === undefined) return this.#failAt('unfinished string', tokens.end);
      if (character === quote) break;
      const piece = character === '\\' ? this.#escape() : text[this.#at++];
      if (character === '\n' || character === '\r' || piece === undefined) {
        this.#spelling = quote + content.finish();
        const what = piece === undefined ? 'escape sequence too large' : 'unfinished string';
        return this.#failAt(what, tokens.string);
      }
      content.add(piece);
    }
    this.#at++;
    const value = content.finish();
    this.value = value;
    this.#spelling = quote + value + quote;
    return tokens.string;
  }

  /** Reads an escape sequence and returns its character, or undefined for a decimal above 255. */
  #escape(): string | undefined {
    const text = this.#text;
    const character = text[++this.#at];
    if (character === undefined) return '';
    if (character === '\n' || character === '\r') {
      this.#newLine();
      return '\n';
    }
    if (!/\d/.test(character)) {
      this.#at++;
      return escapes[character] ?? character;
    }
    const digits = /^\d{1,3}/.exec(text.substr(this.#at, 3))?.[0] ?? '';
    this.#at += digits.length;
    return Number(digits) > 255 ? undefined : String.fromCharCode(Number(digits));
  }
}

/** Returns true for a space, a tab, a vertical tab or a form feed. */
function isBlank(code: number): boolean {
  return code === 32 || code === 9 || code === 11 || code === 12;
}

/** Returns true for an ASCII letter or an underscore. */
function isLetter(code: number): boolean {
  return (code >= 97 && code <= 122) || (code >= 65 && code <= 90) || code === 95;
}

function isDigit(code: number): boolean {
  return code >= 48 && code <= 57;
}

/** Formats a token for an error message. A control character is shown as `char(N)`. */
export function tokenText(token: string): string {
  const code = token.charCodeAt(0);
  return token.length === 1 && (code < 32 || code === 127) ? `char(${code})` : token;
}
