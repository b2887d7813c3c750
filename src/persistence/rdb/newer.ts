/**
 * Explains which server wrote an RDB file that is in a newer, unsupported format. The RDB version
 * number alone means little to users.
 */
import { headerBytes, readableVersionMax, signature } from './types.ts';

/** Valkey uses its own signature from RDB version 80 on. */
const valkey = /^VALKEY(\d{3})$/;
const valkeyVersions: Readonly<Record<string, string>> = { '081': '9.2' };

/**
 * Returns the explanation for a file that starts with `beginning`, or undefined if the file is not
 * in a newer format.
 */
export function newerFile(beginning: string): string | undefined {
  const header = beginning.slice(0, headerBytes);
  const [, valkeyFormat] = valkey.exec(header) ?? [];
  if (valkeyFormat !== undefined) {
    const version = valkeyVersions[valkeyFormat] ?? 'newer than 9.0';
    return `The file was written by Valkey ${version}, whose format this version cannot read.`;
  }
  const version = Number(header.slice(signature.length));
  if (!header.startsWith(signature) || !(version > readableVersionMax)) return undefined;
  return (
    'The file was written by a Redis version newer than 8.8, whose format this version cannot ' +
    'read.'
  );
}
