/** Shell: runs a command line that the operator configured, such as AWS's `credential_process`. */
import type { Done } from './failure.ts';

export interface Shell {
  /**
   * Calls `done` with the command's standard output, one character per byte. `done` gets a Failure
   * if the command exits with a status other than 0, runs for too long or prints too much. A
   * Failure never contains the command's output, which may hold secrets.
   */
  output(command: string, done: Done<string>): void;
}
