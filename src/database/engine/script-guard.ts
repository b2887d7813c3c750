/**
 * A script can declare flags. They determine how its EVAL or FCALL is treated, for example as a
 * write command. MULTI queueing and client pauses use this interface to get the command's effective
 * flags.
 */
import type { Args } from './args.ts';
import type { Command } from './command.ts';
import type { Session } from './session.ts';

export interface ScriptGuard {
  /** Returns the error reply if the script cannot run, or undefined. */
  refusal(session: Session, command: Command, args: Args): string | undefined;
  /** Returns the command's effective flags, as bits of `commandFlags`. */
  flagsOf(command: Command, args: Args): number;
}
