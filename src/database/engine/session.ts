/**
 * A session is the engine's view of one client, independent of the transport. State for a
 * transaction, subscriptions or a blocked command is kept in separate objects that exist only while
 * needed.
 *
 * A *gate* is a check, such as authentication or ACL, that can refuse or queue a command before it
 * runs. The session's state enables some of the gates.
 */

import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { HeapUse, HeapUser } from '../../storage/keyspace/heap-use.ts';
import type { User } from './acl/user.ts';
import type { BlockedState } from './blocking.ts';
import type { HeldOutput } from './clients/commit-barrier.ts';
import type { Command } from './command.ts';
import { gateBits } from './gates/gates.ts';
import type { Subscriptions } from './pubsub.ts';
import type { Request } from './registry/key-specs.ts';
import type { SessionTracking } from './tracking.ts';
import type { Transaction } from './transaction.ts';
import type { Arrival } from './waiting/arrivals.ts';

/** The engine's interface to a session's connection. Implemented in `server/`. */
export interface Carrier {
  /** `127.0.0.1:6379`, `[::1]:6379`, or the path of a unix socket followed by `:0`. */
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly isUnixSocket: boolean;
  /** True if the client is connected over the loopback interface or a unix socket. */
  readonly isLocal: boolean;
  /** File descriptor for CLIENT LIST, or -1 if unknown. */
  readonly descriptor: number;
  /** The connection's I/O thread, or 0 for the main thread. Undefined if I/O threads are off. */
  readonly thread?: number | undefined;
  /** Schedules pending output to be sent at the end of the current event. */
  wake(): void;
  /** Closes the connection after all replies are sent, or immediately. */
  close(how: 'afterReplies' | 'now'): void;
  /** True if the connection was closed without sending its pending replies. */
  readonly isDestroyed: boolean;
  /** The client is not reading its replies as fast as they are produced. */
  readonly isDraining: boolean;
  /**
   * `queryBytes` is the size of the unfinished requests, including the running one.
   * `queryFreeBytes` is the free space in the query buffer.
   */
  readonly queryBytes: number;
  readonly queryFreeBytes: number;
  /** The buffered input that follows the running request, or the one that waits. */
  readonly laterBytes?: number;
  /** Returns the complete requests of the buffered input. None of them may be running. */
  buffered?(): Iterable<BufferedRequest>;
  /** True if requests wait until the client has read its replies. */
  readonly isThrottled?: boolean;
  /** Has those requests run at the end of the event. Returns false if memory does not allow it. */
  liftThrottle?(): boolean;
  /** Has the connection look again, at the end of the event, whether it may run and read. */
  resumeSoon?(): void;
  /** The part of `queryBytes` taken by the complete arguments of a partial request. */
  readonly queryArgumentBytes: number;
  /** Bytes of buffers actually allocated for the connection, including replies. */
  readonly heldBytes: number;
  /** Bytes of unsent replies. */
  readonly outputBytes: number;
  /**
   * The part of the pooled reply buffers that is charged to this session, and the session's recent
   * peak usage. CLIENT LIST shows them as `rbs` and `rbp`.
   */
  readonly replyShareBytes: number;
  readonly replyPeakBytes: number;
  /** Suspends or resumes the session's requests. None of them runs meanwhile. */
  setSuspended(isSuspended: boolean): void;
  /** Redirects input to `inflow` while the session is suspended. Pass undefined to stop. */
  divert?(inflow: Inflow | undefined): void;
}

/** A request that has not run. Its arguments are valid until the next request is taken. */
export interface BufferedRequest extends Request {
  readonly command: Command | undefined;
  /** Its position, counted from the start of the buffered input. */
  readonly startAt: number;
  readonly endAt: number;
}

/** Receives client input that bypasses the engine, such as debugger commands. */
export interface Inflow {
  /** The bytes are valid only during the call. */
  received(bytes: Uint8Array): void;
  /** Called when the connection closes. */
  closed(): void;
}

/**
 * The mode that CLIENT REPLY sets. CLIENT REPLY SKIP sets `skipNext`, which becomes `skip` for the
 * next command. `skip` suppresses the reply of that one command.
 */
export type ReplyMode = 'on' | 'off' | 'skipNext' | 'skip';

/** The ID of the session that replays the AOF. No client has this ID. */
export const repeatingId = 0;

export class Session implements HeapUser {
  /** The gates that the session's state enables, as bits (gates/gates.ts). */
  gates = gateBits.unauthenticated;
  #user: User | undefined;
  #transaction: Transaction | undefined;
  #subscriptions: Subscriptions | undefined;
  #isMonitor = false;
  #isReplica = false;
  readonly id: number;
  readonly reply: ReplyWriter;
  readonly carrier: Carrier;
  /** Output behind the commit barrier. Undefined if none has ever had to wait. */
  heldOutput: HeldOutput | undefined;
  database = 0;
  name = '';
  /** The digest of the password of the latest login, or empty if it needed none. */
  loginDigest = '';
  libName = '';
  libVersion = '';
  readonly createdMs: number;
  lastInteractionMs: number;
  /** When the client last sent something. */
  lastReadMs = Number.NEGATIVE_INFINITY;
  lastCommand: Command | undefined;
  replyMode: ReplyMode = 'on';
  /**
   * Limits the commands that the client's scripts may call, in addition to ACL rules. `first` is
   * the start of the first argument. Returns an error if the command is refused.
   */
  scriptRestriction: ((command: Command, first?: string) => string | undefined) | undefined;
  /** The peer is this server's primary, which has already executed the commands. */
  isPrimary = false;
  /** How the client has left, if the session has outlived that. */
  leftBy: 'close' | 'reset' | undefined;
  /** The client is connected to another Raft member, which counts its connection and traffic. */
  isForwarded = false;
  /** The session runs a script's commands. */
  isScript = false;
  /** False if another server has counted the session's commands (stats/uncounted.ts). */
  isCounted = true;
  noEvict = false;
  /** False for a log or stream that Starling may have written (commands/set/carried-times.ts). */
  carriesMemberTimes = true;
  #noTouch = false;
  #isImportSource = false;
  /** `noTouch` or `isImportSource` is set, so key lookups need special handling. */
  hasSpecialLookup = false;
  /** ASKING was sent: the next request may access a slot that is being imported. */
  isAsking = false;
  /**
   * The running request was preceded by ASKING. If the request runs a script, this also applies to
   * the commands that the script calls.
   */
  hasAsked = false;
  /**
   * The client sent READONLY, so a replica serves its reads instead of redirecting them. This
   * applies in a cluster and with CLIENT CAPA redirect.
   */
  readsReplicas = false;
  /** In Raft mode, names the copy of the data that has ordered the client's latest page. */
  pagedOn = '';
  /** No more requests run, and the connection closes once the replies are sent. */
  isClosing = false;
  /** The connection is gone. Nothing may be written to it. */
  isClosed = false;
  /** Number of keys that the session watches. */
  watchedKeys = 0;
  /** A watched key has changed, so EXEC will fail. */
  isDirtyByWatch = false;
  /** The command that is blocked (blocking.ts) or waits to run (waiting/waits.ts). */
  blocked: BlockedState | undefined;
  /** When the requests arrived that wait, oldest first. */
  arrivals: Arrival[] | undefined;
  /** Client-side caching state (CLIENT TRACKING). */
  tracking: SessionTracking | undefined;
  /** The field names that HIMPORT PREPARE has stored. */
  fieldSets: Map<string, readonly Uint8Array[]> | undefined;
  /** Estimated JavaScript heap usage of this session's state. */
  heapBytes = 0;
  /** Execution time of the blocked command so far, in microseconds. */
  blockedUs = 0;
  /**
   * The time that the session's commands have used (scheduling/run-queue.ts). It starts as a
   * fraction, because V8 discards all code that uses sessions when an integer field first gets one.
   */
  usedUs = 0.5;
  recentUs = 0;
  recentIteration = -1;
  /** Set in nested calls such as EXEC: a blocking command replies as if it had timed out. */
  deniesBlocking = false;
  /**
   * The offsets at which the session's latest write ends in the replication stream
   * (`writtenOffset`) and in the AOF (`loggedAt`). Both are -1 if none of its writes was
   * propagated.
   */
  writtenOffset = -1;
  loggedAt = -1;
  /** Counters for CLIENT LIST: the number of requests that ran, and the bytes read and written. */
  commandsRun = 0;
  bytesRead = 0;
  bytesWritten = 0;
  /** The session's part of the counters with the same names in `Stats`. */
  reads = 0;
  pipelines = 0;
  pipelinedRequests = 0;
  /** When the client's output first exceeded the soft limit, or 0 if it is within that limit. */
  overSoftLimitSinceMs = 0;

  constructor(id: number, reply: ReplyWriter, carrier: Carrier, nowMs: number) {
    this.id = id;
    this.reply = reply;
    this.carrier = carrier;
    this.createdMs = nowMs;
    this.lastInteractionMs = nowMs;
  }

  /** CLIENT NO-TOUCH: the session's commands do not update the LRU/LFU data of keys. */
  get noTouch(): boolean {
    return this.#noTouch;
  }

  set noTouch(is: boolean) {
    this.#noTouch = is;
    this.hasSpecialLookup = is || this.#isImportSource;
  }

  /**
   * The client imports data from another server (`import-mode`). That server decides when the keys
   * expire.
   */
  get isImportSource(): boolean {
    return this.#isImportSource;
  }

  set isImportSource(is: boolean) {
    this.#isImportSource = is;
    this.hasSpecialLookup = is || this.#noTouch;
  }

  get isAuthenticated(): boolean {
    return (this.gates & gateBits.unauthenticated) === 0;
  }

  set isAuthenticated(is: boolean) {
    this.#gate(gateBits.unauthenticated, !is);
  }

  /**
   * Undefined for internal sessions, such as those that run commands from the primary, a slot
   * migration or the AOF. ACL rules do not restrict these sessions. The session that runs a
   * script's commands has the caller's user.
   */
  get user(): User | undefined {
    return this.#user;
  }

  set user(user: User | undefined) {
    this.#user = user;
    this.#gate(gateBits.acl, user !== undefined && !user.isFree);
  }

  get transaction(): Transaction | undefined {
    return this.#transaction;
  }

  set transaction(transaction: Transaction | undefined) {
    this.#transaction = transaction;
    this.#gate(gateBits.queue | gateBits.noMulti, transaction !== undefined);
  }

  get subscriptions(): Subscriptions | undefined {
    return this.#subscriptions;
  }

  set subscriptions(subscriptions: Subscriptions | undefined) {
    this.#subscriptions = subscriptions;
    this.#gate(gateBits.subscriber, subscriptions !== undefined);
  }

  get isMonitor(): boolean {
    return this.#isMonitor;
  }

  set isMonitor(is: boolean) {
    this.#isMonitor = is;
    this.#gate(gateBits.replica, is || this.#isReplica);
  }

  /** The peer is a replica of this server. */
  get isReplica(): boolean {
    return this.#isReplica;
  }

  set isReplica(is: boolean) {
    this.#isReplica = is;
    this.#gate(gateBits.replica, is || this.#isMonitor);
  }

  /** The client accepts a redirect from a replica to its primary (CLIENT CAPA redirect). */
  get takesRedirects(): boolean {
    return (this.gates & gateBits.redirect) !== 0;
  }

  set takesRedirects(is: boolean) {
    this.#gate(gateBits.redirect, is);
  }

  #gate(bits: number, isOn: boolean): void {
    this.gates = isOn ? this.gates | bits : this.gates & ~bits;
  }

  /** True if the session replays commands from the primary or the AOF. No limits apply to them. */
  get repeats(): boolean {
    return this.isPrimary || (this.id === repeatingId && !this.isScript);
  }

  /** True if no session gate is enabled. */
  get isPlain(): boolean {
    return this.gates === 0;
  }

  /** The client has connected to `raft-sentinel-port`, so the server is a Sentinel to it. */
  get isSentinelClient(): boolean {
    return (this.gates & gateBits.sentinelPort) !== 0;
  }

  becomeSentinelClient(): void {
    this.gates |= gateBits.sentinelPort;
  }

  /** True if command replies are suppressed. Push messages are still sent. */
  get isMuted(): boolean {
    return this.replyMode === 'off' || this.replyMode === 'skip';
  }

  /** Clears the per-client modes, for RESET. */
  resetModes(): void {
    this.noTouch = false;
    this.isImportSource = false;
    this.noEvict = false;
    this.isAsking = false;
    this.readsReplicas = false;
  }

  /** Sets the client's name or library info, and counts its length in the session's heap usage. */
  setClientInfo(heap: HeapUse, about: 'name' | 'libName' | 'libVersion', word: string): void {
    heap.drop(this, 0, this[about].length);
    this[about] = word;
    heap.keep(this, 0, word.length);
  }

  /**
   * Sets the field names that HIMPORT knows under this name, or removes them. Returns true if the
   * name was in use.
   */
  setFieldSet(heap: HeapUse, name: string, fields: readonly Uint8Array[] | undefined): boolean {
    const bytesOf = (set: readonly Uint8Array[]): number =>
      set.reduce((sum, { length }) => sum + length, name.length);
    const had = this.fieldSets?.get(name);
    if (had !== undefined) heap.drop(this, had.length, bytesOf(had));
    if (fields === undefined) {
      this.fieldSets?.delete(name);
    } else {
      this.fieldSets ??= new Map();
      this.fieldSets.set(name, fields);
      heap.keep(this, fields.length, bytesOf(fields));
    }
    return had !== undefined;
  }

  /** Removes all HIMPORT field sets, and returns their number. */
  dropFieldSets(heap: HeapUse): number {
    const names = [...(this.fieldSets?.keys() ?? [])];
    for (const name of names) this.setFieldSet(heap, name, undefined);
    return names.length;
  }

  /** RESP version of the replies. */
  get protocol(): 2 | 3 {
    return this.reply.resp;
  }
}
