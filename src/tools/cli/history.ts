/**
 * The prompt's history, kept in memory and in a file that only its owner can read.
 *
 * (1) Lines that contain a password are never stored.
 * (2) A line equal to the previous one is not added.
 */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { splitWords } from '../../common/base/words.ts';
import { fileName } from './words.ts';

const ownerOnly = 0o600;

export class History {
  readonly linesMax = 100;
  readonly #file: string | undefined;
  #lines: string[];

  /** Without a file, the history is kept only in memory. */
  constructor(file: string | undefined) {
    this.#file = file;
    this.#lines = file === undefined ? [] : readLines(file).slice(-this.linesMax);
  }

  get newestFirst(): string[] {
    return this.#lines.toReversed();
  }

  /** Returns true if the line may be stored; see (1). */
  accepts(line: string): boolean {
    const words = splitWords(line);
    return words === undefined || !isSensitive(withoutRepeat(words));
  }

  add(line: string): void {
    if (!this.accepts(line) || line === this.#lines.at(-1)) return;
    this.#lines = [...this.#lines, line].slice(-this.linesMax);
    this.#save();
  }

  #save(): void {
    if (this.#file === undefined) return;
    try {
      const name = fileName(this.#file);
      writeFileSync(name, this.#lines.map((line) => `${line}\n`).join(''), {
        encoding: 'latin1',
        mode: ownerOnly,
      });
      chmodSync(name, ownerOnly);
    } catch {
      // A failure to write the history file is ignored, so that it does not disturb the session.
    }
  }
}

function readLines(file: string): string[] {
  try {
    return readFileSync(fileName(file), 'latin1')
      .split('\n')
      .filter((line) => line !== '');
  } catch {
    return [];
  }
}

function withoutRepeat(words: readonly string[]): readonly string[] {
  return words.length > 1 && /^[+-]?\d+$/.test(words[0]) ? words.slice(1) : words;
}

const secretParameters = new Set([
  'backup-s3-access-key',
  'backup-s3-secret-key',
  'backup-s3-session-token',
  'http-rest-readonly-tokens',
  'http-rest-tokens',
  'masterauth',
  'masteruser',
  'primaryauth',
  'primaryuser',
  'requirepass',
  'tls-client-key-file-pass',
  'tls-alt-key-file-pass',
  'tls-key-file-pass',
]);

/** Returns true if the command's arguments may contain a password. */
export function isSensitive(words: readonly string[]): boolean {
  const [name, second, ...rest] = words.map((word) => word.toLowerCase());
  switch (name) {
    case 'auth':
      return true;
    case 'acl':
      return second === 'setuser';
    case 'config':
      return second === 'set' && rest.some((word, i) => i % 2 === 0 && secretParameters.has(word));
    case 'hello':
      return helloHasPassword(rest);
    case 'migrate':
      return migrateHasPassword(rest.slice(4));
    default:
      return false;
  }
}

/** `rest` holds the arguments after the protocol version: [AUTH user password] [SETNAME name]. */
function helloHasPassword(rest: readonly string[]): boolean {
  const at = rest[0] === 'setname' ? 2 : 0;
  return rest[at] === 'auth' && rest.length > at + 2;
}

/**
 * `rest` holds the arguments after the timeout:
 * [COPY] [REPLACE] [AUTH password] [AUTH2 user password] [KEYS key…].
 */
function migrateHasPassword(rest: readonly string[]): boolean {
  const keys = rest.indexOf('keys');
  const own = keys < 0 ? rest : rest.slice(0, keys);
  return own.some((word, i) => (word === 'auth' || word === 'auth2') && i + 1 < own.length);
}
