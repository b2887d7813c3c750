/** Parses the header of an RDB file: its signature and version. */
import {
  headerBytes,
  readableVersionMax,
  signature,
  valkeySignature,
  valkeyVersion,
} from './types.ts';

export interface RdbHeader {
  readonly version: number;
  /** From RDB version 80 on, Valkey has its own format, in which some type numbers differ. */
  readonly isValkey: boolean;
}

/** Parses the first `headerBytes` of a file. Returns an error message if it is unsupported. */
export function readHeader(text: string): RdbHeader | string {
  const isValkey = text.startsWith(valkeySignature);
  if (!isValkey && !text.startsWith(signature)) {
    return 'Wrong signature trying to load DB from file';
  }
  const digits = text.slice((isValkey ? valkeySignature : signature).length, headerBytes);
  const version = Number.parseInt(digits, 10) || 0;
  const isKnown = isValkey
    ? version === valkeyVersion
    : version >= 1 && version <= readableVersionMax;
  return isKnown ? { version, isValkey } : `Can't handle RDB format version ${version}`;
}
