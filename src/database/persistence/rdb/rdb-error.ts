/** RDB loading errors, with the same log lines as in Redis. */
import { numberOf, rdbTypeNames } from './types.ts';

/**
 * `format` means that the file is not an RDB file or has an unknown version. `short` means that the
 * file ends early. `corrupt` means that the data is invalid. `refused` means that the data is
 * valid, but this server cannot load it.
 */
export type RdbErrorKind = 'format' | 'short' | 'corrupt' | 'refused';

export interface RdbError {
  readonly kind: RdbErrorKind;
  /** Lines for the log, at warning level. */
  readonly lines: readonly string[];
}

export function shortRead(position: number): RdbError {
  return {
    kind: 'short',
    lines: [
      'Short read or OOM loading DB. Unrecoverable error, aborting now.',
      report(position, 'Unexpected EOF reading RDB file'),
    ],
  };
}

/** Describes what was being read when the corruption was detected. */
export interface RdbPosition {
  readonly position: number;
  /** The activity, as redis-check-rdb names it. */
  readonly doing: string;
  /** The key and value type, if a value was being read. */
  readonly key: string | undefined;
  readonly type: number;
  readonly keysRead: number;
}

/**
 * Builds the error for a corrupt file. Its log lines include the output of redis-check-rdb, which
 * Redis runs automatically on such a file.
 */
export function corrupt(reason: string, place: RdbPosition): RdbError {
  const told = report(place.position, reason);
  const lines = [
    told,
    '--- RDB ERROR DETECTED ---',
    `[offset ${place.position}] ${told}`,
    `[additional info] While doing: ${place.doing}`,
  ];
  if (place.key !== undefined) {
    const name = rdbTypeNames[place.type] ?? 'unknown';
    lines.push(
      `[additional info] Reading key '${place.key}'`,
      `[additional info] Reading type ${numberOf(place.type)} (${name})`,
    );
  }
  lines.push(`[info] ${place.keysRead} keys read`);
  return { kind: 'corrupt', lines };
}

/** Formats an error as Redis does, with 0 instead of the source line number. */
export function report(position: number, reason: string): string {
  return `Internal error in RDB reading offset ${position}, function at rdb.c:0 -> ${reason}`;
}

/** Returns the log line for a wrong checksum. The stored checksum is at bytes[at]. */
export function wrongChecksumLine(expected: bigint, bytes: Uint8Array, at: number): string {
  const found = new DataView(bytes.buffer, bytes.byteOffset + at).getBigUint64(0, true);
  const both = `(${expected.toString(16)}) but got (${found.toString(16)})`;
  return `Wrong RDB checksum expected: ${both}. Aborting now.`;
}
