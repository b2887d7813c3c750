/**
 * Generates the code with which a function reports to the debugger (`trace.ts`). The generated code
 * reports line events and the variables in scope. A *line event* is a point at which PUC Lua, the
 * reference implementation, would call its line hook. Nothing is generated for a chunk that is not
 * traced.
 *
 * (1) Line events match PUC Lua, which skips two kinds of instruction and has no events for them.
 *     The first kind loads nil into a register that is already nil. The second kind is a jump that
 *     is reached directly from another jump. To detect the second kind, the generated variable `J`
 *     records at run time whether control arrived by a jump.
 */
import type { FunctionBody, Variable } from './syntax.ts';
import type { ChunkWriter } from './writer.ts';

interface VisibleVariable {
  readonly name: string;
  readonly code: string;
}

export class TraceWriter {
  readonly isOn: boolean;
  readonly #chunk: ChunkWriter;
  readonly #visible: VisibleVariable[] = [];
  /** The kind of the last instruction that PUC Lua would have emitted. */
  #lastInstruction: 'none' | 'nil' | 'other' = 'none';

  constructor(chunk: ChunkWriter) {
    this.#chunk = chunk;
    this.isOn = chunk.traces;
  }

  /** Brings the variables into scope from the next statement on. */
  activate(variables: readonly Variable[]): void {
    for (const { id, name } of variables) this.#visible.push({ name, code: `l${id}` });
  }

  /** Like `activate`, for the control variables of a loop. */
  activateHidden(names: Readonly<Record<string, string>>): void {
    for (const [name, code] of Object.entries(names)) this.#visible.push({ name, code });
  }

  /** Runs `write` in a new block scope. */
  block(write: () => string): string {
    const { length } = this.#visible;
    const code = write();
    this.#visible.length = length;
    return code;
  }

  /** Generates code that reports the variables in scope. */
  scope(visible: readonly VisibleVariable[] = this.#visible): string {
    if (!this.isOn) return '';
    const id = this.#chunk.scopes.push(visible.map(({ name }) => name)) - 1;
    return `G.sees(${id},()=>[${visible.map(({ code }) => code).join(',')}]);`;
  }

  /** Generates the start of a statement. */
  statement(): string {
    return this.scope() + this.setJumpFlag(false);
  }

  /** Generates the line event for an instruction on this line. */
  mark(line: number): string {
    this.#lastInstruction = 'other';
    return this.#chunk.mark(line, ';');
  }

  /** Records a statement for which Lua always emits an instruction. */
  noteInstruction(): void {
    this.#lastInstruction = 'other';
  }

  /**
   * Generates the line event for a declaration that sets variables to nil, unless PUC Lua omits the
   * instruction (1).
   */
  nil(line: number): string {
    const isOmitted = this.#lastInstruction !== 'other';
    if (this.#lastInstruction === 'other') this.#lastInstruction = 'nil';
    return isOmitted ? '' : this.#chunk.mark(line, ';');
  }

  /**
   * Generates the line event for the jump at the end of a block. The event is skipped if that jump
   * is reached from another jump (1).
   */
  jump(line: number): string {
    return this.isOn ? `${this.scope()}if(J)J=0;else ${this.mark(line)}` : '';
  }

  /** Like `jump`, and records that the code after the block is reached by a jump. */
  leave(line: number): string {
    return this.jump(line) + this.setJumpFlag(true);
  }

  /** Generates the line event for the test that starts another loop iteration. */
  loopTest(line: number): string {
    return this.scope() + this.setJumpFlag(false) + this.mark(line);
  }

  /** Generates code that records in `J` whether the following code is reached by a jump. */
  setJumpFlag(byJump: boolean): string {
    return this.isOn ? `J=${byJump ? 1 : 0};` : '';
  }

  /** Generates code for a backward jump, which forces a line event at the next instruction. */
  backEdge(): string {
    return this.isOn ? 'G.line=0;' : '';
  }

  /** Generates the line event for the implicit return, at which no variables are in scope. */
  end({ endLine }: FunctionBody): string {
    return this.scope([]) + this.mark(endLine);
  }
}
