/**
 * Constants of the RDB format: opcodes, value types and string encodings. They are defined by Redis
 * and never change. docs/formats/rdb.md has the tables.
 */

/**
 * The RDB versions that Starling writes. Field TTLs need the version of Redis 7.4, arrays that of
 * Redis 8.8, and member TTLs and the NO-EVICT mark that of Redis 8.12. Valkey's RDB version is used
 * only for data that is sent to Valkey replicas.
 */
export const rdbVersions = {
  valkey90: 80,
  redis812: 17,
  redis88: 14,
  redis74: 12,
  redis72: 11,
  redis70: 10,
} as const;
export type RdbVersion = (typeof rdbVersions)[keyof typeof rdbVersions];

/** The highest Redis RDB version that can be read. */
export const readableVersionMax = rdbVersions.redis812;
/** The highest Valkey RDB version that can be read, which is that of Valkey 9.2. */
export const valkeyVersionMax = 81;
/** Valkey numbers its RDB versions independently of Redis, starting with this one in Valkey 9.0. */
export const valkeyVersion = rdbVersions.valkey90;
/** In this RDB version and later ones, a file ends with a checksum. */
export const checksumVersionMin = 5;

export const signature = 'REDIS';
export const valkeySignature = 'VALKEY';
/** The length of the file header, which consists of a signature and the digits of the version. */
export const headerBytes = 9;

/**
 * The aux field for an unfinished slot import: a name and slot ranges. Valkey uses an opcode
 * instead.
 */
export const slotImportField = 'slot-import';

/** The start of a file that Valkey compressed as a whole. */
export const compressedSignature = 'VCS';
/** Every RDB file starts with one of these. */
export const signatures = [signature, valkeySignature, compressedSignature] as const;

/**
 * Redis and Valkey give some numbers different meanings. The low byte of every opcode and type
 * below is its number in a file, and a higher bit sets one of the meanings apart; see `typeIn`.
 */
export const opcodes = {
  noEvict: 241,
  hashTemplate: 242,
  inlineCommand: 0x1f2,
  moduleMetadata: 0x1f3,
  slotImport: 243,
  slotInfo: 244,
  function: 245,
  functionPreRelease: 246,
  moduleAux: 247,
  idle: 248,
  frequency: 249,
  aux: 250,
  resizeDb: 251,
  expiryMs: 252,
  expirySeconds: 253,
  selectDb: 254,
  end: 255,
} as const;

export const valueTypes = {
  string: 0,
  list: 1,
  set: 2,
  zset: 3,
  hash: 4,
  /** Scores as binary doubles. */
  zset2: 5,
  modulePreRelease: 6,
  module: 7,
  hashZipmap: 9,
  listZiplist: 10,
  setIntset: 11,
  zsetZiplist: 12,
  hashZiplist: 13,
  listQuicklist: 14,
  streamListpacks: 15,
  hashListpack: 16,
  zsetListpack: 17,
  listQuicklist2: 18,
  streamListpacks2: 19,
  setListpack: 20,
  streamListpacks3: 21,
  // Hashes with field TTLs. The first two types come from release candidates of Redis 7.4.
  hashTimedEarly: 22,
  hashListpackTimedEarly: 23,
  hashTimed: 24,
  hashListpackTimed: 25,
  /** Stream type 4 adds idempotent producer (IDMP) state. Type 5 adds entries released by XNACK. */
  streamListpacks4: 26,
  streamListpacks5: 27,
  array: 28,
  /** Hashes whose field names are stored apart from the values. `Ref` types name a template. */
  templateListpack: 29,
  templateListpackRef: 30,
  templateArray: 31,
  templateArrayRef: 32,
  roaringBitmap: 33,
  /** Sets with member TTLs. */
  setListpackTimed: 34,
  setTimed: 35,
  gcra: 36,
  /** Valkey's types 22 and 23. */
  hashTimedValkey: 0x116,
  pathHash: 0x117,
} as const;
export type RdbType = (typeof valueTypes)[keyof typeof valueTypes];

/** Types stored as a count followed by elements, pairs or nodes. */
export type CountedType = (typeof valueTypes)[
  | 'list'
  | 'set'
  | 'zset'
  | 'hash'
  | 'zset2'
  | 'listQuicklist'
  | 'listQuicklist2'];

/** Types whose value is one string that holds a whole collection. */
export type PackedType = (typeof valueTypes)[
  | 'hashZipmap'
  | 'listZiplist'
  | 'setIntset'
  | 'zsetZiplist'
  | 'hashZiplist'
  | 'hashListpack'
  | 'zsetListpack'
  | 'setListpack'];

export type TemplateType = (typeof valueTypes)[
  | 'templateListpack'
  | 'templateListpackRef'
  | 'templateArray'
  | 'templateArrayRef'];

export type TimedType = (typeof valueTypes)[
  | 'setListpackTimed'
  | 'setTimed'
  | 'hashTimedEarly'
  | 'hashListpackTimedEarly'
  | 'hashTimed'
  | 'hashListpackTimed'
  | 'hashTimedValkey'];

/** Returns the number that represents a type or opcode in a file. */
export function numberOf(type: number): number {
  return type & 0xff;
}

/** Identifies the format of a file or a DUMP payload. */
export interface RdbDialect {
  readonly version: number;
  /** From RDB version 80 on, Valkey has its own format, in which some numbers differ. */
  readonly isValkey: boolean;
}

/** Added to a number that has no known meaning in a dialect. */
const unknownBit = 0x200;

/** The Redis RDB version that introduced each of the newer types and opcodes. */
const redisSince: Readonly<Record<number, number>> = {
  [valueTypes.templateListpack]: 15,
  [valueTypes.templateListpackRef]: 15,
  [valueTypes.templateArray]: 15,
  [valueTypes.templateArrayRef]: 15,
  [opcodes.hashTemplate]: 15,
  [valueTypes.roaringBitmap]: 16,
  [valueTypes.setListpackTimed]: 17,
  [valueTypes.setTimed]: 17,
  [valueTypes.gcra]: 17,
  [opcodes.noEvict]: 17,
};
const moduleMetadataSince = 13;

/** Returns the type or opcode that a number in a file stands for. */
export function typeIn({ isValkey, version }: RdbDialect, number: number): number {
  if (number < valueTypes.hashTimedEarly || number > opcodes.slotImport) return number;
  if (!isValkey) {
    const isMetadata = number === opcodes.slotImport && version >= moduleMetadataSince;
    if (isMetadata) return opcodes.moduleMetadata;
    return version < (redisSince[number] ?? 0) ? unknownBit | number : number;
  }
  if (number === opcodes.slotImport) return number;
  if (number === numberOf(valueTypes.hashTimedValkey)) return valueTypes.hashTimedValkey;
  // Starling's own files of version 80 can contain Redis's types.
  if (version === valkeyVersion) return number in redisSince ? unknownBit | number : number;
  if (number === numberOf(valueTypes.pathHash)) return valueTypes.pathHash;
  return number === numberOf(opcodes.inlineCommand) ? opcodes.inlineCommand : unknownBit | number;
}

/** Returns true if the version is higher than any that this release knows. */
export function isNewer({ isValkey, version }: RdbDialect): boolean {
  return version > (isValkey ? valkeyVersionMax : readableVersionMax);
}

/** The names that redis-check-rdb uses for the types, indexed by type number. */
export const rdbTypeNames: Readonly<Record<number, string>> = {
  [valueTypes.string]: 'string',
  [valueTypes.list]: 'list-linked',
  [valueTypes.set]: 'set-hashtable',
  [valueTypes.zset]: 'zset-v1',
  [valueTypes.hash]: 'hash-hashtable',
  [valueTypes.zset2]: 'zset-v2',
  [valueTypes.modulePreRelease]: 'module-pre-release',
  [valueTypes.module]: 'module-value',
  [valueTypes.hashZipmap]: 'hash-zipmap',
  [valueTypes.listZiplist]: 'list-ziplist',
  [valueTypes.setIntset]: 'set-intset',
  [valueTypes.zsetZiplist]: 'zset-ziplist',
  [valueTypes.hashZiplist]: 'hash-ziplist',
  [valueTypes.listQuicklist]: 'quicklist',
  [valueTypes.streamListpacks]: 'stream',
  [valueTypes.hashListpack]: 'hash-listpack',
  [valueTypes.zsetListpack]: 'zset-listpack',
  [valueTypes.listQuicklist2]: 'quicklist-v2',
  [valueTypes.streamListpacks2]: 'stream-v2',
  [valueTypes.setListpack]: 'set-listpack',
  [valueTypes.streamListpacks3]: 'stream-v3',
  [valueTypes.hashTimedEarly]: 'hash-hashtable-md-pre-release',
  [valueTypes.hashListpackTimedEarly]: 'hash-listpack-md-pre-release',
  [valueTypes.hashTimed]: 'hash-hashtable-md',
  [valueTypes.hashListpackTimed]: 'hash-listpack-md',
  [valueTypes.streamListpacks4]: 'stream-v4',
  [valueTypes.streamListpacks5]: 'stream-v5',
  [valueTypes.array]: 'array',
  [valueTypes.templateListpack]: 'hash-template-listpack',
  [valueTypes.templateListpackRef]: 'hash-template-listpack-ref',
  [valueTypes.templateArray]: 'hash-template-array',
  [valueTypes.templateArrayRef]: 'hash-template-array-ref',
  [valueTypes.roaringBitmap]: 'bitmap-roaring',
  [valueTypes.setListpackTimed]: 'set-listpack-md',
  [valueTypes.setTimed]: 'set-hashtable-md',
  [valueTypes.gcra]: 'gcra',
  [valueTypes.hashTimedValkey]: 'hash-hashtable-ttl',
  [valueTypes.pathHash]: 'path-hash',
} satisfies Record<RdbType, string>;

/**
 * Values of the two highest bits of a length's first byte. If those bits are `long`, the whole byte
 * is either `length32` or `length64`.
 */
export const lengthForms = { bits6: 0, bits14: 1, long: 2, encoded: 3 } as const;
export const length32 = 0x80;
export const length64 = 0x81;

/** The low six bits of the first byte of a specially encoded string. */
export const stringEncodings = { int8: 0, int16: 1, int32: 2, lzf: 3 } as const;
/** `lengthForms.encoded`, shifted into position. */
export const encodedBits = 0xc0;

/** Strings up to this many bytes may be stored as integers. */
export const integerTextBytesMax = 11;
/** Strings longer than this are compressed if compression is enabled. */
export const uncompressedBytesMax = 20;

/** This aux field announces a checksum of 0, so that the reader need not compute one. */
export const noChecksumField = 'no-checksum';
