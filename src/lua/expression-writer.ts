/**
 * Generates JavaScript for expressions. `writer.ts` explains the names in the generated code.
 *
 * An expression can be generated in four forms: a single value, the results of a call (one value or
 * a list), a boolean condition, or the elements of a list.
 *
 * A *site* is a source position. The generated code records the current site for error messages. In
 * a *traced* chunk, the code also emits *line events*, which tell the debugger that a line is about
 * to run. A function that can *suspend* is a generator, which lets the script pause.
 */
import { assert } from '../base/assert.ts';
import type { Name } from './error.ts';
import type {
  BinaryExpression,
  CallExpression,
  Expression,
  FunctionBody,
  IndexExpression,
  TableExpression,
  Target,
  UnaryExpression,
} from './syntax.ts';
import { isTrue } from './value.ts';
import { type ChunkWriter, Temporaries } from './writer.ts';

const events = {
  '+': '__add',
  '-': '__sub',
  '*': '__mul',
  '/': '__div',
  '%': '__mod',
  '^': '__pow',
} as const;

/** Code that waits for the result of a metamethod that can suspend. */
const finish = 'one(yield R.steps)';

/** Library functions that may need to know which Lua function called them. */
const environmentNames: ReadonlySet<string> = new Set(['getfenv', 'setfenv']);

export abstract class ExpressionWriter {
  /** The right operand of the `..` operator whose code is being generated. */
  #innerConcat: Expression | undefined;
  protected readonly chunk: ChunkWriter;
  protected readonly temporaries: Temporaries = new Temporaries();
  /** True if the code generated so far can call a function or a metamethod. */
  protected calls = false;

  constructor(chunk: ChunkWriter) {
    this.chunk = chunk;
  }

  /** Generates an inner function. */
  protected abstract closure(body: FunctionBody): string;

  /** Generates a single value. */
  value(expression: Expression): string {
    const known = this.chunk.bindings?.constantOf(expression);
    if (known !== undefined) return this.chunk.constant(known);
    switch (expression.is) {
      case 'constant':
      case 'local':
        return this.#withLineEvent(expression.line, this.#operand(expression));
      case 'temporary':
        return expression.code;
      case 'global':
        return this.#global(expression.name, expression.line);
      case 'index':
        return this.#index(expression);
      case 'variadic':
        return this.#withLineEvent(expression.line, 'V[0]');
      case 'function':
        return this.#withLineEvent(expression.body.endLine, this.closure(expression.body));
      case 'parentheses':
        return this.value(expression.inner);
      case 'call':
        return `one(${this.results(expression)})`;
      case 'and':
      case 'or':
        return this.#logical(expression.is, expression.left, expression.right);
      case 'unary':
        return expression.operator === 'not' ? this.condition(expression) : this.#unary(expression);
      case 'table':
        return this.#table(expression);
      case 'binary':
        return this.#binary(expression);
    }
  }

  /** Returns the name by which the generated code refers to a constant or a variable. */
  #operand(expression: Extract<Expression, { is: 'constant' | 'local' | 'temporary' }>): string {
    if (expression.is === 'temporary') return expression.code;
    if (expression.is === 'constant') return this.chunk.constant(expression.value);
    const known = this.chunk.bindings?.constantOf(expression);
    return known === undefined ? `l${expression.variable.id}` : this.chunk.constant(known);
  }

  /**
   * Like `value`, but generates no line event for a constant, or for a local variable that is not
   * an upvalue. The instructions of PUC Lua, the reference implementation, refer to such operands
   * directly, without loading them first.
   */
  #direct(expression: Expression): string {
    const isNamed = expression.is === 'constant' || isUncapturedLocal(expression);
    return isNamed ? this.#operand(expression) : this.value(expression);
  }

  /** Prefixes `code` with a line event if the chunk is traced. */
  #withLineEvent(line: number, code: string): string {
    const { chunk } = this;
    return chunk.traces ? `(${chunk.mark(line, ',')}${code})` : code;
  }

  /** Generates all results of the expression: a value if there is exactly one, or else a list. */
  results(expression: Expression): string {
    if (expression.is === 'variadic') return this.#withLineEvent(expression.line, 'V');
    if (expression.is !== 'call') return this.value(expression);
    return this.temporaries.scoped(() => {
      const { code, called } = this.call(expression);
      return this.chunk.canPause ? `(${code},${called}.suspends?yield T:T)` : `(${code})`;
    });
  }

  /**
   * Generates a call. If the callee can suspend, the code assigns the callee's generator to `T`.
   * Otherwise it assigns the callee's results to `T`.
   */
  protected call(call: CallExpression): { readonly code: string; readonly called: string } {
    this.calls = true;
    const name = calledName(call);
    const recordCaller = environmentNames.has(name?.name ?? '') ? 'R.caller=this,' : '';
    const site = `${recordCaller}${this.chunk.callSite(call.line, name)}`;
    if (call.method === undefined && this.chunk.bindings?.isFunction(call.called) === true) {
      const known = this.value(call.called);
      return { code: this.#run(known, '', call.args, site), called: known };
    }
    const called = this.temporaries.take();
    const find = `${called} instanceof F||(${called}=O.callable(${called}))`;
    if (call.method === undefined) {
      const run = this.#run(called, '', call.args, site);
      return { code: `${called}=${this.value(call.called)},${find},${run}`, called };
    }
    const object = this.temporaries.take();
    const getSite = this.chunk.site(call.line, nameOf(call.called));
    const method = this.#awaitMetamethod(
      `O.field(${object},${this.chunk.key(call.method)},${getSite})`,
    );
    const run = this.#run(called, object, call.args, site);
    const code = `${object}=${this.#direct(call.called)},${called}=${method},${find},${run}`;
    return { code, called };
  }

  /**
   * Generates the call of `called`. The arguments may record sites of their own, so the call's site
   * is recorded after they have been evaluated.
   */
  #run(called: string, self: string, args: readonly Expression[], site: string): string {
    const start = self === '' ? '' : `${self}${args.length > 0 ? ',' : ''}`;
    const last = args.at(-1);
    if (last === undefined || (!this.chunk.traces && args.every(hasNoSite))) {
      return `${site},T=${called}.run(${start}${this.list(args)})`;
    }
    const before = args.slice(0, -1).map((arg) => `${this.value(arg)},`);
    const isMultiValue = last.is === 'call' || last.is === 'variadic';
    const value = isMultiValue ? `all(${this.results(last)})` : this.value(last);
    const end = `${isMultiValue ? '...' : ''}(T=${value},${site},T)`;
    return `T=${called}.run(${start}${before.join('')}${end})`;
  }

  /** Generates comma-separated values. The last expression is expanded to all its results. */
  protected list(expressions: readonly Expression[]): string {
    return expressions
      .map((expression, i) => {
        const isLast = i === expressions.length - 1;
        const isMultiValue = expression.is === 'call' || expression.is === 'variadic';
        return isLast && isMultiValue
          ? `...all(${this.results(expression)})`
          : this.value(expression);
      })
      .join(',');
  }

  /**
   * Generates a JavaScript boolean that is true unless the value is nil or false. `jumpsIf` is the
   * truth value on which PUC Lua's bytecode would jump. A constant with the opposite truth value
   * never causes a jump. PUC Lua emits no instruction for such a constant, so it gets no line
   * event.
   */
  condition(expression: Expression, jumpsIf = false): string {
    switch (expression.is) {
      case 'constant': {
        const isKept = isTrue(expression.value);
        return isKept === jumpsIf ? this.#withLineEvent(expression.line, `${isKept}`) : `${isKept}`;
      }
      case 'parentheses':
        return this.condition(expression.inner, jumpsIf);
      case 'function':
      case 'table':
        return `(${this.value(expression)},true)`;
      case 'and':
      case 'or': {
        const isOr = expression.is === 'or';
        const left = this.condition(expression.left, isOr);
        return `(${left}${isOr ? '||' : '&&'}${this.condition(expression.right, jumpsIf)})`;
      }
      case 'unary':
        if (expression.operator === 'not') return `!${this.condition(expression.operand)}`;
        break;
      case 'binary': {
        const comparison = this.#comparison(expression);
        if (comparison !== undefined) return comparison;
        break;
      }
      case 'local': {
        const local = this.#operand(expression);
        return `(${this.chunk.mark(expression.line, ',')}${local}!==void 0&&${local}!==false)`;
      }
    }
    const value = this.value(expression);
    const mark = expression.is === 'call' ? this.chunk.mark(expression.endLine, ',') : '';
    return `((T=${mark === '' ? value : `(T=${value},${mark}T)`})!==void 0&&T!==false)`;
  }

  #logical(is: 'and' | 'or', left: Expression, right: Expression): string {
    const test = is === 'and' ? 'T===void 0||T===false' : 'T!==void 0&&T!==false';
    return `(T=${this.value(left)},${test}?T:${this.value(right)})`;
  }

  /** Wraps an operator's code so that it waits for the result if a metamethod suspends. */
  #awaitMetamethod(operator: string): string {
    this.calls = true;
    return this.chunk.canPause ? `((T=${operator})===Q?${finish}:T)` : operator;
  }

  /** Like `#awaitMetamethod`, for a comparison. The code evaluates to a JavaScript boolean. */
  #awaitComparison(operator: string): string {
    this.calls = true;
    return this.chunk.canPause ? `((T=${operator})===Q?yes(yield R.steps):T)` : operator;
  }

  #global(name: string, line: number): string {
    const input = this.chunk.bindings?.input(name);
    if (input !== undefined) return input;
    const site = this.chunk.site(line, undefined);
    return this.#awaitMetamethod(`O.field(this.env,${this.chunk.key(name)},${site})`);
  }

  #index({ object, key, line }: IndexExpression): string {
    const site = this.chunk.site(line, nameOf(object));
    const target = this.#direct(object);
    return this.#awaitMetamethod(
      key.is === 'constant' && typeof key.value === 'string'
        ? `O.field(${target},${this.chunk.key(key.value)},${site})`
        : `O.index(${target},${this.#direct(key)},${site})`,
    );
  }

  /**
   * Generates a store to a global or a field. The code evaluates to `Q` if the store must wait for
   * a metamethod.
   */
  protected storeCode(target: Target, value: string, line: number): string {
    if (target.is === 'index') {
      const site = this.chunk.site(line, nameOf(target.object));
      const object = this.#direct(target.object);
      const { key } = target;
      return key.is === 'constant' && typeof key.value === 'string'
        ? `O.setField(${object},${this.chunk.key(key.value)},${value},${site})`
        : `O.setIndex(${object},${this.#direct(key)},${value},${site})`;
    }
    assert(target.is === 'global', 'lua: a local variable is stored into directly');
    const site = this.chunk.site(line, undefined);
    return `O.setField(this.env,${this.chunk.key(target.name)},${value},${site})`;
  }

  #unary({ operator, operand, line }: UnaryExpression): string {
    const name = nameOf(operand);
    const site = this.chunk.site(line, name, name);
    if (operator === '#')
      return this.#awaitMetamethod(`O.length(${this.#direct(operand)},${site})`);
    return this.temporaries.scoped(() => {
      const { code, before } = this.#spill(operand, undefined);
      const slow = this.#awaitMetamethod(`O.arithmetic('__unm',${code},${code},${site})`);
      return `(${before}typeof ${code}==='number'?-${code}:${slow})`;
    });
  }

  /**
   * Prepares an operand that the generated code uses several times. The operand is stored in a
   * temporary, unless it is a constant or a variable that can safely be read later
   * (`needsNoTemporary`). `next` is the expression that is evaluated between this operand and its
   * use.
   */
  #spill(
    operand: Expression,
    next: Expression | undefined,
  ): { readonly code: string; readonly before: string } {
    if (needsNoTemporary(operand, next)) {
      const isUpvalue = operand.is === 'local' && operand.isUpvalue;
      const before = isUpvalue ? this.chunk.mark(operand.line, ',') : '';
      return { code: this.#operand(operand), before };
    }
    const value = this.value(operand);
    const code = this.temporaries.take();
    return { code, before: `${code}=${value},` };
  }

  #binary(expression: BinaryExpression): string {
    const { operator, left, right, line } = expression;
    const comparison = this.#comparison(expression);
    if (comparison !== undefined) return comparison;
    const site = this.chunk.site(line, nameOf(left), nameOf(right));
    if (operator === '..') {
      const method = this.#innerConcat === expression ? 'concatInner' : 'concat';
      const first = this.value(left);
      this.#innerConcat = right;
      return this.#awaitMetamethod(`O.${method}(${first},${this.value(right)},${site})`);
    }
    return this.temporaries.scoped(() => {
      const a = this.#spill(left, right);
      const b = this.#spill(right, undefined);
      const event = events[operator as keyof typeof events];
      const fast = numericFastPath(operator, a.code, b.code);
      const before = `${a.before}${b.before}${this.chunk.mark(line, ',')}`;
      const tests = numberTests(left, a.code, right, b.code);
      if (tests === '') return `(${before}${fast})`;
      const slow = this.#awaitMetamethod(`O.arithmetic('${event}',${a.code},${b.code},${site})`);
      return `(${before}${tests}?${fast}:${slow})`;
    });
  }

  /** Generates a comparison as a JavaScript boolean. Returns undefined for other operators. */
  #comparison({ operator, left, right, line }: BinaryExpression): string | undefined {
    if (operator === '==' || operator === '~=') {
      const not = operator === '~=' ? '!' : '';
      if (left.is === 'constant' || right.is === 'constant') {
        const equal = `${this.#direct(left)}${not === '' ? '=' : '!'}==${this.#direct(right)}`;
        const mark = this.chunk.mark(line, ',');
        return mark === '' ? `(${equal})` : `(T=${equal},${mark}T)`;
      }
      const site = this.chunk.site(line, undefined);
      const operands = `${this.#direct(left)},${this.#direct(right)}`;
      return `${not}${this.#awaitComparison(`O.equal(${operands},${site})`)}`;
    }
    if (operator !== '<' && operator !== '>' && operator !== '<=' && operator !== '>=') {
      return undefined;
    }
    return this.temporaries.scoped(() => {
      const a = this.#spill(left, right);
      const b = this.#spill(right, undefined);
      const before = `${a.before}${b.before}${this.chunk.mark(line, ',')}`;
      const fast = `${a.code}${operator}${b.code}`;
      const tests = numberTests(left, a.code, right, b.code);
      if (tests === '') return `(${before}${fast})`;
      const [x, y] = operator[0] === '<' ? [a.code, b.code] : [b.code, a.code];
      const method = operator.length === 1 ? 'less' : 'lessEqual';
      const call = `O.${method}(${x},${y},${this.chunk.site(line, undefined)})`;
      return `(${before}${tests}?${fast}:${this.#awaitComparison(call)})`;
    });
  }

  #table({ endLine, items, line }: TableExpression): string {
    const positional = items.filter(({ key }) => key === undefined);
    const last = items.at(-1);
    const isOpen =
      last?.key === undefined && (last?.value.is === 'call' || last?.value.is === 'variadic');
    const arraySize = roundedSize(positional.length - (isOpen ? 1 : 0));
    const hashSize = roundedSize(items.length - positional.length);
    const table = this.#withLineEvent(line, `table(${arraySize},${hashSize})`);
    if (items.length === 0) return table;
    if (positional.length === items.length) {
      const values = `[${this.list(items.map(({ value }) => value))}]`;
      const end = this.chunk.mark(endLine, ',');
      return `list(${table},${end === '' ? values : `(T=${values},${end}T)`})`;
    }
    return this.temporaries.scoped(() => this.#mixedTable({ endLine, items }, table, isOpen));
  }

  #mixedTable(
    { endLine, items }: Pick<TableExpression, 'endLine' | 'items'>,
    table: string,
    isOpen: boolean,
  ): string {
    const target = this.temporaries.take();
    const values = this.temporaries.take();
    let hasValues = false;
    const steps = items.map(({ key, value, line }, i) => {
      if (key?.is === 'constant' && typeof key.value === 'string' && !this.chunk.traces) {
        return `${target}.setString(${this.chunk.key(key.value)},${this.#direct(value)})`;
      }
      if (key !== undefined) {
        const site = this.chunk.site(line, undefined);
        return `O.setIndex(${target},${this.#direct(key)},${this.#direct(value)},${site})`;
      }
      hasValues = true;
      const isMultiValue = isOpen && i === items.length - 1;
      const pushed = isMultiValue ? `...all(${this.results(value)})` : this.value(value);
      return `${values}.push(${pushed})`;
    });
    const start = hasValues ? `${target}=${table},${values}=[]` : `${target}=${table}`;
    const end = hasValues ? `${this.chunk.mark(endLine, ',')}list(${target},${values})` : target;
    return `(${start},${steps.join(',')},${end})`;
  }
}

function numericFastPath(operator: string, a: string, b: string): string {
  if (operator === '%') return `${a}-floor(${a}/${b})*${b}`;
  return operator === '^' ? `pow(${a},${b})` : `${a}${operator}${b}`;
}

/** Generates the test that both operands are numbers, or '' if that is known statically. */
function numberTests(left: Expression, a: string, right: Expression, b: string): string {
  const tests: string[] = [];
  if (!isNumber(left)) tests.push(`typeof ${a}==='number'`);
  if (!isNumber(right) && a !== b) tests.push(`typeof ${b}==='number'`);
  return tests.join('&&');
}

function isNumber(expression: Expression): boolean {
  if (expression.is === 'constant') return typeof expression.value === 'number';
  return expression.is === 'local' && expression.variable.isCounter;
}

/** Returns true for a local variable that is not an upvalue. */
function isUncapturedLocal(
  expression: Expression,
): expression is Extract<Expression, { is: 'local' }> {
  return expression.is === 'local' && !expression.isUpvalue;
}

/** Returns true if evaluating the expression records no site. */
function hasNoSite({ is }: Expression): boolean {
  return is === 'constant' || is === 'local' || is === 'variadic' || is === 'temporary';
}

/**
 * Returns true if the operand needs no temporary, because reading it after `next` has been
 * evaluated gives the correct result. This holds for every local variable that is not an upvalue,
 * because PUC Lua also reads such a variable only when the operator runs.
 */
function needsNoTemporary(
  operand: Expression,
  next: Expression | undefined,
): operand is Extract<Expression, { is: 'constant' | 'local' | 'temporary' }> {
  if (operand.is === 'constant' || operand.is === 'temporary') return true;
  if (operand.is !== 'local') return false;
  if (!operand.isUpvalue || !operand.variable.isAssigned) return true;
  return next === undefined || next.is === 'constant' || next.is === 'local';
}

/** Returns the name that error messages use for the expression's value. */
export function nameOf(expression: Expression): Name | undefined {
  switch (expression.is) {
    case 'local': {
      const { name } = expression.variable;
      return { kind: expression.isUpvalue ? 'upvalue' : 'local', name };
    }
    case 'global':
      return { kind: 'global', name: expression.name };
    case 'index': {
      const { key } = expression;
      const isKnown = key.is === 'constant' && typeof key.value === 'string';
      return { kind: 'field', name: isKnown ? (key.value as string) : '?' };
    }
    case 'parentheses':
      return nameOf(expression.inner);
    case 'and':
    case 'or':
      return jumpsToRight(expression.is, expression.left) ? nameOf(expression.right) : undefined;
    case 'temporary':
      return nameOf(expression.origin);
    default:
      return undefined;
  }
}

/**
 * Returns true if error messages use the right operand's name for an `and` or `or` expression. PUC
 * Lua finds the name by following the first jump in the expression's bytecode. In `(a and b) or c`
 * that jump leads to `c`, so the name of `c` is used. In `a or c` the jump skips `c`, so there is
 * no name.
 */
function jumpsToRight(is: 'and' | 'or', left: Expression): boolean {
  const other = is === 'and' ? 'or' : 'and';
  const outer = withoutParentheses(left);
  // If the left operand is a constant that does not short-circuit, PUC Lua emits no jump. It emits
  // only the right operand.
  if (outer.is === 'constant') {
    return (outer.value !== undefined && outer.value !== false) === (is === 'and');
  }
  let first: Expression = outer;
  while (first.is === other) first = withoutParentheses(first.left);
  return first !== outer && first.is !== is;
}

function withoutParentheses(expression: Expression): Expression {
  return expression.is === 'parentheses' ? withoutParentheses(expression.inner) : expression;
}

function calledName(call: CallExpression): Name | undefined {
  return call.method === undefined ? nameOf(call.called) : { kind: 'method', name: call.method };
}

/** Rounds a size up to 4 significant bits, as Lua's NEWTABLE instruction does. */
function roundedSize(size: number): number {
  let mantissa = size;
  let exponent = 0;
  while (mantissa >= 16) {
    mantissa = (mantissa + 1) >> 1;
    exponent++;
  }
  return mantissa * 2 ** exponent;
}
