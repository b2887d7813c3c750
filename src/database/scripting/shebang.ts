/** Script flags, and the parser for a script's shebang line, `#!lua flags=…`. */
import { splitArgs } from '../engine/config/split-args.ts';
import { fail } from '../engine/reply-error.ts';

export const scriptFlags = {
  'no-writes': 1,
  'allow-oom': 2,
  'allow-stale': 4,
  'no-cluster': 8,
  'allow-cross-slot-keys': 16,
} as const;

/**
 * Marks a script without a shebang. Such a script has no flags to check before it starts. Instead,
 * each command that it calls is checked separately, as it was before Redis 7.
 */
export const compatible = 32;

/**
 * A flag and an option that Upstash adds to the shebang syntax, and that its rate limiter sends.
 * Both are ignored. The flag only permits finer locking, which has no effect here because scripts
 * always run alone.
 */
const upstashLockingFlag = 'allow-key-locking';
const upstashNameOption = 'script_name=';

export interface Shebang {
  readonly flags: number;
  /** The code to compile. It keeps the shebang's line ending, which preserves line numbers. */
  readonly body: string;
}

export function flagOf(word: string): number | undefined {
  return Object.hasOwn(scriptFlags, word)
    ? scriptFlags[word as keyof typeof scriptFlags]
    : undefined;
}

/** Reads the shebang of a script for EVAL, if there is one. */
export function readShebang(text: string): Shebang {
  if (!text.startsWith('#!')) return { flags: compatible, body: text };
  const end = text.indexOf('\n');
  if (end < 0) fail('ERR Invalid script shebang');
  const words = splitArgs(text.slice(0, end));
  if (words === undefined || words.length === 0) {
    return fail('ERR Invalid engine in script shebang');
  }
  const [engine, ...options] = words;
  if (engine !== '#!lua') fail(`ERR Unexpected engine in script shebang: ${engine}`);
  let flags = 0;
  for (const option of options) {
    if (option.startsWith(upstashNameOption)) continue;
    if (!option.startsWith('flags=')) fail(`ERR Unknown lua shebang option: ${option}`);
    const list = option.slice('flags='.length);
    for (const word of list === '' ? [] : list.split(',')) {
      if (word === upstashLockingFlag) continue;
      flags |= flagOf(word) ?? fail(`ERR Unexpected flag in script shebang: ${word}`);
    }
  }
  return { flags, body: text.slice(end) };
}
