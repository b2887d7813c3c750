/**
 * The entry point of the AOF checker.
 *
 *   starling-check-aof [--fix | --truncate-to-timestamp SECONDS] FILE.manifest | FILE.aof
 */

import { readSync } from 'node:fs';
import { splitOption } from '../../database/engine/config/split-args.ts';
import { print } from '../cli/output.ts';
import { answersQuestion } from '../cli/usage.ts';
import { logMark } from '../log-time.ts';
import { Checker, type CheckOptions } from './check.ts';

/** Returns the exit code. `name` is the program's name for the usage message. */
export function main(name: string, args: readonly string[]): number {
  const usage = `Usage: ${name} [--fix|--truncate-to-timestamp $timestamp] <file.manifest|file.aof>\n`;
  if (answersQuestion('starling-check-aof', usage, args[0])) return 0;
  const options = optionsOf(args.flatMap(splitOption));
  if (typeof options === 'string') {
    print(`${options}\n`);
    return 1;
  }
  if (options === undefined) {
    print(usage);
    return 1;
  }
  const checker = new Checker(options, {
    print: (line) => print(`${line}\n`),
    warn: (line) => print(`${logMark()} ${line}\n`),
    confirm,
    nowMs: () => Date.now(),
  });
  return checker.run();
}

/** Returns the options, an error message, or undefined if the usage should be printed. */
function optionsOf(args: readonly string[]): CheckOptions | string | undefined {
  const [first, second, third] = args;
  if (args.length === 1) return { path: first, fixes: false, untilSeconds: 0 };
  if (args.length === 2 && first === '--fix') {
    return { path: second, fixes: true, untilSeconds: 0 };
  }
  if (args.length !== 3 || first !== '--truncate-to-timestamp') return undefined;
  if (!/^\s*[-+]?\d+$/.test(second)) return 'Invalid timestamp, aborting...';
  return { path: third, fixes: false, untilSeconds: Number(second) };
}

function confirm(question: string): boolean {
  print(question);
  const answer = Buffer.alloc(1);
  try {
    return readSync(0, answer, 0, 1, null) === 1 && answer.toString().toLowerCase() === 'y';
  } catch {
    return false;
  }
}
