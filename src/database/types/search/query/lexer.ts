/**
 * Splits a query into tokens. The longest match wins, and a number wins over a word of the same
 * length. Punctuation that has no meaning in the query syntax separates words, as a space does.
 */
import { refuse } from '../errors.ts';
import { queryBytesMax, queryTokensMax } from './limits.ts';

const operators = ['(', ')', '{', '}', '[', ']', '|', '-', '~', ':', ';', '%', '*', '"'] as const;
type Operator = (typeof operators)[number];
const operatorSet: ReadonlySet<string> = new Set(operators);

export type TokenKind =
  | Operator
  | 'word'
  | 'number'
  | 'parameter'
  | 'field'
  | 'quoted'
  | 'prefix'
  | 'suffix'
  | 'infix'
  | 'wildcard'
  | 'comparison'
  | '=>'
  | '=>['
  | 'end';

export interface Token {
  readonly kind: TokenKind;
  /**
   * The token's text, without quotes and markers such as `@`, `$` and `*`. Escapes are preserved,
   * except in a field name.
   */
  readonly text: string;
  readonly at: number;
  /** True if `text` is the name of a parameter, as in `$name` or the pattern `$name*`. */
  readonly isParameter: boolean;
}

const wordCharacter = String.raw`[\w\x80-\xff]`;
const escapedCharacter = String.raw`\\[\t-\r -/:-@[-\x60{-~]`;
const wordRun = new RegExp(`${wordCharacter}+|${escapedCharacter}`, 'y');
const escapes = new RegExp(escapedCharacter, 'g');
const dialect1Number = new RegExp(
  String.raw`-?\d+(?:\.\d+)?(?:[eE]-?\d+)?|[-+]?inf(?!${wordCharacter})`,
  'y',
);
const dialect2Number = new RegExp(
  String.raw`[-+]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?|inf(?:inity)?(?!${wordCharacter}))`,
  'iy',
);
const comparison = /[<>]=?|[!=]=/y;
const vectorArrow = /=>[ \t-\r]*\[/y;

export function tokenize(query: string, dialect: number): Token[] {
  if (query.length > queryBytesMax)
    refuse('LIMIT_OVER', `Query is longer than ${queryBytesMax} bytes`);
  return new Lexer(query, dialect).tokens();
}

export function withoutEscapes(text: string): string {
  return text.includes('\\') ? text.replace(escapes, (pair) => pair.slice(1)) : text;
}

/** The words of a quoted phrase, without their escapes. */
export function wordsOf(text: string): string[] {
  const words: string[] = [];
  for (let at = 0; at < text.length; at++) {
    const end = wordEnd(text, at);
    if (end > at) words.push(withoutEscapes(text.slice(at, end)));
    if (words.length > queryTokensMax) tooManyTokens();
    at = end;
  }
  return words;
}

class Lexer {
  readonly #query: string;
  readonly #isDialect1: boolean;
  readonly #tokens: Token[] = [];
  /**
   * The quotation marks for which no closing mark was found. Remembering them avoids searching the
   * rest of the query again.
   */
  readonly #unpaired = new Set<string>();

  constructor(query: string, dialect: number) {
    this.#query = query;
    this.#isDialect1 = dialect === 1;
  }

  tokens(): Token[] {
    const { length } = this.#query;
    for (let at = 0; at < length;) {
      at = this.#quoted(at) || this.#value(at) || this.#operator(at);
      if (this.#tokens.length > queryTokensMax) tooManyTokens();
    }
    this.#add('end', '', this.#tokens.at(-1)?.at ?? 0);
    return this.#tokens;
  }

  #add(kind: TokenKind, text: string, at: number, isParameter = false): void {
    this.#tokens.push({ kind, text, at, isParameter });
  }

  /**
   * Adds the quoted token at `at` and returns its end, or returns 0 if no such token starts there.
   * `#value` and `#operator` also add a token and return its end.
   */
  #quoted(at: number): number {
    const query = this.#query;
    const isWildcard = query[at] === 'w' && query[at + 1] === "'";
    const hasLeadingStar = query[at] === '*';
    const open = isWildcard || hasLeadingStar ? at + 1 : at;
    const mark = query[open] as string;
    if (this.#isDialect1 || (mark !== '"' && mark !== "'") || this.#unpaired.has(mark)) return 0;
    let close = open + 1;
    while (close < query.length && query[close] !== mark) close += query[close] === '\\' ? 2 : 1;
    if (close >= query.length) {
      this.#unpaired.add(mark);
      return 0;
    }
    const text = query.slice(open + 1, close);
    if (!isWildcard) {
      const hasTrailingStar = query[close + 1] === '*';
      this.#add(affixKind(hasLeadingStar, hasTrailingStar) ?? 'quoted', text, at);
      return close + (hasTrailingStar ? 2 : 1);
    }
    const isParameter = /^\$\w+$/.test(text);
    this.#add('wildcard', isParameter ? text.slice(1) : text, at, isParameter);
    return close + 1;
  }

  #value(at: number): number {
    const query = this.#query;
    if (query[at] === '@') {
      const end = wordEnd(query, at + 1);
      if (end === at + 1) return 0;
      this.#add('field', withoutEscapes(query.slice(at + 1, end)), at);
      return end;
    }
    const hasLeadingStar = query[at] === '*';
    const sigil = hasLeadingStar ? at + 1 : at;
    const isParameter = query[sigil] === '$';
    const start = isParameter ? sigil + 1 : sigil;
    const numberEnd = isParameter
      ? 0
      : matchEnd(this.#isDialect1 ? dialect1Number : dialect2Number, query, start);
    const end = Math.max(wordEnd(query, start), numberEnd);
    if (end === start) return 0;
    const hasTrailingStar = query[end] === '*';
    const literal = end === numberEnd ? 'number' : 'word';
    const kind =
      affixKind(hasLeadingStar, hasTrailingStar) ?? (isParameter ? 'parameter' : literal);
    this.#add(kind, query.slice(start, end), at, isParameter);
    return hasTrailingStar ? end + 1 : end;
  }

  #operator(at: number): number {
    const query = this.#query;
    const character = query[at] as string;
    if (operatorSet.has(character)) this.#add(character as Operator, character, at);
    else if (query.startsWith('=>', at)) {
      const end = matchEnd(vectorArrow, query, at);
      this.#add(end === 0 ? '=>' : '=>[', end === 0 ? '>' : '>[', at);
      return end || at + 2;
    } else if (this.#tokens.at(-1)?.kind === 'field') {
      const end = matchEnd(comparison, query, at);
      if (end !== 0) this.#add('comparison', query.slice(at, end), at);
      return end || at + 1;
    }
    return at + 1;
  }
}

function affixKind(hasLeadingStar: boolean, hasTrailingStar: boolean): TokenKind | undefined {
  if (hasLeadingStar) return hasTrailingStar ? 'infix' : 'suffix';
  return hasTrailingStar ? 'prefix' : undefined;
}

function matchEnd(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  return pattern.test(text) ? pattern.lastIndex : 0;
}

/**
 * Returns the end of the word at `start`. It uses a loop, because a regular expression with a
 * repeated group would need a backtracking stack that grows with the word.
 */
function wordEnd(text: string, start: number): number {
  let end = start;
  for (let next = matchEnd(wordRun, text, end); next !== 0; next = matchEnd(wordRun, text, end)) {
    end = next;
  }
  return end;
}

function tooManyTokens(): never {
  return refuse('LIMIT_OVER', `Query has more than ${queryTokensMax} terms and operators`);
}
