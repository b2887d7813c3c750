/**
 * Generates the code with which a function reports to the debugger (`trace.ts`). The generated code
 * reports line events and the variables in scope. A *line event* is a point at which PUC Lua, the
 * reference implementation, would call its line hook. Nothing is generated for a chunk that is not
 * traced.
 *
 * (1) Line events match PUC Lua, which skips two kinds of instruction and has no events for them.
 *     The first kind loads nil into a register that is already nil. The second kind is a jump that
 *     is reached directly from another jump. To detect the second kind, `Frame.hasJumped` records
 *     at run time whether control arrived by a jump.
 */
import type { FunctionBody } from './syntax.ts';
import type { Scope } from './trace.ts';
import type { CodeWriter } from './writer.ts';

export class TraceWriter {
  readonly #out: CodeWriter;
  #visible: Scope = [];
  /** The kind of the last instruction that PUC Lua would have emitted. */
  #lastInstruction: 'none' | 'nil' | 'other' = 'none';

  constructor(out: CodeWriter) {
    this.#out = out;
  }

  /** Returns code that lets the debugger read the function's registers. */
  registers(): string {
    if (!this.#out.traces) return '';
    const names = Array.from({ length: this.#out.peak }, (_, i) => `r${i}`);
    return `G.registers=()=>[${names.join(',')}];`;
  }

  /** Brings a variable into scope from the next statement on. */
  activate(name: string, register: string, isBoxed: boolean): void {
    if (!this.#out.traces) return;
    this.#visible = [...this.#visible, { name, register: Number(register.slice(1)), isBoxed }];
  }

  /** Runs `write` in a new block scope. */
  block(write: () => void): void {
    const visible = this.#visible;
    write();
    this.#visible = visible;
    // The block's registers are about to be reused.
    this.#scope();
  }

  /** Generates code that reports the variables in scope. */
  #scope(visible: Scope = this.#visible): void {
    if (this.#out.traces) this.#out.emit(`G.scope=${this.#out.constant(visible)};`);
  }

  /** Generates the start of a statement. */
  statement(): void {
    this.#scope();
    this.setJumpFlag(false);
  }

  /** Generates the line event for an instruction on this line. */
  mark(line: number, guard = ''): void {
    this.#lastInstruction = 'other';
    this.#out.mark(line, guard);
  }

  /** Records a statement for which Lua always emits an instruction. */
  noteInstruction(): void {
    this.#lastInstruction = 'other';
  }

  /**
   * Generates the line event for a declaration that sets variables to nil, unless PUC Lua omits the
   * instruction (1).
   */
  nil(line: number): void {
    if (this.#lastInstruction !== 'other') return;
    this.#lastInstruction = 'nil';
    this.#out.mark(line);
  }

  /**
   * Generates the line event for the jump at the end of a block. The event is skipped if that jump
   * is reached from another jump (1).
   */
  jump(line: number): void {
    this.#scope();
    this.mark(line, '!G.hasJumped&&');
    this.setJumpFlag(false);
  }

  /** Like `jump`, and records that the code after the block is reached by a jump. */
  leave(line: number): void {
    this.jump(line);
    this.setJumpFlag(true);
  }

  /** Generates the line event for the test that starts another loop iteration. */
  loopTest(line: number): void {
    this.statement();
    this.mark(line);
  }

  /** Generates code that records whether the following code is reached by a jump. */
  setJumpFlag(byJump: boolean): void {
    if (this.#out.traces) this.#out.emit(`G.hasJumped=${byJump};`);
  }

  /** Generates code for a backward jump, which forces a line event at the next instruction. */
  backEdge(): void {
    if (this.#out.traces) this.#out.emit('G.line=0;');
  }

  /** Generates the line event for the implicit return, at which no variables are in scope. */
  end({ endLine }: FunctionBody): void {
    this.#scope([]);
    this.mark(endLine);
  }
}
