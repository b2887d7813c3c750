/**
 * Decides what the files in an AOF directory without a manifest mean. A server that ignored them
 * would overwrite the base and append to an incremental file that it has not loaded.
 */
import { emptyManifest, type LogFile, type Manifest } from './manifest.ts';

export interface UnlistedFile {
  readonly name: string;
  readonly sizeBytes: number;
}

/** The base of an empty data set is smaller than this. */
const emptyBaseBytesMax = 256;

/** Returns the role and sequence number that a file's name gives it, if any. */
export function logFileOf(name: string, logName: string): LogFile | undefined {
  if (name === logName) return { name, sequence: 1, role: 'b' };
  if (!name.startsWith(logName)) return undefined;
  const found = /^\.(\d{1,15})\.(?:base\.(?:rdb|aof)|(incr)\.aof)$/.exec(
    name.slice(logName.length),
  );
  if (found === null) return undefined;
  return { name, sequence: Number(found[1]), role: found[2] === undefined ? 'b' : 'i' };
}

/**
 * Returns the only manifest that fits the files, or undefined if there are several. With more than
 * two files, the names do not tell which incremental files the base already includes.
 */
export function manifestOf(files: readonly (LogFile & UnlistedFile)[]): Manifest | undefined {
  const bases = files.filter(({ role }) => role === 'b');
  const increments = files.filter(({ role }) => role === 'i');
  const hasChanges = increments.some(({ sizeBytes }) => sizeBytes > 0);
  if (bases.length === 0) return hasChanges ? undefined : emptyManifest;
  if (bases.length > 1 || increments.length > 1) return undefined;
  const [base] = bases;
  // A first start that was interrupted while it wrote its empty base.
  const isUnfinished = base.sequence === 1 && base.sizeBytes <= emptyBaseBytesMax;
  if (increments.length === 0 && isUnfinished) return emptyManifest;
  return {
    base,
    history: [],
    increments,
    baseSequence: base.sequence,
    incrementSequence: increments[0]?.sequence ?? 0,
  };
}
