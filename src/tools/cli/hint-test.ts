/**
 * Test modes for the argument hints that the prompt shows. `--test_hint <line>` prints the hint for
 * one input line, and `--test_hint_file <file>` checks a file of test cases. Each line of the file
 * has two quoted strings: the input and the expected hint. Lines that start with `#` are comments.
 */
import { readFileSync } from 'node:fs';
import { splitWords } from '../../common/base/words.ts';
import { CommandHelp } from './help.ts';
import type { Options } from './options.ts';
import { print, printError } from './output.ts';
import { Session } from './session.ts';
import { fileName } from './words.ts';

export async function runHintTest(options: Options): Promise<number> {
  const help = await CommandHelp.load(new Session(options));
  if (options.hintInput !== undefined) {
    print(`${help.hint(options.hintInput) ?? ''}\n`);
    return 0;
  }
  return checkFile(help, options.hintFile ?? '', options.verbose);
}

function checkFile(help: CommandHelp, file: string, verbose: boolean): number {
  let passed = 0;
  let failed = 0;
  for (const line of readFileSync(fileName(file), 'latin1').split('\n')) {
    if (line.startsWith('#')) continue;
    const [input, expected] = splitWords(line) ?? [];
    if (input === undefined) continue;
    if (expected === undefined) {
      printError(`Missing expected hint for input '${input}'`);
      return 255;
    }
    const hint = help.hint(input)?.trimEnd();
    if (verbose) print(`Input: '${input}', Expected: '${expected}', Hint: '${hint}'\n`);
    if (hint === expected) passed++;
    else {
      printError(`Test case '${input}' FAILED: expected '${expected}', got '${hint}'`);
      failed++;
    }
  }
  print(`${failed === 0 ? 'SUCCESS' : 'FAILURE'}: ${passed}/${passed + failed} passed\n`);
  return failed;
}
