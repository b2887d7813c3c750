/**
 * The flags that a script declares determine how the command that runs it is treated, for example
 * as a write. The code for queueing in MULTI and for client pauses gets these effective flags
 * through this interface.
 */
import type { Args } from './args.ts';
import type { Command } from './command.ts';
import type { Session } from './session.ts';

export interface ScriptGuard {
  /** Returns the error reply if the script cannot run, or undefined. */
  refusal(session: Session, command: Command, args: Args): string | undefined;
  /** Bits of `commandFlags`. */
  flagsOf(command: Command, args: Args): number;
}
