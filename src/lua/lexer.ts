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

export const tokens = {
  number: '<number>',
  name: '<name>',
  string: '<string>',
  end: '<eof>',
} as const;

const reserved: ReadonlySet<string> = new Set(
  (
    'and break do else elseif end false for function if in local nil not or repeat return then ' +
    'true until while'
  ).split(' '),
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

const space = /[ \t\v\f]*/y;
const word = /[A-Za-z_]\w*/y;
const numeral = /[\d.]+(?:[Ee][+-]?)?\w*/y;
const plainText = /[^\\"'\n\r]+/y;
const operators = /\.\.\.|\.\.|==|>=|<=|~=|./sy;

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
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0] ?? '';
    this.#at += found.length;
    return found;
  }

  #read(): string {
    const text = this.#text;
    for (;;) {
      this.#match(space);
      if (this.#at >= text.length) return tokens.end;
      const character = text[this.#at];
      if (character === '\n' || character === '\r') this.#newLine();
      else if (character === '-' && text[this.#at + 1] === '-') this.#comment();
      else if (/[A-Za-z_]/.test(character)) return this.#word();
      else if (/\d/.test(character) || /^\.\d/.test(text.substr(this.#at, 2))) {
        return this.#number();
      } else if (character === '"' || character === "'") return this.#quoted(character);
      else if (character === '[') {
        const level = this.#bracket();
        if (level >= 0) return this.#long(level, true);
        if (level === -1) return '[';
        this.#failAt('invalid long string delimiter', tokens.string);
      } else return this.#match(operators);
    }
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
    while (this.#at < text.length && text[this.#at] !== '\n' && text[this.#at] !== '\r') this.#at++;
  }

  #word(): string {
    const found = this.#match(word);
    if (reserved.has(found)) return found;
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
    this.#at++;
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

/** Formats a token for an error message. A control character is shown as `char(N)`. */
export function tokenText(token: string): string {
  const code = token.charCodeAt(0);
  return token.length === 1 && (code < 32 || code === 127) ? `char(${code})` : token;
}
