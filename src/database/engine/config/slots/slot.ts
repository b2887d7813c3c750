/**
 * A slot holds the run-time value of one directive. (It is unrelated to cluster hash slots.) The
 * slot parses the directive's arguments, formats the value for CONFIG GET, supports rollback and
 * writes the directive's line for CONFIG REWRITE. Its `row` is the directive's definition in the
 * directive table. There is one slot class for each kind of directive, such as boolean or integer.
 *
 * (1) A slot that rejects its arguments keeps its value.
 * (2) Setting a slot to the result of `get` leaves its value unchanged.
 */
import type { CheckContext, DirectiveRow } from '../directive.ts';

/** `same` means that nothing needs to be applied. `wrong` is the error message. */
export type SetOutcome = 'changed' | 'same' | { readonly wrong: string };

/**
 * The source of the arguments. It matters for `save`: lines in a file add to the list of save
 * points, but CONFIG SET replaces the list.
 */
export type Origin = 'file' | 'command';

/** Receives the slots' lines during CONFIG REWRITE (`rewrite.ts`). */
export interface RewriteLines {
  /**
   * Writes `line` over the directive's next line in the old file. If the directive has no old line
   * left, `line` is appended only if `isForced` is true.
   */
  put(directive: string, line: string, isForced: boolean): void;
  /** Removes the directive's remaining old lines. */
  drop(directive: string): void;
}

export interface Slot {
  readonly name: string;
  readonly row: DirectiveRow;
  set(args: readonly string[], origin: Origin, checkContext: CheckContext): SetOutcome;
  /** Returns the value as CONFIG GET shows it. */
  get(): string;
  /**
   * Saves the current value and returns a function that restores it. That function returns an error
   * message if it fails.
   */
  remember(): () => string | undefined;
  rewrite(lines: RewriteLines): void;
}

export function outcomeOf(isChanged: boolean, row: DirectiveRow): SetOutcome {
  return isChanged || row.flags?.includes('volatile') === true ? 'changed' : 'same';
}
