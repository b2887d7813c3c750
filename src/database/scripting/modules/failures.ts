/** Describes and logs what a module has thrown, which can be any value. */
import { byteText } from '../../../common/base/byte-text.ts';
import type { Engine } from '../../engine/engine.ts';

export interface Thrown {
  /** The error's name and message. */
  readonly summary: string;
  /** The lines of the stack trace. */
  readonly frames: readonly string[];
}

const summaryLengthMax = 1024;
const framesMax = 20;
/** A client that repeats a failing command must not fill the disk. */
const entriesPerMinuteMax = 60;
const minuteUs = 60_000_000;

/** Never throws, even if the value's getters do. */
export function describeThrown(value: unknown): Thrown {
  try {
    const lines = String((value as Error | null | undefined)?.stack).split('\n');
    return {
      summary: String(value)
        .slice(0, summaryLengthMax)
        .replace(/[ \t-\r]+/g, ' '),
      frames: lines.filter((line) => /^ +at /.test(line)).slice(0, framesMax),
    };
  } catch {
    return { summary: 'a value that cannot be converted to a string was thrown', frames: [] };
  }
}

export class FailureLog {
  #minuteEndUs = 0;
  #entries = 0;

  write(
    engine: Pick<Engine, 'hidesUserData' | 'log' | 'monotonicUs'>,
    command: string,
    { frames, summary }: Thrown,
  ): void {
    const nowUs = engine.monotonicUs();
    if (nowUs >= this.#minuteEndUs) {
      this.#minuteEndUs = nowUs + minuteUs;
      this.#entries = 0;
    }
    if (++this.#entries > entriesPerMinuteMax) return;
    const cause = engine.hidesUserData ? '' : `: ${summary}`;
    const lines = [`Module command '${command}' failed${cause}`, ...frames];
    if (this.#entries === entriesPerMinuteMax) {
      lines.push('Further failures of module commands are not logged for up to a minute.');
    }
    for (const line of lines) engine.log('warning', byteText(line.slice(0, summaryLengthMax)));
  }
}
