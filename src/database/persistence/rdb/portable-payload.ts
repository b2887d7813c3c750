/**
 * Gives a DUMP payload the version of Redis 7.2, so that replicas of both Redis and Valkey load it.
 * Each refuses the other's later versions, whatever the payload holds. All functions here take a
 * payload that has already been decoded without an error.
 */
import { Crc64 } from '../../../common/base/crc64.ts';
import { hasBoundaryEntry } from '../../../storage/structures/listpack-boundary.ts';
import { containerPacked } from '../../../storage/structures/quicklist.ts';
import { checksumBytes, dialectOf, footBytes } from './payload.ts';
import { RdbInput, RdbString } from './rdb-input.ts';
import { isNewer, opcodes, rdbVersions, valueTypes } from './types.ts';

/** Returns true if the payload has a later version than that of Redis 7.2, but does not need it. */
export function canLowerVersion(bytes: Uint8Array, start: number, end: number): boolean {
  const dialect = dialectOf(bytes, end);
  if (dialect.version <= rdbVersions.redis72 || isNewer(dialect)) return false;
  const type = bytes[start];
  if (end - start === footBytes || type === opcodes.function) return true;
  return type <= valueTypes.streamListpacks3 && !holdsBoundaryEntry(bytes, start, end);
}

/** Overwrites the payload's version and checksum. */
export function lowerVersion(bytes: Uint8Array, start: number, end: number): void {
  bytes[end - footBytes] = rdbVersions.redis72;
  bytes[end - footBytes + 1] = 0;
  const crc = new Crc64();
  crc.update(bytes, start, end - checksumBytes);
  crc.write(bytes, end - checksumBytes);
}

/** Returns a copy with the lower version, or undefined if the payload has to stay as it is. */
export function portablePayload(
  bytes: Uint8Array,
  start: number,
  end: number,
): Uint8Array | undefined {
  if (!canLowerVersion(bytes, start, end)) return undefined;
  const copy = new Uint8Array(bytes.subarray(start, end));
  lowerVersion(copy, 0, copy.length);
  return copy;
}

/**
 * A server that expects the other form of a boundary entry can load it, and crash when it later
 * reads the value. The payload's own version keeps it from some of those servers.
 */
function holdsBoundaryEntry(bytes: Uint8Array, start: number, end: number): boolean {
  const input = new RdbInput();
  const text = new RdbString();
  input.begin(bytes, start + 1, end - footBytes);
  const nextHasOne = (): boolean =>
    input.string(text) === 0 && hasBoundaryEntry(text.bytes, text.start);
  switch (bytes[start]) {
    case valueTypes.hashListpack:
    case valueTypes.zsetListpack:
    case valueTypes.setListpack:
      return nextHasOne();
    case valueTypes.listQuicklist2:
      for (let nodes = input.length(); nodes > 0; nodes--) {
        if (input.length() !== containerPacked) input.string(text);
        else if (nextHasOne()) return true;
      }
      return false;
    case valueTypes.streamListpacks:
    case valueTypes.streamListpacks2:
    case valueTypes.streamListpacks3:
      for (let nodes = input.length(); nodes > 0; nodes--) {
        // Each node follows the ID of its first entry.
        input.string(text);
        if (nextHasOne()) return true;
      }
      return false;
    default:
      return false;
  }
}
