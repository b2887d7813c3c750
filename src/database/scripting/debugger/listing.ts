/** The source code, current line, breakpoints and log output of a debugged script. */

const breakpointsMax = 64;
/** The default `maxlen`. Longer values are truncated. */
const lengthMax = 256;
const lengthMin = 60;
/** Maximum length of the log output that is collected before it is sent to the client. */
const logsLengthMax = 16 * 1024 * 1024;

export class Listing {
  readonly #source: readonly string[];
  #breakpoints: number[] = [];
  #logs: string[] = [];
  #logsLength = 0;
  /** The current `maxlen`. 0 disables truncation. */
  #lengthMax = lengthMax;
  #isHintGiven = false;
  /** The line that is about to run. */
  line = 0;

  constructor(text: string) {
    this.#source = text.replace(/[\r\n]+$/, '').split('\n');
  }

  /** Logs a line, unless the output limit has been reached. */
  log(text: string): void {
    if (this.#logsLength < logsLengthMax) this.logAlways(text);
  }

  /** Logs a line regardless of the output limit. Used for lines that the client waits for. */
  logAlways(text: string): void {
    this.#logsLength += text.length + 1;
    this.#logs.push(text);
  }

  /** Logs a value or a reply, truncated to `maxlen`. */
  logLong(text: string): void {
    if (this.#lengthMax === 0 || text.length <= this.#lengthMax) {
      this.log(text);
      return;
    }
    this.log(`${text.slice(0, this.#lengthMax)} ...`);
    if (this.#isHintGiven) return;
    this.#isHintGiven = true;
    this.log("<hint> The above reply was trimmed. Use 'maxlen 0' to disable trimming.");
  }

  /** Returns and clears the log lines. */
  takeLogs(): readonly string[] {
    const logs = this.#logs;
    this.#logs = [];
    this.#logsLength = 0;
    return logs;
  }

  hasBreakpoint(line: number): boolean {
    return this.#breakpoints.includes(line);
  }

  clearBreakpoints(): void {
    this.#breakpoints = [];
  }

  logLine(line: number): void {
    const text = this.#source[line - 1] ?? '<out of range source code line>';
    const current = line === this.line ? '->' : '  ';
    const stop = this.hasBreakpoint(line) ? '#' : ' ';
    this.log(`${current}${stop}${String(line).padEnd(3)} ${text}`);
  }

  /** Lists line `around` with `context` lines on each side, or all lines if `around` is 0. */
  list(around: number, context: number): void {
    for (let line = 1; line <= this.#source.length; line++) {
      if (around === 0 || Math.abs(around - line) <= context) this.logLine(line);
    }
  }

  // Commands.

  break(words: readonly string[]): void {
    if (words.length > 1) {
      for (const word of words.slice(1)) this.#changeBreakpoint(word);
    } else if (this.#breakpoints.length === 0) {
      this.log("No breakpoints set. Use 'b <line>' to add one.");
    } else {
      this.log(`${this.#breakpoints.length} breakpoints set:`);
      for (const line of this.#breakpoints) this.logLine(line);
    }
  }

  #changeBreakpoint(word: string): void {
    const line = Number(word);
    if (!/^(0|-?[1-9]\d*)$/.test(word) || !Number.isSafeInteger(line)) {
      this.log(`Invalid argument:'${word}'`);
    } else if (line === 0) {
      this.clearBreakpoints();
      this.log('All breakpoints removed.');
    } else if (line < 0) {
      const exists = this.hasBreakpoint(-line);
      this.#breakpoints = this.#breakpoints.filter((other) => other !== -line);
      this.log(exists ? 'Breakpoint removed.' : 'No breakpoint in the specified line.');
    } else this.#addBreakpoint(line);
  }

  #addBreakpoint(line: number): void {
    if (this.#breakpoints.length === breakpointsMax) this.log('Too many breakpoints set.');
    else if (line > this.#source.length || this.hasBreakpoint(line)) this.log('Wrong line number.');
    else {
      this.#breakpoints.push(line);
      this.list(line, 1);
    }
  }

  maxlen(words: readonly string[]): void {
    if (words.length === 2) {
      const length = Number.parseInt(words[1], 10) || 0;
      this.#isHintGiven = true;
      this.#lengthMax = length === 0 ? 0 : Math.max(lengthMin, length);
    }
    this.log(
      this.#lengthMax === 0
        ? '<value> replies are unlimited.'
        : `<value> replies are truncated at ${this.#lengthMax} bytes.`,
    );
  }
}
