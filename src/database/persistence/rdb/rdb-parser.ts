/**
 * Parses uncompressed RDB data into a keyspace, for `RdbReader`, which documents `feed` and `step`.
 * It follows the structure of the file, and leaves keys and values to key-reader.ts.
 *
 *   header ──▶ opcode ──▶ value, element by element ──▶ opcode ──▶ ... ──▶ checksum
 *
 * The input is read in units, such as one opcode with its operands or one element of a collection.
 * If a unit is incomplete, it is read again from its start when more bytes have arrived.
 *
 * For any input, the reader ends with a valid keyspace or an error, using time and memory linear in
 * the input. Keys read before an error stay in the keyspace.
 *
 * Loading triggers no keyspace events, notifies no watchers and updates no statistics.
 *
 * (1) Keys are inserted in batches (key-batch.ts). The batch is flushed before `step` returns.
 */

import { assert } from '../../../common/base/assert.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import type { SavedAuxiliary } from '../../../storage/keyspace/auxiliary.ts';
import { takeProduced } from '../../../storage/keyspace/produced.ts';
import { producedField } from '../../../storage/values/stream/produced-text.ts';
import { codecOfModule, unknownModule } from '../type-codecs.ts';
import { AuxiliaryReader, privateAuxiliary } from './auxiliary-data.ts';
import type { Expansion } from './expansion.ts';
import { readHeader } from './header.ts';
import { KeyReader } from './key-reader.ts';
import { readModuleId } from './module-codec.ts';
import { newerFile } from './newer.ts';
import {
  corrupt,
  type RdbError,
  type RdbErrorKind,
  shortRead,
  wrongChecksumLine,
} from './rdb-error.ts';
import { broken, missing, RdbInput, RdbString } from './rdb-input.ts';
import type { LoadTarget, RdbProgress, RdbReaderOptions } from './rdb-reader.ts';
import { SectionReader } from './section-reader.ts';
import { takeSlotImport } from './slot-import.ts';
import {
  checksumVersionMin,
  compressedSignature,
  headerBytes,
  isNewer,
  noChecksumField,
  numberOf,
  opcodes,
  type RdbDialect,
  type RdbType,
  rdbTypeNames,
  typeIn,
  valkeyVersion,
  valueTypes,
} from './types.ts';
import { more, whole } from './value-builder.ts';

type State = 'header' | 'opcode' | 'value' | 'auxiliary' | 'section' | 'checksum' | Stopped;
type Stopped = 'compressed' | 'done' | 'failed';

/** A unit that consumes no input counts as this many bytes towards the byte limit of `step`. */
const idleUnitBytes = 256;
const unitsAtOnce = 256;
const arenaFullLine = 'Out of memory loading DB: the data set has reached the limit of 56 GiB';
const checksumBytes = 8;
/** The checksum is updated in pieces that are long, but still in the CPU cache. */
const summedBytesMin = 24 * 1024;

export class RdbParser {
  readonly keys: KeyReader;
  dialect: RdbDialect = { version: 0, isValkey: false };
  error: RdbError | undefined;
  #checksSum: boolean;
  /** If this is false, any checksum other than 0 is found to be wrong. */
  #expectsSum = true;
  #isTrusted = false;
  #mayBeCompressed = true;
  #hasSkippedMetadata = false;
  readonly #options: RdbReaderOptions;
  readonly #keyspace: LoadTarget;
  readonly input = new RdbInput();
  readonly #crc = new Crc64();
  readonly #key = new RdbString();
  readonly #value = new RdbString();
  #state: State = 'header';
  /** The number of bytes left in the budget of the current `step` call. */
  #left = 0;
  /** The checksum covers the input up to this position. */
  #summedAt = 0;
  readonly #auxiliary = new AuxiliaryReader(this.input);

  readonly #sections: SectionReader;

  constructor(options: RdbReaderOptions, expansion: Expansion) {
    this.#options = options;
    this.#keyspace = options.keyspace;
    this.keys = new KeyReader(this.input, options);
    this.keys.values.expansion = expansion;
    this.#checksSum = options.checksSum;
    this.#sections = new SectionReader(this.input, this.keys.values.templates, {
      command: (request) => {
        if (options.command === undefined) return 'only a server can run its inline commands';
        this.#flush();
        return options.command(this.keys.batch.db.index, request);
      },
      skipped: (name) => {
        if (!this.#hasSkippedMetadata) this.#warn(`Skipping the key metadata of class '${name}'`);
        this.#hasSkippedMetadata = true;
      },
    });
  }

  /** True if parsing stopped at the start of the input, because the input is compressed. */
  get isCompressed(): boolean {
    return this.#state === 'compressed';
  }

  /** Starts over. The input from now on is the decompressed file. */
  beginDecompressed(): void {
    this.input.begin(this.input.bytes, 0, 0);
    this.#summedAt = 0;
    this.#mayBeCompressed = false;
    this.#state = 'header';
  }

  /** Skips the CRC64, which Valkey need not fill in if the compressed frame has a checksum. */
  trustChecksum(): void {
    this.#isTrusted = true;
    this.#checksSum = false;
  }

  feed(bytes: Uint8Array, start: number, end: number): void {
    this.input.feed(bytes, start, end);
    this.#summedAt = this.input.at;
  }

  failShort(position: number): void {
    this.fail(shortRead(position));
  }

  /** Processes about `bytes` bytes of the available input. */
  step(bytes: number): RdbProgress {
    const { input } = this;
    this.#left = bytes;
    let outcome = more;
    while (outcome === more && this.#left > 0 && this.#isReading) {
      if (input.at - this.#summedAt >= summedBytesMin) this.#sum();
      outcome = this.#units();
      if (outcome === more && this.#keyspace.arena.isFull) this.#refuse(arenaFullLine, 'refused');
    }
    if (outcome === missing) input.rewind();
    else if (outcome === broken) this.#broken();
    this.#sum();
    this.#flush();
    assert(this.keys.batch.isEmpty, 'RDB: a step leaves no key in the batch');
    if (this.#state === 'done' || this.#state === 'failed') return this.#state;
    if (outcome !== missing) return 'more';
    input.release();
    this.#summedAt = input.at;
    return 'hungry';
  }

  /**
   * Reads up to `unitsAtOnce` units. The limit makes this function return often, so V8 has type
   * feedback for all of its code when it optimizes the function. A single long loop would be
   * recompiled repeatedly, because V8 would have no feedback for the code after the loop.
   */
  #units(): number {
    const { input } = this;
    for (let i = 0; i < unitsAtOnce && this.#left > 0 && this.#isReading; i++) {
      const before = input.at;
      const outcome = input.isFilled ? this.#unit() : missing;
      if (outcome < 0) return outcome;
      this.#left -= input.at === before ? idleUnitBytes : input.at - before;
      input.mark();
    }
    return more;
  }

  get #isReading(): boolean {
    return this.#state !== 'done' && this.#state !== 'failed' && this.#state !== 'compressed';
  }

  /** Reads one unit. Returns `more`, `missing` (incomplete input) or `broken` (invalid input). */
  #unit(): number {
    switch (this.#state) {
      case 'header':
        return this.#header();
      case 'opcode':
        return this.#opcode();
      case 'value':
        return this.#element();
      case 'auxiliary':
        return this.#auxiliaryItem();
      case 'section':
        return this.#section();
      default:
        return this.#checksum();
    }
  }

  #header(): number {
    const { input } = this;
    if (!input.has(headerBytes)) return missing;
    const text = latin1(input.bytes, input.at, input.at + headerBytes);
    if (this.#mayBeCompressed && text.startsWith(compressedSignature)) {
      this.#state = 'compressed';
      return more;
    }
    input.at += headerBytes;
    const dialect = readHeader(text, this.#options.isRelaxed);
    if (typeof dialect === 'string') {
      const cause = newerFile(text);
      this.fail({ kind: 'format', lines: cause === undefined ? [dialect] : [dialect, cause] });
      return more;
    }
    this.dialect = dialect;
    // An inline command can remove the TTL of a key that has already been read.
    if (dialect.isValkey && dialect.version > valkeyVersion) this.keys.dropsExpired = false;
    if (isNewer(dialect)) {
      this.#checksSum = !this.#isTrusted;
      this.#warn(`Loading unknown RDB version ${dialect.version}, as rdb-version-check allows`);
    }
    this.#state = 'opcode';
    return more;
  }

  #opcode(): number {
    const type = typeIn(this.dialect, this.input.byte());
    switch (type) {
      case missing:
        return missing;
      case valueTypes.string:
        return this.keys.readString();
      case opcodes.expiryMs:
        return this.keys.metadata.readExpiry(true);
      case opcodes.expirySeconds:
        return this.keys.metadata.readExpiry(false);
      case opcodes.idle:
        return this.keys.metadata.readIdle();
      case opcodes.frequency:
        return this.keys.metadata.readFrequency();
      case opcodes.noEvict:
        this.keys.metadata.isNoEvict = true;
        return more;
      case opcodes.hashTemplate:
      case opcodes.moduleMetadata:
      case opcodes.inlineCommand:
        this.#sections.begin(type);
        this.#state = 'section';
        return more;
      case opcodes.selectDb:
        return this.#selectDb();
      case opcodes.resizeDb:
        return this.#resizeDb();
      case opcodes.slotInfo:
        return this.#slotInfo();
      case opcodes.slotImport:
        return takeSlotImport(this.input, this.#key, this.#options.aux);
      case opcodes.aux:
        return this.#aux();
      case opcodes.function:
        return this.#library();
      case opcodes.functionPreRelease:
        return this.input.fail('Pre-release function format not supported.');
      case opcodes.moduleAux:
        return this.#beginAuxiliary();
      case opcodes.end:
        return this.#endOfKeys();
      default:
        return this.#beginCollection(type);
    }
  }

  // Opcodes between keys.

  #selectDb(): number {
    const index = this.input.length();
    if (index < 0) return index;
    const { databases } = this.#keyspace;
    if (index >= databases.length) {
      const line =
        'FATAL: Data file was created with a Redis server configured to handle more than ' +
        `${databases.length} databases. Exiting\n`;
      return this.#refuse(line, 'refused');
    }
    this.#flush();
    this.keys.batch.select(databases[index]);
    return more;
  }

  #resizeDb(): number {
    const { input } = this;
    const keys = input.length();
    if (keys < 0) return keys;
    const expiring = input.length();
    if (expiring < 0) return expiring;
    this.keys.batch.expect(keys, expiring);
    return more;
  }

  /** Skips the three lengths of a slot info opcode, which are only hints. */
  #slotInfo(): number {
    for (let i = 0; i < 3; i++) {
      const length = this.input.length();
      if (length < 0) return length;
    }
    return more;
  }

  #aux(): number {
    const name = this.#key;
    const value = this.#value;
    const outcome = this.input.string(name);
    if (outcome < 0) return outcome;
    const valueOutcome = this.input.string(value);
    if (valueOutcome < 0) return valueOutcome;
    const field = latin1(name.bytes, name.start, name.end);
    const saved = privateAuxiliary(field, value);
    if (saved !== undefined) return this.#loadAuxiliary(saved);
    const text = latin1(value.bytes, value.start, value.end);
    this.#flush();
    if (field === 'used-mem') this.#keyspace.arena.hugePages.expect(Number(text));
    if (field === producedField) takeProduced(this.#keyspace, this.keys.batch.db, text);
    else if (field === noChecksumField) this.#expectsSum = false;
    else this.#options.aux?.(field, text);
    return more;
  }

  #library(): number {
    const text = this.#value;
    const outcome = this.input.string(text);
    if (outcome < 0) return outcome;
    const problem = this.#options.library?.(latin1(text.bytes, text.start, text.end));
    return problem === undefined
      ? more
      : this.#refuse(`Failed creating the library: ${problem}`, 'refused');
  }

  #beginAuxiliary(): number {
    const outcome = this.#auxiliary.begin();
    if (outcome === more) this.#state = 'auxiliary';
    return outcome;
  }

  #auxiliaryItem(): number {
    const outcome = this.#auxiliary.step();
    if (outcome !== whole) return outcome;
    this.#state = 'opcode';
    const { isKnown, saved } = this.#auxiliary;
    if (!isKnown) {
      this.#warn(`Skipping the auxiliary data of module '${saved.name}', which is not supported`);
      return more;
    }
    return this.#loadAuxiliary(saved);
  }

  #section(): number {
    const outcome = this.#sections.step();
    if (outcome === whole && this.#isReading) this.#state = 'opcode';
    return Math.min(outcome, more);
  }

  #loadAuxiliary(saved: SavedAuxiliary): number {
    const problem = this.#keyspace.auxiliary.load(saved);
    if (problem === undefined) return more;
    return this.#refuse(`Cannot load the data of module '${saved.name}': ${problem}`, 'refused');
  }

  /** Refuses the file if the next value belongs to an unknown module type. */
  #checkModule(): number {
    const { input } = this;
    const { at } = input;
    const id = readModuleId(input);
    if (typeof id === 'number') return id;
    input.at = at;
    if (codecOfModule(id) !== undefined) return whole;
    const line = `The RDB file contains module data I can't load: ${unknownModule(id)}`;
    return this.#refuse(line, 'refused');
  }

  #endOfKeys(): number {
    if (this.dialect.version < checksumVersionMin) {
      this.#finish();
      return more;
    }
    this.#sum();
    this.#state = 'checksum';
    return more;
  }

  #checksum(): number {
    const { input } = this;
    if (!input.has(checksumBytes)) return missing;
    if (this.#checksSum) {
      if (input.int32(0) === 0 && input.int32(4) === 0) {
        if (isNewer(this.dialect)) return input.refuse('an unknown version needs a checksum');
        this.#notice('RDB file was saved with checksum disabled: no check performed.');
      } else if (!this.#crc.matches(input.bytes, input.at)) {
        this.#corrupt('RDB CRC error', wrongChecksumLine(this.#crc.value(), input.bytes, input.at));
        return more;
      }
    }
    input.at += checksumBytes;
    this.#finish();
    return more;
  }

  // Keys and values.

  #beginCollection(type: number): number {
    if (isNewer(this.dialect) && !(type in rdbTypeNames)) {
      return this.input.refuse(`type or opcode ${numberOf(type)} is unknown`);
    }
    const outcome = this.input.string(this.#key);
    if (outcome < 0) return outcome;
    const checked = type === valueTypes.module ? this.#checkModule() : whole;
    if (checked !== whole) return checked;
    this.input.mark();
    const first = this.keys.beginCollection(type as RdbType, this.#key);
    if (first === whole) return more;
    this.#state = 'value';
    return first;
  }

  #element(): number {
    const outcome = this.keys.readElement();
    if (outcome !== whole) return outcome;
    this.#state = 'opcode';
    return more;
  }

  #flush(): void {
    const problem = this.keys.flush();
    if (problem !== undefined) this.#refuse(problem, 'corrupt');
  }

  // Completion and errors.

  /** Adds the bytes consumed so far to the checksum. */
  #sum(): void {
    const { at, bytes } = this.input;
    const isSummed = this.#state !== 'checksum' && this.#state !== 'done';
    if (this.#checksSum && this.#expectsSum && isSummed) {
      this.#crc.update(bytes, this.#summedAt, at);
    }
    this.#summedAt = at;
  }

  #finish(): void {
    this.#flush();
    if (this.#state === 'failed') return;
    this.#state = 'done';
    this.#keyspace.observers?.loaded();
    const { emptyKeysSkipped, keysExpired, keysLoaded } = this.keys;
    const skipped = emptyKeysSkipped === 0 ? '' : `, empty keys skipped: ${emptyKeysSkipped}`;
    this.#notice(
      `Done loading RDB, keys loaded: ${keysLoaded}, keys expired: ${keysExpired}${skipped}.`,
    );
  }

  #refuse(line: string, kind: RdbErrorKind): number {
    this.fail({ kind, lines: [line] });
    return more;
  }

  /** Fails after a read has returned `broken`. */
  #broken(): void {
    const { isRefused, reason } = this.input;
    const what = this.#state === 'value' ? `key '${this.keys.keyText}'` : 'the RDB data';
    if (isRefused) this.#refuse(`Cannot load ${what}: ${reason}`, 'refused');
    else this.#corrupt(reason);
  }

  /** Fails with a corruption error. The lines in `before` are logged first. */
  #corrupt(reason: string, ...before: string[]): void {
    const error = corrupt(reason, {
      position: this.input.position,
      doing: this.#state === 'checksum' ? 'check-sum' : 'read-object-value',
      key: this.#state === 'value' ? this.keys.keyText : undefined,
      type: this.keys.values.type,
      keysRead: this.keys.keysLoaded + this.keys.keysExpired,
    });
    this.fail({ ...error, lines: [...before, ...error.lines] });
  }

  fail(error: RdbError): void {
    this.keys.values.abandon();
    this.error ??= error;
    this.#state = 'failed';
  }

  #warn(line: string): void {
    (this.#options.warning ?? this.#options.notice)?.(line);
  }

  #notice(line: string): void {
    this.#options.notice?.(line);
  }
}
