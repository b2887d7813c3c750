/**
 * Expands wildcards in `include` paths. `*`, `?` and `[…]` match within one path component, and
 * never match the leading dot of a hidden file.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { globMatch } from '../../../common/base/glob.ts';

/** Lists a directory, relative to the working directory. Returns undefined if it is missing. */
export type ListDirectory = (directory: string) => readonly string[] | undefined;

export function hasWildcard(path: string): boolean {
  return path.includes('*') || path.includes('?') || path.includes('[');
}

/** Returns the existing paths that match, in byte order. */
export function matchingPaths(pattern: string, list: ListDirectory): string[] {
  const parts = pattern.split('/').filter((part) => part !== '');
  // A Windows UNC path starts with two slashes: `//server/share/conf/*.conf`.
  let paths = [/^\/{0,2}/.exec(pattern)?.[0] ?? ''];
  for (const [i, part] of parts.entries()) {
    // If a directory name has no wildcards, append it to the path directly. Listing its parent
    // could fail, because the parent might be unreadable.
    const isCertain = i < parts.length - 1 && !hasWildcard(part);
    paths = paths.flatMap((path) => (isCertain ? [join(path, part)] : children(path, part, list)));
  }
  return paths.sort((a, b) => (a < b ? -1 : 1));
}

function children(path: string, part: string, list: ListDirectory): string[] {
  const names = list(path === '' ? '.' : path) ?? [];
  return names.filter((name) => matchesPart(part, name)).map((name) => join(path, name));
}

function join(path: string, name: string): string {
  return path === '' || path.endsWith('/') ? path + name : `${path}/${name}`;
}

function matchesPart(part: string, name: string): boolean {
  if (!hasWildcard(part)) return part === name;
  if (name.startsWith('.') && !part.startsWith('.')) return false;
  // Shells accept both `!` and `^` to negate a character class.
  const pattern = latin1Bytes(part.replaceAll('[!', '[^'));
  const text = latin1Bytes(name);
  return globMatch(pattern, 0, pattern.length, text, 0, text.length, false);
}
