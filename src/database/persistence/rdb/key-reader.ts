/**
 * Reads the keys of an RDB file with their values, and adds those that are neither expired nor
 * empty to the selected database. Each `read` method reads one unit (rdb-input.ts).
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { redacted } from '../../../common/base/redacted.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import { expiryWords } from '../../../storage/values/value.ts';
import { KeyBatch } from './key-batch.ts';
import { KeyMetadata } from './key-metadata.ts';
import { type RdbInput, RdbString } from './rdb-input.ts';
import type { LoadTarget, RdbReaderOptions } from './rdb-reader.ts';
import type { RdbType } from './types.ts';
import { empty, more, whole } from './value-builder.ts';
import { ValueReader } from './value-reader.ts';

/** Maximum key length in a log message. */
const loggedKeyBytesMax = 128;
/** Maximum number of empty keys that are logged. */
const loggedEmptyKeysMax = 10;

export class KeyReader {
  keysLoaded = 0;
  keysExpired = 0;
  emptyKeysSkipped = 0;
  dropsExpired: boolean;
  readonly batch: KeyBatch;
  readonly metadata: KeyMetadata;
  readonly values: ValueReader;
  readonly #input: RdbInput;
  readonly #options: RdbReaderOptions;
  readonly #keyspace: LoadTarget;
  readonly #key = new RdbString();
  readonly #value = new RdbString();

  constructor(input: RdbInput, options: RdbReaderOptions) {
    this.#input = input;
    this.#options = options;
    this.#keyspace = options.keyspace;
    this.dropsExpired = options.dropsExpired;
    this.batch = new KeyBatch(options.keyspace, options.replaces);
    this.metadata = new KeyMetadata(input);
    this.values = new ValueReader(options.keyspace, input);
    this.values.sanitizes = options.sanitizes;
  }

  /** Reads a key and its string value. */
  readString(): number {
    const input = this.#input;
    const key = this.#key;
    const value = this.#value;
    const outcome = input.string(key);
    if (outcome < 0) return outcome;
    const valueOutcome = input.string(value);
    if (valueOutcome < 0) return valueOutcome;
    if (this.#isOver()) {
      this.#drop();
      return more;
    }
    const ref = this.#keyspace.records.createString(
      key.bytes,
      key.start,
      key.end,
      value.bytes,
      value.start,
      value.end,
      this.metadata.expires ? expiryWords : 0,
    );
    this.#add(ref);
    return more;
  }

  /** Starts the value of a key, and reads its first unit as `readElement` does. */
  beginCollection(type: RdbType, { bytes, end, start }: RdbString): number {
    const key = this.#key;
    key.bytes = bytes;
    key.start = start;
    key.end = end;
    this.values.begin(type, bytes, start, end, this.metadata.expires);
    const outcome = this.readElement();
    if (outcome === whole) return outcome;
    // The rest of the value may be in later chunks of the input.
    key.copy(bytes, start, end);
    this.values.moveKey(key, this.metadata.expires);
    return outcome;
  }

  /** Returns `whole` after the collection's last element. */
  readElement(): number {
    const outcome = this.values.step();
    if (outcome === more || outcome < 0) return outcome;
    if (outcome === empty) {
      this.#skipEmpty();
    } else if (this.#isOver()) {
      this.#keyspace.values.free(this.values.take());
      this.#drop();
    } else {
      this.#add(this.values.take());
    }
    return whole;
  }

  /** Inserts the keys that were read. Returns an error message if one is a duplicate. */
  flush(): string | undefined {
    const { batch } = this;
    batch.flush();
    if (batch.duplicate === 0) return undefined;
    const { arena, values } = this.#keyspace;
    const ref = batch.duplicate;
    const start = arena.base(ref) + keyAt(arena, ref);
    const key = latin1(arena.bytes(ref), start, start + keyLength(arena, ref));
    values.free(ref);
    batch.duplicate = 0;
    const shown = this.#options.hidesKeys === true ? redacted : key;
    return `RDB has duplicated key '${shown}' in DB ${batch.db.index}`;
  }

  /** The key of the current collection, for the log. */
  get keyText(): string {
    if (this.#options.hidesKeys === true) return redacted;
    const { bytes, end, start } = this.#key;
    return latin1(bytes, start, Math.min(end, start + loggedKeyBytesMax));
  }

  /** Returns true if the key being read has expired and must be skipped. */
  #isOver(): boolean {
    return this.metadata.expiresBefore(this.#options.nowMs) && this.dropsExpired;
  }

  #skipEmpty(): void {
    const { bytes, end, start } = this.#key;
    if (this.emptyKeysSkipped++ < loggedEmptyKeysMax) {
      this.#options.notice?.(`rdbLoadObject skipping empty key: ${latin1(bytes, start, end)}`);
    }
    this.metadata.reset();
  }

  #drop(): void {
    const { bytes, end, start } = this.#key;
    this.keysExpired++;
    this.#options.dropped?.(this.batch.db.index, bytes, start, end);
    this.metadata.reset();
  }

  #add(ref: number): void {
    const { bytes, end, start } = this.#key;
    this.metadata.apply(this.#keyspace, ref, this.#options.nowMs);
    this.batch.add(ref, this.#keyspace.hasher.hash(bytes, start, end));
    this.keysLoaded++;
    this.metadata.reset();
  }
}
