/** Suggests the intended directive for an unknown name. */
import { asciiLower } from '../../../common/base/ascii.ts';
import { likelyName } from '../../../common/base/likely-name.ts';
import type { DirectiveRow } from './directive.ts';
import { directives } from './directives/table.ts';

/** Configuration keywords that are not in the directive table. */
const otherLines = ['include', 'loadmodule', 'rename-command', 'role', 'user'];

/** Obsolete directives, which are accepted and ignored. */
export const obsoleteDirectives: ReadonlySet<string> = new Set([
  'list-max-ziplist-entries',
  'list-max-ziplist-value',
  'lua-replicate-commands',
  // CONFIG REWRITE of earlier releases has written these.
  'raft-upgrade-delay',
  'warm-up-ms',
]);

/**
 * Directives of the Windows ports of Redis 2.8 to 5.0. They configure the Windows service, and the
 * heap that those ports use to emulate `fork`. `persistence-available` is not listed, because it
 * has an effect in Starling and is handled in config-file.ts.
 */
export const portDirectives: ReadonlySet<string> = new Set(['heapdir', 'maxheap', 'service-name']);

/** Words that users commonly try as directive names, and the directives that they mean. */
const otherWords: Readonly<Record<string, string>> = {
  address: 'bind',
  aof: 'appendonly',
  auth: 'requirepass',
  eviction: 'maxmemory-policy',
  directory: 'dir',
  host: 'bind',
  memory: 'maxmemory',
  pass: 'requirepass',
  password: 'requirepass',
  threads: 'io-threads',
};

/** Every name that a line may begin with. */
function* names(): Generator<string> {
  for (const [name, { alias, valkeyName }] of Object.entries<DirectiveRow>(directives)) {
    yield name;
    if (alias !== undefined) yield alias;
    if (valkeyName !== undefined) yield valkeyName;
  }
  yield* otherLines;
  yield* obsoleteDirectives;
  yield* portDirectives;
  yield 'persistence-available';
}

/** Returns the closest name (the name itself if it is valid), or undefined if none is close. */
export function likelyDirective(written: string): string | undefined {
  const lower = asciiLower(written);
  return Object.hasOwn(otherWords, lower) ? otherWords[lower] : likelyName(written, names());
}
