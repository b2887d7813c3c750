/**
 * The entry point of the RDB checker, which also summarizes the file's contents.
 *
 *   starling-check-rdb FILE [--rdb-version-check relaxed] [--rdb-expansion-limit BYTES]
 */
import { splitOption } from '../../database/engine/config/split-args.ts';
import { print, printError } from '../cli/output.ts';
import { answersQuestion } from '../cli/usage.ts';
import { Input } from '../file-input.ts';
import { logMark } from '../log-time.ts';
import { RdbCheck, type RdbCheckHost } from './check.ts';
import { Summary } from './summary.ts';

/** Returns the exit code. `name` is the program's name for the usage message. */
export function main(name: string, args: readonly string[]): number {
  const [path, ...rest] = args;
  const more = '[--rdb-version-check relaxed] [--rdb-expansion-limit BYTES]';
  if (answersQuestion('starling-check-rdb', `Usage: ${name} <rdb-file-name> ${more}\n`, path))
    return 0;
  const options = optionsOf(rest.flatMap(splitOption));
  if (path === undefined || options === undefined) {
    printError(`Usage: ${name} <rdb-file-name>`);
    return 1;
  }
  print(`[offset 0] Checking RDB file ${path}\n`);
  const file = opened(path);
  if (file === undefined) return 1;
  const summary = new Summary();
  const check = new RdbCheck(file, {
    print: (line) => print(`${line}\n`),
    warn: (line) => print(`${logMark()} ${line}\n`),
    nowMs: Date.now(),
    ...options,
    found: (key) => summary.add(key),
  });
  const isGood = check.run() === 'good';
  file.close();
  for (const line of summary.lines()) print(`${line}\n`);
  return isGood ? 0 : 1;
}

/** Parses the options that follow the file name. Returns undefined if one is invalid. */
function optionsOf(words: readonly string[]): Partial<RdbCheckHost> | undefined {
  if (words.length === 0) return {};
  const [name, value = '', ...rest] = words;
  const others = optionsOf(rest);
  if (others === undefined) return undefined;
  if (name === '--rdb-version-check' && /^(strict|relaxed)$/.test(value)) {
    return { isRelaxed: value === 'relaxed', ...others };
  }
  const isLimit = name === '--rdb-expansion-limit' && /^\d+$/.test(value);
  return isLimit ? { expansionBytes: Number(value), ...others } : undefined;
}

function opened(path: string): Input | undefined {
  try {
    return new Input(path, 'r');
  } catch {
    return undefined;
  }
}
