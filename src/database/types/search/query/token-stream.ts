/**
 * The query parser's cursor over the tokens. It also provides what every part of the grammar needs:
 * parameter substitution, field checks and syntax errors. A syntax error begins with Redis's
 * message, followed by the likely cause of the error.
 */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { refuse } from '../errors.ts';
import { type Token, type TokenKind, tokenize, withoutEscapes } from './lexer.ts';
import { substitutedBytesMax } from './limits.ts';

type FieldType = 'TEXT' | 'TAG' | 'NUMERIC' | 'GEO' | 'GEOSHAPE' | 'VECTOR';

/** What the parser needs to know besides the query. */
export interface ParseContext {
  readonly dialect: number;
  readonly parameters: ReadonlyMap<string, string>;
  field(name: string): { readonly type: FieldType; readonly indexesMissing: boolean } | undefined;
  isStopWord(word: string): boolean;
}

const nearBytesMax = 128;
const namedKinds: ReadonlySet<TokenKind> = new Set([
  'word',
  'number',
  'parameter',
  'field',
  'quoted',
  'prefix',
  'suffix',
  'infix',
  'wildcard',
  '=>',
  '=>[',
]);

export class TokenStream {
  readonly context: ParseContext;
  readonly isDialect1: boolean;
  readonly #tokens: readonly Token[];
  #index = 0;
  #substitutedBytes = 0;

  constructor(query: string, context: ParseContext) {
    this.context = context;
    this.isDialect1 = context.dialect === 1;
    this.#tokens = tokenize(query, context.dialect);
  }

  get kind(): TokenKind {
    return this.peek().kind;
  }

  peek(ahead = 0): Token {
    const tokens = this.#tokens;
    return tokens[Math.max(0, Math.min(this.#index + ahead, tokens.length - 1))] as Token;
  }

  take(): Token {
    const token = this.peek();
    if (token.kind !== 'end') this.#index++;
    return token;
  }

  accept(kind: TokenKind): boolean {
    if (this.kind !== kind) return false;
    this.take();
    return true;
  }

  expect(kind: TokenKind, cause: string): Token {
    return this.kind === kind ? this.take() : this.reject(cause);
  }

  /** True if the next token is `keyword`, which is given in lower case. */
  isKeyword(keyword: string): boolean {
    const { kind, text } = this.peek();
    return kind === 'word' && text.length === keyword.length && asciiLower(text) === keyword;
  }

  /** Takes a word, a number or a parameter and returns its value. */
  value(cause: string): string {
    this.checkValue(cause);
    return this.takeText();
  }

  checkValue(cause: string): void {
    const { kind } = this;
    if (kind !== 'word' && kind !== 'number' && kind !== 'parameter') this.reject(cause);
  }

  /** Takes any token and returns its text or, if it names a parameter, the parameter's value. */
  takeText(): string {
    const { kind, text, isParameter } = this.peek();
    if (isParameter && this.isDialect1) this.reject('parameters require DIALECT 2');
    this.take();
    if (!isParameter) return kind === 'wildcard' ? text : withoutEscapes(text);
    const value =
      this.context.parameters.get(text) ??
      refuse('PARAM_NOT_FOUND', `Parameter not found \`${shown(text)}\``);
    this.#substitutedBytes += value.length;
    if (this.#substitutedBytes > substitutedBytesMax) {
      refuse('LIMIT_OVER', `Query is longer than ${substitutedBytesMax} bytes with its parameters`);
    }
    return value;
  }

  /** Like `takeText` for a term or tag, in which a parameter's value can also contain escapes. */
  takeTerm(): string {
    const { isParameter, kind } = this.peek();
    const text = this.takeText();
    return isParameter && kind !== 'wildcard' ? withoutEscapes(text) : text;
  }

  /**
   * Returns true if a field has the given type. Otherwise, in dialect 1 it returns false, so that
   * the clause matches nothing. In later dialects it throws an error.
   */
  checkField(token: Token, type: FieldType): boolean {
    const field = this.context.field(token.text);
    if (field?.type === type) return true;
    if (this.isDialect1) return false;
    return failAt(field === undefined ? 'Unknown field' : `Expected a ${type} field`, token);
  }

  /** Fails with a syntax error at the next token. */
  reject(cause: string): never {
    const last = Math.min(this.#index, this.#tokens.length - 1);
    const near = this.#tokens.slice(0, last + 1).findLast(({ kind }) => namedKinds.has(kind));
    const location = `at offset ${this.peek().at} near ${shown(near?.text ?? '')}`;
    return refuse('SYNTAX', `Syntax error ${location} (${cause})`);
  }
}

export function failAt(problem: string, { at, text }: Token): never {
  return refuse('SYNTAX', `${problem} at offset ${at} near ${shown(text)}`);
}

/** Shortens a part of the request and puts it on one line, for quoting in an error message. */
export function shown(text: string): string {
  return text.slice(0, nearBytesMax).replace(/[\r\n]/g, ' ');
}
