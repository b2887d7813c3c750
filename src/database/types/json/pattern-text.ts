/** Converts the regular expression of a filter to the text that the RE2 library compiles. */
import { unicodeText } from '../../../common/base/byte-text.ts';

/** `source` holds undecoded UTF-8: each character of the string represents one byte. */
export function patternText(source: string): string {
  return withoutVerboseMode(unicodeText(source));
}

/**
 * Emulates the flag `x`, which RE2 lacks, by removing whitespace and comments. The flag is
 * recognized only at the start of the pattern.
 */
function withoutVerboseMode(source: string): string {
  const [head, flags] = /^\(\?([imsUx]+)\)/.exec(source) ?? [];
  if (head === undefined || !flags.includes('x')) return source;
  const others = flags.replaceAll('x', '');
  const body = source.slice(head.length).replace(/(\\.)|[ \t-\r]+|#.*/g, '$1');
  return others === '' ? body : `(?${others})${body}`;
}
