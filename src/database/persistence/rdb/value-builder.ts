/**
 * Holds the record that is being built from an RDB file or a DUMP payload. A record is the block of
 * memory that represents a key and its value. The builder owns the record until `take` is called.
 * `abandon` frees a partly built record.
 */
import { type Encoding, expiryWords, type ValueType } from '../../../storage/values/value.ts';
import type { ValueHost } from '../../../storage/values/value-host.ts';
import type { Values } from '../../../storage/values/values.ts';

/**
 * Results of a reader's `step` method, in addition to `missing` and `broken` (rdb-input.ts). `more`
 * means that the value continues, and `whole` that it is complete.
 */
export const more = 0;
export const whole = 1;
/** The value has no elements and must not be stored. */
export const empty = 2;

export interface ValueBuilderHost extends ValueHost {
  readonly values: Values;
}

export class ValueBuilder {
  readonly host: ValueBuilderHost;
  /** The record, or 0 if none has been created yet. */
  ref = 0;
  #key: Uint8Array = new Uint8Array(0);
  #start = 0;
  #end = 0;
  #extraWords = 0;

  constructor(host: ValueBuilderHost) {
    this.host = host;
  }

  /**
   * Sets the next record's key. The key is not copied here, so its bytes must stay valid until the
   * record has been created. If `expires` is set, the record gets room for an expiry time.
   */
  setKey(bytes: Uint8Array, start: number, end: number, expires: boolean): void {
    this.#key = bytes;
    this.#start = start;
    this.#end = end;
    this.#extraWords = expires ? expiryWords : 0;
  }

  createString(value: Uint8Array, from: number, to: number): void {
    this.ref = this.host.values.records.createString(
      this.#key,
      this.#start,
      this.#end,
      value,
      from,
      to,
      this.#extraWords,
    );
  }

  createCollection(type: ValueType, encoding: Encoding, root: number): void {
    this.ref = this.host.values.records.createCollection(
      this.#key,
      this.#start,
      this.#end,
      type,
      encoding,
      root,
      this.#extraWords,
    );
  }

  /** Returns the record and passes its ownership to the caller. */
  take(): number {
    const { ref } = this;
    this.ref = 0;
    return ref;
  }

  abandon(): void {
    if (this.ref !== 0) this.host.values.free(this.ref);
    this.ref = 0;
  }
}
