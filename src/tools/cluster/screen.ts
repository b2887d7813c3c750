/**
 * Output and prompts of the cluster tool. On a terminal, messages are coloured and long operations
 * show a progress line that is updated in place.
 */
import { isatty } from 'node:tty';
import { Exit, print } from '../cli/output.ts';
import { PipedLines } from '../cli/piped-lines.ts';

const colours = { info: '29;1m', warning: '33;1m', error: '31;1m', success: '32;1m' } as const;

export type Tone = keyof typeof colours;

const isScreen = isatty(1);
const hasColours = isScreen && process.env.TERM?.includes('xterm') === true;
const clearLine = '\r\x1b[0K';
const progressEveryMs = 200;

/** Prints a line. */
export function printLine(tone: Tone | 'plain', text: string): void {
  const isPlain = tone === 'plain' || !hasColours;
  print(isPlain ? `${text}\n` : `\x1b[${colours[tone]}${text}\n\x1b[0m`);
}

/** Prints an error and returns an `Exit` with code 1, for the caller to throw. */
export function stop(text: string): Exit {
  printLine('error', text);
  return new Exit(1);
}

export class Answers {
  readonly #lines = new PipedLines(process.stdin, false);

  /** Prints a question and returns the next input line. End of input ends the program. */
  async ask(question: string): Promise<string> {
    print(question);
    const line = await this.#lines.next('');
    if (line === undefined) {
      print('\n');
      throw new Exit(1);
    }
    return line.trim();
  }

  async confirm(question: string): Promise<boolean> {
    return (await this.ask(question)) === 'yes';
  }
}

/** A progress line, shown only on a terminal. */
export class Progress {
  #text = '';
  #shownMs = 0;
  #marks = '';

  update(text: string): void {
    this.#text = text;
    const nowMs = Date.now();
    if (!isScreen || nowMs - this.#shownMs < progressEveryMs) return;
    this.#shownMs = nowMs;
    print(clearLine + text);
  }

  /** Prints above the progress line. */
  print(text: string): void {
    if (!isScreen) print(text);
    else print(`${clearLine}${text}${this.#text}`);
  }

  /**
   * Prints `#` for one completed item, such as a slot. On a terminal, these characters are buffered
   * and printed by `end`.
   */
  mark(): void {
    if (isScreen) this.#marks += '#';
    else print('#');
  }

  end(): void {
    if (isScreen) print(clearLine + this.#marks);
    this.#text = '';
    this.#marks = '';
  }
}
