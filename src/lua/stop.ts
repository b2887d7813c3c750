/**
 * Terminates a script. It cannot be caught by the script, not even with `pcall`.
 *
 * - `time`, `depth`, `coroutine`: a script in plain mode (`writer.ts`) ran too long, used too much
 *   of the JavaScript stack, or created a coroutine. It must be restarted in pausable mode.
 * - `memory`: the script exceeded its memory allowance.
 */
export class Stop {
  readonly reason: 'time' | 'depth' | 'coroutine' | 'memory';

  constructor(reason: Stop['reason']) {
    this.reason = reason;
  }
}
