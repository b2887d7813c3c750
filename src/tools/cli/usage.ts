/**
 * The output of `--help` and `--version`. The list of options is generated from the option table.
 */

import { buildName } from '../../database/engine/version.ts';
import { optionRows } from './option-table.ts';
import { print } from './output.ts';

const introduction = `
Usage: starling-cli [option]... [command [argument]...]

Sends the command and prints the reply. Without a command, it reads commands from standard
input, one per line. On a terminal it provides a prompt, hints and a history.

`;

const examples = `
Options end at the first word that does not begin with a dash.

Examples:
  starling-cli set greeting hello
  starling-cli -r 5 -i 0.5 incr counter
  starling-cli -x set picture < picture.png
  starling-cli --quoted-input set '"bin\\x00ary"' value
  starling-cli --eval script.lua key1 key2 , argument1
  starling-cli --scan --pattern 'user:*' --count 1000
  generate-commands | starling-cli --pipe
`;

const textColumn = 26;

export function usage(): string {
  const lines = optionRows.flatMap((row) => {
    if (row.help === undefined) return [];
    const names = row.names.join(', ') + (row.value === undefined ? '' : ` <${row.value}>`);
    const gap = names.length + 3 > textColumn ? `\n${' '.repeat(textColumn)}` : '';
    return [`  ${gap === '' ? names.padEnd(textColumn - 2) : names + gap}${row.help}\n`];
  });
  return `${versionLine()}${introduction}${lines.join('')}${examples}`;
}

export function versionLine(program = 'starling-cli'): string {
  return `${program} ${buildName}\n`;
}

/** Prints the help or the version if `word` asks for one. */
export function answersQuestion(program: string, help: string, word: string | undefined): boolean {
  if (word === '--help' || word === '-h') print(help);
  else if (word === '--version' || word === '-v') print(versionLine(program));
  else return false;
  return true;
}
