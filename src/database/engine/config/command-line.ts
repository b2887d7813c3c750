/**
 * Converts the server's command line to configuration file text. `--port 7000` becomes the line
 * `port "7000"`, which is read after the file and standard input and so overrides them.
 *
 *   first argument without a dash   the configuration file
 *   -  (first or last)              read standard input too
 *   --name, "--name value"          starts a new line if the previous directive has a value
 *   anything else                   a quoted value on the current line
 *
 * If the previous directive has no value yet, even an argument that starts with `--` is taken as
 * its value: `--logfile --my-file` sets `logfile` to `--my-file`. `save` is an exception, because
 * its value can be empty: `--save --port 1` sets it to an empty value.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { quote, splitArgs } from './split-args.ts';

export interface CommandLine {
  /** The path of the configuration file as it was written, or an empty string if there is none. */
  readonly configFile: string;
  readonly readsStandardInput: boolean;
  /** The remaining arguments, converted to lines of a configuration file. */
  readonly options: string;
}

/** `args` excludes the program name. */
export function readCommandLine(args: readonly string[]): CommandLine {
  const hasFile = args.length > 0 && !args[0].startsWith('-');
  const reader = new OptionReader();
  let readsStandardInput = false;
  for (let i = hasFile ? 1 : 0; i < args.length; i++) {
    const isOutermost = i === 0 || i === args.length - 1;
    if (args[i] === '-' && isOutermost) readsStandardInput = true;
    else reader.take(args[i], args[i + 1]);
  }
  return { configFile: hasFile ? args[0] : '', readsStandardInput, options: reader.text };
}

class OptionReader {
  text = '';
  /** The latest directive has a value, so the next `--` starts a new one. */
  #isComplete = true;

  take(arg: string, next: string | undefined): void {
    if (!this.#isComplete || !arg.startsWith('--')) {
      this.text += `${quote(arg)} `;
      this.#isComplete = true;
      return;
    }
    if (this.text !== '') this.text += '\n';
    this.text += `${arg.slice(2)} `;
    this.#isComplete = splitArgs(arg)?.length !== 1;
    if (!this.#isComplete) this.#standAlone(asciiLower(arg), next);
  }

  /**
   * Handles the two directives that need no value: `--save`, which then gets an empty value, and
   * `--sentinel`, which selects Sentinel mode.
   */
  #standAlone(directive: string, next: string | undefined): void {
    if (directive !== '--save' && directive !== '--sentinel') return;
    const isLast = next === undefined;
    if (!isLast && !next.startsWith('--')) return;
    if (directive === '--save') this.text += '""';
    this.#isComplete = !isLast;
  }
}
