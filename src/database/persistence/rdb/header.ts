/** Parses the header of an RDB file: its signature and version. */
import {
  headerBytes,
  isNewer,
  type RdbDialect,
  signature,
  valkeySignature,
  valkeyVersion,
} from './types.ts';

/**
 * Parses the first `headerBytes` of a file. Returns an error message if it is unsupported. With
 * `isRelaxed`, a version that is newer than any known one is accepted.
 */
export function readHeader(text: string, isRelaxed = false): RdbDialect | string {
  const isValkey = text.startsWith(valkeySignature);
  if (!isValkey && !text.startsWith(signature)) {
    return 'Wrong signature trying to load DB from file';
  }
  const digits = text.slice((isValkey ? valkeySignature : signature).length, headerBytes);
  const dialect = { version: Number.parseInt(digits, 10) || 0, isValkey };
  const isValid = dialect.version >= (isValkey ? valkeyVersion : 1);
  if (isValid && (isRelaxed || !isNewer(dialect))) return dialect;
  return `Can't handle RDB format version ${dialect.version}`;
}
