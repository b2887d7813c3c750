/**
 * Blocked sessions (client connections). A blocking command that finds no data waits on its keys.
 * When one of those keys is created or gains elements, the key becomes "ready", and the whole
 * command is executed again as if it had just arrived. A command that has not run yet, such as one
 * delayed by CLIENT PAUSE, belongs to waiting/waits.ts instead.
 *
 *   runs ──▶ no data ──▶ blocks ──▶ key ready ──▶ runs again (and may block again)
 *                           ├─────▶ deadline: timeout reply
 *                           └─────▶ CLIENT UNBLOCK or disconnect
 *
 * (1) Sessions blocked on a key are served in FIFO order, by running their commands again. If a
 *     command pops an element, the next session does not see that element. If the command only
 *     reads the element, the next session sees it too.
 * (2) A blocked session's connection executes no further requests (`Carrier.setSuspended`).
 * (3) If a key becomes ready during a command, the sessions blocked on it are served after that
 *     command. If the command is part of a transaction, they are served after the transaction.
 * (4) A command that requires its key to exist (`needsKey`) also runs again when the key is deleted
 *     or overwritten, so that the command can reply with an error.
 * (5) A command can specify a time at which data may become available although no key changes
 *     (`retryAtMs`). At that time the command runs again, and so do the commands of all other
 *     sessions blocked on the same keys.
 * (6) If a command runs again and blocks again, it keeps its original deadline.
 */
import { latin1, latin1Bytes, textBytesMax } from '../../common/base/bytes.ts';
import type { Database } from '../../storage/keyspace/database.ts';
import type { HeapUse } from '../../storage/keyspace/heap-use.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { keyAt, keyLength } from '../../storage/structures/record.ts';
import { typeOf, type ValueType } from '../../storage/values/value.ts';
import type { Args } from './args.ts';
import type { Command } from './command.ts';
import { keepArgs, type QueuedCommand } from './command-queue.ts';
import type { Session } from './session.ts';
import type { WaitReason } from './waiting/reasons.ts';

export interface BlockedState {
  readonly command: QueuedCommand;
  readonly database: number;
  /** The type that a key must have to be ready; undefined if not blocked on keys. */
  readonly type: ValueType | undefined;
  readonly keys: readonly string[];
  readonly needsKey: boolean;
  readonly awaitsGrowth?: boolean | undefined;
  /** Unix milliseconds; 0 means no timeout. */
  readonly deadlineMs: number;
  /** When to run the command again, in Unix milliseconds; 0 means never. See (5). */
  readonly retryAtMs?: number | undefined;
  /** Writes the reply when the wait ends. Only for waits on something other than keys. */
  readonly ended?: (() => void) | undefined;
  /** If true, CLIENT UNBLOCK cannot end this wait. */
  readonly ignoresClientUnblock?: boolean | undefined;
  /** Set if the command has yet to take effect. The state is then a `Wait`. */
  readonly reason?: WaitReason;
}

export interface WaitOptions {
  readonly type: ValueType;
  /** True if the command must reply with an error when one of its keys is deleted. */
  readonly needsKey?: boolean;
  /** True if a list that exists can still be too short for the command. */
  readonly awaitsGrowth?: boolean;
  /** Indexes of the first and the last key among the arguments. */
  readonly firstKey: number;
  readonly lastKey: number;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  /** When to retry, in Unix milliseconds; 0 means never. */
  readonly retryAtMs?: number;
}

export interface KeylessBlockOptions {
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  /** Writes the reply when the wait ends without an error. */
  readonly ended: () => void;
  readonly ignoresClientUnblock?: boolean;
  /** How many arguments to keep, for a large request that is never repeated. By default, all. */
  readonly keptCount?: number;
}

const noKeys: readonly string[] = [];

interface ReadyKey {
  readonly database: number;
  readonly name: string;
  readonly key: Uint8Array;
}

export class Blocking {
  /** Number of blocked sessions with `awaitsGrowth`. */
  awaitingGrowth = 0;
  readonly #keyspace: Keyspace;
  readonly #heap: HeapUse;
  readonly #runAgain: (session: Session, queued: QueuedCommand) => void;
  /** Per database, the sessions blocked on each key, in FIFO order. */
  readonly #waiting: Map<string, Set<Session>>[] = [];
  readonly #sessions = new Set<Session>();
  /** Number of blocked sessions with `needsKey`. */
  #needing = 0;
  #ready = new Map<string, ReadyKey>();
  #isServing = false;
  /** The original deadline of the command that is running again. See (6). */
  #keptDeadlineMs: number | undefined;

  constructor(
    keyspace: Keyspace,
    heap: HeapUse,
    runAgain: (session: Session, queued: QueuedCommand) => void,
  ) {
    this.#keyspace = keyspace;
    this.#heap = heap;
    this.#runAgain = runAgain;
    for (const _ of keyspace.databases) this.#waiting.push(new Map());
  }

  get count(): number {
    return this.#sessions.size;
  }

  /** Number of distinct keys that sessions are blocked on. */
  get keyCount(): number {
    return this.#waiting.reduce((sum, keys) => sum + keys.size, 0);
  }

  /** Number of keys whose deletion must wake a session. See (4). */
  get neededKeyCount(): number {
    let count = 0;
    for (const keys of this.#needing === 0 ? [] : this.#waiting) {
      for (const sessions of keys.values()) {
        if ([...sessions].some(({ blocked }) => blocked?.needsKey === true)) count++;
      }
    }
    return count;
  }

  /** True while a command runs again because one of its keys is ready. */
  get isServingKey(): boolean {
    return this.#keptDeadlineMs !== undefined;
  }

  get hasReady(): boolean {
    return this.#ready.size > 0;
  }

  /** The earliest deadline or retry time of any blocked session, or 0. */
  get nextDeadlineMs(): number {
    let next = 0;
    for (const { blocked } of this.#sessions) {
      for (const atMs of [blocked?.deadlineMs ?? 0, blocked?.retryAtMs ?? 0]) {
        if (atMs !== 0 && (next === 0 || atMs < next)) next = atMs;
      }
    }
    return next;
  }

  /** Blocks the session on keys of the running command. */
  wait(session: Session, command: Command, args: Args, options: WaitOptions): void {
    const keys: string[] = [];
    const waiting = this.#waiting[session.database];
    for (let i = options.firstKey; i <= options.lastKey; i++) args.checkText(i);
    for (let i = options.firstKey; i <= options.lastKey; i++) {
      const name = args.text(i);
      const others = waiting.get(name);
      if (others?.has(session) === true) continue;
      keys.push(name);
      this.#heap.keep(session, 1, name.length);
      if (others === undefined) waiting.set(name, new Set<Session>().add(session));
      else others.add(session);
    }
    const { nowMs } = this.#keyspace;
    const deadlineMs = options.timeoutMs === 0 ? 0 : nowMs + options.timeoutMs;
    this.#sessions.add(session);
    this.#block(session, {
      command: keepArgs(command, args),
      database: session.database,
      type: options.type,
      keys,
      needsKey: options.needsKey ?? false,
      awaitsGrowth: options.awaitsGrowth,
      deadlineMs: this.#keptDeadlineMs ?? deadlineMs,
      retryAtMs: options.retryAtMs,
    });
  }

  /** Blocks the session on something other than keys. `ended` writes the reply. */
  blockWithoutKeys(
    session: Session,
    {
      command,
      deadlineMs,
      ended,
      ignoresClientUnblock,
    }: Omit<BlockedState, 'database' | 'type' | 'keys' | 'needsKey'>,
  ): void {
    this.#sessions.add(session);
    this.#block(session, {
      command,
      database: session.database,
      type: undefined,
      keys: noKeys,
      needsKey: false,
      deadlineMs,
      ended,
      ignoresClientUnblock,
    });
  }

  /** Signals that a key was created or gained elements. */
  keyReady(database: number, key: Uint8Array, start: number, end: number): void {
    // Clients such as those in WAIT are blocked without keys.
    if (this.#sessions.size === 0 || this.#waiting[database].size === 0) return;
    if (end - start > textBytesMax) return;
    const name = latin1(key, start, end);
    if (!this.#waiting[database].has(name)) return;
    const id = `${database}:${name}`;
    if (!this.#ready.has(id)) {
      this.#ready.set(id, { database, name, key: key.slice(start, end) });
    }
  }

  /** True if `keyRemoved` must be called for deleted keys. */
  get needsKeys(): boolean {
    return this.#needing > 0;
  }

  /**
   * Signals that a key was deleted or overwritten. `ref` refers to the old record, the memory block
   * that holds the key.
   */
  keyRemoved(database: number, ref: number): void {
    const { arena } = this.#keyspace;
    const start = arena.base(ref) + keyAt(arena, ref);
    const end = start + keyLength(arena, ref);
    if (end - start > textBytesMax) return;
    const sessions = this.#waiting[database].get(latin1(arena.bytes(ref), start, end));
    if (sessions === undefined) return;
    for (const { blocked } of sessions) {
      if (blocked?.needsKey === true) this.keyReady(database, arena.bytes(ref), start, end);
    }
  }

  /** Call before a database is flushed or swapped out. */
  beforeDatabaseRemoved(database: number): void {
    if (this.#needing === 0) return;
    const db = this.#keyspace.databases[database];
    for (const name of this.#waiting[database].keys()) {
      const key = latin1Bytes(name);
      const ref = db.find(key, 0, key.length);
      if (ref !== 0) this.keyRemoved(database, ref);
    }
  }

  /** Call after SWAPDB, which may have brought in keys that sessions are blocked on. */
  databaseReplaced(db: Database): void {
    for (const name of this.#waiting[db.index].keys()) {
      const key = latin1Bytes(name);
      if (db.find(key, 0, key.length) !== 0) this.keyReady(db.index, key, 0, key.length);
    }
  }

  /** Serves the sessions blocked on ready keys, including keys that become ready meanwhile. */
  serve(): void {
    if (this.#isServing) return;
    this.#isServing = true;
    while (this.hasReady) {
      const ready = this.#ready;
      this.#ready = new Map();
      for (const key of ready.values()) this.#serveKey(key);
    }
    this.#isServing = false;
  }

  /**
   * Times out the waits whose deadline has passed. If a session's `retryAtMs` has passed, marks its
   * keys as ready. The caller must call `serve` afterwards.
   */
  expire(nowMs: number, timedOut: (session: Session) => void): void {
    if (this.#sessions.size === 0) return;
    for (const session of [...this.#sessions]) {
      const { retryAtMs = 0, database, deadlineMs = 0, keys = noKeys } = session.blocked ?? {};
      if (deadlineMs !== 0 && deadlineMs <= nowMs) timedOut(session);
      else if (retryAtMs !== 0 && retryAtMs <= nowMs && database !== undefined) {
        for (const key of keys) this.keyReady(database, latin1Bytes(key), 0, key.length);
      }
    }
  }

  /**
   * Unblocks the session and returns its command. Returns undefined if the session is not blocked.
   */
  release(session: Session): QueuedCommand | undefined {
    return this.#unblock(session)?.command;
  }

  /** Call when the connection closes. */
  forget(session: Session): void {
    this.#unblock(session);
  }

  #serveKey({ database, name, key }: ReadyKey): void {
    const db = this.#keyspace.databases[database];
    const sessions = this.#waiting[database].get(name);
    for (const session of [...(sessions ?? [])]) {
      if (sessions?.has(session) !== true) continue;
      // This existence check must not delete an expired key.
      const found = db.find(key, 0, key.length);
      const ref = found === 0 || this.#keyspace.isExpired(found) ? 0 : found;
      const { needsKey, type } = session.blocked ?? {};
      const isThere = ref !== 0 && typeOf(this.#keyspace.arena, ref) === type;
      if (!isThere && needsKey !== true) continue;
      const state = this.#unblock(session);
      if (state !== undefined) this.#again(session, state);
    }
  }

  #again(session: Session, state: BlockedState): void {
    this.#keptDeadlineMs = state.deadlineMs;
    this.#runAgain(session, state.command);
    this.#keptDeadlineMs = undefined;
  }

  #block(session: Session, state: BlockedState): void {
    session.blocked = state;
    if (state.needsKey) this.#needing++;
    if (state.awaitsGrowth === true) this.awaitingGrowth++;
    session.carrier.setSuspended(true);
  }

  #unblock(session: Session): BlockedState | undefined {
    const state = session.blocked;
    if (state === undefined || state.reason !== undefined) return undefined;
    const waiting = this.#waiting[state.database];
    for (const name of state.keys) {
      this.#heap.drop(session, 1, name.length);
      const others = waiting.get(name);
      if (others?.size === 1) waiting.delete(name);
      else others?.delete(session);
    }
    if (state.needsKey) this.#needing--;
    if (state.awaitsGrowth === true) this.awaitingGrowth--;
    this.#sessions.delete(session);
    session.blocked = undefined;
    session.carrier.setSuspended(false);
    return state;
  }
}
