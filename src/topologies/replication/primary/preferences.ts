/** The options that a replica announces with REPLCONF before it syncs. */

import { asciiLower } from '../../../common/base/ascii.ts';
import type { Args } from '../../../database/engine/args.ts';
import { untilNul } from '../../../database/engine/config/c-text.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import { backLengthOf } from '../../../database/persistence/back-length.ts';
import { type RdbVersion, rdbVersions } from '../../../database/persistence/rdb/types.ts';
import type { BackLengthForm } from '../../../storage/structures/listpack-boundary.ts';
import { storedTypes } from '../../../storage/values/type-registry.ts';
import { syncBufferCapability } from '../sync-frames.ts';

/**
 * Says whether a replica has a capability. `maybe` means that the replica has not announced the
 * capability, but its list of capabilities may be incomplete.
 */
export type Support = 'yes' | 'no' | 'maybe';

export class Preferences {
  /** The replica's listening port, or 0 if not announced. */
  port = 0;
  /** The replica's announced address. If empty, the connection's address is used. */
  address = '';
  /** The replica's cluster node ID, or empty if not announced. */
  nodeId = '';
  /**
   * `capa eof`: the replica accepts an RDB payload of unknown length that ends with an EOF marker.
   */
  takesMarkedEnd = false;
  /** `capa psync2`: accepts a new replication ID in +CONTINUE. */
  takesNewId = false;
  /** `capa sync-buffer=N`: how much of the stream the replica takes during the transfer. */
  syncBufferBytes = 0;
  /** `rdb-only`: wants the RDB payload but no stream. */
  wantsDataOnly = false;
  /** `rdb-filter-only`: wants a payload without keys. */
  wantsNoKeys = false;
  /**
   * `rdb-no-compress` and `rdb-no-checksum`. Each applies only to a diskless payload, and only if
   * all replicas that share the payload ask for it.
   */
  wantsNoCompression = false;
  wantsNoChecksum = false;
  /**
   * The newest RDB version that the replica is known to load. Redis 7.2 loads version 11 but does
   * not announce that it can. Valkey 9 does not load Redis's version 12.
   */
  rdbVersion: RdbVersion = rdbVersions.redis70;
  /** The form of listpack back-lengths that the replica reads, if its version is known. */
  backLength: BackLengthForm | undefined;
  /** True for Valkey and Starling. */
  statesVersion = false;
  /** True if the replica has announced a capability that Redis 8.0 added. */
  isRedis8 = false;
  /**
   * The kinds of data that the replica is known to load: `fieldExpiryCapability`, and the
   * capability of each additional data type that it supports.
   */
  readonly capabilities = new Set<string>();
  /** True if `capabilities` is complete. Redis does not announce all of its capabilities. */
  listsCapabilities = false;

  /** True if the replica understands its primary's notifications about slot imports (Valkey 9). */
  knowsMigrations = false;

  /** The replica makes backups, so its primary does not have to. */
  makesBackups = false;

  canLoad(capability: string): Support {
    if (this.capabilities.has(capability)) return 'yes';
    return this.listsCapabilities ? 'no' : 'maybe';
  }

  get copy(): PayloadKind {
    const { backLength, capabilities, listsCapabilities, rdbVersion, wantsNoKeys } = this;
    const loads = [listsCapabilities, ...[...capabilities].sort()].join(' ');
    return { backLength, loads, rdbVersion, wantsNoKeys };
  }
}

/**
 * Describes the RDB payload that a replica needs. Replicas share a payload only if their
 * descriptions are equal.
 */
export interface PayloadKind {
  readonly backLength: BackLengthForm | undefined;
  readonly loads: string;
  readonly rdbVersion: RdbVersion;
  readonly wantsNoKeys: boolean;
}

export function isSamePayloadKind(one: PayloadKind, other: PayloadKind): boolean {
  return (
    one.backLength === other.backLength &&
    one.loads === other.loads &&
    one.rdbVersion === other.rdbVersion &&
    one.wantsNoKeys === other.wantsNoKeys
  );
}

const rdb11Capability = 'rdb11';
/** The capability to load RDB version 12, which adds hash field expiry. */
export const fieldExpiryCapability = 'rdb12';
/** The capability to load RDB version 17, which adds set member expiry and the NO-EVICT mark. */
export const rdb17Capability = 'rdb17';

/**
 * Returns the RDB capabilities that a Starling replica announces with REPLCONF CAPA. Redis and
 * Valkey ignore them.
 */
export function rdbCapabilities(): string[] {
  const ofTypes = storedTypes.map(({ support }) => support.capability);
  return [...new Set([rdb11Capability, fieldExpiryCapability, rdb17Capability, ...ofTypes])];
}

function isRdbCapability(args: Args, at: number): boolean {
  if (args.is(at, fieldExpiryCapability) || args.is(at, rdb17Capability)) return true;
  return storedTypes.some(({ support }) => args.is(at, support.capability));
}

/** The capability that a replica announces if it makes backups. */
export const backupCapability = 'backup';

const capabilityBytesMax = 64;
const addressBytesMax = 256;
/** The first Valkey major version with its own RDB format and atomic slot migration. */
const valkeyFormatSince = 9;

/** Parses one option and its value, at arguments `index` and `index + 1`. */
export function readPreferences(args: Args, index: number, preferences: Preferences): void {
  const at = index + 1;
  switch (args.word(index)) {
    case 'listening-port':
      preferences.port = args.integer(at);
      return;
    case 'ip-address':
      if (args.length(at) >= addressBytesMax) {
        fail(
          `ERR REPLCONF ip-address provided by replica instance is too long: ${args.length(at)} bytes`,
        );
      }
      preferences.address = args.text(at);
      return;
    case 'capa':
      if (args.is(at, 'eof')) preferences.takesMarkedEnd = true;
      else if (args.is(at, 'psync2')) preferences.takesNewId = true;
      else if (args.is(at, backupCapability)) preferences.makesBackups = true;
      // Redis 8 announces this capability, but not its minor version. The only way to learn whether
      // the replica can load the RDB format of Redis 8.8 is to send that format.
      else if (args.is(at, 'rdb-channel-repl')) {
        preferences.rdbVersion = rdbVersions.redis88;
        preferences.isRedis8 = true;
      } else if (args.is(at, rdb11Capability)) {
        isKnown(preferences);
        // Every Starling release reads the long form.
        preferences.backLength = 'long';
      } else if (isRdbCapability(args, at)) preferences.capabilities.add(args.word(at));
      else readSyncBuffer(args, at, preferences);
      return;
    case 'version':
      // Valkey sends this option. Every Valkey release loads RDB version 11.
      if (!/^\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(args.text(at))) {
        fail(`ERR Unrecognized version format: ${untilNul(args.text(at))}`);
      }
      preferences.statesVersion = true;
      // Starling also sends a version, but only after its capabilities. The check below therefore
      // finds `fieldExpiryCapability` already set, and does not select Valkey's format.
      isKnown(preferences);
      preferences.backLength ??= backLengthOf('valkey', args.text(at));
      preferences.knowsMigrations = Number.parseInt(args.text(at), 10) >= valkeyFormatSince;
      if (preferences.knowsMigrations && !preferences.capabilities.has(fieldExpiryCapability)) {
        preferences.rdbVersion = rdbVersions.valkey90;
        preferences.capabilities.add(fieldExpiryCapability);
      }
      return;
    case 'rdb-only':
      preferences.wantsDataOnly = readFlag(args, at);
      return;
    case 'rdb-no-compress':
      preferences.wantsNoCompression = readFlag(args, at);
      return;
    case 'rdb-no-checksum':
      preferences.wantsNoChecksum = readFlag(args, at);
      return;
    case 'rdb-filter-only':
      filter(args.text(at), preferences);
      return;
    default:
      fail(`ERR Unrecognized REPLCONF option: ${untilNul(args.text(index))}`);
  }
}

/**
 * Called for a replica that has identified itself as Starling or Valkey. Such a replica loads RDB
 * version 11, and announces every other capability that it has.
 */
function isKnown(preferences: Preferences): void {
  preferences.rdbVersion = rdbVersions.redis72;
  preferences.listsCapabilities = true;
}

function readSyncBuffer(args: Args, at: number, preferences: Preferences): void {
  const word = args.length(at) <= capabilityBytesMax ? args.text(at) : '';
  if (!word.startsWith(syncBufferCapability)) return;
  const bytes = Number(word.slice(syncBufferCapability.length));
  if (Number.isSafeInteger(bytes) && bytes > 0) preferences.syncBufferBytes = bytes;
}

function readFlag(args: Args, at: number): boolean {
  const value = args.integer(at);
  if (value < 0 || value > 1) fail('ERR value is out of range, value must between 0 and 1');
  return value === 1;
}

function filter(text: string, preferences: Preferences): void {
  preferences.wantsNoKeys = true;
  for (const word of untilNul(text).split(' ')) {
    if (word !== '' && asciiLower(word) !== 'functions') {
      fail(`ERR Unsupported rdb-filter-only option: ${word}`);
    }
  }
}
