/**
 * Generates JavaScript for a function and its statements. `writer.ts` explains the generated code.
 * A *traced* chunk emits *line events*, which tell the debugger that a line is about to run.
 */
import { ExpressionWriter, isBoxed, isMultiValue } from './expression-writer.ts';
import type { FunctionCode } from './function-code.ts';
import { inext, next } from './library/iterators.ts';
import { frameSlots, slotsMax } from './state.ts';
import type {
  Arm,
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
import type { CodeWriter, Entry } from './writer.ts';

/** A function or loop body costs one extra step (see `#spend`) per this many characters of code. */
const stepCodeLength = 256;
const stepsMax = 2000;

/** Returns the body of a JavaScript function that returns the entry. */
export function writeFunction(out: CodeWriter, code: FunctionCode, entry: Entry): string {
  return new FunctionWriter(out, code).function(entry);
}

class FunctionWriter extends ExpressionWriter {
  readonly #trace = new TraceWriter(this.out);
  /** The label of the innermost loop. */
  #loop: number | undefined;

  function(entry: Entry): string {
    const { out } = this;
    const { body, upvalues } = this.code;
    const parameters = body.parameters.map(() => out.take());
    const code = out.capture(() => this.#body(body, parameters));
    out.top = parameters.length;
    // A function without points cannot run long or call anything, so it needs no check.
    const check = out.capture(() => {
      const site = out.site(Math.max(body.line, 1));
      const spend = this.#spend(code, body.isVariadic ? '+V.length' : '');
      if (out.hasPoints) out.point(site, `(S=${site},${spend}&&R.mustPause()||d>${slotsMax})`);
    });
    // The JavaScript stack is small and its free space is unknown, so each call counts its slots.
    const slots = frameSlots + 2 * (out.peak + this.operandsMax);
    let head = `var f,d=R.slots+=${slots}${upvalues.length > 0 ? ',U=this.upvalues' : ''}`;
    for (const [name, input] of this.inputs) head += `,${input}=O.field(this.env,${out.key(name)})`;
    let list = 'S,T,A,V,G';
    let start = '';
    if (entry === 'resume') {
      head += ',P=S';
      for (let i = 0; i < out.peak; i++) head += `,r${i}=A.pop()`;
    } else {
      if (this.code.isMain && this.code.chunk.isTemplate) start = 'R.literals=this.upvalues;';
      list = (body.isVariadic ? [...parameters, '...V'] : parameters).join(',');
      head += `,S=0,T${out.traces ? ',G=C.enter()' : ''}`;
      for (let i = parameters.length; i < out.peak; i++) head += `,r${i}`;
    }
    const frame = out.traces ? ',G' : '';
    const suspend = `T=suspend(this,S,${body.isVariadic ? 'V' : 'Z'}${frame})`;
    const guarded = `o:try{${out.withExits(check + code, suspend)}}`;
    const failed = `catch(e){throw C.pass(e,S${frame})}`;
    const leave = `${out.traces ? 'if(T!==null)G.leave();' : ''}R.slots=d-${slots};return T`;
    const text = `${head};${start}${this.#trace.registers()}${guarded}${failed}${leave}`;
    // The parentheses make V8 compile the function at once, instead of parsing it twice.
    return `'use strict';${out.declarations}return(function(${list}){${text}})`;
  }

  #body(body: FunctionBody, parameters: readonly string[]): void {
    const { out } = this;
    this.#activate(body.parameters, parameters);
    if (body.arg !== undefined) {
      // The `arg` table exists only if the body does not use `...`.
      this.#activate([body.arg], [out.push(body.usesVarargs ? 'void 0' : 'arg(V)')]);
    }
    this.#block(body.block);
    if (body.block.at(-1)?.is === 'return') return;
    this.#trace.end(body);
    out.emit('T=Z;break o;');
  }

  /**
   * Generates a test that charges a call or loop iteration, whose code is `body`, to the *budget*:
   * the number of *steps* until the next clock check. A long body counts as several steps, because
   * it can allocate more memory (`heap.ts`).
   */
  #spend(body: string, extra = ''): string {
    const steps = Math.min(1 + Math.floor(body.length / stepCodeLength), stepsMax);
    return `(R.budget-=${steps}${extra})<0`;
  }

  /**
   * Emits a loop whose iterations `write` generates. A script that is killed there reports `line`.
   */
  #repeatedly(line: number, write: (end: number) => void): void {
    const { out } = this;
    const outer = this.#loop;
    const end = out.label();
    this.#loop = end;
    const body = out.capture(() => this.#scoped(() => write(end)));
    this.#loop = outer;
    const site = out.site(line);
    const test = `${this.#spend(body)}&&(S=${site},R.mustPause())`;
    out.loop(end, out.capture(() => out.point(site, test)) + body);
  }

  /** Runs `write` in a new scope, and then releases its variables. */
  #scoped(write: () => void): void {
    const { top } = this.out;
    this.#trace.block(write);
    this.out.top = top;
  }

  /** Brings variables into scope. Their values are in `registers`. */
  #activate(variables: readonly Variable[], registers: readonly string[]): void {
    for (let i = 0; i < variables.length; i++) {
      const register = registers[i];
      this.registers.set(variables[i], register);
      if (isBoxed(variables[i])) this.out.emit(`${register}={v:${register}};`);
      this.#trace.activate(variables[i].name, register, isBoxed(variables[i]));
    }
  }

  #block(block: Block): void {
    this.#scoped(() => this.#statements(block));
  }

  #statements(block: Block): void {
    for (const statement of block) {
      const { top } = this.out;
      this.#trace.statement();
      if (statement.is === 'declare') this.#declare(statement);
      else {
        this.#trace.noteInstruction();
        this.#statement(statement);
        if (statement.is !== 'declare-function') this.out.top = top;
      }
    }
  }

  #statement(statement: Exclude<Statement, { is: 'declare' }>): void {
    const trace = this.#trace;
    switch (statement.is) {
      case 'declare-function':
        this.#declareFunction(statement.variable, statement.body);
        break;
      case 'assign':
        this.#assign(statement.targets, statement.values, statement.line);
        break;
      case 'call':
        this.call(statement.call, 'statement');
        break;
      case 'block':
        this.#block(statement.block);
        break;
      case 'while':
        this.#repeatedly(statement.line, (end) => {
          this.jump(statement.condition, false, end);
          this.#block(statement.block);
          trace.jump(statement.endLine);
          trace.backEdge();
        });
        trace.setJumpFlag(true);
        break;
      case 'repeat':
        this.#repeatedly(statement.line, (end) => {
          this.#statements(statement.block);
          const again = this.out.open();
          this.jump(statement.condition, false, again);
          trace.setJumpFlag(false);
          this.out.emit(this.out.exit(end));
          this.out.close(again);
          trace.backEdge();
        });
        break;
      case 'if':
        this.#if(statement);
        break;
      case 'numeric-for':
        this.#scoped(() => this.#numericFor(statement));
        break;
      case 'generic-for':
        this.#scoped(() => this.#genericFor(statement));
        break;
      case 'return':
        this.#return(statement.values, statement.line);
        break;
      case 'break':
        trace.mark(statement.line);
        trace.setJumpFlag(true);
        this.out.emit(this.out.exit(this.#loop as number));
    }
  }

  #declare({ line, values, variables }: Extract<Statement, { is: 'declare' }>): void {
    const isEmpty = values.every(isNil);
    if (isEmpty) this.#trace.nil(line);
    else this.#trace.noteInstruction();
    if (variables.length === 1 && values.length === 1) {
      if (this.#bind(variables[0], values[0])) return;
    }
    this.#activate(variables, this.#adjustValues(isEmpty ? [] : values, variables.length));
  }

  /** Returns true if the variable is replaced by a constant (`bindings.ts`). */
  #bind(variable: Variable, value: Expression): boolean {
    const { bindings, isMain } = this.code;
    if (bindings === undefined || variable.isAssigned) return false;
    if (value.is !== 'function') variable.constant = bindings.constantOf(value);
    else if (isMain && this.#loop === undefined) {
      variable.constant ??= bindings.functionOf(this.code.inner(value.body));
    }
    return variable.constant !== undefined;
  }

  #declareFunction(variable: Variable, body: FunctionBody): void {
    if (this.#bind(variable, { is: 'function', body })) return;
    this.#activate([variable], [this.out.push('void 0')]);
    this.#trace.mark(body.endLine);
    this.out.emit(`${this.variable(variable)}=${this.closure(body)};`);
  }

  /** Evaluates all values, and returns `wanted` new registers that hold them, padded with nil. */
  #adjustValues(values: readonly Expression[], wanted: number): string[] {
    const { out } = this;
    const registers: string[] = [];
    for (let i = 0; i < values.length; i++) {
      if (i === values.length - 1 && isMultiValue(values[i]) && wanted > values.length) {
        out.emit(`T=all(${this.results(values[i])});`);
        for (let at = 0; i + at < wanted; at++) registers.push(out.push(`T[${at}]`));
      } else {
        const register = this.pushed(values[i]);
        if (i < wanted) registers.push(register);
        else out.top--;
      }
    }
    while (registers.length < wanted) registers.push(out.push('void 0'));
    return registers;
  }

  #assign(targets: readonly Target[], values: readonly Expression[], line: number): void {
    if (targets.length === 1 && values.length === 1) {
      if (!isSame(targets[0], values[0]))
        this.#store(targets[0], () => this.value(values[0]), line);
      return;
    }
    // Objects and keys are evaluated before the values. The stores run from last to first.
    const spilled = targets.map((target): Target => {
      if (target.is !== 'index') return target;
      return { ...target, object: this.#spill(target.object), key: this.#spill(target.key) };
    });
    const registers = this.#adjustValues(values, targets.length);
    for (let i = targets.length - 1; i >= 0; i--) this.#store(spilled[i], () => registers[i], line);
  }

  /** Stores the value in a register. Error messages still use the name of the expression. */
  #spill(expression: Expression): Expression {
    if (expression.is === 'constant') return expression;
    return { is: 'temporary', code: this.pushed(expression), origin: expression };
  }

  #store(target: Target, value: () => string, line: number): void {
    if (target.is !== 'local') {
      this.store(target, value, line);
      return;
    }
    const operand = value();
    this.out.mark(line);
    this.out.emit(`${this.variable(target.variable)}=${operand};`);
  }

  #if({ arms, otherwise }: Extract<Statement, { is: 'if' }>): void {
    const { out } = this;
    const isSimple = arms.length === 1 && otherwise === undefined && !out.traces;
    const end = isSimple ? undefined : out.open();
    for (const arm of arms) {
      const skip = out.open();
      this.#arm(arm, skip);
      if (arm !== arms.at(-1) || otherwise !== undefined) this.#trace.leave(arm.endLine);
      if (end !== undefined) out.emit(out.exit(end));
      out.close(skip);
    }
    if (otherwise === undefined) this.#trace.setJumpFlag(true);
    else this.#block(otherwise);
    if (end !== undefined) out.close(end);
  }

  #arm({ block, condition }: Arm, skip: number): void {
    const { out } = this;
    const [first] = block;
    if (!out.traces || first?.is !== 'break' || condition.is !== 'or') {
      this.jump(condition, false, skip);
      this.#block(block);
      return;
    }
    // In `if a or b then break`, a true `a` jumps out of the loop directly, so the `break` has no
    // line event.
    const taken = out.open();
    this.#trace.setJumpFlag(true);
    this.jump(condition.left, true, taken);
    this.#trace.setJumpFlag(false);
    this.jump(condition.right, false, skip);
    out.close(taken);
    this.#trace.leave(first.line);
    out.emit(out.exit(this.#loop as number));
  }

  #numericFor({ variable, from, to, step, block, line, loopLine }: NumericFor): void {
    const { out } = this;
    const a = this.pushed(from);
    const b = this.pushed(to);
    const c = step === undefined ? out.push('1') : this.pushed(step);
    out.mark(line);
    out.emit(`${out.at(out.site(line))};`);
    for (const [i, part] of (step === undefined ? [a, b] : [a, b, c]).entries()) {
      out.emit(`if(typeof ${part}!=='number')${part}=count(${part},${i});`);
    }
    const isAscending = step === undefined || (step.is === 'constant' && Number(step.value) > 0);
    const test = isAscending ? `${a}<=${b}` : `${c}>0?${a}<=${b}:${b}<=${a}`;
    this.#trace.activate('(for index)', a, false);
    this.#trace.activate('(for limit)', b, false);
    this.#trace.activate('(for step)', c, false);
    // As in Lua, the first value is computed as (start - step) + step.
    out.emit(`${a}-=${c};`);
    this.#repeatedly(loopLine, (end) => {
      out.emit(`${a}+=${c};`);
      this.#trace.loopTest(loopLine);
      out.emit(`if(!(${test}))${out.exit(end)}`);
      this.#trace.backEdge();
      this.#activate([variable], [out.push(a)]);
      this.#statements(block);
    });
  }

  /** Loops over `next` and over the iterator of `ipairs` are inlined. */
  #genericFor({ variables, values, block, line, startLine }: GenericFor): void {
    const { out } = this;
    const known = this.code.bindings?.iteratorOf(values);
    const [f, s, c] = this.#adjustValues(values, 3);
    const p = out.push('0');
    this.#trace.mark(startLine);
    this.#trace.activate('(for generator)', f, false);
    this.#trace.activate('(for state)', s, false);
    this.#trace.activate('(for control)', c, false);
    this.#repeatedly(line, (end) => {
      this.#trace.loopTest(line);
      const site = out.callSite(line, { kind: 'hidden', name: '(for generator)' }, 'call');
      const registers = variables.map(() => out.take());
      const exit = out.exit(end);
      const fill = (key: string, value: string): string =>
        registers.map((name, i) => `${name}=${[key, value][i] ?? 'void 0'};`).join('');
      const seek = `if((${p}=seek(${s},${p},${c}))<0)${exit}`;
      const byNext = `${seek}${fill(`${c}=${s}.keyAt(${p})`, `${s}.valueAt(${p})`)}${p}++;`;
      const byIndex = `if((T=${s}.getNumber(${c}+1))===void 0)${exit}${fill(`++${c}`, 'T')}`;
      out.emit(`${out.at(site)};`);
      if (known === next) out.emit(byNext);
      else if (known === inext) out.emit(byIndex);
      else {
        const found = out.open();
        const isIndexed = `${f}===inext&&${s} instanceof B&&typeof ${c}==='number'`;
        out.emit(`if(${f}===next&&${s} instanceof B){${byNext}${out.exit(found)}}`);
        out.emit(`if(${isIndexed}){${byIndex}${out.exit(found)}}`);
        out.emit(`f=${f};if(f?.isReady!==true)f=O.callable(f);`);
        if (out.traces) out.emit(`G.calls(f,${f},false);`);
        out.point(site, `(T=f.run(${s},${c}))===null`);
        const spread = registers.map((name, i) => `${name}=T[${i}];`).join('');
        out.emit(`if(isList(T)){${spread}}else{${fill('T', 'void 0')}}`);
        out.emit(`if((${c}=${registers[0]})===void 0)${exit}`);
        out.close(found);
      }
      this.#activate(variables, registers);
      this.#trace.backEdge();
      this.#statements(block);
    });
  }

  #return(values: readonly Expression[], line: number): void {
    const { out } = this;
    const [only] = values;
    let result = 'T';
    if (only === undefined) result = 'Z';
    else if (values.length > 1) result = `[${this.list(values, 'all')}]`;
    else if (only.is === 'call') {
      this.call(only, 'tail');
      if (out.traces) out.emit('if(G.hasLeft)break o;');
    } else result = only.is === 'variadic' ? 'V' : this.value(only);
    if (out.traces) {
      result = out.push(result);
      out.mark(line);
    }
    out.emit(result === 'T' ? 'break o;' : `T=${result};break o;`);
  }
}

function isNil(value: Expression): boolean {
  return value.is === 'constant' && value.value === undefined;
}

/** Returns true if a local is assigned to itself, for which Lua emits no instruction. */
function isSame(target: Target, value: Expression): boolean {
  const isOwn = target.is === 'local' && !target.isUpvalue;
  return isOwn && value.is === 'local' && value.variable === target.variable;
}
