/**
 * Thrown to terminate a script. The script cannot catch it, not even with `pcall`. The reasons are:
 *
 * - `memory`: the script exceeded its memory limit.
 * - `time`: code that the debugger evaluates ran too long.
 */
export class Stop {
  readonly reason: 'time' | 'memory';

  constructor(reason: Stop['reason']) {
    this.reason = reason;
  }
}
