/**
 * Loads a payload into temporary databases while it is still being written to disk. Only an empty
 * replica does this, so memory never holds two data sets.
 *
 * (1) Before `install`, it changes nothing but the memory in use. Whatever the payload has besides
 *     keys, including its log lines, is deferred.
 * (2) It reports no error. After any problem it gives up, and the file is loaded as usual.
 */
import { assert } from '../../../common/base/assert.ts';
import {
  type LoadTarget,
  RdbReader,
  type RdbReaderOptions,
} from '../../../database/persistence/rdb/rdb-reader.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { discardStaging, stagingFor } from './staging.ts';

const deferredBytesMax = 16 * 1024 * 1024;
/** What a deferred step counts for, in addition to its text. */
const stepBytes = 256;

/** Returns an error message if it fails. */
type Step = () => string | undefined;

export class EarlyLoad {
  readonly reader: RdbReader;
  readonly #keyspace: Keyspace;
  readonly #staging: LoadTarget;
  readonly #deferred: Step[] = [];
  #deferredBytes = 0;
  #state: 'reading' | 'complete' | 'discarded' = 'reading';

  /** `options` are those with which the file would be loaded. */
  constructor(keyspace: Keyspace, options: RdbReaderOptions) {
    const defer = (text: string, step: Step): undefined => {
      this.#deferredBytes += stepBytes + text.length;
      if (this.#deferredBytes <= deferredBytesMax) this.#deferred.push(step);
    };
    this.#keyspace = keyspace;
    this.#staging = stagingFor(keyspace, (saved) =>
      defer('', () => keyspace.auxiliary.load(saved)),
    );
    this.reader = new RdbReader({
      ...options,
      keyspace: this.#staging,
      command: undefined,
      library: (code) => defer(code, () => options.library?.(code)),
      aux: (name, value) => defer(name + value, () => void options.aux?.(name, value)),
      notice: (line) => defer(line, () => void options.notice?.(line)),
      warning: (line) => defer(line, () => void options.warning?.(line)),
    });
  }

  get isComplete(): boolean {
    return this.#state === 'complete';
  }

  feed(bytes: Uint8Array, start: number, end: number): void {
    if (this.#state !== 'reading' || start === end) return;
    this.reader.feed(bytes, start, end);
    const progress = this.reader.step(Number.POSITIVE_INFINITY);
    if (progress === 'failed' || this.#deferredBytes > deferredBytesMax) this.discard();
    else if (progress === 'done') this.#state = 'complete';
  }

  /** Moves the data into the emptied keyspace. If this returns false, empty the keyspace again. */
  install(): boolean {
    assert(this.isComplete, 'early load: only a complete data set is installed');
    for (const db of this.#keyspace.databases) db.swapWith(this.#staging.databases[db.index]);
    const isAccepted = this.#deferred.every((step) => step() === undefined);
    this.discard();
    if (isAccepted) this.#keyspace.observers.loaded();
    return isAccepted;
  }

  discard(): void {
    if (this.#state === 'discarded') return;
    this.#state = 'discarded';
    this.#deferred.length = 0;
    this.reader.end();
    discardStaging(this.#keyspace, this.#staging);
  }
}
