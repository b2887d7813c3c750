/** Preferences that the user sets with `:set`, at the prompt or in the preferences file. */

import { readFileSync } from 'node:fs';
import { fileLines } from '../../common/base/byte-text.ts';
import { splitWords } from '../../common/base/words.ts';
import { cliVariable, exactVariable } from './exact-words.ts';
import { print } from './output.ts';
import { fileName } from './words.ts';

export interface Preferences {
  hints: boolean;
}

const preferencesFile = '.starlingclirc';

/** Applies a line that starts with a colon. `source` is the prefix for error messages. */
export function setPreference(
  preferences: Preferences,
  words: readonly string[],
  source: string,
): void {
  if (words[0].toLowerCase() !== ':set' || words.length < 2) {
    print(`${source}unknown starling-cli internal command '${words[0]}'\n`);
    return;
  }
  const name = words[1].toLowerCase();
  if (name === 'hints') preferences.hints = true;
  else if (name === 'nohints') preferences.hints = false;
  else print(`${source}unknown starling-cli preference '${words[1]}'\n`);
}

export function loadPreferences(preferences: Preferences): void {
  const file = dotFile('RCFILE', preferencesFile);
  if (file === undefined) return;
  for (const line of readText(file).split('\n')) {
    const words = splitWords(line);
    if (words !== undefined && words.length > 0) {
      setPreference(preferences, words, `${preferencesFile}: `);
    }
  }
}

/**
 * Returns the path of the history file or the preferences file. The environment variable
 * `VALKEYCLI_<variable>` or `REDISCLI_<variable>` overrides the default, which is `name` in the
 * home directory. Returns undefined if no file should be used.
 */
export function dotFile(variable: 'HISTFILE' | 'RCFILE', name: string): string | undefined {
  const override = cliVariable(variable);
  if (override === '/dev/null') return undefined;
  if (override !== undefined && override !== '') return override;
  const home = exactVariable('HOME');
  return home === undefined || home === '' ? undefined : `${home}/${name}`;
}

function readText(file: string): string {
  try {
    return fileLines(readFileSync(fileName(file), 'latin1'));
  } catch {
    return '';
  }
}
