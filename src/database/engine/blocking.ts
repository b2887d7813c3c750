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
 * (7) A command is not run if its `Waiter` knows that it would block again. The session still moves
 *     to the end of its keys' queues, so the order of service is the same as if it had run.
 * (8) If all sessions of a key are of one kind and one keeps waiting, so do the rest. They are then
 *     asked only every `askedPeriodMs`, so that serving one of many takes constant time.
 */
import { assert } from '../../common/base/assert.ts';
import { latin1, latin1Bytes, textBytesMax } from '../../common/base/bytes.ts';
import { ChurnMap } from '../../storage/keyspace/churn-map.ts';
import type { Database } from '../../storage/keyspace/database.ts';
import type { HeapUse } from '../../storage/keyspace/heap-use.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { keyAt, keyLength } from '../../storage/structures/record.ts';
import { typeOf, type ValueType } from '../../storage/values/value.ts';
import type { Args } from './args.ts';
import type { Command } from './command.ts';
import { keepArgs, type QueuedCommand } from './command-queue.ts';
import type { Session } from './session.ts';
import { type Deadline, Deadlines } from './waiting/deadlines.ts';
import type { WaitReason } from './waiting/reasons.ts';

/** See (7). */
export interface Waiter {
  /** Equal for waiters on a single key that always give the same answer. See (8). */
  readonly kind: string | undefined;
  /** `readyRef` is the record of the ready key, which has the type that the command waits for. */
  keepsWaiting(state: BlockedState, readyRef: number): boolean;
}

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
  readonly waiter?: Waiter | undefined;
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
  readonly waiter?: Waiter;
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
/** The idle time of a waiting consumer can be this much higher than in Redis. */
const askedPeriodMs = 100;

/** The sessions blocked on one key. */
interface Queue {
  /** In FIFO order. */
  readonly sessions: Set<Session>;
  /** How many of them have `needsKey`. */
  needing: number;
  /** The type that all of them wait for, or undefined if they may differ. */
  type: ValueType | undefined;
  /** How many of them are of each kind. */
  kinds: Map<string, number> | undefined;
  /** When all of them were last asked whether they keep waiting. */
  askedMs: number;
}

interface ReadyKey {
  readonly database: number;
  readonly name: string;
  readonly key: Uint8Array;
}

export class Blocking {
  /** Number of blocked sessions. */
  count = 0;
  /** Number of blocked sessions with `awaitsGrowth`. */
  awaitingGrowth = 0;
  /** Number of blocked sessions that have a timeout. */
  timedCount = 0;
  /** Number of distinct keys that sessions are blocked on. */
  keyCount = 0;
  /** Number of keys whose deletion must wake a session. See (4). */
  neededKeyCount = 0;
  readonly #keyspace: Keyspace;
  readonly #heap: HeapUse;
  readonly #runAgain: (session: Session, queued: QueuedCommand) => void;
  /** Per database, the queue of each key. */
  readonly #waiting: ChurnMap<string, Queue>[] = [];
  /** The next timeout or retry of each blocked session that has one. */
  readonly #scheduled = new ChurnMap<Session, Deadline<Session>>();
  readonly #deadlines = new Deadlines<Session>();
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
    for (const _ of keyspace.databases) this.#waiting.push(new ChurnMap());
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
    return this.#deadlines.first?.atMs ?? 0;
  }

  /** Blocks the session on keys of the running command. */
  wait(session: Session, command: Command, args: Args, options: WaitOptions): void {
    const keys: string[] = [];
    const waiting = this.#waiting[session.database];
    for (let i = options.firstKey; i <= options.lastKey; i++) args.checkText(i);
    for (let i = options.firstKey; i <= options.lastKey; i++) {
      const name = args.text(i);
      let queue = waiting.get(name);
      if (queue?.sessions.has(session) === true) continue;
      keys.push(name);
      this.#heap.keep(session, 1, name.length);
      if (queue === undefined) {
        queue = {
          sessions: new Set(),
          needing: 0,
          type: options.type,
          kinds: undefined,
          askedMs: 0,
        };
        waiting.set(name, queue);
        this.keyCount++;
      }
      queue.sessions.add(session);
      if (queue.type !== options.type) queue.type = undefined;
      countKind(queue, options.waiter, 1);
      if (options.needsKey === true && queue.needing++ === 0) this.neededKeyCount++;
    }
    const { nowMs } = this.#keyspace;
    const deadlineMs = options.timeoutMs === 0 ? 0 : nowMs + options.timeoutMs;
    this.#block(session, {
      command: keepArgs(command, args),
      database: session.database,
      type: options.type,
      keys,
      needsKey: options.needsKey ?? false,
      awaitsGrowth: options.awaitsGrowth,
      deadlineMs: this.#keptDeadlineMs ?? deadlineMs,
      retryAtMs: options.retryAtMs,
      waiter: options.waiter,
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

  /** Changes the deadline of a blocked session that has one. */
  setDeadline(session: Session, deadlineMs: number): void {
    const { blocked } = session;
    assert(blocked !== undefined && blocked.deadlineMs > 0, 'blocking: the session has a deadline');
    session.blocked = { ...blocked, deadlineMs };
    this.#schedule(session, dueMs(session.blocked));
  }

  /** Signals that a key was created or gained elements. */
  keyReady(database: number, key: Uint8Array, start: number, end: number): void {
    // Clients such as those in WAIT are blocked without keys.
    if (this.count === 0 || this.#waiting[database].size === 0) return;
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
    return this.neededKeyCount > 0;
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
    const queue = this.#waiting[database].get(latin1(arena.bytes(ref), start, end));
    if (queue === undefined || queue.needing === 0) return;
    queue.askedMs = 0;
    this.keyReady(database, arena.bytes(ref), start, end);
  }

  /** Call before a database is flushed or swapped out. */
  beforeDatabaseRemoved(database: number): void {
    if (!this.needsKeys) return;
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
    const deadlines = this.#deadlines;
    for (let due = deadlines.first; due !== undefined && due.atMs <= nowMs; due = deadlines.first) {
      const { item: session } = due;
      const { database, deadlineMs, keys } = session.blocked as BlockedState;
      const isOver = deadlineMs !== 0 && deadlineMs <= nowMs;
      this.#schedule(session, isOver ? 0 : deadlineMs);
      if (isOver) timedOut(session);
      else for (const key of keys) this.keyReady(database, latin1Bytes(key), 0, key.length);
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
    const waiting = this.#waiting[database];
    const queue = waiting.get(name);
    if (queue === undefined) return;
    let ref = this.#find(database, key);
    /** Until a session has blocked again, those that keep waiting are already in their places. */
    let hasBlockedAgain = false;
    let isAskingAll = false;
    // Sessions that block again are appended to the set that is being iterated.
    let left = queue.sessions.size;
    for (const session of queue.sessions) {
      const type = ref === 0 ? undefined : typeOf(this.#keyspace.arena, ref);
      const servesNone = type === undefined || type !== (queue.type ?? type);
      if (left-- === 0 || (servesNone && queue.needing === 0)) return;
      const state = session.blocked as BlockedState;
      const isThere = type === state.type;
      if (!isThere && !state.needsKey) continue;
      // Running the command also renews the tracking of its keys.
      if (isThere && session.tracking === undefined && state.waiter?.keepsWaiting(state, ref)) {
        if (!isAskingAll && !hasBlockedAgain && this.#skipsRest(queue, state.waiter)) return;
        isAskingAll = true;
        if (hasBlockedAgain || state.keys.length > 1) {
          this.#requeue(session, state, hasBlockedAgain ? undefined : name);
        }
        continue;
      }
      this.#unblock(session);
      this.#again(session, state);
      if (waiting.get(name) !== queue) return;
      hasBlockedAgain ||= queue.sessions.has(session);
      ref = this.#find(database, key);
    }
  }

  /** See (8). */
  #skipsRest(queue: Queue, { kind }: Waiter): boolean {
    const { nowMs } = this.#keyspace;
    const isAlike = kind !== undefined && queue.kinds?.get(kind) === queue.sessions.size;
    if (isAlike && Math.abs(nowMs - queue.askedMs) < askedPeriodMs) return true;
    queue.askedMs = nowMs;
    return false;
  }

  /** Signals that the key's waiters may no longer give the same answer. See (8). */
  waitersDiffer(database: number, key: Uint8Array, start: number, end: number): void {
    if (this.count === 0 || end - start > textBytesMax) return;
    const queue = this.#waiting[database].get(latin1(key, start, end));
    if (queue !== undefined) queue.askedMs = 0;
  }

  /** Returns the key's record, or 0. Does not delete an expired key. */
  #find(database: number, key: Uint8Array): number {
    const ref = this.#keyspace.databases[database].find(key, 0, key.length);
    return ref === 0 || this.#keyspace.isExpired(ref) ? 0 : ref;
  }

  /** Moves the session to the end of the queues of its keys, except for the key `kept`. */
  #requeue(session: Session, { database, keys }: BlockedState, kept: string | undefined): void {
    for (const name of keys) {
      if (name === kept) continue;
      const { sessions } = this.#waiting[database].get(name) as Queue;
      sessions.delete(session);
      sessions.add(session);
    }
  }

  /** Replaces the time at which the session is next due. 0 means never. */
  #schedule(session: Session, atMs: number): void {
    const former = this.#scheduled.get(session);
    if (former !== undefined) this.#deadlines.remove(former);
    if (atMs === 0) this.#scheduled.delete(session);
    else this.#scheduled.set(session, this.#deadlines.add(session, atMs));
  }

  #again(session: Session, state: BlockedState): void {
    this.#keptDeadlineMs = state.deadlineMs;
    this.#runAgain(session, state.command);
    this.#keptDeadlineMs = undefined;
  }

  #block(session: Session, state: BlockedState): void {
    session.blocked = state;
    this.count++;
    this.#schedule(session, dueMs(state));
    if (state.deadlineMs > 0) this.timedCount++;
    if (state.awaitsGrowth === true) this.awaitingGrowth++;
    session.carrier.setSuspended(true);
  }

  #unblock(session: Session): BlockedState | undefined {
    const state = session.blocked;
    if (state === undefined || state.reason !== undefined) return undefined;
    const waiting = this.#waiting[state.database];
    for (const name of state.keys) {
      this.#heap.drop(session, 1, name.length);
      const queue = waiting.get(name) as Queue;
      if (state.needsKey && --queue.needing === 0) this.neededKeyCount--;
      countKind(queue, state.waiter, -1);
      if (queue.sessions.size > 1) queue.sessions.delete(session);
      else {
        waiting.delete(name);
        this.keyCount--;
      }
    }
    if (state.deadlineMs > 0) this.timedCount--;
    this.#schedule(session, 0);
    if (state.awaitsGrowth === true) this.awaitingGrowth--;
    this.count--;
    session.blocked = undefined;
    session.carrier.setSuspended(false);
    return state;
  }
}

function countKind(queue: Queue, waiter: Waiter | undefined, change: 1 | -1): void {
  if (waiter?.kind === undefined) return;
  queue.kinds ??= new Map();
  const count = (queue.kinds.get(waiter.kind) ?? 0) + change;
  if (count > 0) queue.kinds.set(waiter.kind, count);
  else queue.kinds.delete(waiter.kind);
}

/** Returns the earlier of the deadline and the retry time, or 0 if there is neither. */
function dueMs({ deadlineMs, retryAtMs = 0 }: BlockedState): number {
  return deadlineMs === 0 || (retryAtMs !== 0 && retryAtMs < deadlineMs) ? retryAtMs : deadlineMs;
}
