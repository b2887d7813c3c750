/**
 * Parses JSONPath, in the dialect of Redis 8.8, and legacy paths. A legacy path is JSONPath without
 * the leading `$`. For a legacy path, commands reply with one value instead of an array of matches.
 *
 *   path     = "$" step*
 *   step     = ("." | "..") (name | "*" | bracket) | bracket
 *   bracket  = "[" ("*" | string,+ | integer,+ | slice | "?" or) "]"
 *   or       = and ("||" and)*          and = test ("&&" test)*
 *   test     = "(" or ")" | operand (comparator operand)?
 *   operand  = ("@" | "$") step* | number | string | true | false | null
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { fail } from '../../engine/reply-error.ts';
import { floatText } from './floats.ts';
import { pathNestingMax } from './limits.ts';
import { encodeString, isUtf8, type JsonText, notUtf8 } from './text.ts';
import { TextBuffer } from './text-buffer.ts';

export interface JsonPath {
  readonly isLegacy: boolean;
  readonly steps: readonly Step[];
  /** The filter operands that start at `$`. If they are nested, the inner operand comes first. */
  readonly rootQueries: readonly (readonly Step[])[];
}

export type Step =
  /** Names are JSON strings with their quotes, escaped the same way as in stored documents. */
  | { readonly is: 'names'; readonly names: readonly Uint8Array[] }
  | { readonly is: 'indexes'; readonly indexes: readonly number[] }
  | { readonly is: 'slice'; readonly start: number; readonly end: number; readonly step: number }
  | { readonly is: 'children' }
  /** The value itself and everything inside it. Another step always follows. */
  | { readonly is: 'descendants' }
  | { readonly is: 'filter'; readonly test: Test };

export type Comparator = '!=' | '<' | '<=' | '==' | '=~' | '>' | '>=';

export type Test =
  | { readonly is: 'and' | 'or'; readonly tests: readonly Test[] }
  | { readonly is: 'exists'; readonly operand: Operand }
  | {
      readonly is: 'compare';
      readonly by: Comparator;
      readonly left: Operand;
      readonly right: Operand;
    };

export type Operand =
  | { readonly is: 'current'; readonly steps: readonly Step[] }
  | { readonly is: 'root'; readonly query: number }
  | { readonly is: 'literal'; readonly text: JsonText };

const namePattern = /[\w`~#$%^+:/-]+/y;
const integerPattern = /-?(?:0|[1-9]\d*)/y;
const stridePattern = /[1-9]\d*/y;
const numberPattern = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?/y;
const wordPattern = /true|false|null/y;
const comparatorPattern = /[=!<>]=|=~|[<>]/y;

const cachedPathsMax = 512;
const cachedPathBytesMax = 256;
const cache = new Map<string, JsonPath>();

/**
 * Compiles a path. Each character of `text` holds one byte of the path's UTF-8 encoding. Throws a
 * reply error if the path is invalid.
 */
export function compilePath(text: string): JsonPath {
  let path = cache.get(text);
  if (path !== undefined) return path;
  if (/[^ -~]/.test(text) && !isUtf8(latin1Bytes(text))) fail(notUtf8);
  const isLegacy = isLegacyPath(text);
  const absolute = text === '.' ? '$' : `${text.startsWith('.') ? '$' : '$.'}${text}`;
  path = { isLegacy, ...new PathParser(isLegacy ? absolute : text).parse() };
  if (cache.size === cachedPathsMax) cache.clear();
  if (text.length <= cachedPathBytesMax) cache.set(text, path);
  return path;
}

export function isLegacyPath(text: string): boolean {
  return text !== '$' && !text.startsWith('$.') && !text.startsWith('$[');
}

/** Whether each step has a single name or index, so that the path matches at most one value. */
export function isStaticPath({ steps }: JsonPath): boolean {
  return steps.every(
    (step) =>
      (step.is === 'names' && step.names.length === 1) ||
      (step.is === 'indexes' && step.indexes.length === 1),
  );
}

class PathParser {
  readonly #text: string;
  readonly #rootQueries: Step[][] = [];
  #at = 1;
  #nesting = 0;

  constructor(text: string) {
    this.#text = text;
  }

  parse(): Omit<JsonPath, 'isLegacy'> {
    const steps = this.#steps();
    if (this.#at < this.#text.length) this.#fail("'.', '..', '[' or the end of the path");
    return { steps, rootQueries: this.#rootQueries };
  }

  #steps(): Step[] {
    const steps: Step[] = [];
    for (;;) {
      const isDescent = this.#accept('..');
      const isDotted = isDescent || this.#accept('.');
      if (isDescent) steps.push({ is: 'descendants' });
      if (this.#accept('[')) {
        steps.push(this.#bracket());
        this.#expect(']');
      } else if (!isDotted) {
        return steps;
      } else if (this.#accept('*')) {
        steps.push({ is: 'children' });
      } else {
        const name = this.#match(namePattern) ?? this.#fail("a name, '*' or '['");
        steps.push({ is: 'names', names: [quoted(name)] });
      }
    }
  }

  #bracket(): Step {
    if (this.#accept('*')) return { is: 'children' };
    if (this.#accept('?')) return { is: 'filter', test: this.#or() };
    if (this.#isAtString()) {
      return { is: 'names', names: this.#list(',', () => quoted(this.#string('name'))) };
    }
    const first = this.#match(integerPattern);
    if (this.#accept(':')) {
      const end = Number(this.#match(integerPattern) ?? Number.POSITIVE_INFINITY);
      const step = Number((this.#accept(':') ? this.#match(stridePattern) : undefined) ?? 1);
      return { is: 'slice', start: Number(first ?? 0), end, step };
    }
    const indexes = [Number(first ?? this.#fail("a quoted name, an index, a slice, '*' or '?'"))];
    while (this.#accept(',')) {
      indexes.push(Number(this.#match(integerPattern) ?? this.#fail('an index')));
    }
    return { is: 'indexes', indexes };
  }

  #or(): Test {
    if (++this.#nesting > pathNestingMax) this.#fail(`at most ${pathNestingMax} levels of nesting`);
    const joined = (is: 'and' | 'or', tests: Test[]) =>
      tests.length > 1 ? { is, tests } : tests[0];
    const and = () =>
      joined(
        'and',
        this.#list('&&', () => this.#test()),
      );
    const test = joined('or', this.#list('||', and));
    this.#nesting--;
    return test;
  }

  #test(): Test {
    if (this.#accept('(')) {
      const test = this.#or();
      this.#expect(')');
      return test;
    }
    const left = this.#operand('value');
    const by = this.#match(comparatorPattern) as Comparator | undefined;
    if (by === undefined) return { is: 'exists', operand: left };
    return { is: 'compare', by, left, right: this.#operand(by === '=~' ? 'pattern' : 'value') };
  }

  #operand(role: 'pattern' | 'value'): Operand {
    if (this.#accept('@')) return { is: 'current', steps: this.#steps() };
    if (this.#accept('$')) return { is: 'root', query: this.#rootQueries.push(this.#steps()) - 1 };
    const bytes = this.#isAtString()
      ? quoted(this.#string(role))
      : latin1Bytes(this.#match(wordPattern) ?? this.#number());
    return { is: 'literal', text: { bytes, start: 0, end: bytes.length, marks: 0 } };
  }

  #number(): string {
    const text = this.#match(numberPattern) ?? this.#fail("'@', '$' or a literal");
    if (/^-?\d{1,20}$/.test(text)) return text;
    return Number.isFinite(Number(text)) ? floatText(Number(text)) : this.#fail('a finite number');
  }

  /**
   * Reads a quoted string, in which a backslash escapes a quote or a backslash. In a name, any
   * other escape is an error. In a value, other escapes are left unchanged. A pattern keeps all of
   * its backslashes.
   */
  #string(role: 'name' | 'pattern' | 'value'): string {
    if (!this.#isAtString()) this.#fail('a quoted name');
    const text = this.#text;
    const start = this.#at;
    for (this.#at++; text[this.#at] !== text[start]; this.#at++) {
      if (this.#at >= text.length) this.#fail('a closing quote');
      if (text[this.#at] !== '\\') continue;
      const isKnown = `\\'"`.includes(text[++this.#at]);
      if (!isKnown && role === 'name') this.#fail('a quote or a backslash');
    }
    const content = text.slice(start + 1, this.#at++);
    return role === 'pattern' ? content : content.replace(/\\([\\'"])/g, '$1');
  }

  #list<T>(separator: string, item: () => T): T[] {
    const items = [item()];
    while (this.#accept(separator)) items.push(item());
    return items;
  }

  #skipSpaces(): void {
    while (this.#text[this.#at] === ' ') this.#at++;
  }

  #isAtString(): boolean {
    this.#skipSpaces();
    return this.#text[this.#at] === '"' || this.#text[this.#at] === "'";
  }

  #accept(token: string): boolean {
    this.#skipSpaces();
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  #expect(token: string): void {
    if (!this.#accept(token)) this.#fail(`'${token}'`);
  }

  #match(pattern: RegExp): string | undefined {
    this.#skipSpaces();
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #fail(expected: string): never {
    return fail(`Error occurred at position ${this.#at}, expected ${expected}`);
  }
}

/**
 * Quotes and escapes a string the same way as in stored documents. Each character of `content`
 * holds one byte of the string's UTF-8 encoding.
 */
export function quoted(content: string): Uint8Array {
  if (!/[^ !#-[\]-\xff]/.test(content)) return latin1Bytes(`"${content}"`);
  const out = new TextBuffer(content.length + 2);
  encodeString(latin1Bytes(content), out);
  return out.contents();
}
