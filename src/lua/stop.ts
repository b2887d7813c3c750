/**
 * Thrown to terminate a script. The script cannot catch it, not even with `pcall`. The reasons are:
 *
 * - `time`, `depth`, `coroutine`: a script ran too long, used too much of the JavaScript stack, or
 *   created a coroutine. These three reasons apply only in plain mode, in which a script is
 *   compiled to ordinary functions and cannot pause (`writer.ts`). The script must be restarted in
 *   pausable mode.
 * - `memory`: the script exceeded its memory limit.
 */
export class Stop {
  readonly reason: 'time' | 'depth' | 'coroutine' | 'memory';

  constructor(reason: Stop['reason']) {
    this.reason = reason;
  }
}
