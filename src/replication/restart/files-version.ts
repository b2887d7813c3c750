/**
 * How far a primary's files have come. No crash takes them back before a version that the primary
 * has reported, so a replica that remembers a later one proves a restore.
 *
 *   <modification time of the record in own-files.ts>.<synced bytes of the AOF's last file>
 *
 * The primary sends `#VERSION\n` between two units of the stream, and the offset does not count it.
 * The replica returns it in its next handshake, as `REPLCONF capa files=VERSION`.
 */

export const filesCapability = 'files=';
export const versionPrefix = '#';
export const versionLineBytesMax = 40;

const pattern = /^(\d{1,15})\.(\d{1,16})$/;

export function isFilesVersion(text: string): boolean {
  return pattern.test(text);
}

/** False if either version is invalid. */
export function isEarlier(one: string, other: string): boolean {
  const [[, ms, bytes], [, otherMs, otherBytes]] = [one, other].map((it) => pattern.exec(it) ?? []);
  return (Number(ms) - Number(otherMs) || Number(bytes) - Number(otherBytes)) < 0;
}
