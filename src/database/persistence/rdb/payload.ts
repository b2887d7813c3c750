/**
 * DUMP payloads, used by RESTORE and MIGRATE: one value in RDB encoding.
 *
 *   type (1) | value | RDB version (2) | CRC64 of all preceding bytes (8)
 */
import { Crc64 } from '../../../common/base/crc64.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { View } from '../../../storage/memory/view.ts';
import { rootOf, typeOf, types } from '../../../storage/values/value.ts';
import { codecOfRdbType } from '../type-codecs.ts';
import { Expansion, expansionBytesDefault } from './expansion.ts';
import { report } from './rdb-error.ts';
import { broken, RdbInput } from './rdb-input.ts';
import { RdbOutput } from './rdb-output.ts';
import { SectionReader } from './section-reader.ts';
import { type BackLengthSetting, needsRedis88 } from './stream-writer.ts';
import {
  isNewer,
  opcodes,
  type RdbDialect,
  type RdbType,
  type RdbVersion,
  rdbVersions,
  typeIn,
  valkeyVersion,
  valueTypes,
} from './types.ts';
import { more, whole } from './value-builder.ts';
import { ValueReader } from './value-reader.ts';
import { ValueWriter } from './value-writer.ts';

const versionBytes = 2;
export const checksumBytes = 8;
export const footBytes = versionBytes + checksumBytes;
const bytesFirst = 1024;
/** A buffer that has grown beyond this size is discarded before the next payload is written. */
const bytesKept = 1 << 20;
const elementsAtOnce = 1024;

/** A reusable payload encoder. */
export class PayloadWriter {
  /** The payload is bytes[0, length). It is valid until the next `write`. */
  bytes = new Uint8Array(bytesFirst);
  length = 0;
  readonly backLength: BackLengthSetting;
  readonly #output: RdbOutput;
  readonly #view: View;
  readonly #values: ValueWriter;
  #redis88Values: ValueWriter | undefined;
  readonly #crc = new Crc64();
  readonly #version: RdbVersion;

  /** `version` is the RDB version, which determines which servers can read the payload. */
  constructor(
    { arena }: { readonly arena: View },
    version: RdbVersion = rdbVersions.redis72,
    backLength: BackLengthSetting = 'long',
  ) {
    this.backLength = backLength;
    this.#version = version;
    this.#view = arena;
    const sink = {
      write: (bytes: Uint8Array, start: number, end: number): void => {
        this.#append(bytes, start, end);
      },
    };
    this.#output = new RdbOutput(sink, { compresses: true, sums: false });
    this.#values = new ValueWriter(arena, this.#output, version, backLength);
  }

  /**
   * Encodes the value of the record `ref`. A record is the block of memory that represents a key
   * and its value. `compresses` is the `rdbcompression` setting. Unless `isPortable` is set, a
   * stream with XNACK or idempotent producer (IDMP) state is written in the format of Redis 8.8.
   */
  write(ref: number, compresses = true, isPortable = false): void {
    const step = this.begin(ref, compresses, isPortable);
    while (!step(elementsAtOnce));
  }

  /**
   * Like `write`, in steps. The result appends some elements to `bytes`, and returns true at the
   * end. Between steps, the caller may take the bytes and set `length` to 0.
   */
  begin(ref: number, compresses: boolean, isPortable: boolean): (elements: number) => boolean {
    const values = isPortable ? this.#values : this.#writerOf(ref);
    this.#crc.reset();
    this.#output.compresses = compresses;
    if (this.bytes.length > bytesKept) this.bytes = new Uint8Array(bytesFirst);
    this.length = 0;
    const type = values.typeOf(ref);
    this.#output.byte(type);
    values.begin(ref);
    return (elements) => {
      if (!values.step(elements)) return false;
      this.#output.byte(versionFor(type) ?? this.#version);
      this.#output.byte(0);
      this.#output.flush();
      this.#room(checksumBytes);
      this.length = this.#crc.write(this.bytes, this.length);
      return true;
    };
  }

  #writerOf(ref: number): ValueWriter {
    const view = this.#view;
    if (typeOf(view, ref) !== types.stream || !needsRedis88(view, rootOf(view, ref))) {
      return this.#values;
    }
    this.#redis88Values ??= new ValueWriter(
      view,
      this.#output,
      rdbVersions.redis88,
      this.backLength,
    );
    return this.#redis88Values;
  }

  #append(bytes: Uint8Array, start: number, end: number): void {
    this.#room(end - start);
    this.bytes.set(bytes.subarray(start, end), this.length);
    this.#crc.update(this.bytes, this.length, this.length + end - start);
    this.length += end - start;
  }

  #room(bytes: number): void {
    const needed = this.length + bytes;
    if (needed <= this.bytes.length) return;
    const grown = new Uint8Array(2 * needed);
    grown.set(this.bytes.subarray(0, this.length));
    this.bytes = grown;
  }
}

/**
 * Returns the RDB version that introduced the type, if the type is newer than Redis 7.2. Otherwise
 * returns undefined.
 */
function versionFor(type: RdbType): RdbVersion | undefined {
  const identity = codecOfRdbType(type)?.rdb;
  if (identity !== undefined && 'since' in identity) return identity.since;
  if (type === valueTypes.streamListpacks5) return rdbVersions.redis88;
  if (type === valueTypes.setTimed) return rdbVersions.redis812;
  return type === valueTypes.hashTimed ? rdbVersions.redis74 : undefined;
}

/**
 * Returns true if the payload has a supported version. If `checksSum` is set, the checksum must
 * also be valid. With `isRelaxed`, a newer version is accepted if the payload has a valid checksum.
 */
export function isPayload(
  bytes: Uint8Array,
  start: number,
  end: number,
  checksSum: boolean,
  isRelaxed = false,
): boolean {
  if (end - start < footBytes) return false;
  if (isNewer(dialectOf(bytes, end))) {
    if (!isRelaxed) return false;
  } else if (!checksSum || bytes.subarray(end - checksumBytes, end).every((byte) => byte === 0)) {
    // Redis writes a zero checksum in the payloads of HIMPORT and of an atomic slot migration.
    return true;
  }
  const crc = new Crc64();
  crc.update(bytes, start, end - checksumBytes);
  return crc.matches(bytes, end - checksumBytes);
}

export function dialectOf(bytes: Uint8Array, end: number): RdbDialect {
  const version = bytes[end - footBytes] | (bytes[end - footBytes + 1] << 8);
  return { version, isValkey: version >= valkeyVersion };
}

/** Decodes payloads into records. */
export class PayloadReader {
  /** The log message for the last invalid payload, or '' if that payload was merely too short. */
  complaint = '';
  /** Why the last payload cannot be loaded although it is valid, or '' if it is invalid. */
  refusal = '';
  /** How far one payload may expand; see expansion.ts. */
  expansionBytes = expansionBytesDefault;
  readonly #input = new RdbInput();
  readonly #values: ValueReader;

  constructor(keyspace: Keyspace) {
    this.#values = new ValueReader(keyspace, this.#input);
  }

  set sanitizes(isOn: boolean) {
    this.#values.sanitizes = isOn;
  }

  /** The number of decoded values that were checked for duplicate elements. */
  get sanitized(): number {
    return this.#values.sanitized;
  }

  /**
   * Decodes the payload bytes[from, to) into a new record whose key is bytes[start, end). The
   * record has no expiry and is not in a database. Returns the record, or 0 if the payload is
   * invalid.
   */
  read(bytes: Uint8Array, start: number, end: number, from: number, to: number): number {
    const input = this.#input;
    input.begin(bytes, from, to - footBytes);
    let outcome = this.#type(dialectOf(bytes, to));
    if (outcome >= 0) {
      this.#values.expansion = new Expansion(this.expansionBytes, input);
      this.#values.begin(outcome as RdbType, bytes, start, end, false);
      do {
        outcome = this.#values.step();
      } while (outcome === more);
    }
    const { position } = input;
    input.forget();
    if (outcome === whole) return this.#values.take();
    this.#values.abandon();
    this.complaint = outcome === broken ? report(position, input.reason) : '';
    this.refusal = outcome === broken && input.isRefused ? input.reason : '';
    return 0;
  }

  /** Reads the value's type, after any module metadata. Returns it, `missing` or `broken`. */
  #type(dialect: RdbDialect): number {
    const input = this.#input;
    const type = typeIn(dialect, input.byte());
    if (type !== opcodes.moduleMetadata) return type;
    const listener = { command: () => undefined, skipped: () => {} };
    const metadata = new SectionReader(input, this.#values.templates, listener);
    metadata.begin(type);
    let outcome = more;
    while (outcome === more) outcome = metadata.step();
    return outcome < 0 ? outcome : typeIn(dialect, input.byte());
  }
}
