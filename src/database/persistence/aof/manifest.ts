/**
 * The AOF manifest lists the files that make up the AOF, one per line, in load order.
 *
 *   file appendonly.aof.2.base.rdb seq 2 type b      base: the data set at the last rewrite
 *   file appendonly.aof.1.incr.aof seq 1 type h      history: to be deleted
 *   file appendonly.aof.2.incr.aof seq 2 type i      incremental: the commands since that rewrite
 *
 * A manifest is immutable. Each change creates a new one, which takes effect once it is on disk.
 *
 * The format is byte-for-byte that of Redis, so Starling and Redis can read each other's AOF
 * directories.
 */
import { asciiLower, isWhitespace } from '../../../common/base/ascii.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import { quoteIfNeeded, splitArgs } from '../../engine/config/split-args.ts';

export type FileRole = 'b' | 'h' | 'i';

export interface LogFile {
  /** The file name without a directory. */
  readonly name: string;
  readonly sequence: number;
  readonly role: FileRole;
}

export interface Manifest {
  readonly base: LogFile | undefined;
  readonly history: readonly LogFile[];
  readonly increments: readonly LogFile[];
  /** The last sequence numbers assigned. */
  readonly baseSequence: number;
  readonly incrementSequence: number;
}

export const emptyManifest: Manifest = {
  base: undefined,
  history: [],
  increments: [],
  baseSequence: 0,
  incrementSequence: 0,
};

/** Why a manifest cannot be read. */
export interface ManifestError {
  readonly error: string;
  /** The invalid line, if any: its 1-based number and its trimmed content. */
  readonly lineNumber: number;
  readonly line: string | undefined;
}

/** Maximum line length, including the line ending. */
const lineBytesMax = 1024;
const wordsMin = 6;

// Names.

export function manifestName(logName: string): string {
  return `${logName}.manifest`;
}

export function temporaryManifestName(logName: string): string {
  return `temp-${logName}.manifest`;
}

/** Name of the incremental file during the first rewrite after the AOF is enabled. */
export function temporaryIncrementName(logName: string): string {
  return `temp-${logName}.incr`;
}

// Changes.

/** Adds a new base, which is not written yet. The previous base becomes history. */
export function withNewBase(manifest: Manifest, logName: string, isRdb: boolean): Manifest {
  const baseSequence = manifest.baseSequence + 1;
  const name = `${logName}.${baseSequence}.base.${isRdb ? 'rdb' : 'aof'}`;
  return {
    ...manifest,
    base: { name, sequence: baseSequence, role: 'b' },
    history: [...asHistory(manifest.base), ...manifest.history],
    baseSequence,
  };
}

/** Makes an old single-file AOF the base. */
export function withOldLogAsBase(manifest: Manifest, logName: string): Manifest {
  return { ...manifest, base: { name: logName, sequence: 1, role: 'b' }, baseSequence: 1 };
}

/** Appends a new incremental file. */
export function withNewIncrement(manifest: Manifest, logName: string): Manifest {
  const incrementSequence = manifest.incrementSequence + 1;
  const name = `${logName}.${incrementSequence}.incr.aof`;
  return {
    ...manifest,
    increments: [...manifest.increments, { name, sequence: incrementSequence, role: 'i' }],
    incrementSequence,
  };
}

/** Moves all but the last `kept` incremental files to history, after a new base covers them. */
export function withRewritten(manifest: Manifest, kept: 0 | 1): Manifest {
  const rewritten = manifest.increments.slice(0, manifest.increments.length - kept);
  return {
    ...manifest,
    history: [...rewritten.flatMap(asHistory), ...manifest.history],
    increments: manifest.increments.slice(rewritten.length),
  };
}

export function withoutHistory(manifest: Manifest): Manifest {
  return { ...manifest, history: [] };
}

function asHistory(file: LogFile | undefined): LogFile[] {
  return file === undefined ? [] : [{ ...file, role: 'h' }];
}

// Queries.

export function isEmpty({ base, increments }: Manifest): boolean {
  return base === undefined && increments.length === 0;
}

/** Returns the files to load, in order. */
export function loadedFiles({ base, increments }: Manifest): LogFile[] {
  return base === undefined ? [...increments] : [base, ...increments];
}

/** Returns an error if a file has lost its data. Even without keys, an RDB file has a header. */
export function emptinessError({ name, role }: LogFile, sizeBytes: number): string | undefined {
  if (sizeBytes > 0 || role !== 'b' || !name.endsWith('.base.rdb')) return undefined;
  return `The RDB base file ${name} is empty, so its keys are missing. Restore it from a backup.`;
}

export function lastIncrement({ increments }: Manifest): LogFile | undefined {
  return increments.at(-1);
}

// Formatting and parsing.

export function formatManifest({ base, history, increments }: Manifest): string {
  const files = [...(base === undefined ? [] : [base]), ...history, ...increments];
  return files.map(lineOf).join('');
}

function lineOf({ name, role, sequence }: LogFile): string {
  return `file ${quoteIfNeeded(name)} seq ${sequence} type ${role}\n`;
}

/**
 * Parses a manifest written by Starling or Redis. Unknown keys are ignored, because later versions
 * may add some.
 */
export function parseManifest(text: string): Manifest | ManifestError {
  const reader = new ManifestReader();
  if (text === '') return { error: 'Found an empty AOF manifest', lineNumber: 0, line: undefined };
  for (let at = 0; at < text.length;) {
    const feed = text.indexOf('\n', at);
    const end = Math.min(feed < 0 ? text.length : feed + 1, at + lineBytesMax);
    const error = reader.read(text.slice(at, end));
    if (error !== undefined) return error;
    at = end;
  }
  return reader.manifest;
}

class ManifestReader {
  #base: LogFile | undefined;
  readonly #history: LogFile[] = [];
  readonly #increments: LogFile[] = [];
  #lineNumber = 0;

  get manifest(): Manifest {
    return {
      base: this.#base,
      history: this.#history,
      increments: this.#increments,
      baseSequence: this.#base?.sequence ?? 0,
      incrementSequence: this.#increments.at(-1)?.sequence ?? 0,
    };
  }

  read(raw: string): ManifestError | undefined {
    this.#lineNumber++;
    if (raw.startsWith('#')) return undefined;
    const text = untilNul(raw);
    if (!text.includes('\n')) {
      return this.#refuse('The AOF manifest file contains too long line', undefined);
    }
    const line = trimmed(text);
    const file = fileOf(line);
    const error = typeof file === 'string' ? file : this.#add(file);
    return error === undefined ? undefined : this.#refuse(error, line);
  }

  #add(file: LogFile): string | undefined {
    const { role, sequence } = file;
    if (role === 'b') {
      if (this.#base !== undefined) return 'Found duplicate base file information';
      this.#base = file;
    } else if (role === 'h') {
      this.#history.push(file);
    } else if (sequence <= (this.#increments.at(-1)?.sequence ?? 0)) {
      return 'Found a non-monotonic sequence number';
    } else {
      this.#increments.push(file);
    }
    return undefined;
  }

  #refuse(error: string, line: string | undefined): ManifestError {
    return { error, lineNumber: this.#lineNumber, line };
  }
}

/** Parses one line. Returns an error message if it is invalid. */
function fileOf(line: string): LogFile | string {
  const bad = 'Invalid AOF manifest file format';
  const words = splitArgs(line);
  if (line === '' || words === undefined || words.length < wordsMin || words.length % 2 !== 0) {
    return bad;
  }
  let name: string | undefined;
  let sequence = 0;
  let role = '';
  for (let i = 0; i < words.length; i += 2) {
    const value = words[i + 1];
    const key = asciiLower(words[i]);
    if (key === 'file') {
      name = value;
      if (name.includes('/') || name.includes('\\')) {
        return "File can't be a path, just a filename";
      }
    } else if (key === 'seq') {
      sequence = leadingInteger(value);
    } else if (key === 'type') {
      role = value.slice(0, 1);
    }
  }
  // Reject a sequence number of 2^53 or more. Adding 1 might not change such a number, and the next
  // file would then overwrite this one.
  const isNumbered = sequence !== 0 && Number.isSafeInteger(sequence);
  if (name === undefined || name === '' || !isNumbered || role === '') return bad;
  return isRole(role) ? { name, sequence, role } : 'Unknown AOF file type';
}

function isRole(text: string): text is FileRole {
  return text === 'b' || text === 'h' || text === 'i';
}

/** Like C's `atoll`, ignores anything after the digits. */
function leadingInteger(text: string): number {
  let at = 0;
  while (isWhitespace(text.charAt(at))) at++;
  const sign = text.charAt(at) === '-' ? -1 : 1;
  if (text.charAt(at) === '-' || text.charAt(at) === '+') at++;
  let value = 0;
  for (; text.charAt(at) >= '0' && text.charAt(at) <= '9'; at++) {
    value = value * 10 + Number(text.charAt(at));
  }
  return sign * value;
}

/** Strips leading and trailing spaces, tabs and line endings. */
function trimmed(line: string): string {
  let start = 0;
  let end = line.length;
  while (start < end && ' \t\r\n'.includes(line[start])) start++;
  while (end > start && ' \t\r\n'.includes(line[end - 1])) end--;
  return line.slice(start, end);
}
