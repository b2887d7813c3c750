/**
 * Generates JavaScript for functions and statements. `writer.ts` explains the names in the
 * generated code. A *traced* chunk emits *line events*, which tell the debugger that a line is
 * about to run.
 *
 * Lua variables become `let` variables in the corresponding blocks. Each loop iteration therefore
 * has its own variables, which matters when closures capture them.
 */
import type { Bindings } from './bindings.ts';
import { ExpressionWriter } from './expression-writer.ts';
import type {
  Block,
  Expression,
  FunctionBody,
  GenericFor,
  NumericFor,
  Statement,
  Target,
  Variable,
} from './syntax.ts';
import { TraceWriter } from './trace-writer.ts';
import type { ChunkWriter } from './writer.ts';

/** The approximate number of JavaScript stack slots that a call needs besides its variables. */
const frameSlots = 24;
/** The stack limit in slots. It is half of Node's stack, to leave room for the script's host. */
const slotsMax = 60_000;
/** A function or loop body costs one extra step (see `#count`) per this many characters of code. */
const stepCodeLength = 256;
const stepsMax = 2000;

const loops: ReadonlySet<Statement['is']> = new Set([
  'while',
  'repeat',
  'numeric-for',
  'generic-for',
]);

export function writeMain(chunk: ChunkWriter, body: FunctionBody): string {
  return new FunctionWriter(chunk, chunk.bindings).function(body);
}

class FunctionWriter extends ExpressionWriter {
  #variables = 0;
  readonly #trace = new TraceWriter(this.chunk);
  /** Set only while generating code that runs at most once each time the script is executed. */
  #runOnceBindings: Bindings | undefined;

  constructor(chunk: ChunkWriter, runOnceBindings: Bindings | undefined) {
    super(chunk);
    this.#runOnceBindings = runOnceBindings;
  }

  /**
   * Generates the budget check for a call or loop iteration whose code is `body`. Calls and
   * iterations count as *steps*, and the budget is the number of steps until the next clock check.
   * If the script is stopped at this check, the error reports `line`. A long body counts as several
   * steps, because it can allocate more memory (`heap.ts`).
   */
  #count(line: number, body: string, isVariadic = false): string {
    this.calls = true;
    const steps = Math.min(1 + Math.floor(body.length / stepCodeLength), stepsMax);
    const test = `(R.budget-=${steps}${isVariadic ? '+V.length' : ''})<0`;
    return this.chunk.canPause ? `if(${test}){${this.chunk.pause(line)}}` : `if(${test})tick();`;
  }

  /** Generates the function expression, a comma, and a boolean that is true if it can suspend. */
  function(body: FunctionBody): string {
    const parameters = body.parameters.map(declared);
    if (body.isVariadic) parameters.push('...V');
    const arg = body.arg === undefined ? '' : `let ${declared(body.arg)}${argOf(body)};`;
    this.#trace.activate(body.arg === undefined ? body.parameters : [...body.parameters, body.arg]);
    const block = this.#block(body.block);
    const implicitReturn =
      body.block.at(-1)?.is === 'return' ? '' : `${this.#trace.end(body)}return Z;`;
    const code = `${arg}${this.#inputs()}${block}${implicitReturn}`;
    const resetCode = this.#runOnceBindings?.resetCode() ?? '';
    const head = `let S=0,T${this.temporaries.declarations()};`;
    const list = parameters.join(',');
    const catchClause = `catch(e){throw pass(e,S)}`;
    const count = (): string => this.#count(body.line, code, body.isVariadic);
    if (this.chunk.traces) {
      const enter = `${head}let J=0;const G=D.enter();try{${count()}`;
      return `function*(${list}){${enter}${code}}${catchClause}finally{G.leave()}},true`;
    }
    if (!this.calls && resetCode === '') return `function(${list}){${head}${code}},false`;
    if (this.chunk.canPause) {
      return `function*(${list}){${head}try{${count()}${code}}${catchClause}},true`;
    }
    // The JavaScript stack is small and its free space is unknown, so each call counts its slots.
    const slots = frameSlots + this.#variables + this.temporaries.peak;
    const enter = `if((R.slots+=${slots})>${slotsMax})deep();${count()}`;
    const leave = `finally{R.slots-=${slots};${resetCode}}`;
    return `function(${list}){${head}try{${enter}${code}}${catchClause}${leave}},false`;
  }

  protected override closure(body: FunctionBody): string {
    return (
      this.#runOnceBindings?.define(this.#shared(body, this.#runOnceBindings)) ??
      `close(this,${this.#inner(body)})`
    );
  }

  #inner(body: FunctionBody): string {
    return new FunctionWriter(this.chunk, undefined).function(body);
  }

  /** Generates a function that is created once and shared by all executions of a script. */
  #shared(body: FunctionBody, { globals }: Bindings): string {
    return `new F(${this.#inner(body)},${this.chunk.constant(globals)},false)`;
  }

  /** Generates code that copies the host-provided globals into JavaScript variables. */
  #inputs(): string {
    const inputs = [...(this.#runOnceBindings?.usedInputs ?? [])];
    return inputs
      .map(([name, code]) => `${code}=O.field(this.env,${this.chunk.key(name)});`)
      .join('');
  }

  #block(block: Block): string {
    const write = (statement: Statement): string => {
      const runOnceBindings = this.#runOnceBindings;
      if (loops.has(statement.is)) this.#runOnceBindings = undefined;
      const code = this.#trace.statement() + this.#statement(statement);
      this.#runOnceBindings = runOnceBindings;
      return code;
    };
    return this.#trace.block(() =>
      block.map((statement) => this.temporaries.scoped(() => write(statement))).join(''),
    );
  }

  #statement(statement: Statement): string {
    if (statement.is !== 'declare' || !statement.values.every(isNil)) this.#trace.noteInstruction();
    switch (statement.is) {
      case 'declare': {
        const { line, values, variables } = statement;
        const isEmpty = this.chunk.traces && values.every(isNil);
        const code = this.#declare(variables, isEmpty ? [] : values);
        this.#trace.activate(variables);
        return isEmpty ? this.#trace.nil(line) + code : code;
      }
      case 'declare-function':
        return this.#declareFunction(statement.variable, statement.body);
      case 'assign':
        return this.#assign(statement.targets, statement.values, statement.line);
      case 'call':
        return `${this.results(statement.call)};`;
      case 'block':
        return `{${this.#block(statement.block)}}`;
      case 'while': {
        const { block, endLine, line } = statement;
        const condition = this.condition(statement.condition);
        const code = this.#block(block);
        const body = `${this.#count(line, condition + code)}${code}`;
        const backEdge = this.#trace.jump(endLine) + this.#trace.backEdge();
        return `while(${condition}){${body}${backEdge}}${this.#trace.setJumpFlag(true)}`;
      }
      case 'repeat': {
        const block = this.#block(statement.block);
        const condition = this.condition(statement.condition);
        const end = `{${this.#trace.setJumpFlag(false)}break;}`;
        const count = this.#count(statement.line, block + condition);
        return `for(;;){${count}${block}if(${condition})${end}${this.#trace.backEdge()}}`;
      }
      case 'if':
        return this.#if(statement);
      case 'numeric-for':
        return this.#numericFor(statement);
      case 'generic-for':
        return this.#genericFor(statement);
      case 'return':
        return `${this.#return(statement.values, statement.line)};`;
      case 'break':
        return `${this.#trace.mark(statement.line)}${this.#trace.setJumpFlag(true)}break;`;
    }
  }

  #declare(variables: readonly Variable[], values: readonly Expression[]): string {
    const [only] = values;
    const isSingle = variables.length === 1 && values.length === 1;
    if (isSingle && only.is === 'function' && this.#runOnceBindings !== undefined) {
      return this.#declareFunction(variables[0], only.body);
    }
    this.#variables += variables.length;
    if (values.length === 0) return variables.map((each) => this.#let(each, 'void 0')).join('');
    for (const [i, value] of values.slice(0, variables.length).entries()) {
      this.chunk.bindings?.declare(variables[i], value);
    }
    if (isSingle) return this.#let(variables[0], this.value(only));
    const { code, names } = this.#adjustValues(values, variables.length);
    return code + variables.map((variable, i) => this.#let(variable, names[i])).join('');
  }

  #declareFunction(variable: Variable, body: FunctionBody): string {
    const name = declared(variable);
    const runOnceBindings = this.#runOnceBindings;
    if (!variable.isAssigned) this.chunk.bindings?.declareFunction(variable);
    if (runOnceBindings === undefined) {
      this.#trace.activate([variable]);
      const mark = this.#trace.mark(body.endLine);
      return `let ${name};${mark}${name}=${this.closure(body)};`;
    }
    if (variable.isAssigned) return this.#let(variable, this.closure(body));
    runOnceBindings.define(this.#shared(body, runOnceBindings), name);
    return '';
  }

  /** Generates the declaration of a variable. */
  #let(variable: Variable, value: string): string {
    const name = declared(variable);
    if (this.chunk.bindings?.isConstant(variable) === true) return '';
    if (this.#runOnceBindings === undefined || !variable.isCaptured) return `let ${name}=${value};`;
    this.#runOnceBindings.addStatic(name);
    return `${name}=${value};`;
  }

  /**
   * Returns `code`, which evaluates all values, and `names`, which has a JavaScript expression for
   * each result. `names` is padded with nil up to `wanted` results.
   */
  #adjustValues(
    values: readonly Expression[],
    wanted: number,
  ): { readonly code: string; readonly names: readonly string[] } {
    const names: string[] = [];
    const steps: string[] = [];
    for (const [i, value] of values.entries()) {
      const isLast = i === values.length - 1;
      const isMultiValue = value.is === 'call' || value.is === 'variadic';
      if (isLast && isMultiValue && wanted > values.length) {
        const list = this.#toTemporary(`all(${this.results(value)})`, steps);
        for (let at = 0; i + at < wanted; at++) names.push(`${list}[${at}]`);
      } else names.push(this.#toTemporary(this.value(value), steps));
    }
    while (names.length < wanted) names.push('void 0');
    return { code: `${steps.join(',')};`, names };
  }

  #toTemporary(value: string, steps: string[]): string {
    const name = this.temporaries.take();
    steps.push(`${name}=${value}`);
    return name;
  }

  #assign(targets: readonly Target[], values: readonly Expression[], line: number): string {
    if (targets.length === 1 && values.length === 1) {
      if (this.chunk.traces && isSame(targets[0], values[0])) return '';
      const value = this.value(values[0]);
      const mark = targets[0].is === 'local' ? this.chunk.mark(line, ',') : '';
      return this.#store(targets[0], mark === '' ? value : `(T=${value},${mark}T)`, line);
    }
    // Objects and keys are evaluated before the values. The stores run from last to first.
    const steps: string[] = [];
    const spilledTargets = targets.map((target): Target => {
      if (target.is !== 'index') return target;
      const object = this.#spill(target.object, steps);
      return { ...target, object, key: this.#spill(target.key, steps) };
    });
    const { code, names } = this.#adjustValues(values, targets.length);
    const stores = spilledTargets.map((target, i) => this.#store(target, names[i], line)).reverse();
    const before = steps.length === 0 ? '' : `${steps.join(',')};`;
    const mark = targets.at(-1)?.is === 'local' ? this.chunk.mark(line, ';') : '';
    return `${before}${code}${mark}${stores.join('')}`;
  }

  /**
   * Stores the expression's value in a temporary. Error messages about the temporary still use the
   * name of the original expression.
   */
  #spill(expression: Expression, steps: string[]): Expression {
    if (expression.is === 'constant') return expression;
    return {
      is: 'temporary',
      code: this.#toTemporary(this.value(expression), steps),
      origin: expression,
    };
  }

  #store(target: Target, value: string, line: number): string {
    if (target.is === 'local') return `${declared(target.variable)}=${value};`;
    this.calls = true;
    const store = this.storeCode(target, value, line);
    return this.chunk.canPause ? `if(${store}===Q)yield R.steps;` : `${store};`;
  }

  #if({ arms, otherwise }: Extract<Statement, { is: 'if' }>): string {
    const parts = arms.map(({ block, condition, endLine }, i) => {
      const isLast = i === arms.length - 1 && otherwise === undefined;
      const [test, code] = this.#conditionalBreak(condition, block) ?? [
        this.condition(condition),
        this.#block(block),
      ];
      const end = isLast ? '' : this.#trace.leave(endLine);
      return `if(${test}){${code}${end}}`;
    });
    const skip = this.#trace.setJumpFlag(true);
    const none = skip === '' ? '' : `else{${skip}}`;
    const last = otherwise === undefined ? none : `else{${this.#block(otherwise)}}`;
    return `${parts.join('else ')}${last}`;
  }

  /**
   * Generates `if a or b then break` for a traced chunk, and returns undefined for anything else.
   * If `a` is true, Lua jumps out of the loop directly, so there is no line event for the `break`.
   */
  #conditionalBreak(
    condition: Expression,
    [first]: Block,
  ): [test: string, code: string] | undefined {
    if (!this.chunk.traces || first?.is !== 'break' || condition.is !== 'or') return undefined;
    const left = this.condition(condition.left);
    const right = this.condition(condition.right);
    const test = `(${left}?(J=1,true):(J=0,${right}))`;
    return [test, `${this.#trace.leave(first.line)}break;`];
  }

  #numericFor({ variable, from, to, step, block, line, loopLine }: NumericFor): string {
    this.#variables += 4;
    const site = this.chunk.site(line, undefined);
    const stepValue = step === undefined ? '1' : this.value(step);
    const start = `let a=${this.value(from)},b=${this.value(to)},c=${stepValue};`;
    const check =
      `${site};if(typeof a!=='number')a=count(a,0);if(typeof b!=='number')b=count(b,1);` +
      "if(typeof c!=='number')c=count(c,2);";
    const isAscending = step === undefined || (step.is === 'constant' && Number(step.value) > 0);
    const loopCondition = isAscending ? 'a<=b' : '(c>0?a<=b:b<=a)';
    return this.#trace.block(() => {
      this.#trace.activateHidden({ '(for index)': 'a', '(for limit)': 'b', '(for step)': 'c' });
      const loopEvent = this.#trace.loopTest(loopLine);
      this.#trace.activate([variable]);
      const code = this.#block(block);
      const body = `${this.#count(loopLine, code)}let ${declared(variable)}=a;${code}`;
      if (this.chunk.traces) {
        const next = `a+=c;${loopEvent}if(!(${loopCondition}))break;${this.#trace.backEdge()}`;
        return `{${start}${check}for(a-=c;;){${next}${body}}}`;
      }
      // As in Lua, the first value is computed as (start - step) + step.
      return `{${start}${check}for(a-=c;a+=c,${loopCondition};){${body}}}`;
    });
  }

  #genericFor({ variables, values, block, line, startLine }: GenericFor): string {
    this.#variables += 4 + variables.length;
    const { code, names } = this.#adjustValues(values, 3);
    const start = `${code}let f=${names[0]},s=${names[1]},c=${names[2]},p=0;`;
    const [key, value] = variables.map(declared);
    const others = variables.map(declared).slice(value === undefined ? 1 : 2);
    const fill = value === undefined ? '' : `${value}=s.valueAt(p);`;
    const site = this.chunk.callSite(line, { kind: 'hidden', name: '(for generator)' });
    const byNext = `if((p=seek(s,p,c))<0)break;${key}=c=s.keyAt(p);${fill}p++;`;
    const fillFromT = value === undefined ? '' : `${value}=T;`;
    const byIndex = `T=s.getNumber(c+1);if(T===void 0)break;${key}=++c;${fillFromT}`;
    const rest = [value ?? '', ...others].filter((name) => name !== '');
    const spread = rest.map((name, i) => `${name}=T[${i + 1}];`).join('');
    const single = rest.length === 0 ? '' : `${rest.join('=')}=void 0;`;
    const called = this.temporaries.take();
    const byCall =
      `${called}=f;${called} instanceof F||(${called}=O.callable(${called}));` +
      `T=${called}.run(s,c);${this.chunk.canPause ? `if(${called}.suspends)T=yield T;` : ''}` +
      `if(isList(T)){${key}=T[0];${spread}}else{${key}=T;${single}}` +
      `if(${key}===void 0)break;c=${key};`;
    const declare = `let ${variables.map(declared).join(',')};`;
    const step =
      `${site};if(f===next&&s instanceof B){${byNext}}` +
      `else if(f===inext&&s instanceof B&&typeof c==='number'){${byIndex}}else{${byCall}}`;
    return this.#trace.block(() => {
      const enter = this.#trace.mark(startLine);
      this.#trace.activateHidden({
        '(for generator)': 'f',
        '(for state)': 's',
        '(for control)': 'c',
      });
      const loopEvent = this.#trace.loopTest(line);
      this.#trace.activate(variables);
      const body = `${this.#trace.backEdge()}${this.#block(block)}`;
      const count = this.#count(line, body);
      return `{${start}${enter}for(;;){${count}${declare}${loopEvent}${step}${body}}}`;
    });
  }

  #return(values: readonly Expression[], line: number): string {
    const [only] = values;
    const mark = this.chunk.mark(line, ',');
    if (only?.is !== 'call' || values.length > 1) {
      const result = values.length > 1 ? `[${this.list(values)}]` : this.#result(only);
      return mark === '' ? `return ${result}` : `return T=${result},${mark}T`;
    }
    const { code, called } = this.call(only);
    if (!this.chunk.canPause) return `return ${code}`;
    // A call of a library function is never made as a tail call, because the library function's
    // errors must report the position in the calling function.
    const nativeCall = `${called}.suspends?${called}.isNative?yield T:`;
    if (mark === '') return `return ${code},${nativeCall}(R.steps=T,W):T`;
    const awaitResults = `T=${called}.suspends?yield T:T,${mark}T`;
    const isTail = `${called}.suspends&&!${called}.isNative`;
    return `return ${code},${isTail}?(D.follows(),R.steps=T,W):(${awaitResults})`;
  }

  #result(only: Expression | undefined): string {
    if (only === undefined) return 'Z';
    return only.is === 'variadic' ? 'V' : this.value(only);
  }
}

function declared(variable: Variable): string {
  return `l${variable.id}`;
}

function isNil(value: Expression): boolean {
  return value.is === 'constant' && value.value === undefined;
}

/** Returns true if a local is assigned to itself, for which Lua emits no instruction. */
function isSame(target: Target, value: Expression): boolean {
  const isUncapturedLocal = target.is === 'local' && !target.isUpvalue;
  return isUncapturedLocal && value.is === 'local' && value.variable === target.variable;
}

/**
 * Generates the initializer of the `arg` table, which exists only if the body does not use `...`.
 */
function argOf(body: FunctionBody): string {
  return body.usesVarargs ? '' : '=arg(V)';
}
