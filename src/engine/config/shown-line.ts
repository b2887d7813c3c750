/**
 * Redacts passwords from a configuration line. Error messages quote the line, and they are written
 * to the terminal and the system journal.
 */
import { asciiLower } from '../../base/ascii.ts';

const redacted = '(redacted)';
const secretOfSentinel = /^sentinel[ \t-\r]+(auth-pass|sentinel-pass)\b/i;
/** Matches `>password` and similar rules in a `user` line. */
const secretRule = /(?<=[ \t-\r])([<>#!])[^ \t-\r]+/g;

export function shownLine(line: string, isSensitive: (name: string) => boolean): string {
  const [first] = line.split(/[ \t-\r]/, 1);
  const name = asciiLower(first.replace(/["']/g, ''));
  if (name === 'user') {
    // A quoted password can contain spaces, so a line with quotes has all its arguments redacted.
    return /["']/.test(line) ? `${first} ${redacted}` : line.replace(secretRule, `$1${redacted}`);
  }
  if (isSensitive(name)) return `${first} ${redacted}`;
  const [words] = secretOfSentinel.exec(line) ?? [];
  return words === undefined ? line : `${words} ${redacted}`;
}
