/**
 * Commands that the REST API refuses. Each request has its own connection, so connection state
 * would be lost silently. Blocking commands are refused because Upstash refuses them, and a test
 * should not pass with a command that fails in production.
 */
import { asciiUpper } from '../../base/ascii.ts';
import { latin1Bytes } from '../../base/bytes.ts';
import { type Command, commandFlags } from '../../engine/command.ts';
import type { Registry } from '../../engine/registry/registry.ts';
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

/**
 * Whether a read-only token may run the command, regardless of its `readonly` flag. Such a token
 * may be public, so it must not be able to list keys.
 */
const readOnlyExceptions: ReadonlyMap<string, boolean> = new Map([
  ...['ping', 'echo', 'time', 'subscribe', 'psubscribe'].map((name) => [name, true] as const),
  ...['keys', 'scan', 'randomkey'].map((name) => [name, false] as const),
]);

/** The error for a command that has no meaning in a single request. */
export function unsupportedError(registry: Registry, words: Words): string | undefined {
  const command = commandOf(registry, words);
  if (command === undefined) return undefined;
  const hint = mayBlock(command, words) ? 'it can block' : hints.get(command.name);
  if (hint === undefined) return undefined;
  return `ERR ${asciiUpper(command.name).replace('|', ' ')} is not supported over REST: ${hint}`;
}

/** The error for a command that a read-only token may not run. */
export function readOnlyError(registry: Registry, words: Words): string | undefined {
  const command = commandOf(registry, words);
  if (command === undefined) return undefined;
  const { flags, name } = command;
  if (readOnlyExceptions.get(name) ?? (flags & commandFlags.readonly) !== 0) return undefined;
  return `NOPERM A read-only token has no permissions to run the '${name}' command`;
}

function commandOf(registry: Registry, words: Words): Command | undefined {
  const name = latin1Bytes(words[0]);
  const command = registry.find(name, 0, name.length);
  if (command?.subcommandNames === undefined || words.length === 1) return command;
  const subcommand = latin1Bytes(words[1]);
  return registry.findSubcommand(command, subcommand, 0, subcommand.length) ?? command;
}
