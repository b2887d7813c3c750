/**
 * Writes a complete RDB file incrementally. It reads the data set through a View, the interface to
 * either the live memory (the arena) or a snapshot of it. `DatabaseRoots` locate each database in
 * that memory. The data must not change until the file is complete. The View must therefore be a
 * snapshot, unless the whole file is written without returning to the event loop.
 *
 *   begin(databases) ──▶ step(units) until it returns true
 *
 *   header ──▶ aux fields ──▶ databases, key by key ──▶ end, checksum
 *
 * A unit of work is one key, or `elementsPerUnit` elements of a large value, and takes about a
 * microsecond.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { idleSeconds, lfuCounter, lruClock } from '../../../storage/keyspace/access.ts';
import type { BulkItem } from '../../../storage/keyspace/auxiliary.ts';
import { type DatabaseRoots, KeyWalk } from '../../../storage/keyspace/key-walk.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import type { BackLengthForm } from '../../../storage/structures/listpack-boundary.ts';
import { readKey } from '../../../storage/structures/record.ts';
import {
  ownershipTexts,
  producedField,
  producedTexts,
} from '../../../storage/values/stream/produced-text.ts';
import {
  accessClock,
  expires,
  expiryHighHalf,
  expiryLowHalf,
  isNoEvict,
  typeOf,
  types,
} from '../../../storage/values/value.ts';
import { writePrivate } from './auxiliary-data.ts';
import type { ByteSink } from './byte-sink.ts';
import { type OutputOptions, RdbOutput } from './rdb-output.ts';
import type { BackLengthSetting } from './stream-writer.ts';
import {
  headerBytes,
  numberOf,
  opcodes,
  type RdbVersion,
  signature,
  valkeySignature,
  valkeyVersion,
  valueTypes,
} from './types.ts';
import { ValueWriter } from './value-writer.ts';

const elementsPerUnit = 64;

/** What is known of the server that will read a file. */
export interface RdbReceiver {
  /** The newest RDB version that it is known to load. */
  readonly rdbVersion: RdbVersion;
  readonly backLength: BackLengthForm | undefined;
}

/** `compresses` is `rdbcompression`, `sums` is `rdbchecksum`. */
export interface RdbWriterOptions extends Omit<OutputOptions, 'favorsSpeed'> {
  readonly version: RdbVersion;
  /** Defaults to `long`. */
  readonly backLength?: BackLengthSetting;
  /**
   * The access data to save with each key (LRU idle time or LFU counter), per `maxmemory-policy`.
   */
  readonly clocks: 'none' | 'lru' | 'lfu';
  /** Time of the snapshot in Unix milliseconds. Idle times and LFU decay are computed from it. */
  readonly nowMs: number;
  /** `lfu-decay-time`. */
  readonly lfuDecayMinutes: number;
  /**
   * The aux fields, in the order in which they are written. Strings have one character per byte.
   */
  readonly aux: readonly (readonly [name: string, value: string])[];
  /** Source code of the function libraries, one character per byte. */
  readonly libraries?: readonly string[];
  /**
   * Auxiliary state, which is not stored in keys (search index definitions, for example), as
   * encoded by `encodeAuxiliary`. It is written before the keys.
   */
  readonly auxiliary?: string;
}

export class RdbWriter {
  /** Keys written. */
  keys = 0;
  readonly #view: View;
  readonly #options: RdbWriterOptions;
  readonly #output: RdbOutput;
  readonly #values: ValueWriter;
  readonly #walk: KeyWalk;
  readonly #key = new Element();
  #bulk: Iterator<BulkItem> | undefined;
  #databases: readonly DatabaseRoots[] = [];
  /** Index of the next database to write. */
  #next = 0;
  #isInValue = false;
  /** The IDMP state that a stream's RDB type cannot hold. Aux fields after the key have it. */
  #produced: Iterator<string> | undefined;

  constructor(view: View, sink: ByteSink, options: RdbWriterOptions) {
    this.#view = view;
    this.#options = options;
    this.#output = new RdbOutput(sink, { ...options, favorsSpeed: true });
    this.#values = new ValueWriter(view, this.#output, options.version, options.backLength);
    this.#walk = new KeyWalk(view);
  }

  /** Bytes written. */
  get bytes(): number {
    return this.#output.written;
  }

  /**
   * Writes the header. `step` then writes the `bulk` items, which are large items of auxiliary
   * state, followed by the databases that have keys.
   */
  begin(databases: readonly DatabaseRoots[], bulk?: Iterator<BulkItem>): void {
    this.#bulk = bulk;
    this.#databases = databases;
    const output = this.#output;
    const { version } = this.#options;
    const isValkey = version === valkeyVersion;
    const name = isValkey ? valkeySignature : signature;
    output.text(name + String(version).padStart(headerBytes - name.length, '0'));
    for (const [name, value] of this.#options.aux) this.#aux(name, value);
    const auxiliary = latin1Bytes(this.#options.auxiliary ?? '');
    output.raw(auxiliary, 0, auxiliary.length);
    for (const code of this.#options.libraries ?? []) {
      const bytes = latin1Bytes(code);
      output.byte(opcodes.function);
      output.string(bytes, 0, bytes.length);
    }
  }

  /** Writes up to `units` units. Returns true once the file is complete and flushed. */
  step(units: number): boolean {
    const bulk = this.#bulk?.next();
    if (bulk?.done === false) {
      writePrivate(this.#output, ...bulk.value);
      return false;
    }
    this.#view.beginStep?.();
    for (let left = units; left > 0 && this.#view.isSpent !== true; left--) {
      if (this.#isInValue) this.#value();
      else if (this.#produced !== undefined) this.#producer(this.#produced);
      else if (!this.#nextKey()) return true;
    }
    return false;
  }

  /** Starts the next key. If none is left, ends the file and returns false. */
  #nextKey(): boolean {
    while (this.#walk.isDone) {
      if (this.#next === this.#databases.length) {
        this.#end();
        return false;
      }
      this.#beginDatabase(this.#databases[this.#next++]);
    }
    const ref = this.#walk.next();
    if (ref !== 0) this.#record(ref);
    return true;
  }

  #beginDatabase(roots: DatabaseRoots): void {
    const walk = this.#walk;
    if (!walk.begin(roots)) return;
    const output = this.#output;
    output.byte(opcodes.selectDb);
    output.length(roots.index);
    output.byte(opcodes.resizeDb);
    output.length(walk.keys);
    output.length(walk.expiring);
  }

  #record(ref: number): void {
    const view = this.#view;
    const output = this.#output;
    // Read the key name first. A snapshot View then fetches the key's whole record (header and
    // name) at once, instead of fetching the header fields below one by one.
    readKey(view, ref, this.#key);
    if (expires(view, ref)) {
      output.byte(opcodes.expiryMs);
      output.int64(expiryLowHalf(view, ref), expiryHighHalf(view, ref));
    }
    if (this.#options.clocks !== 'none') this.#clock(ref);
    if (isNoEvict(view, ref)) output.byte(opcodes.noEvict);
    const type = this.#values.typeOf(ref);
    output.byte(numberOf(type));
    output.string(this.#key.bytes, this.#key.start, this.#key.end);
    this.#values.begin(ref);
    if (type === valueTypes.streamListpacks5) this.#produced = ownershipTexts(view, ref);
    else if (typeOf(view, ref) === types.stream) this.#produced = producedTexts(view, ref);
    this.#value();
    this.keys++;
  }

  #value(): void {
    this.#isInValue = !this.#values.step(elementsPerUnit);
  }

  #producer(texts: Iterator<string>): void {
    const next = texts.next();
    if (next.done === true) this.#produced = undefined;
    else this.#aux(producedField, next.value);
  }

  #clock(ref: number): void {
    const clock = accessClock(this.#view, ref);
    const { clocks, lfuDecayMinutes, nowMs } = this.#options;
    if (clocks === 'lru') {
      this.#output.byte(opcodes.idle);
      this.#output.length(idleSeconds(clock, lruClock(nowMs)));
    } else {
      this.#output.byte(opcodes.frequency);
      this.#output.byte(lfuCounter(clock, nowMs, lfuDecayMinutes));
    }
  }

  #aux(name: string, value: string): void {
    this.#output.byte(opcodes.aux);
    this.#text(name);
    this.#text(value);
  }

  #text(text: string): void {
    const bytes = latin1Bytes(text);
    this.#output.string(bytes, 0, bytes.length);
  }

  #end(): void {
    this.#output.byte(opcodes.end);
    this.#output.checksum();
  }
}
