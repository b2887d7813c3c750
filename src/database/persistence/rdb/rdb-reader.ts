/**
 * Loads RDB data into a keyspace. The reader is fed bytes as they arrive from a file or socket.
 * Each call of `step` does a limited amount of work and returns one of these results:
 *
 *   step(bytes)  'hungry'   call feed(chunk), or end() at the end of the input
 *                'more'     call step again
 *                'done'     the file is complete; `restAt` locates any trailing bytes
 *                'failed'   see `error`
 *
 * rdb-parser.ts does the parsing. If Valkey compressed the whole file, the reader decompresses it
 * block by block and feeds the blocks to the parser.
 */

import type { AuxiliaryStates } from '../../../storage/keyspace/auxiliary.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { KeyObservers } from '../../../storage/keyspace/observers.ts';
import type { InnerRequest } from '../../engine/frame.ts';
import type { SnapshotSize } from '../../engine/stats/snapshot-sizes.ts';
import { Decompressor } from '../compression/decompressor.ts';
import { CompressionGauge } from './compression-gauge.ts';
import { Expansion, expansionBytesDefault } from './expansion.ts';
import { type RdbError, report } from './rdb-error.ts';
import { expansionMax, type RdbInput } from './rdb-input.ts';
import { RdbParser } from './rdb-parser.ts';

/** The destination: a keyspace, or staging databases that will later be swapped into a keyspace. */
export type LoadTarget = Pick<
  Keyspace,
  'arena' | 'clockOfNewKeys' | 'databases' | 'hasher' | 'records' | 'settings' | 'tables' | 'values'
> & {
  readonly auxiliary: Pick<AuxiliaryStates, 'load'>;
  /** Absent if the databases are not live yet. */
  readonly observers?: KeyObservers;
};

export interface RdbReaderOptions {
  readonly keyspace: LoadTarget;
  /** Unix milliseconds at which the loading began. */
  readonly nowMs: number;
  /** Whether to skip expired keys. False for an AOF base and on a replica. */
  readonly dropsExpired: boolean;
  /** `rdbchecksum`. */
  readonly checksSum: boolean;
  /** Whether listpacks are checked for duplicates (`sanitize-dump-payload`). */
  readonly sanitizes: boolean;
  /** Whether an existing key is overwritten. Otherwise a duplicate key is an error. */
  readonly replaces: boolean;
  /** `rdb-version-check relaxed`: whether to try a file of a newer, unknown version. */
  readonly isRelaxed?: boolean;
  /** If true, errors do not name the key. */
  readonly hidesKeys?: boolean;
  /** `rdb-expansion-limit`. */
  readonly expansionBytes?: number;
  /**
   * Executes one of Valkey's inline commands and returns any error message. If absent, a file that
   * contains such a command is refused.
   */
  readonly command?: ((database: number, request: InnerRequest) => string | undefined) | undefined;
  /** Called for each aux field. Both strings have one character per byte. */
  readonly aux?: (name: string, value: string) => void;
  /** Loads a function library and returns any error message. If absent, libraries are skipped. */
  readonly library?: (code: string) => string | undefined;
  /** Called for each expired key that is skipped. */
  readonly dropped?: (database: number, key: Uint8Array, start: number, end: number) => void;
  /** Called when the file is complete. Its size is counted after decompression. */
  readonly loaded?: (size: SnapshotSize) => void;
  /** True if the data has no compressed strings. `loaded` then gets the size with compression. */
  readonly isPlain?: boolean;
  /** Logs a line at notice level. */
  readonly notice?: (line: string) => void;
  /** Logs a line at warning level. If absent, `notice` is used. */
  readonly warning?: (line: string) => void;
}

export type RdbProgress = 'hungry' | 'more' | 'done' | 'failed';

/** A compressed block counts as at least this many bytes towards the byte limit of `step`. */
const blockBytesMin = 16 * 1024;

export class RdbReader {
  readonly #expansion: Expansion;
  readonly #parser: RdbParser;
  #decompressor: Decompressor | undefined;
  #isDone = false;
  readonly #options: RdbReaderOptions;
  #dataBytes = 0;

  constructor(options: RdbReaderOptions) {
    this.#options = options;
    this.#expansion = new Expansion(options.expansionBytes ?? expansionBytesDefault, this);
    this.#parser = new RdbParser(options, this.#expansion);
    if (options.isPlain === true) this.#parser.input.gauge = new CompressionGauge();
  }

  get keysLoaded(): number {
    return this.#parser.keys.keysLoaded;
  }

  get keysExpired(): number {
    return this.#parser.keys.keysExpired;
  }

  get emptyKeysSkipped(): number {
    return this.#parser.keys.emptyKeysSkipped;
  }

  /** The file's RDB version, or 0 until the header has been read. */
  get version(): number {
    return this.#parser.dialect.version;
  }

  get error(): RdbError | undefined {
    return this.#parser.error;
  }

  get isCompressed(): boolean {
    return this.#decompressor !== undefined;
  }

  /** Number of values that were checked for duplicates. */
  get sanitized(): number {
    return this.#parser.keys.values.sanitized;
  }

  /** Bytes of the file that were read. */
  get position(): number {
    return this.#input.position;
  }

  /** After 'done', the bytes that followed the RDB data are restBytes[restAt, restEnd). */
  get restBytes(): Uint8Array {
    return this.#input.bytes;
  }

  get restAt(): number {
    return this.#input.at;
  }

  get restEnd(): number {
    return this.#input.end;
  }

  get #input(): RdbInput {
    return (this.#decompressor ?? this.#parser).input;
  }

  /** Supplies the next chunk after 'hungry'. Do not modify the chunk until the next 'hungry'. */
  feed(bytes: Uint8Array, start: number, end: number): void {
    if (this.#decompressor === undefined) this.#parser.feed(bytes, start, end);
    else this.#decompressor.input.feed(bytes, start, end);
  }

  /** Signals the end of the input. Loading fails if the RDB data is not complete yet. */
  end(): void {
    if (!this.#isDone) this.#parser.failShort(this.position);
  }

  /** Processes about `bytes` bytes of RDB data, counted after decompression. */
  step(bytes: number): RdbProgress {
    const { keyspace, loaded } = this.#options;
    // The previous data set may be freed between two steps, so each step is measured separately.
    const usedBytes = keyspace.arena.usedBytes;
    const progress = this.#step(bytes);
    this.#dataBytes += keyspace.arena.usedBytes - usedBytes;
    if (progress === 'done') {
      const { gauge, position } = this.#parser.input;
      // The samples can overstate the saving by a stride.
      const fileBytes = Math.max(position - (gauge?.savedBytes ?? 0), position / expansionMax);
      loaded?.({ dataBytes: this.#dataBytes, fileBytes });
    }
    return progress;
  }

  #step(bytes: number): RdbProgress {
    const parser = this.#parser;
    if (this.#decompressor === undefined) {
      const progress = parser.step(bytes);
      this.#isDone = progress === 'done';
      if (!parser.isCompressed) return progress;
      this.#decompressor = new Decompressor(this.#expansion);
      this.#decompressor.input.feed(parser.input.bytes, parser.input.at, parser.input.end);
      parser.beginDecompressed();
    }
    return this.#isDone ? 'done' : this.#decompress(this.#decompressor, bytes);
  }

  #decompress(source: Decompressor, bytes: number): RdbProgress {
    const parser = this.#parser;
    for (let left = bytes; left > 0; left -= Math.max(source.block.length, blockBytesMin)) {
      const progress = parser.step(left);
      if (progress === 'more' || progress === 'failed') return progress;
      if (progress === 'done' && parser.input.at < parser.input.end) {
        const reason = 'Unexpected data after the end of a compressed RDB';
        parser.fail({ kind: 'corrupt', lines: [report(this.position, reason)] });
        return 'failed';
      }
      const outcome = source.next();
      if (outcome === 'hungry') return outcome;
      if (outcome === 'done' && progress === 'done') {
        this.#isDone = true;
        return outcome;
      }
      if (outcome === 'done') parser.failShort(this.position);
      else if (outcome !== 'block') parser.fail(outcome);
      if (outcome !== 'block') return 'failed';
      if (source.hasChecksum) parser.trustChecksum();
      parser.feed(source.block, 0, source.block.length);
    }
    return 'more';
  }
}
