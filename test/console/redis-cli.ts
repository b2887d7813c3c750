/** Runs `redis-cli`, which judges what the console shows and does. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { quoteText } from '../../src/common/base/words.ts';

/**
 * Sends a command, follows redirections, and returns the reply as CSV. The command is a list of
 * byte strings, or a line whose words are separated by spaces.
 */
export async function cli(port: number, command: string | readonly string[]): Promise<string> {
  const words = typeof command === 'string' ? command.split(' ') : command;
  const options = ['-h', '127.0.0.1', '-p', String(port), '-c', '--csv', '--quoted-input'];
  const args = [...options, ...words.map(quoteText)];
  const { stdout } = await promisify(execFile)('redis-cli', args, { maxBuffer: 2 ** 28 });
  return stdout.trimEnd();
}
