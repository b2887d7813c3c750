/**
 * Compiles an expression, such as that of APPLY or FILTER, into a function that evaluates it on a
 * row. A row is an array of property values. Parsing and evaluation throw `ReplyError`.
 *
 * Evaluation reports its work to the caller, because the size of an expression does not bound its
 * running time: each of its functions may process a long string.
 */
import { ReplyError } from '../../../engine/reply-error.ts';
import { refuse } from '../errors.ts';
import { type Call, type Chain, comparisons, type Node, parseTree } from './parser.ts';
import { compareValues, isTruthy, numberOf, type Row, type Value, valueBytes } from './value.ts';

/**
 * The internal property that holds the query terms that a row's document matched. It is read by
 * `matched_terms()`.
 */
export const termsProperty = '\0terms';

/**
 * The maximum number of bytes that the functions and comparisons in an index's FILTER can process
 * for one document.
 */
const filterWorkBytesMax = 64 * 1024 * 1024;

export type Evaluator = (row: Row) => Value;

export interface Binding {
  /** Returns the array index at which rows store the property. */
  slotOf(property: string): number;
  /**
   * Called with the number of bytes that an operation processes. It can throw to stop the
   * evaluation.
   */
  spend(bytes: number): void;
  /**
   * Set for the FILTER of an index, whose documents often lack fields. A comparison with a missing
   * property is then false. An operand of `&&` or `||` that cannot be evaluated is ignored if
   * another operand decides the result, so that the order of the operands does not matter.
   */
  readonly isLenient?: boolean;
}

export class Expression {
  /** The properties that the expression reads, without the `@`. */
  readonly properties: readonly string[];
  readonly #tree: Node;
  readonly #standalone: Evaluator;
  #workBytes = 0;

  constructor(text: string, { isLenient = false } = {}) {
    this.#tree = parseTree(text);
    const slots = new Map<string, number>();
    this.#standalone = this.bind({
      isLenient,
      slotOf: (property) => {
        if (!slots.has(property)) slots.set(property, slots.size);
        return slots.get(property)!;
      },
      spend: (bytes) => {
        this.#workBytes += bytes;
        if (this.#workBytes <= filterWorkBytesMax) return;
        refuse('LIMIT_OVER', `Expression processes more than ${filterWorkBytesMax} bytes`);
      },
    });
    this.properties = [...slots.keys()];
  }

  bind(binding: Binding): Evaluator {
    return compile(this.#tree, binding);
  }

  /** Evaluates the expression once. `read` returns undefined for a missing property. */
  evaluate(read: (property: string) => Value | undefined): Value {
    this.#workBytes = 0;
    return this.#standalone(this.properties.map((property) => read(property)));
  }
}

function compile(node: Node, binding: Binding): Evaluator {
  switch (node.kind) {
    case 'literal':
      return () => node.value;
    case 'property': {
      const slot = binding.slotOf(node.name);
      return (row) => {
        const value = row[slot];
        if (value !== undefined) return value;
        refuse(
          'VALUE_NOT_FOUND',
          `Could not find the value for a parameter name, consider using EXISTS if applicable for ${node.name}`,
        );
      };
    }
    case 'not': {
      const operand = compile(node.operand, binding);
      return (row) => Number(!isTruthy(operand(row)));
    }
    case 'call':
      return compileCall(node, binding);
    default:
      return compileChain(node, binding);
  }
}

function compileCall({ definition, name, operands }: Call, binding: Binding): Evaluator {
  if (name === 'exists' && operands[0].kind === 'property') {
    const slot = binding.slotOf(operands[0].name);
    return (row) => Number((row[slot] ?? null) !== null);
  }
  const evaluators = operands.map((operand) => compile(operand, binding));
  if (name === 'case') {
    const [condition, ifTrue, ifFalse] = evaluators;
    return (row) => (isTruthy(condition(row)) ? ifTrue(row) : ifFalse(row));
  }
  if (name === 'matched_terms') {
    const slot = binding.slotOf(termsProperty);
    evaluators.unshift((row) => row[slot] ?? null);
  }
  return (row) => {
    const values = evaluators.map((evaluate) => evaluate(row));
    binding.spend(valueBytes(values));
    const result = definition.run(values, name);
    binding.spend(valueBytes(result));
    return result;
  };
}

function compileChain({ operands, operators }: Chain, binding: Binding): Evaluator {
  const evaluators = operands.map((operand) => compile(operand, binding));
  const strict = chainOf(operators, evaluators, binding);
  if (binding.isLenient !== true) return strict;
  const isMissing = operands.map((operand) => {
    const slot = operand.kind === 'property' ? binding.slotOf(operand.name) : -1;
    return (row: Row) => slot >= 0 && row[slot] === undefined;
  });
  if (comparisons.includes(operators[0])) {
    return (row) => (isMissing.some((test) => test(row)) ? 0 : strict(row));
  }
  if (operators[0] !== '&&' && operators[0] !== '||') return strict;
  const tests = evaluators.map((f, i) => (row: Row) => !isMissing[i](row) && isTruthy(f(row)));
  return (row) => Number(decide(tests, row, operators[0] === '||'));
}

/** Returns `decisive` if any test gives that result, even if other tests fail with an error. */
function decide(tests: readonly ((row: Row) => boolean)[], row: Row, decisive: boolean): boolean {
  let failure: ReplyError | undefined;
  for (const test of tests) {
    try {
      if (test(row) === decisive) return decisive;
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      failure ??= error;
    }
  }
  if (failure !== undefined) throw failure;
  return !decisive;
}

function chainOf(
  operators: readonly string[],
  evaluators: readonly Evaluator[],
  binding: Binding,
): Evaluator {
  if (operators[0] === '&&') return (row) => Number(evaluators.every((f) => isTruthy(f(row))));
  if (operators[0] === '||') return (row) => Number(evaluators.some((f) => isTruthy(f(row))));
  const steps = operators.map((operator) => operations[operator]);
  return (row) => {
    let result = evaluators[0](row);
    for (let i = 0; i < steps.length; i++) {
      const operand = evaluators[i + 1](row);
      binding.spend(valueBytes(result) + valueBytes(operand));
      result = steps[i](result, operand);
    }
    return result;
  };
}

const operations: Readonly<Record<string, (a: Value, b: Value) => number>> = {
  '+': (a, b) => operandOf(a) + operandOf(b),
  '-': (a, b) => operandOf(a) - operandOf(b),
  '*': (a, b) => operandOf(a) * operandOf(b),
  '/': (a, b) => operandOf(a) / operandOf(b),
  '%': (a, b) => operandOf(a) % operandOf(b),
  '^': (a, b) => power(operandOf(a), operandOf(b)),
  '==': (a, b) => Number(isEqual(a, b)),
  '!=': (a, b) => Number(!isEqual(a, b)),
  '<': (a, b) => Number(ordered(a, b) < 0),
  '<=': (a, b) => Number(ordered(a, b) <= 0),
  '>': (a, b) => Number(ordered(a, b) > 0),
  '>=': (a, b) => Number(ordered(a, b) >= 0),
};

function operandOf(value: Value): number {
  const number = numberOf(value);
  if (number === undefined) refuse('NUMERIC_VALUE_INVALID', 'Could not convert value to a number');
  return number;
}

/** C's `pow`, which returns 1 in two cases where JavaScript returns NaN. */
function power(base: number, exponent: number): number {
  return base === 1 || (base === -1 && Math.abs(exponent) === Infinity) ? 1 : base ** exponent;
}

/** If one value is a number and the other a string that is not a numeral, returns the string. */
function inconvertible(a: Value, b: Value): string | undefined {
  if (typeof a === 'number' && typeof b === 'string') return inconvertible(b, a);
  const isMixed = typeof a === 'string' && typeof b === 'number';
  return isMixed && numberOf(a) === undefined ? a : undefined;
}

function isEqual(a: Value, b: Value): boolean {
  return inconvertible(a, b) === undefined && compareValues(a, b) === 0;
}

function ordered(a: Value, b: Value): number {
  const text = inconvertible(a, b);
  if (text === undefined) return compareValues(a, b);
  refuse('NUMERIC_VALUE_INVALID', `Error converting string '${text.slice(0, 200)}' to number`);
}
