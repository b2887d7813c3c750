/**
 * Decides which keys a search finds. A text such as `a[1]` or `\x00` can be a pattern, the start of
 * a name, or the start of a name as the list displays it. The search finds all three.
 */
import { byteText } from '../../../common/base/byte-text.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { globMatch } from '../../../common/base/glob.ts';
import { prefixPattern, shownText } from '../../../common/replies/text.ts';

/** Either a prefix or a pattern, as a byte string. */
export interface Filter {
  readonly prefix?: string;
  readonly pattern?: string;
}

export interface KeyFilter {
  /** Identifies the filter. */
  readonly id: string;
  /** The pattern for SCAN. It matches at least the keys that `has` accepts. */
  readonly match: string;
  readonly has: (name: string) => boolean;
}

export function filterOf(typed: string): Filter {
  const text = byteText(typed);
  return /[*?[\\]/.test(text) ? { pattern: text } : { prefix: text };
}

export function keyFilter({ pattern, prefix = '' }: Filter): KeyFilter {
  if (!pattern) return { id: `prefix ${prefix}`, match: prefixPattern(prefix), has: () => true };
  const hasEscapes = pattern.includes('\\');
  const [asTyped, asShown] = [pattern, pattern.replaceAll('\\', '\\\\')].map(latin1Bytes);
  const fits = (glob: Uint8Array, name: string): boolean =>
    name.startsWith(pattern) ||
    globMatch(glob, 0, glob.length, latin1Bytes(name), 0, name.length, false);
  return {
    id: `pattern ${pattern}`,
    // `*` and `?` also match themselves.
    match: `${pattern.replace(/[[\\].*/s, '').replace(/\*$/, '')}*`,
    has: (name) =>
      fits(asTyped, name) || (hasEscapes && fits(asShown, byteText(shownText(name, Infinity)))),
  };
}
