/**
 * Explains which server wrote an RDB file that is in a newer, unknown format, and how to try
 * loading it. The RDB version number alone means little to users.
 */
import { readHeader } from './header.ts';
import { isNewer } from './types.ts';

/**
 * Returns the explanation for a file that starts with `beginning`, or undefined if the file is not
 * in a newer format.
 */
export function newerFile(beginning: string): string | undefined {
  const dialect = readHeader(beginning, true);
  if (typeof dialect === 'string' || !isNewer(dialect)) return undefined;
  const writer = dialect.isValkey
    ? 'Valkey version newer than 9.2'
    : 'Redis version newer than 8.12';
  return (
    `The file was written by a ${writer}. With 'rdb-version-check relaxed', it is loaded if it ` +
    'contains only known types and opcodes and its checksum is correct.'
  );
}
