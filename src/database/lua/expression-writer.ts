/**
 * Generates JavaScript for expressions. `writer.ts` explains the generated code.
 *
 * Each operation becomes a statement that leaves its result in the lowest free register. The
 * methods return an *operand*: a JavaScript expression without effects, such as a register or a
 * constant. It stays valid until the caller releases the registers.
 *
 * A variable that is both captured and assigned lives in a *box*, `{v}`, which closures and
 * suspended calls share. All other variables are copied.
 */
import { assert } from '../../common/base/assert.ts';
import type { Name } from './error.ts';
import type { FunctionCode } from './function-code.ts';
import { calledName, nameOf } from './operand-name.ts';
import type {
  BinaryExpression,
  CallExpression,
  Expression,
  FunctionBody,
  IndexExpression,
  TableExpression,
  Target,
  UnaryExpression,
  Variable,
} from './syntax.ts';
import { isTrue, LuaFunction, specializers } from './value.ts';
import type { CodeWriter } from './writer.ts';

const events = {
  '+': '__add',
  '-': '__sub',
  '*': '__mul',
  '/': '__div',
  '%': '__mod',
  '^': '__pow',
} as const;

const comparisons: ReadonlySet<string> = new Set(['==', '~=', '<', '<=', '>', '>=']);

/** A list is collected in an array once it occupies this many registers or has this many values. */
const listRegistersMax = 32;
const listOperandsMax = 256;

export abstract class ExpressionWriter {
  protected readonly out: CodeWriter;
  protected readonly code: FunctionCode;
  /** The registers of the function's own variables. */
  protected readonly registers = new Map<Variable, string>();
  /** Maps each of the host's globals that the function uses to the variable that holds it. */
  protected readonly inputs = new Map<string, string>();
  /** The length of the longest list of operands. V8 keeps such a list on the stack. */
  protected operandsMax = 0;
  /** The link of a chain whose value is already in the lowest free register (see `value`). */
  #evaluated: Expression | undefined;

  constructor(out: CodeWriter, code: FunctionCode) {
    this.out = out;
    this.code = code;
  }

  /**
   * Generates a single value. Later code cannot change the operand.
   *
   * Lua limits the nesting of expressions, but not the length of a *chain* such as `a + b + c` or
   * `a.b().c`, in which each *link* is the first operand of the next. The links are therefore
   * generated in a loop, innermost first.
   */
  protected value(expression: Expression): string {
    const { out } = this;
    if (expression === this.#evaluated) return out.take();
    const links: Expression[] = [];
    let first = this.#firstOperand(expression);
    while (first !== undefined) {
      const link = first;
      first = this.#firstOperand(link);
      if (first !== undefined) links.push(link);
    }
    const { top } = out;
    for (const link of links.reverse()) {
      const register = this.#single(link);
      assert(register === `r${top}`, 'lua: a link leaves its value in the lowest free register');
      out.top = top;
      this.#evaluated = link;
    }
    return this.#single(expression);
  }

  /** Returns undefined if the expression is not a link of a chain. */
  #firstOperand(expression: Expression): Expression | undefined {
    switch (expression.is) {
      case 'and':
      case 'or':
      case 'binary':
        return expression.left;
      case 'call':
        return expression.called;
      case 'index':
        return this.code.bindings?.constantOf(expression) ? undefined : expression.object;
      default:
        return undefined;
    }
  }

  #single(expression: Expression): string {
    const { out } = this;
    const known = this.code.bindings?.constantOf(expression);
    if (known !== undefined) return out.constant(known);
    switch (expression.is) {
      case 'constant':
        out.mark(expression.line);
        return out.constant(expression.value);
      case 'placeholder':
        return `R.literals[${expression.index}]`;
      case 'local': {
        out.mark(expression.line);
        const operand = this.variable(expression.variable);
        return isBoxed(expression.variable) ? out.push(operand) : operand;
      }
      case 'temporary':
        return expression.code;
      case 'global':
        return this.#global(expression.name, expression.line);
      case 'index':
        return this.#index(expression);
      case 'variadic':
        out.mark(expression.line);
        return 'V[0]';
      case 'function':
        out.mark(expression.body.endLine);
        return out.push(this.closure(expression.body));
      case 'parentheses':
        return this.value(expression.inner);
      case 'call':
        return out.push(`one(${this.results(expression)})`);
      case 'and':
      case 'or':
        return this.#logical(expression.is, expression.left, expression.right);
      case 'unary':
        return this.#unary(expression);
      case 'table':
        return this.#table(expression);
      case 'binary':
        return this.#binary(expression, 'concat');
    }
  }

  /** Like `value`, but always allocates exactly one register for the result. */
  protected pushed(expression: Expression): string {
    const { top } = this.out;
    const value = this.value(expression);
    this.out.top = top;
    return this.out.push(value);
  }

  /**
   * Like `value`, but a constant or a local variable is read only when the operand is used, and has
   * no line event. The instructions of PUC Lua, the reference implementation, refer to such
   * operands directly, without loading them first.
   */
  protected direct(expression: Expression): string {
    if (expression.is === 'constant') return this.out.constant(expression.value);
    const isOwn = expression.is === 'local' && !expression.isUpvalue;
    return isOwn ? this.variable(expression.variable) : this.value(expression);
  }

  /** Generates the place that holds a variable's value. */
  protected variable(variable: Variable): string {
    if (variable.constant !== undefined) return this.out.constant(variable.constant);
    return isBoxed(variable) ? `${this.#holder(variable)}.v` : this.#holder(variable);
  }

  /** Generates what a closure captures of a variable: its box or its value. */
  #holder(variable: Variable): string {
    const register = this.registers.get(variable);
    if (register !== undefined) return register;
    const index = this.code.upvalues.indexOf(variable);
    if (index >= 0) return `U[${index}]`;
    assert(variable === this.code.body.self, 'lua: a variable is in scope');
    return 'this';
  }

  protected closure(body: FunctionBody): string {
    const inner = this.code.inner(body);
    const upvalues = inner.upvalues.map((variable) => this.#holder(variable));
    const list = upvalues.length === 0 ? 'Z' : `[${upvalues.join(',')}]`;
    return `close(this,${this.out.constant(inner)},${list})`;
  }

  /**
   * Generates all results of a call or of `...`. The operand is valid only until the next statement
   * is emitted.
   */
  protected results(expression: Expression): string {
    if (expression.is === 'call') {
      this.call(expression, 'call');
      return 'T';
    }
    assert(expression.is === 'variadic', 'lua: only calls and varargs have several results');
    this.out.mark(expression.line);
    return 'V';
  }

  /** Generates a call, which leaves its results in `T` unless it is a statement. */
  protected call(call: CallExpression, kind: 'call' | 'tail' | 'statement'): void {
    const { out } = this;
    const { top } = out;
    const { args, line, method } = call;
    let called: string;
    let self = '';
    const known = method === undefined ? this.code.bindings?.constantOf(call.called) : undefined;
    const specialize = known && specializers.get(known);
    if (specialize !== undefined) {
      const texts = args.map((arg) => (isName(arg) ? arg.value : undefined));
      called = out.constant(specialize({ texts, usesResults: kind !== 'statement' }));
    } else if (method === undefined) called = this.value(call.called);
    else {
      const object = this.value(call.called);
      const operation = `O.field(${object},${out.key(method)})`;
      called = this.#operation(operation, line, nameOf(call.called));
      self = args.length > 0 ? `${object},` : object;
    }
    const list = self + this.list(args, 'wide');
    const name = calledName(call);
    out.mark(line);
    const site = out.callSite(line, name, kind === 'tail' ? kind : 'call');
    if (name?.name === 'getfenv' || name?.name === 'setfenv') out.emit('R.caller=this;');
    const isNative = known instanceof LuaFunction && known.isNative;
    out.emit(`${out.at(site)};`);
    // A function that calls itself is already prepared.
    if (!isNative && !(known instanceof LuaFunction && known.code === this.code)) {
      out.emit(`f=${called};if(f?.isReady!==true)f=O.callable(f);`);
      if (out.traces) out.emit(`G.calls(f,${called},${kind === 'tail'});`);
      called = 'f';
    }
    out.top = top;
    const stays = kind === 'tail' && !isNative ? `&&stays(${called})` : '';
    out.point(site, `(T=${called}.run(${list}))===null${stays}`);
    if (list.includes('...')) out.emit('R.slots=d;');
  }

  /**
   * Generates comma-separated values. The last expression is expanded to all its results, by the
   * function `spread`. Like that of `results`, the operand must be used at once.
   */
  protected list(expressions: readonly Expression[], spread: 'all' | 'wide'): string {
    const { out } = this;
    const { top } = out;
    let array: string | undefined;
    let operands: string[] = [];
    for (let i = 0; i < expressions.length; i++) {
      if (out.top - top >= listRegistersMax || operands.length >= listOperandsMax) {
        out.top = top;
        if (array === undefined) array = out.push(`[${operands.join(',')}]`);
        else out.emit(`${out.take()}.push(${operands.join(',')});`);
        operands = [];
      }
      const expression = expressions[i];
      const isOpen = i === expressions.length - 1 && isMultiValue(expression);
      if (isOpen) {
        // A line event may follow, at which only registers are saved.
        const results = this.results(expression);
        operands.push(`...${spread}(${out.traces ? out.push(results) : results})`);
      } else operands.push(this.value(expression));
      this.operandsMax = Math.max(this.operandsMax, operands.length);
    }
    if (array === undefined) return operands.join(',');
    const all = `...${array},${operands.join(',')}`;
    return spread === 'wide' ? `...wide([${all}])` : all;
  }

  /**
   * Generates a jump to `label` that is taken if the expression's truth value equals `sense`.
   * `jumpsIf` is the truth value on which PUC Lua's bytecode would jump. PUC Lua emits no
   * instruction for a constant with the opposite truth value, so it gets no line event.
   */
  protected jump(expression: Expression, sense: boolean, label: number, jumpsIf = false): void {
    const { out } = this;
    const { top } = out;
    if (expression.is === 'parentheses') this.jump(expression.inner, sense, label, jumpsIf);
    else if (expression.is === 'constant') {
      if (isTrue(expression.value) === jumpsIf) out.mark(expression.line);
      if (isTrue(expression.value) === sense) out.emit(out.exit(label));
    } else if (expression.is === 'and' || expression.is === 'or') {
      const isOr = expression.is === 'or';
      const decided = isOr === sense ? label : out.open();
      for (const term of termsOf(expression.left, expression.is)) {
        this.jump(term, isOr, decided, isOr);
      }
      this.jump(expression.right, sense, label, jumpsIf);
      if (decided !== label) out.close(decided);
    } else if (expression.is === 'unary' && expression.operator === 'not') {
      this.jump(expression.operand, !sense, label);
    } else if (expression.is === 'binary' && comparisons.has(expression.operator)) {
      out.emit(`if(${sense ? '' : '!'}${this.#comparison(expression)})${out.exit(label)}`);
    } else {
      const value = this.value(expression);
      if (expression.is === 'call') out.mark(expression.endLine);
      out.emit(`if(${truthTest(value, sense)})${out.exit(label)}`);
    }
    out.top = top;
  }

  #logical(is: 'and' | 'or', left: Expression, right: Expression): string {
    const { out } = this;
    const result = this.pushed(left);
    const end = out.open();
    out.emit(`if(${truthTest(result, is === 'or')})${out.exit(end)}`);
    out.top--;
    this.pushed(right);
    out.close(end);
    return result;
  }

  /** Emits an operation that may call a metamethod. Returns the register of its result. */
  #operation(code: string, line: number, first?: Name, second?: Name): string {
    const { out } = this;
    const site = out.site(line, first, second);
    out.emit(`${out.at(site)};`);
    return out.result(site, code);
  }

  /** Emits the line event of an operator, and then releases the registers of its operands. */
  #release(top: number, line: number): void {
    this.out.mark(line);
    this.out.top = top;
  }

  #global(name: string, line: number): string {
    const index = this.code.bindings?.inputIndex(name) ?? -1;
    if (index >= 0) {
      this.inputs.set(name, `g${index}`);
      return `g${index}`;
    }
    this.out.mark(line);
    return this.#operation(`O.field(this.env,${this.out.key(name)})`, line);
  }

  #index({ object, key, line }: IndexExpression): string {
    const { top } = this.out;
    const target = this.direct(object);
    const code = isName(key)
      ? `O.field(${target},${this.out.key(key.value)})`
      : `O.index(${target},${this.direct(key)})`;
    this.#release(top, line);
    return this.#operation(code, line, nameOf(object));
  }

  /** Generates a store to a global or a field. `value` is called after the target is evaluated. */
  protected store(target: Target, value: () => string, line: number): void {
    assert(target.is !== 'local', 'lua: a local variable is stored into directly');
    const { out } = this;
    const { top } = out;
    let start: string;
    if (target.is === 'global') start = `O.setField(this.env,${out.key(target.name)}`;
    else if (isName(target.key)) {
      start = `O.setField(${this.direct(target.object)},${out.key(target.key.value)}`;
    } else start = `O.setIndex(${this.direct(target.object)},${this.direct(target.key)}`;
    const code = `${start},${value()})`;
    this.#release(top, line);
    const site = out.site(line, target.is === 'index' ? nameOf(target.object) : undefined);
    out.emit(`${out.at(site)};`);
    out.point(site, `${code}===null`);
  }

  #unary({ operator, operand, line }: UnaryExpression): string {
    const { out } = this;
    const { top } = out;
    if (operator === 'not') {
      const value = this.value(operand);
      out.top = top;
      return out.push(truthTest(value, false));
    }
    const name = nameOf(operand);
    const a = this.direct(operand);
    this.#release(top, line);
    if (operator === '#') return this.#operation(`O.length(${a})`, line, name, name);
    const site = out.site(line, name, name);
    const slow = `(${out.at(site)},O.arithmetic('__unm',${a},${a}))`;
    return out.result(site, `typeof ${a}==='number'?-(${a}):${slow}`);
  }

  /** `concat` is the method for `..`. A chain of concatenations is flattened only once. */
  #binary(expression: BinaryExpression, concat: 'concat' | 'concatInner'): string {
    const { out } = this;
    const { top } = out;
    const { operator, left, right, line } = expression;
    if (comparisons.has(operator)) {
      const result = this.#comparison(expression);
      out.top = top;
      return out.push(result);
    }
    if (operator === '..') {
      const a = this.value(left);
      const b = right.is === 'binary' ? this.#binary(right, 'concatInner') : this.value(right);
      this.#release(top, line);
      return this.#operation(`O.${concat}(${a},${b})`, line, nameOf(left), nameOf(right));
    }
    const a = this.direct(left);
    const b = this.direct(right);
    this.#release(top, line);
    const fast = numericFastPath(operator, a, b);
    const tests = numberTests(left, a, right, b);
    if (tests === '') return out.push(fast);
    const site = out.site(line, nameOf(left), nameOf(right));
    const event = events[operator as keyof typeof events];
    const slow = `(${out.at(site)},O.arithmetic('${event}',${a},${b}))`;
    return out.result(site, `${tests}?${fast}:${slow}`);
  }

  /** Generates a comparison as a JavaScript boolean, which must be used at once. */
  #comparison({ operator, left, right, line }: BinaryExpression): string {
    const { out } = this;
    const { top } = out;
    const a = this.direct(left);
    const b = this.direct(right);
    this.#release(top, line);
    if (operator === '==' || operator === '~=') {
      const not = operator === '~=' ? '!' : '';
      if (left.is === 'constant' || right.is === 'constant') return `${not}(${a}===${b})`;
      return not + this.#operation(`O.equal(${a},${b})`, line);
    }
    const fast = `${a}${operator}${b}`;
    const tests = numberTests(left, a, right, b);
    if (tests === '') return `(${fast})`;
    const method = operator.length === 1 ? 'less' : 'lessEqual';
    const operands = operator[0] === '<' ? `${a},${b}` : `${b},${a}`;
    const site = out.site(line);
    return out.result(site, `${tests}?${fast}:(${out.at(site)},O.${method}(${operands}))`);
  }

  #table(expression: TableExpression): string {
    const { out } = this;
    const { top } = out;
    const { endLine, items, line } = expression;
    const positional = items.filter(({ key }) => key === undefined).map(({ value }) => value);
    const last = items.at(-1);
    const isOpen = last !== undefined && last.key === undefined && isMultiValue(last.value);
    const arraySize = roundedSize(positional.length - (isOpen ? 1 : 0));
    const table = `table(${arraySize},${roundedSize(items.length - positional.length)})`;
    out.mark(line);
    if (positional.length < items.length || items.length === 0) {
      return this.#keyedTable(expression, out.push(table), positional.length > 0);
    }
    const list = this.list(positional, 'all');
    out.top = top;
    const result = out.push(`list(${table},[${list}])`);
    out.mark(endLine);
    return result;
  }

  #keyedTable({ endLine, items }: TableExpression, table: string, hasList: boolean): string {
    const { out } = this;
    const list = hasList ? out.push('[]') : '';
    const { top } = out;
    for (const [i, { key, value, line }] of items.entries()) {
      if (key === undefined) {
        // A call can have more results than `push` can take as arguments.
        const isOpen = i === items.length - 1 && isMultiValue(value);
        if (isOpen) out.emit(`${list}=[...${list},${this.list([value], 'all')}];`);
        else out.emit(`${list}.push(${this.value(value)});`);
      } else {
        const start = isName(key) ? `setString(${out.key(key.value)}` : `set(${this.direct(key)}`;
        const code = `${table}.${start},${this.direct(value)});`;
        out.mark(line);
        out.emit(isName(key) ? code : `${out.at(out.site(line))};${code}`);
      }
      out.top = top;
    }
    if (!hasList) return table;
    out.mark(endLine);
    out.emit(`list(${table},${list});`);
    out.top--;
    return table;
  }
}

/** Returns the operands of a chain such as `a or b or c`, from left to right. */
function termsOf(chain: Expression, operator: 'and' | 'or'): Expression[] {
  const terms: Expression[] = [];
  let rest = chain;
  for (; (rest.is === 'and' || rest.is === 'or') && rest.is === operator; rest = rest.left) {
    terms.push(rest.right);
  }
  terms.push(rest);
  return terms.reverse();
}

export function isBoxed({ isAssigned, isCaptured }: Variable): boolean {
  return isAssigned && isCaptured;
}

export function isMultiValue({ is }: Expression): boolean {
  return is === 'call' || is === 'variadic';
}

function isName(key: Expression): key is Expression & { is: 'constant'; value: string } {
  return key.is === 'constant' && typeof key.value === 'string';
}

function truthTest(value: string, sense: boolean): string {
  return sense ? `${value}!==void 0&&${value}!==false` : `${value}===void 0||${value}===false`;
}

function numericFastPath(operator: string, a: string, b: string): string {
  if (operator === '%') return `${a}-floor(${a}/${b})*${b}`;
  return operator === '^' ? `pow(${a},${b})` : `${a}${operator}${b}`;
}

/** Generates the test that both operands are numbers, or '' if that is known statically. */
function numberTests(left: Expression, a: string, right: Expression, b: string): string {
  const first = isNumber(left) ? '' : `typeof ${a}==='number'`;
  const second = isNumber(right) || a === b ? '' : `typeof ${b}==='number'`;
  return first !== '' && second !== '' ? `${first}&&${second}` : first + second;
}

function isNumber(expression: Expression): boolean {
  if (expression.is === 'constant') return typeof expression.value === 'number';
  return expression.is === 'local' && expression.variable.isCounter;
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
