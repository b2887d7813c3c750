/**
 * Reads a password from the terminal, and echoes an asterisk for each character. If standard input
 * is not a terminal, its first line is the password.
 */
import { isatty } from 'node:tty';
import { byteText } from '../../common/base/byte-text.ts';
import { Exit, print } from './output.ts';
import { PipedLines } from './piped-lines.ts';

const controlC = '\x03';
const controlD = '\x04';
const backspace = '\x7f';
const enter = '\r';

export async function askPassword(question: string): Promise<string> {
  if (!isatty(0)) return (await new PipedLines(process.stdin, false).next('')) ?? '';
  print(question);
  process.stdin.setRawMode(true);
  try {
    return byteText(await readHidden());
  } finally {
    process.stdin.setRawMode(false);
    process.stdin.pause();
    print('\r\n');
  }
}

async function readHidden(): Promise<string> {
  let typed: string[] = [];
  for await (const chunk of process.stdin.iterator({ destroyOnReturn: false })) {
    for (const character of (chunk as Buffer).toString('utf8')) {
      if (character === enter || character === controlD) return typed.join('');
      if (character === controlC) throw new Exit(1);
      if (character === backspace) {
        if (typed.length > 0) print('\b \b');
        typed = typed.slice(0, -1);
      } else {
        typed.push(character);
        print('*');
      }
    }
  }
  return typed.join('');
}
