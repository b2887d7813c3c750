/**
 * Loads the primary's RDB payload straight from the socket (`repl-diskless-load`).
 *
 *   on-empty-db   into the server's databases, which are empty
 *   flushdb       into the server's databases, after flushing them
 *   swapdb        into temporary databases, which are swapped in when complete
 *
 * (1) With `swapdb`, the current data set and functions stay intact until the new ones are
 *     complete. Clients can read the current data during the load if the payload has the server's
 *     current replication ID. The current data is then an earlier state of the same history.
 */

import { type LoadTarget, RdbReader } from '../../../database/persistence/rdb/rdb-reader.ts';
import { Functions } from '../../../database/scripting/functions.ts';
import type { SavedAuxiliary } from '../../../storage/keyspace/auxiliary.ts';
import type { ReplicationHost } from '../host.ts';
import type { Memo } from '../lost-writes/divergence-state.ts';
import { type LoadListener, payloadOptions, type Reception } from './reception.ts';
import { discardStaging, stagingFor } from './staging.ts';

export interface DirectPlan {
  /** True to load into temporary databases and keep the current data until the end. */
  readonly swaps: boolean;
  /** True to serve the current data while loading. */
  readonly serves: boolean;
}

export class DirectReception implements Reception {
  /** The payload's auxiliary data, such as search index definitions. It is applied at the swap. */
  readonly #auxiliary: SavedAuxiliary[] = [];
  readonly target = 'to parser';
  problem: string | undefined;
  reason = '';
  database = -1;
  readonly memos: Memo[] = [];
  readonly #server: ReplicationHost;
  readonly #plan: DirectPlan;
  #staging: LoadTarget | undefined;
  /** The functions in the payload. The server's current functions stay callable until the swap. */
  readonly #functions = new Functions();
  #reader: RdbReader | undefined;
  #isOver = false;

  constructor(server: ReplicationHost, plan: DirectPlan) {
    this.#server = server;
    this.#plan = plan;
  }

  get flushesFirst(): boolean {
    return !this.#plan.swaps;
  }

  begins(totalBytes: number): void {
    const { aof, config, engine, loading, log, replication, saving } = this.#server;
    if (this.#plan.swaps) {
      this.#staging = stagingFor(engine.keyspace, (saved) => this.#auxiliary.push(saved));
    } else {
      const unsaved = replication.discardHistory();
      if (unsaved !== undefined) {
        this.reason = unsaved;
        this.problem = unsaved;
        return;
      }
      log.write('notice', 'MASTER <-> REPLICA sync: Flushing old data');
      aof.suspend();
    }
    saving.cancel();
    if (!this.#plan.swaps) engine.keyspace.emptyAll(config.bool('replica-lazy-flush'));
    log.write('notice', 'MASTER <-> REPLICA sync: Loading DB in memory');
    if (this.#plan.serves) {
      loading.replaces();
      engine.isAsyncLoading = true;
    } else {
      loading.begin(totalBytes);
    }
    this.#reader = this.#readerInto(this.#staging ?? engine.keyspace);
  }

  #readerInto(keyspace: LoadTarget): RdbReader {
    const { loading } = this.#server;
    const { functions } = this.#server.scripting;
    if (!this.#plan.swaps) functions.clear();
    return new RdbReader({
      ...payloadOptions(this.#server, this, !this.#plan.swaps),
      library: this.#plan.swaps
        ? (code) => functions.take(code, false, this.#functions)
        : loading.library,
      keyspace,
      // The handshake has asked for that.
      isPlain: true,
    });
  }

  payload(bytes: Uint8Array, start: number, end: number): void {
    const reader = this.#reader;
    if (reader === undefined || start === end || this.problem !== undefined) return;
    const { loading } = this.#server;
    reader.feed(bytes, start, end);
    const progress = reader.step(Number.POSITIVE_INFINITY);
    loading.progress(reader);
    if (progress === 'failed') this.#fail(reader);
  }

  #fail(reader: RdbReader): void {
    const lines = reader.error?.lines ?? [];
    this.reason = lines[0] ?? '';
    for (const line of lines) this.#server.log.write('warning', line);
    this.problem =
      'Failed trying to load the MASTER synchronization DB from socket, check server logs.';
  }

  finish(talk: LoadListener): void {
    const reader = this.#reader;
    // No more input will come, so the payload is either complete or truncated.
    reader?.end();
    const isWhole = reader !== undefined && reader.error === undefined;
    if (reader !== undefined && !isWhole) {
      this.#fail(reader);
      this.#server.log.write('warning', this.problem ?? '');
    }
    const isIn = isWhole && (this.#staging === undefined || this.#swap(this.#staging, talk));
    if (isIn) this.#end();
    talk.done(isIn);
  }

  /** Swaps in the loaded databases. Returns false if the current data must be kept. */
  #swap(staging: LoadTarget, talk: LoadListener): boolean {
    const { aof, engine, log } = this.#server;
    const { keyspace } = engine;
    const unsaved = talk.replaces();
    if (unsaved !== undefined) {
      this.reason = unsaved;
      return false;
    }
    // Stop the AOF only after `talk.replaces`, because that call can refuse the swap. It refuses if
    // the current data has writes that the new primary lacks, and those writes cannot be saved.
    aof.suspend();
    log.write('notice', 'MASTER <-> REPLICA sync: Swapping active DB with loaded DB');
    for (const db of keyspace.databases) {
      const loaded = staging.databases[db.index];
      engine.watched.databaseChanges(db, loaded);
      db.swapWith(loaded);
      engine.swapped(db.index, db.index);
    }
    this.#server.scripting.functions.become(this.#functions);
    keyspace.auxiliary.clear();
    for (const saved of this.#auxiliary) {
      const problem = keyspace.auxiliary.load(saved);
      if (problem !== undefined) log.write('warning', `Cannot load '${saved.name}': ${problem}`);
    }
    keyspace.observers.loaded();
    log.write('notice', 'MASTER <-> REPLICA sync: Discarding old DB in background');
    this.#discard();
    return true;
  }

  drop(): void {
    const reader = this.#reader;
    if (this.#isOver || reader === undefined) return;
    if (this.problem === undefined) {
      // The transfer was interrupted. Log where in the payload it stopped.
      reader.end();
      for (const line of reader.error?.lines ?? []) this.#server.log.write('warning', line);
    }
    this.#end();
    const { keyspace } = this.#server.engine;
    if (this.#plan.swaps) {
      this.#server.log.write(
        'notice',
        'MASTER <-> REPLICA sync: Discarding temporary DB in background',
      );
      this.#discard();
    } else {
      keyspace.emptyAll(false);
      this.#server.scripting.functions.clear();
    }
  }

  #discard(): void {
    if (this.#staging !== undefined) discardStaging(this.#server.engine.keyspace, this.#staging);
    this.#staging = undefined;
  }

  #end(): void {
    const { engine, loading } = this.#server;
    this.#isOver = true;
    if (this.#plan.serves) engine.isAsyncLoading = false;
    else loading.end();
  }
}
