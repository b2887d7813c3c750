/**
 * The commands that a read-only token allows, whether they are sent directly or called by a script.
 * Such a token might be public, so it must not change anything or list keys. The `readonly` flag
 * alone is not enough to decide that.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { type Command, commandFlags } from '../command.ts';

/**
 * Overrides the flags: true allows the command, and false denies it. PFCOUNT is replicated only
 * because it caches its result.
 */
const exceptions: ReadonlyMap<string, boolean> = new Map([
  ...['ping', 'echo', 'time', 'subscribe', 'psubscribe', 'pfcount'].map(
    (name) => [name, true] as const,
  ),
  ...['keys', 'scan', 'clusterscan', 'bless|scan', 'randomkey'].map(
    (name) => [name, false] as const,
  ),
]);

/** For commands that have subcommands without rows of their own, the subcommands that only read. */
const readingSubcommands: ReadonlyMap<string, readonly string[]> = new Map([
  ['ft.config', ['get', 'help']],
]);

/** Returns an error if the command is not allowed. `first` is its first argument. */
export function readOnlyRefusal({ flags, name }: Command, first = ''): string | undefined {
  const { mayReplicate, readonly } = commandFlags;
  const isAllowed =
    exceptions.get(name) ??
    readingSubcommands.get(name)?.includes(asciiLower(first)) ??
    (flags & (readonly | mayReplicate)) === readonly;
  if (isAllowed) return undefined;
  return `NOPERM A read-only token has no permissions to run the '${name}' command`;
}
