/**
 * Returns the process's arguments and environment variables as byte strings (one character per
 * byte). Node decodes them as UTF-8 and replaces invalid bytes with U+FFFD. If a value contains
 * U+FFFD, its original bytes are read from /proc, which only Linux provides.
 */
import { readFileSync } from 'node:fs';
import { byteText } from '../../common/base/byte-text.ts';

const replacement = '\ufffd';

/** `words` must be the trailing elements of `process.argv`. */
export function exactWords(words: readonly string[]): string[] {
  if (words.some((word) => word.includes(replacement))) {
    // Every argument ends with a NUL, so the last piece is empty.
    const exact = kernelWords('cmdline')?.slice(-words.length - 1, -1);
    if (exact !== undefined) return exact;
  }
  return words.map(byteText);
}

/**
 * Reads the variable `VALKEYCLI_<name>`, or `REDISCLI_<name>` if the first is unset, as valkey-cli
 * does.
 */
export function cliVariable(name: 'AUTH' | 'HISTFILE' | 'RCFILE'): string | undefined {
  return exactVariable(`VALKEYCLI_${name}`) ?? exactVariable(`REDISCLI_${name}`);
}

/** Returns an environment variable as a byte string. */
export function exactVariable(name: string): string | undefined {
  const value = process.env[name];
  if (value?.includes(replacement) !== true) return value && byteText(value);
  const start = `${name}=`;
  const exact = kernelWords('environ')?.find((word) => word.startsWith(start));
  return exact?.slice(start.length) ?? byteText(value);
}

function kernelWords(list: 'cmdline' | 'environ'): string[] | undefined {
  try {
    return readFileSync(`/proc/self/${list}`, 'latin1').split('\0');
  } catch {
    return undefined;
  }
}
