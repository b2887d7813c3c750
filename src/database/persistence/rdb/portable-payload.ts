/**
 * Finds out which servers read a DUMP payload, and lowers its version so that more of them do.
 * Redis and Valkey refuse each other's later versions, whatever the payload holds. All functions
 * here take a payload that has already been decoded without an error.
 */
import { Crc64 } from '../../../common/base/crc64.ts';
import { hasBoundaryEntry } from '../../../storage/structures/listpack-boundary.ts';
import { containerPacked } from '../../../storage/structures/quicklist.ts';
import { checksumBytes, dialectOf, footBytes } from './payload.ts';
import { RdbInput, RdbString } from './rdb-input.ts';
import { isNewer, type RdbVersion, rdbVersions, valueTypes } from './types.ts';

/** Returns true if the payload has a later version than that of Redis 7.2, but does not need it. */
function canLowerVersion(bytes: Uint8Array, start: number, end: number): boolean {
  const dialect = dialectOf(bytes, end);
  if (dialect.version <= rdbVersions.redis72 || isNewer(dialect)) return false;
  return bytes[start] <= valueTypes.streamListpacks3 && !holdsBoundaryEntry(bytes, start, end);
}

/**
 * Returns what a replica needs to read the payload, after `lowerVersion` where that is possible.
 * Returns undefined if Redis 7.0 and every later server read it.
 */
export function readerOf(
  bytes: Uint8Array,
  start: number,
  end: number,
): 'redis72' | 'redis88' | 'starling' | undefined {
  if (canLowerVersion(bytes, start, end)) return 'redis72';
  if (!hasChecksum(bytes, end) || holdsBoundaryEntry(bytes, start, end)) return 'starling';
  const { version } = dialectOf(bytes, end);
  if (version <= rdbVersions.redis70) return undefined;
  if (version === rdbVersions.redis72) return 'redis72';
  // The listpack of a hash with field TTLs has not been searched for boundary entries.
  const isChecked = bytes[start] >= valueTypes.streamListpacks4;
  return version <= rdbVersions.redis88 && isChecked ? 'redis88' : 'starling';
}

/** Overwrites the payload's version and checksum. */
export function lowerVersion(
  bytes: Uint8Array,
  start: number,
  end: number,
  version: RdbVersion = rdbVersions.redis72,
): void {
  bytes[end - footBytes] = version;
  bytes[end - footBytes + 1] = 0;
  const crc = new Crc64();
  crc.update(bytes, start, end - checksumBytes);
  crc.write(bytes, end - checksumBytes);
}

/**
 * Returns a copy of a payload of FUNCTION DUMP that Redis 7.0 reads too, or undefined if that is
 * the payload itself.
 */
export function portableLibraries(
  bytes: Uint8Array,
  start: number,
  end: number,
): Uint8Array | undefined {
  if (dialectOf(bytes, end).version <= rdbVersions.redis70 && hasChecksum(bytes, end)) {
    return undefined;
  }
  const copy = new Uint8Array(bytes.subarray(start, end));
  lowerVersion(copy, 0, copy.length, rdbVersions.redis70);
  return copy;
}

function hasChecksum(bytes: Uint8Array, end: number): boolean {
  return bytes.subarray(end - checksumBytes, end).some((byte) => byte !== 0);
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
    case valueTypes.streamListpacks4:
    case valueTypes.streamListpacks5:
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
