/**
 * Commands that the REST API refuses. Commands that set connection state are refused because each
 * request has its own connection, so the state would be lost silently. Blocking commands are
 * refused because Upstash refuses them, and a test should not pass with a command that fails in
 * production.
 */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { readOnlyRefusal } from '../../../database/engine/acl/read-only-token.ts';
import type { Command } from '../../../database/engine/command.ts';
import type { Registry } from '../../../database/engine/registry/registry.ts';
import { mayBlock } from '../http/may-block.ts';
import type { Words } from './request.ts';

const groups = [
  ['multi exec discard watch unwatch', 'use /multi-exec or a script'],
  ['subscribe psubscribe ssubscribe', 'use /subscribe/CHANNEL or /psubscribe/PATTERN'],
  ['unsubscribe punsubscribe sunsubscribe', 'close the event stream instead'],
  ['monitor', 'use /monitor'],
  ['auth hello reset quit select asking readonly readwrite', 'requests share no connection'],
  ['client|reply client|tracking script|debug sync psync replconf', 'it needs a TCP connection'],
] as const;

const hints: ReadonlyMap<string, string> = new Map(
  groups.flatMap(([names, hint]) => names.split(' ').map((name) => [name, hint] as const)),
);

/** Returns an error if the command is not supported over REST. */
export function unsupportedError(registry: Registry, words: Words): string | undefined {
  const command = commandOf(registry, words);
  if (command === undefined) return undefined;
  const hint = mayBlock(command, words) ? 'it can block' : hints.get(command.name);
  if (hint === undefined) return undefined;
  return `ERR ${asciiUpper(command.name).replace('|', ' ')} is not supported over REST: ${hint}`;
}

/** Returns an error if a read-only token does not allow the command. */
export function readOnlyError(registry: Registry, words: Words): string | undefined {
  const command = commandOf(registry, words);
  if (command === undefined) return undefined;
  return readOnlyRefusal(command, words[1]);
}

function commandOf(registry: Registry, words: Words): Command | undefined {
  const name = latin1Bytes(words[0]);
  const command = registry.find(name, 0, name.length);
  if (command?.subcommandNames === undefined || words.length === 1) return command;
  const subcommand = latin1Bytes(words[1]);
  return registry.findSubcommand(command, subcommand, 0, subcommand.length) ?? command;
}
