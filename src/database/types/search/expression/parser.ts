/**
 * Parses an expression into a tree. Expressions occur in the APPLY and FILTER steps of an
 * aggregation, in the FILTER option of FT.CREATE, and in the IF option of FT.ADD.
 *
 * In order of increasing precedence, the operators are `||`, `&&`, `!`, the comparison operators,
 * `+ -`, `* / %` and `^`. As in Redis, a sign directly before a digit belongs to the number, so
 * `8-2` is read as the two numbers 8 and -2, which is a syntax error. Consecutive operators of
 * equal precedence are stored in one flat `Chain` node, so only nesting adds to the depth of the
 * tree.
 */
import { asciiLower, asciiUpper } from '../../../../common/base/ascii.ts';
import type { ReplyError } from '../../../engine/reply-error.ts';
import { refuse, searchError } from '../errors.ts';
import { type ExpressionFunction, functions } from './functions.ts';
import type { Value } from './value.ts';

export const expressionBytesMax = 64 * 1024;
export const expressionDepthMax = 128;

export type Node =
  | { readonly kind: 'literal'; readonly value: Value }
  | { readonly kind: 'property'; readonly name: string }
  | { readonly kind: 'not'; readonly operand: Node }
  | Call
  | Chain;

export interface Call {
  readonly kind: 'call';
  readonly name: string;
  readonly definition: ExpressionFunction;
  readonly operands: readonly Node[];
}

/** `operators[i]` stands between `operands[i]` and `operands[i + 1]`. */
export interface Chain {
  readonly kind: 'chain';
  readonly operators: readonly string[];
  readonly operands: readonly Node[];
}

export const comparisons: readonly string[] = ['==', '!=', '<', '<=', '>', '>='];
const levels: readonly (readonly string[])[] = [
  ['||'],
  ['&&'],
  comparisons,
  ['+', '-'],
  ['*', '/', '%'],
];
const comparisonLevel = 2;

const tokenForms = {
  number: /[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|[-+]inf\b/y,
  property: /@(?:[\w\x80-\xff]|\\[\0-\xff])+/y,
  symbol: /\$?[A-Za-z_]\w*/y,
  string: /"(?:[^"\\]|\\[\0-\xff])*"|'(?:[^'\\]|\\[\0-\xff])*'/y,
  operator: /\|\||&&|[=!<>]=|[-+*/%^!<>(),]/y,
} as const;

type TokenKind = keyof typeof tokenForms | 'end';
const tokenKinds = Object.keys(tokenForms) as (keyof typeof tokenForms)[];

export function parseTree(text: string): Node {
  if (text.length > expressionBytesMax) {
    refuse('LIMIT_OVER', `Expression is longer than ${expressionBytesMax} bytes`);
  }
  return new Parser(text).whole();
}

class Parser {
  readonly #text: string;
  #kind: TokenKind = 'end';
  #token = '';
  #tokenAt = 0;
  #previous = '';
  #depth = 0;

  constructor(text: string) {
    this.#text = text;
    this.#advance();
  }

  whole(): Node {
    const tree = this.#chain(0);
    if (this.#kind !== 'end') throw this.#syntaxError();
    return tree;
  }

  #chain(level: number): Node {
    if (level === levels.length) return this.#power();
    const operands = [this.#chain(level + 1)];
    const operators: string[] = [];
    while (this.#kind === 'operator' && levels[level].includes(this.#token)) {
      if (level === comparisonLevel && operators.length > 0) throw this.#syntaxError();
      operators.push(this.#advance());
      operands.push(this.#chain(level + 1));
    }
    return operators.length === 0 ? operands[0] : { kind: 'chain', operators, operands };
  }

  #power(): Node {
    if (++this.#depth > expressionDepthMax) {
      refuse('LIMIT_OVER', `Expression is nested more than ${expressionDepthMax} levels deep`);
    }
    let node = this.#operand();
    if (this.#take('^'))
      node = { kind: 'chain', operators: ['^'], operands: [node, this.#power()] };
    this.#depth--;
    return node;
  }

  #operand(): Node {
    if (this.#take('!')) return { kind: 'not', operand: this.#chain(comparisonLevel) };
    if (this.#take('(')) {
      const inner = this.#chain(0);
      if (!this.#take(')')) throw this.#syntaxError();
      return inner;
    }
    switch (this.#kind) {
      case 'number':
        return { kind: 'literal', value: Number(this.#advance().replace('inf', 'Infinity')) };
      case 'string':
        return { kind: 'literal', value: unescaped(this.#advance().slice(1, -1)) };
      case 'property':
        return { kind: 'property', name: unescaped(this.#advance().slice(1)) };
      case 'symbol':
        return this.#symbol(this.#advance().replace('$', ''));
      default:
        throw this.#syntaxError();
    }
  }

  #symbol(written: string): Node {
    if (!this.#take('(')) {
      if (asciiUpper(written) === 'NULL') return { kind: 'literal', value: null };
      refuse('EXPR', `Unknown symbol '${written}'`);
    }
    const operands: Node[] = [];
    if (!this.#take(')')) {
      do operands.push(this.#chain(0));
      while (this.#take(','));
      if (!this.#take(')')) throw this.#syntaxError();
    }
    const name = asciiLower(written);
    const definition = functions.get(name);
    if (definition === undefined) refuse('EXPR', `Unknown function name '${written}'`);
    const [min, max = min] = definition.arity;
    if (operands.length < min || operands.length > max) {
      const wanted = min === max ? min : `between ${min} and ${max}`;
      refuse('EXPR', `Function '${name}' expects ${wanted} arguments, but got ${operands.length}`);
    }
    return { kind: 'call', name, definition, operands };
  }

  #take(operator: string): boolean {
    if (this.#kind !== 'operator' || this.#token !== operator) return false;
    this.#advance();
    return true;
  }

  /** Moves to the next token, and returns the token that was current before the move. */
  #advance(): string {
    const text = this.#text;
    this.#previous = this.#token;
    let at = this.#tokenAt + this.#token.length;
    while (at < text.length && text[at] <= ' ') at++;
    this.#tokenAt = at;
    this.#kind = 'end';
    this.#token = '';
    if (at === text.length) return this.#previous;
    for (const kind of tokenKinds) {
      tokenForms[kind].lastIndex = at;
      const match = tokenForms[kind].exec(text);
      if (match === null) continue;
      this.#kind = kind;
      this.#token = match[0];
      return this.#previous;
    }
    throw this.#syntaxError();
  }

  #syntaxError(): ReplyError {
    const isValue = this.#kind !== 'operator' && this.#kind !== 'end';
    const near = (isValue ? this.#token : this.#previous).slice(0, 100);
    return searchError(
      'EXPR',
      `Syntax error at offset ${this.#tokenAt} near '${near}'${this.#hint()}`,
    );
  }

  #hint(): string {
    const letter = this.#text[this.#tokenAt];
    if (this.#kind === 'number' && '+-'.includes(letter)) return ` (put a space after '${letter}')`;
    if (letter === '-') return ' (to negate a value, multiply it by -1)';
    if (this.#kind !== 'end' || letter === undefined) return '';
    if ('=&|'.includes(letter)) return ` (did you mean '${letter}${letter}'?)`;
    return '"\''.includes(letter) ? ' (the string has no closing quote)' : '';
  }
}

/** A backslash escapes punctuation and white space, and is literal before anything else. */
function unescaped(text: string): string {
  return text.replace(/\\([\t-\r -/:-@[-`{-~])/g, '$1');
}
