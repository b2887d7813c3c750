/**
 * Runs one command from the arguments, or one script from a file, and returns the exit code.
 *
 *   starling-cli set key value            literal arguments (or quoted, with --quoted-input)
 *   cat file | starling-cli -x set key    standard input is the last argument
 *   cat file | starling-cli -X tag …      standard input replaces the argument `tag`
 *   starling-cli --eval file k1 k2 , a1   EVAL script 2 k1 k2 a1
 */

import { readFileSync } from 'node:fs';
import { fileText } from '../../common/base/byte-text.ts';
import { unquoteWord } from '../../common/base/words.ts';
import { messageOf } from '../failure.ts';
import { issueCommand, readReply } from './command.ts';
import type { Options } from './options.ts';
import { Exit, print, printError } from './output.ts';
import { Session } from './session.ts';
import { fileName } from './words.ts';

export async function runOneShot(options: Options, words: readonly string[]): Promise<number> {
  // `starling-cli RAFT CANSTOP && stop` must not stop a member because -e was forgotten.
  const isCheck = words.slice(0, 2).join(' ').toLowerCase() === 'raft canstop';
  const session = new Session(isCheck ? { ...options, errorExit: true } : options);
  if (options.evalFile !== undefined) {
    const script = readScript(options.evalFile);
    if (!(await session.connect({}))) return 1;
    return runCommand(session, evalWords(script, words));
  }
  const exact = commandWords(options, words);
  await session.connect({ quiet: true });
  return runCommand(session, exact);
}

async function runCommand(session: Session, words: readonly string[]): Promise<number> {
  const answered = await issueCommand(session, words, session.options.repeat);
  while (session.subscribed) await readReply(session, false);
  session.disconnect();
  return answered ? 0 : 1;
}

/** Returns the command's words, including standard input if -x or -X was given. */
export function commandWords(options: Options, words: readonly string[]): string[] {
  const exact = options.quotedInput ? words.map(unquoteArgument) : [...words];
  if (options.lastArgumentFromStdin) return [...exact, readStdin()];
  if (options.stdinTag === undefined) return exact;
  const place = exact.indexOf(options.stdinTag);
  if (place < 0) {
    printError('Using -X option but stdin tag not match.');
    throw new Exit(1);
  }
  exact[place] = readStdin();
  return exact;
}

function unquoteArgument(quoted: string): string {
  const word = unquoteWord(quoted);
  if (word !== undefined) return word;
  print('Invalid quoted string\n');
  throw new Exit(1);
}

function readStdin(): string {
  return readFileSync(0, 'latin1');
}

export function readScript(file: string): string {
  try {
    return fileText(readFileSync(fileName(file), 'latin1'));
  } catch (error) {
    printError(`Can't open file '${file}': ${messageOf(error)}`);
    throw new Exit(1);
  }
}

/**
 * Builds the EVAL command. The words before the first standalone `,` are keys, and the words after
 * it are the script's arguments.
 */
export function evalWords(script: string, words: readonly string[]): string[] {
  const comma = words.indexOf(',');
  const keys = comma < 0 ? words : words.slice(0, comma);
  const rest = comma < 0 ? [] : words.slice(comma + 1);
  return ['EVAL', script, String(keys.length), ...keys, ...rest];
}
