/**
 * Turns the RDB payload of a full sync into commands, as an AOF rewrite does with a data set.
 *
 *   payload ──▶ reader ──▶ staging databases ──▶ SET, RPUSH, HSET, ... ──▶ the leader runs them
 *
 * (1) The staging databases hold one slice of the payload, or one large value, at a time.
 * (2) The group's data is deleted only when the payload has yielded its first key, so a payload in
 *     an unknown format destroys nothing.
 * (3) Functions and index definitions come last, when the payload's checksum has been verified.
 */

import { encodeRequests } from '../../../common/resp/request-writer.ts';
import {
  BaseCommands,
  type BaseCommandsOptions,
} from '../../../database/persistence/aof/base-commands.ts';
import { loadOptions } from '../../../database/persistence/load-options.ts';
import { type RdbProgress, RdbReader } from '../../../database/persistence/rdb/rdb-reader.ts';
import { isNewerRedis } from '../../../database/persistence/rdb-notes.ts';
import type { SavedAuxiliary } from '../../../storage/keyspace/auxiliary.ts';
import { Database } from '../../../storage/keyspace/database.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { RaftHost } from '../host.ts';

const sliceBytes = 64 * 1024;
const unitsPerStep = 64;
const flush = encodeRequests([
  ['FLUSHALL', 'ASYNC'],
  ['FUNCTION', 'FLUSH'],
]);

/** The staging databases are reused, because a database is never freed. */
const stagingOf = new WeakMap<Keyspace, Database[]>();

export interface PayloadOwner {
  /** Called before the first command. */
  replaces(): void;
  /** Runs the next bytes of the commands. Returns an error message if a command has failed. */
  run(bytes: Uint8Array, start: number, end: number): string | undefined;
}

export class PayloadImport {
  /** Why the import has failed, if it has. */
  problem: string | undefined;
  /** The database that the source's stream has selected after the payload. */
  database = 0;
  isFromNewerRedis = false;
  /** The size of the input that the reader has not been given yet. */
  queuedBytes = 0;
  readonly #keyspace: Keyspace;
  readonly #owner: PayloadOwner;
  readonly #staging: Database[];
  readonly #reader: RdbReader;
  readonly #queue: Uint8Array[] = [];
  readonly #libraries: string[] = [];
  readonly #auxiliary: SavedAuxiliary[] = [];
  #progress: RdbProgress = 'hungry';
  #commands: BaseCommands | undefined;
  #hasReplaced = false;
  #isEnded = false;

  constructor(host: RaftHost, owner: PayloadOwner) {
    const { keyspace } = host.engine;
    const { arena, clockOfNewKeys, hasher, records, settings, tables, values } = keyspace;
    const databases =
      stagingOf.get(keyspace) ??
      keyspace.databases.map(({ index }) => new Database(keyspace, index));
    stagingOf.set(keyspace, databases);
    const auxiliary = { load: (saved: SavedAuxiliary) => void this.#auxiliary.push(saved) };
    const shared = { arena, clockOfNewKeys, hasher, records, settings, tables, values };
    this.#keyspace = keyspace;
    this.#owner = owner;
    this.#staging = databases;
    this.#reader = new RdbReader({
      ...loadOptions(host, false),
      command: () => "a Raft group cannot run the inline commands of Valkey's forkless sync",
      keyspace: { ...shared, auxiliary, databases },
      library: (code) => void this.#libraries.push(code),
      aux: (name, value) => {
        if (name === 'redis-ver') this.isFromNewerRedis = isNewerRedis(value);
        if (name !== 'repl-stream-db') return;
        const index = Number.parseInt(value, 10);
        if (index >= databases.length) this.problem = `it selects database ${index}`;
        else if (index >= 0) this.database = index;
      },
    });
  }

  add(bytes: Uint8Array, start: number, end: number): void {
    if (start === end) return;
    this.#queue.push(new Uint8Array(bytes.subarray(start, end)));
    this.queuedBytes += end - start;
  }

  /** Called when the whole payload has been added. */
  end(): void {
    this.#isEnded = true;
  }

  /** Does a small part of the work. */
  step(): RdbProgress {
    const progress = this.#commands === undefined ? this.#read() : this.#write(this.#commands);
    return this.problem === undefined ? progress : 'failed';
  }

  #read(): RdbProgress {
    const reader = this.#reader;
    if (this.#progress === 'done') return this.#isEnded ? this.#finish() : this.#skipRest();
    if (this.#progress === 'hungry') {
      const chunk = this.#queue.shift();
      if (chunk === undefined && !this.#isEnded) return 'hungry';
      this.queuedBytes -= chunk?.length ?? 0;
      if (chunk === undefined) reader.end();
      else reader.feed(chunk, 0, chunk.length);
    }
    if (reader.error === undefined) this.#progress = reader.step(sliceBytes);
    if (reader.error !== undefined) this.problem = reader.error.lines.join('; ');
    else if (this.#staging.some(({ size }) => size > 0)) this.#commands = this.#begin({});
    return 'more';
  }

  #skipRest(): RdbProgress {
    this.#queue.length = 0;
    this.queuedBytes = 0;
    return 'hungry';
  }

  #begin(options: Partial<BaseCommandsOptions>): BaseCommands {
    this.#replace();
    const sink = { write: this.#run };
    const all = { stampSeconds: 0, usesRedis88: true, joinsStrings: true, ...options };
    const commands = new BaseCommands(this.#keyspace.arena, sink, all);
    commands.begin(this.#staging.map(({ roots }) => roots));
    return commands;
  }

  #write(commands: BaseCommands): RdbProgress {
    if (!commands.step(unitsPerStep)) return 'more';
    this.#commands = undefined;
    this.#freeStaged();
    return 'more';
  }

  #replace(): void {
    if (this.#hasReplaced) return;
    this.#hasReplaced = true;
    this.#owner.replaces();
    this.#run(flush, 0, flush.length);
  }

  readonly #run = (bytes: Uint8Array, start: number, end: number): void => {
    this.problem ??= this.#owner.run(bytes, start, end);
  };

  #finish(): RdbProgress {
    const { auxiliary } = this.#keyspace;
    this.#replace();
    // The definitions are loaded only to learn the commands that create them.
    for (const saved of this.#auxiliary) this.problem ??= auxiliary.load(saved);
    const auxiliaryCommands = [['SELECT', '0'], ...auxiliary.commands()];
    auxiliary.clear();
    this.#write(this.#begin({ libraries: this.#libraries, auxiliaryCommands }));
    return 'done';
  }

  #freeStaged(): void {
    for (const db of this.#staging) {
      if (db.size > 0) this.#keyspace.reclaimer.freeKeysNow(db.take());
    }
  }

  /** Frees what has not been imported. */
  drop(): void {
    this.#reader.end();
    this.#freeStaged();
  }
}
