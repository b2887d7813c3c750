/**
 * Commands that the console refuses to send. The console's web page expects one response to each
 * request, so it cannot use commands that block, stream messages or change the connection's mode.
 */

import { asciiUpper } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Command } from '../../../database/engine/command.ts';
import type { Registry } from '../../../database/engine/registry/registry.ts';
import { mayBlock } from '../http/may-block.ts';

/** The reason for refusing each command, keyed by its full name as in COMMAND INFO. */
const reasons: ReadonlyMap<string, string> = new Map([
  ...['subscribe', 'psubscribe', 'ssubscribe', 'monitor'].map((name) => [name, 'streams'] as const),
  ...['unsubscribe', 'punsubscribe', 'sunsubscribe'].map((name) => [name, 'streams'] as const),
  ...['psync', 'sync', 'replconf', 'script|debug'].map((name) => [name, 'takes over'] as const),
  ...['client|reply', 'client|tracking'].map((name) => [name, 'takes over'] as const),
  ...['auth', 'hello', 'reset', 'quit'].map((name) => [name, 'login'] as const),
]);

const texts: Readonly<Record<string, string>> = {
  streams: 'streams messages and is not supported in the console',
  'takes over': 'changes the mode of the connection and is not supported in the console',
  login: 'is not supported in the console; log out and log in again instead',
  waits: 'can block and is not supported in the console',
};

/** Returns an error reply if the command is forbidden. */
export function forbidden(registry: Registry, words: readonly string[]): string | undefined {
  const command = commandOf(registry, words);
  if (command === undefined) return undefined;
  const why = mayBlock(command, words) ? 'waits' : reasons.get(command.name);
  return why === undefined ? undefined : `ERR ${asciiUpper(command.name)} ${texts[why]}`;
}

export function commandOf(registry: Registry, words: readonly string[]): Command | undefined {
  const name = latin1Bytes(words[0]);
  const command = registry.find(name, 0, name.length);
  if (command?.subcommandNames === undefined || words.length === 1) return command;
  const sub = latin1Bytes(words[1]);
  return registry.findSubcommand(command, sub, 0, sub.length) ?? command;
}
