/**
 * Client-side caching: tracks which clients have read which keys, and sends invalidations. There
 * are two modes:
 *
 *   default     a client is notified once when a key that it has read changes
 *   broadcast   a client is notified of every change to a key with one of its prefixes
 *
 * (1) An invalidation is a push message to the client or to its redirect target. The target can use
 *     RESP2 if it has a Pub/Sub subscription.
 * (2) Invalidations are deferred until the running command ends, so that they do not split a reply.
 *     A slow script ends with its last slice. Its caller would otherwise drop a key from its cache
 *     first, and then store the script's reply, which may have an older value.
 * (3) A key leaves the tracking table when it is invalidated. The table holds at most
 *     `tracking-table-max-keys` keys and `tableBytesMax` bytes; excess keys are invalidated as if
 *     they had changed.
 * (4) A broadcast names only keys that the tracking client's user is allowed to read. In the
 *     default mode the client has named each key itself, so it is notified even after losing the
 *     permission.
 */
import { ByteQueue } from '../../common/base/byte-queue.ts';
import { latin1, latin1Bytes, textBytesMax } from '../../common/base/bytes.ts';
import type { User } from './acl/user.ts';
import type { Args } from './args.ts';
import { type NotifyReader, TrackingTable } from './clients/tracking-table.ts';
import { type Command, commandFlags } from './command.ts';
import type { Config } from './config/config.ts';
import type { Engine } from './engine.ts';
import { findKeys, KeyPositions } from './registry/key-specs.ts';
import type { Session } from './session.ts';

type TrackingEngine = Pick<Engine, 'gates' | 'heapUse' | 'keyspace' | 'running' | 'sessions'>;

/**
 * Reads are tracked for commands that have the `readonly` flag but not `no_mandatory_keys`. This
 * excludes the commands that run scripts. For a script, the keys that it actually reads are tracked
 * instead of the keys that it declares.
 */
const readingFlags = commandFlags.readonly | commandFlags.noMandatoryKeys;

/**
 * `optIn` tracks a read only after CLIENT CACHING YES. `optOut` tracks every read, except after
 * CLIENT CACHING NO.
 */
export type TrackingMode = 'all' | 'optIn' | 'optOut' | 'broadcast';

export interface TrackingOptions {
  readonly mode: TrackingMode;
  /** ID of the client that receives the invalidations instead, or 0. */
  readonly redirect: number;
  /** NOLOOP: the client is not notified of its own changes. */
  readonly isSilent: boolean;
}

/** The tracking state of a session. */
export interface SessionTracking extends TrackingOptions {
  readonly prefixes: Set<string>;
  /** The redirect target has disconnected. */
  isBroken: boolean;
  /** The previous command was CLIENT CACHING. */
  isAfterClientCaching: boolean;
}

/**
 * The changes to one key name during the current event. An event is one call into the server, such
 * as the arrival of data on a socket. Keys that changed in the same way share one object.
 */
interface Change {
  /** The ID of the client that made the last change. */
  readonly author: number | undefined;
  readonly databases: readonly number[];
}

interface Prefix {
  readonly sessions: Set<Session>;
  readonly keys: Map<string, Change>;
}

const invalidations = latin1Bytes('__redis__:invalidate');
/** An event evicts at most this many more keys from an oversized table than it has read. */
const droppedMax = 100;
const tableBytesMax = 768 * 1024 * 1024;
/** Stands for a flush in `#lateLengths`. */
const allKeys = -1;

export class Tracking {
  readonly #engine: TrackingEngine;
  #sessions = new Set<Session>();
  #table: TrackingTable;
  #readsInEvent = 0;
  #lastChange: Change = { author: undefined, databases: [0] };
  readonly #prefixes = new Map<string, Prefix>();
  /** The number of prefixes of each length. A changed key is looked up once for each length. */
  readonly #prefixLengths = new Map<number, number>();
  /** The prefixes that have changed keys. */
  readonly #changedPrefixes: Prefix[] = [];
  /** For each redirect target's ID, the sessions whose invalidations it receives. */
  readonly #redirects = new Map<number, Set<Session>>();
  #keysMax = 0;
  readonly #keys = new KeyPositions();
  /** Invalidations deferred by (2): their sessions, the lengths of their keys, and the keys. */
  readonly #lateSessions: Session[] = [];
  readonly #lateLengths: number[] = [];
  readonly #lateKeys = new ByteQueue();
  #isFlushed = false;

  constructor(engine: TrackingEngine, config: Config) {
    this.#engine = engine;
    this.#table = new TrackingTable(engine.keyspace.hasher);
    config.watch(['tracking-table-max-keys'], () => {
      this.#keysMax = config.integer('tracking-table-max-keys');
    });
  }

  /** True if any client has tracking enabled. */
  get isOn(): boolean {
    return this.#sessions.size > 0;
  }

  /** Runs `work` without sending invalidations. */
  ignoring(work: () => void): void {
    const sessions = this.#sessions;
    this.#sessions = new Set();
    try {
      work();
    } finally {
      this.#sessions = sessions;
    }
  }

  get clients(): number {
    return this.#sessions.size;
  }

  /** The numbers of tracked keys, key-client pairs and prefixes. */
  get figures(): { readonly keys: number; readonly items: number; readonly prefixes: number } {
    return { keys: this.#table.keys, items: this.#table.items, prefixes: this.#prefixes.size };
  }

  get usedBytes(): number {
    return this.#table.usedBytes;
  }

  begin(session: Session, options: TrackingOptions, prefixes: readonly string[]): void {
    const had = session.tracking;
    this.#endRedirect(session);
    if (options.redirect !== 0) {
      const sources = this.#redirects.get(options.redirect) ?? new Set();
      this.#redirects.set(options.redirect, sources.add(session));
      // A Raft leader tells the target's member, at the end of the turn.
      this.#engine.sessions.get(options.redirect)?.carrier.wake();
    }
    session.tracking = {
      ...options,
      prefixes: had?.prefixes ?? new Set(),
      isBroken: false,
      isAfterClientCaching: had?.isAfterClientCaching ?? false,
    };
    this.#sessions.add(session);
    if (options.mode !== 'broadcast') return;
    for (const prefix of prefixes.length === 0 ? [''] : prefixes) {
      if (session.tracking.prefixes.has(prefix)) continue;
      session.tracking.prefixes.add(prefix);
      this.#engine.heapUse.keep(session, 1, prefix.length);
      const known = this.#prefixes.get(prefix);
      if (known !== undefined) known.sessions.add(session);
      else {
        this.#prefixes.set(prefix, { sessions: new Set([session]), keys: new Map() });
        this.#countPrefix(prefix, 1);
      }
    }
  }

  #countPrefix({ length }: string, change: 1 | -1): void {
    const count = (this.#prefixLengths.get(length) ?? 0) + change;
    if (count > 0) this.#prefixLengths.set(length, count);
    else this.#prefixLengths.delete(length);
  }

  end(session: Session): void {
    const { tracking } = session;
    if (tracking === undefined) return;
    for (const name of tracking.prefixes) {
      this.#engine.heapUse.drop(session, 1, name.length);
      const prefix = this.#prefixes.get(name);
      prefix?.sessions.delete(session);
      if (prefix?.sessions.size !== 0) continue;
      this.#prefixes.delete(name);
      this.#countPrefix(name, -1);
    }
    this.#endRedirect(session);
    session.tracking = undefined;
    this.#sessions.delete(session);
    // Changes are not observed while tracking is off, so the table would become stale.
    if (!this.isOn) this.#forgetKeys();
  }

  #endRedirect(session: Session): void {
    const redirect = session.tracking?.redirect ?? 0;
    const sources = this.#redirects.get(redirect);
    sources?.delete(session);
    if (sources?.size === 0) this.#redirects.delete(redirect);
  }

  /** Returns true if the session receives the invalidations of another one. */
  isTarget({ id }: Session): boolean {
    return this.#redirects.size > 0 && this.#redirects.has(id);
  }

  /**
   * Tracks the keys that a command has read. Call it after each command, including nested ones. It
   * also ends the effect of CLIENT CACHING, which lasts for one top-level command or transaction.
   */
  ran(session: Session, command: Command, args: Args, isWhole: boolean): void {
    this.#remember(session, command, args);
    const { tracking, transaction } = session;
    const isAboutClients = (command.parent ?? command).name === 'client';
    if (tracking === undefined || !isWhole || isAboutClients || transaction !== undefined) return;
    tracking.isAfterClientCaching = false;
  }

  /** Tracks a key that the running command has read but that the command's key specs omit. */
  alsoRead(args: Args, index: number): void {
    const client = this.#engine.running;
    if (client !== undefined && tracksReads(client)) this.#addReader(client, args, index);
  }

  #remember(session: Session, command: Command, args: Args): void {
    if ((command.flags & readingFlags) !== commandFlags.readonly || !tracksReads(session)) return;
    const keys = this.#keys;
    findKeys(command, args, keys);
    for (let i = 0; i < keys.count; i++) this.#addReader(session, args, keys.indexes[i]);
  }

  #addReader(session: Session, args: Args, index: number): void {
    if (args.length(index) > textBytesMax) return;
    const start = args.start(index);
    const end = args.end(index);
    if (this.#table.add(session.id, args.bytes, start, end)) this.#readsInEvent++;
    else this.#invalidateKey(session, args.bytes, start, end);
  }

  // Invalidation.

  /** Signals that a key was modified or deleted. */
  changed(database: number, bytes: Uint8Array, start: number, end: number): void {
    if (end - start > textBytesMax) return;
    if (this.#prefixes.size > 0) this.#noteForBroadcast(database, latin1(bytes, start, end));
    this.#table.drop(bytes, start, end, this.#notifyOfChange);
  }

  #noteForBroadcast(database: number, key: string): void {
    const author = this.#engine.running?.id;
    if (this.#lastChange.author !== author || this.#lastChange.databases[0] !== database) {
      this.#lastChange = { author, databases: [database] };
    }
    for (const length of this.#prefixLengths.keys()) {
      const prefix = length > key.length ? undefined : this.#prefixes.get(key.slice(0, length));
      if (prefix === undefined) continue;
      const { keys } = prefix;
      if (keys.size === 0) this.#changedPrefixes.push(prefix);
      const others = keys.get(key)?.databases.filter((other) => other !== database);
      keys.set(
        key,
        others?.length ? { author, databases: [...others, database] } : this.#lastChange,
      );
    }
  }

  readonly #notifyOfChange: NotifyReader = (id, key, start, end) => {
    const { running } = this.#engine;
    if (running?.id !== id || running.tracking?.isSilent !== true)
      this.#notify(id, key, start, end);
  };

  readonly #notify: NotifyReader = (id, key, start, end) => {
    const session = this.#engine.sessions.get(id);
    if (session?.tracking === undefined || session.tracking.mode === 'broadcast') return;
    this.#invalidateKey(session, key, start, end);
  };

  /** Signals that a database was flushed or swapped. Every client must drop its whole cache. */
  emptied(): void {
    this.#forgetKeys();
    if (this.#isFlushed) return;
    this.#isFlushed = this.#engine.running !== undefined;
    for (const session of this.#sessions) this.#invalidateCache(session);
  }

  /**
   * Flushes the caches that depend on these sessions, which come from another server and may have
   * missed invalidations: their own, and those of the clients that redirect to them.
   */
  invalidateAll(arrived: readonly Session[]): void {
    const affected = new Set(arrived);
    for (const { id } of arrived) {
      for (const source of this.#redirects.get(id) ?? []) affected.add(source);
    }
    for (const session of affected) {
      if (session.tracking !== undefined) session.tracking.isBroken = false;
      this.#invalidateCache(session);
    }
  }

  #forgetKeys(): void {
    this.#table = new TrackingTable(this.#engine.keyspace.hasher);
  }

  /** Sends the invalidations deferred by (2). */
  commandEnds(): void {
    this.#isFlushed = false;
    if (this.#lateSessions.length === 0 || this.#engine.gates.busy !== undefined) return;
    const keys = this.#lateKeys;
    for (const [i, session] of this.#lateSessions.entries()) {
      const length = this.#lateLengths[i];
      if (length === allKeys) {
        this.#send(session, undefined);
      } else {
        this.#send(session, [latin1(keys.bytes, keys.start, keys.start + length)]);
        keys.drop(length);
      }
    }
    this.#lateSessions.length = 0;
    this.#lateLengths.length = 0;
  }

  /** Enforces the table's size limit and broadcasts the changes made during the event. */
  eventEnds(): void {
    if (this.#engine.gates.busy !== undefined) return;
    this.#boundKeys();
    if (this.#changedPrefixes.length === 0) return;
    for (const { keys, sessions } of this.#changedPrefixes.splice(0)) {
      const readableByUser = new Map<User | undefined, string[]>();
      for (const session of sessions) {
        const readable = readableByUser.get(session.user) ?? readableKeys(keys, session.user);
        readableByUser.set(session.user, readable);
        const isSilent = session.tracking?.isSilent === true;
        const told = isSilent
          ? readable.filter((key) => keys.get(key)?.author !== session.id)
          : readable;
        if (told.length > 0) this.#send(session, told);
      }
      keys.clear();
    }
  }

  #boundKeys(): void {
    const table = this.#table;
    const keysMax = this.#keysMax || Number.POSITIVE_INFINITY;
    let budget = droppedMax + this.#readsInEvent;
    this.#readsInEvent = 0;
    while (budget-- > 0 && (table.keys > keysMax || table.usedBytes > tableBytesMax)) {
      table.dropOldest(this.#notify);
    }
  }

  #invalidateKey(session: Session, key: Uint8Array, start: number, end: number): void {
    if (this.#engine.running === undefined) {
      this.#send(session, [latin1(key, start, end)]);
      return;
    }
    this.#lateSessions.push(session);
    this.#lateLengths.push(end - start);
    this.#lateKeys.append(key, start, end);
  }

  #invalidateCache(session: Session): void {
    if (this.#engine.running === undefined) {
      this.#send(session, undefined);
      return;
    }
    this.#lateSessions.push(session);
    this.#lateLengths.push(allKeys);
  }

  #send(session: Session, keys: readonly string[] | undefined): void {
    const { tracking } = session;
    if (tracking === undefined || session.isClosing) return;
    let target: Session | undefined = session;
    if (tracking.redirect !== 0) {
      target = this.#engine.sessions.get(tracking.redirect);
      if (target === undefined || target.isClosing) {
        tracking.isBroken = true;
        notifyBrokenRedirect(session, tracking.redirect);
        return;
      }
    }
    const { reply } = target;
    if (target.protocol === 3) {
      reply.push(2);
      reply.bulkText('invalidate');
    } else if (target !== session && target.subscriptions !== undefined) {
      reply.push(3);
      reply.bulkText('message');
      reply.bulk(invalidations, 0, invalidations.length);
    } else {
      return;
    }
    if (keys === undefined) {
      reply.nullBulk();
    } else {
      reply.array(keys.length);
      for (const key of keys) reply.bulkText(key);
    }
    target.carrier.wake();
  }
}

function readableKeys(changes: ReadonlyMap<string, Change>, user: User | undefined): string[] {
  if (user === undefined || user.isFree) return [...changes.keys()];
  const readable: string[] = [];
  for (const [key, { databases }] of changes) {
    const bytes = latin1Bytes(key);
    if (databases.some((database) => user.mayTrack(bytes, database))) readable.push(key);
  }
  return readable;
}

function notifyBrokenRedirect({ carrier, protocol, reply }: Session, redirect: number): void {
  if (protocol !== 3) return;
  reply.push(2);
  reply.bulkText('tracking-redir-broken');
  reply.integer(redirect);
  carrier.wake();
}

/** Returns true if the keys that the session's current command reads should be tracked. */
function tracksReads({ tracking }: Session): boolean {
  if (tracking === undefined) return false;
  const { isAfterClientCaching, mode } = tracking;
  return mode === 'all' || (mode !== 'broadcast' && (mode === 'optIn') === isAfterClientCaching);
}
