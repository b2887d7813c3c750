/**
 * Redacts passwords from a configuration line. Error messages quote the line, and they are written
 * to the terminal and the system journal.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { resemblesRule } from '../acl/rule-errors.ts';
import { likelyDirective } from './likely-directive.ts';

const redacted = '(redacted)';
/** Matches `auth-pass` and `sentinel-pass`, also if they are misspelled. */
const secretOfSentinel = /^sentinel[ \t-\r]+"?(?:auth(?!-user)|[\w-]{0,12}pas|sentinel-p)[\w-]*"?/i;
/** Matches a password directive that a missing line break or dash has joined to other text. */
const joinedSecret = /(?:requirepass|masterauth|primaryauth)"?(?=.{3})/i;
/** Suggests that the line of an unknown directive has a secret. */
const secretWords = /pas|pw|auth|requi|secret|token|key|cred|>/i;
/** Matches `>password` and similar rules in a `user` line. */
const secretRule = /(>|(?<=[ \t-\r(])[<#!])[^ \t-\r]+/g;

export function shownLine(line: string, isSensitive: (name: string) => boolean): string {
  const first = shownName(line);
  const name = asciiLower(first.replace(/["']/g, ''));
  if (name === 'user' || name === 'role') {
    // A quoted password can contain spaces, so a line with quotes has all its arguments redacted.
    if (/["']/.test(line)) return `${first} ${redacted}`;
    const words = line.split(/[ \t-\r]+/);
    const shown = words.map((word, i) => (i < 2 || resemblesRule(word) ? word : redacted));
    return shown.join(' ').replace(secretRule, `$1${redacted}`);
  }
  const meant = name === 'sentinel' ? name : likelyDirective(name);
  const mayBeSecret =
    meant === undefined ? secretWords.test(line) : meant === 'user' || isSensitive(meant);
  if (isSensitive(name) || (mayBeSecret && first !== line)) return `${first} ${redacted}`;
  const found = secretOfSentinel.exec(line) ?? joinedSecret.exec(line);
  return found === null ? line : `${line.slice(0, found.index)}${found[0]} ${redacted}`;
}

/** Returns the name with which a line begins, without a value that is attached to it. */
export function shownName(line: string): string {
  const [word] = line.split(/[ \t-\r]|(?<=[=:])|["'](?<=\w.)(?=[^ \t-\r])/, 1);
  const found = /^(?:requirepass|masterauth|primaryauth)(?!word)(?=.{3})/i.exec(word);
  return found === null ? word : `${found[0]}...`;
}
