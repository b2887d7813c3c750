/**
 * FILTER expressions, which select the elements of a vector set by their attributes, for example
 * `.year > 1980 and .genre in ["drama", "comedy"]`. An element has at most one attribute: a JSON
 * object, whose fields the expression refers to.
 *
 *   source ──▶ tokens ──▶ steps in postfix order ──▶ evaluated for each attribute
 *
 * (1) An element that lacks any field named in the expression never matches.
 * (2) In a numeric context a string is parsed as a number, and is 0 if that fails.
 */
import { type FieldValue, fieldOf } from './attribute-field.ts';

type Operate = (left: FieldValue, right: FieldValue) => boolean | number;

interface Operator {
  readonly precedence: number;
  /** The number of operands, or 0 for a parenthesis. */
  readonly operands: 0 | 1 | 2;
  readonly operate: Operate;
}

type Token =
  | { readonly is: 'value'; readonly value: FieldValue }
  | { readonly is: 'field'; readonly name: string }
  | { readonly is: 'operator'; readonly text: string; readonly operator: Operator };

const none: Operate = () => 0;
const isFalse: Operate = (_, right) => !isTrue(right);
const isBoth: Operate = (left, right) => isTrue(left) && isTrue(right);
const isEither: Operate = (left, right) => isTrue(left) || isTrue(right);
/** Tests for an element of a list, or for a substring. */
const isIn: Operate = (left, right) =>
  Array.isArray(right)
    ? right.some((value) => isEqual(left, value))
    : typeof left === 'string' && typeof right === 'string' && right.includes(left);

function arithmetic(of: (left: number, right: number) => boolean | number): Operate {
  return (left, right) => of(numberOf(left), numberOf(right));
}

function binary(precedence: number, operate: Operate): Operator {
  return { precedence, operands: 2, operate };
}

const operators: Readonly<Record<string, Operator>> = {
  '(': { precedence: 7, operands: 0, operate: none },
  ')': { precedence: 7, operands: 0, operate: none },
  '!': { precedence: 6, operands: 1, operate: isFalse },
  not: { precedence: 6, operands: 1, operate: isFalse },
  '**': binary(
    5,
    arithmetic((left, right) => left ** right),
  ),
  '*': binary(
    4,
    arithmetic((left, right) => left * right),
  ),
  '/': binary(
    4,
    arithmetic((left, right) => left / right),
  ),
  '%': binary(
    4,
    arithmetic((left, right) => left % right),
  ),
  '+': binary(
    3,
    arithmetic((left, right) => left + right),
  ),
  '-': binary(
    3,
    arithmetic((left, right) => left - right),
  ),
  '>': binary(
    2,
    arithmetic((left, right) => left > right),
  ),
  '>=': binary(
    2,
    arithmetic((left, right) => left >= right),
  ),
  '<': binary(
    2,
    arithmetic((left, right) => left < right),
  ),
  '<=': binary(
    2,
    arithmetic((left, right) => left <= right),
  ),
  '==': binary(2, isEqual),
  '!=': binary(2, (left, right) => !isEqual(left, right)),
  in: binary(2, isIn),
  and: binary(1, isBoth),
  '&&': binary(1, isBoth),
  or: binary(0, isEither),
  '||': binary(0, isEither),
};

function numberOf(value: FieldValue): number {
  if (typeof value === 'number') return value;
  return typeof value === 'string' && value !== '' ? Number(value) || 0 : 0;
}

function isTrue(value: FieldValue): boolean {
  return value !== 0 && value !== '' && value !== null;
}

function isEqual(left: FieldValue, right: FieldValue): boolean {
  if (typeof left === 'string' && typeof right === 'string') return left === right;
  if (left === null || right === null) return left === right;
  return numberOf(left) === numberOf(right);
}

/** A compiled expression. */
export class VectorFilter {
  readonly #steps: readonly Token[];

  private constructor(steps: readonly Token[]) {
    this.#steps = steps;
  }

  /** Compiles an expression. If the expression is invalid, returns the position of the error. */
  static of(text: string): VectorFilter | number {
    const reader = new TokenReader(text);
    const tokens = reader.all();
    if (tokens === undefined) return reader.at < text.length ? reader.at : 0;
    const steps = ordered(tokens);
    return steps === undefined ? 0 : new VectorFilter(steps);
  }

  /** Returns true if an element with this attribute matches. */
  chooses(json: string): boolean {
    const stack: FieldValue[] = [];
    for (const step of this.#steps) {
      let value: FieldValue | undefined;
      if (step.is === 'value') value = step.value;
      else if (step.is === 'field') value = fieldOf(json, step.name);
      else {
        const { operands, operate } = step.operator;
        const right = stack.pop() ?? null;
        value = Number(operate(operands === 2 ? (stack.pop() ?? null) : null, right));
      }
      if (value === undefined) return false;
      stack.push(value);
    }
    return isTrue(stack[0]);
  }
}

/** Converts tokens to postfix order (shunting yard). Returns undefined on a syntax error. */
function ordered(tokens: readonly Token[]): Token[] | undefined {
  const steps: Token[] = [];
  const waiting: (Token & { is: 'operator' })[] = [];
  let values = 0;
  const take = (): boolean => {
    const token = waiting.pop();
    if (token === undefined || token.text === '(') return false;
    steps.push(token);
    const { operands } = token.operator;
    values -= operands - 1;
    return values > 0;
  };
  for (const token of tokens) {
    if (token.is !== 'operator') {
      steps.push(token);
      values++;
      continue;
    }
    if (token.text === ')') {
      while (waiting.length > 0 && waiting[waiting.length - 1].text !== '(') {
        if (!take()) return undefined;
      }
      if (waiting.pop() === undefined) return undefined;
      continue;
    }
    while (hasPrecedence(waiting[waiting.length - 1], token.operator))
      if (!take()) return undefined;
    waiting.push(token);
  }
  while (waiting.length > 0) if (!take()) return undefined;
  return values === 1 ? steps : undefined;
}

/** Returns true if the operator on the stack is applied before `next`. */
function hasPrecedence(waiting: (Token & { is: 'operator' }) | undefined, next: Operator): boolean {
  if (waiting === undefined || waiting.operator.operands === 0 || next.operands !== 2) return false;
  const { precedence } = waiting.operator;
  // Exponentiation is right-associative.
  return next === operators['**'] ? precedence > next.precedence : precedence >= next.precedence;
}

class TokenReader {
  /** The current position in the text. After a failure, this is the position of the error. */
  at = 0;
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  all(): Token[] | undefined {
    const tokens: Token[] = [];
    for (;;) {
      this.#match(/[\t-\r ]*/y);
      if (this.at >= this.#text.length) return tokens;
      const token = this.#token(tokens[tokens.length - 1]);
      if (token === undefined) return undefined;
      tokens.push(token);
    }
  }

  #match(pattern: RegExp): string | undefined {
    const { at } = this;
    pattern.lastIndex = at;
    if (!pattern.test(this.#text)) return undefined;
    this.at = pattern.lastIndex;
    return this.#text.slice(at, this.at);
  }

  #token(last: Token | undefined): Token | undefined {
    const character = this.#text[this.at];
    // After a value, a minus sign is a subtraction.
    const mayBeNegative = last === undefined || (last.is === 'operator' && last.text !== ')');
    const rest = this.#text.slice(this.at, this.at + 2);
    if (/^\d/.test(rest) || (mayBeNegative && /^-\d/.test(rest))) return this.#value();
    if (character === '"' || character === "'") return this.#value();
    if (character === '[') return this.#list();
    const field = this.#match(/\.[\w-]+/y);
    return field === undefined ? this.#operator() : { is: 'field', name: field.slice(1) };
  }

  /** Reads a number or a quoted string. */
  #value(): (Token & { is: 'value' }) | undefined {
    const quote = this.#text[this.at];
    if (quote === '"' || quote === "'") return this.#string(quote);
    const text = this.#match(/-?[\d.eE]+/y);
    const value = text === undefined ? Number.NaN : Number(text);
    return Number.isNaN(value) ? undefined : { is: 'value', value };
  }

  /** A regular expression would overflow V8's stack on a string of several megabytes. */
  #string(quote: string): (Token & { is: 'value' }) | undefined {
    const text = this.#text;
    const start = this.at + 1;
    let end = start;
    while (end < text.length && text[end] !== quote) end += text[end] === '\\' ? 2 : 1;
    this.at = Math.min(end + 1, text.length);
    return end < text.length ? { is: 'value', value: text.slice(start, end) } : undefined;
  }

  #list(): Token | undefined {
    const values: FieldValue[] = [];
    this.#match(/\[[\t-\r ]*/y);
    while (this.#text[this.at] !== ']') {
      const value = this.#value();
      if (value === undefined) return undefined;
      values.push(value.value);
      if (this.#match(/[\t-\r ]*,[\t-\r ]*/y) !== undefined) continue;
      this.#match(/[\t-\r ]*/y);
      if (this.#text[this.at] !== ']') return undefined;
    }
    this.at++;
    return { is: 'value', value: values };
  }

  #operator(): Token | undefined {
    const { at } = this;
    const word = this.#match(/[a-zA-Z+\-*%/!()<>=|&]+/y);
    if (word === undefined) return undefined;
    if (word === 'null') return { is: 'value', value: null };
    const text = Object.keys(operators)
      .filter((name) => word.startsWith(name))
      .sort((one, other) => other.length - one.length)[0];
    if (text === undefined) return undefined;
    this.at = at + text.length;
    return { is: 'operator', text, operator: operators[text] };
  }
}
