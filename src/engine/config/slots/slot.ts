/**
 * A slot holds the run-time value of one directive. It parses arguments, formats the value for
 * CONFIG GET, supports rollback and writes its line for CONFIG REWRITE. Each kind of row has one
 * slot class.
 *
 * (1) A slot that rejects its arguments keeps its value.
 * (2) Setting a slot to the result of `get` leaves its value unchanged.
 */
import type { CheckContext, DirectiveRow } from '../directive.ts';

/** `same` means that nothing needs to be applied. `wrong` is the error message. */
export type SetOutcome = 'changed' | 'same' | { readonly wrong: string };

/** The source of the arguments. `save` lines in a file accumulate, while CONFIG SET replaces. */
export type Origin = 'file' | 'command';

/** Receives the slots' lines during CONFIG REWRITE (`rewrite.ts`). */
export interface RewriteLines {
  /** Replaces the directive's next old line. If none is left, appends the line if `isForced`. */
  put(directive: string, line: string, isForced: boolean): void;
  /** Removes the directive's remaining old lines. */
  drop(directive: string): void;
}

export interface Slot {
  readonly name: string;
  readonly row: DirectiveRow;
  set(args: readonly string[], origin: Origin, checkContext: CheckContext): SetOutcome;
  /** The value in the form of CONFIG GET. */
  get(): string;
  /** Returns a function that restores the current value and returns an error message, if any. */
  remember(): () => string | undefined;
  rewrite(lines: RewriteLines): void;
}

export function outcomeOf(isChanged: boolean, row: DirectiveRow): SetOutcome {
  return isChanged || row.flags?.includes('volatile') === true ? 'changed' : 'same';
}
