/**
 * The engine runs sessions' commands against the keyspace. It holds everything that a command can
 * reach; context.ts is the subset meant for handlers.
 *
 * For each request, execute.ts looks up the command, checks the gates and calls the handler. A gate
 * is a check, such as ACL or `maxmemory`, that can refuse or queue a command before it runs.
 */

import { Listeners } from '../../common/base/listeners.ts';
import { ReplyBuffers } from '../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { Database } from '../../storage/keyspace/database.ts';
import { eventClasses, type KeyspaceListener } from '../../storage/keyspace/events.ts';
import { HeapUse } from '../../storage/keyspace/heap-use.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { WatchedKeys } from '../../storage/keyspace/watch.ts';
import { stringBytesMax } from '../../storage/values/records.ts';
import { Acl } from './acl/acl.ts';
import { Args } from './args.ts';
import { blockWithoutKeys, setDeadlines, unblock } from './blocked-commands.ts';
import { Blocking, type KeylessBlockOptions, type WaitOptions } from './blocking.ts';
import { clientLine } from './client-line.ts';
import { detach } from './clients/detach.ts';
import type { ClusterHooks } from './cluster-hooks.ts';
import type { Command } from './command.ts';
import type { Config } from './config/config.ts';
import type { Mode } from './config/mode.ts';
import { modeOf } from './config/mode.ts';
import { Context } from './context.ts';
import { EventTime } from './event-time.ts';
import { executeAgain } from './execute.ts';
import type { Feed } from './feed.ts';
import { ServerGates } from './gates/gates.ts';
import type { ReplicaSupport } from './gates/replica-support.ts';
import { fieldClasses, publishFieldEvent, publishKeyEvent } from './key-event.ts';
import { bindKeyspaceSettings } from './keyspace-settings.ts';
import { MemoryLimit } from './memory-limit.ts';
import { Pause, type PauseReason, type PauseScope } from './pause.ts';
import { Propagation } from './propagation.ts';
import { PubSub } from './pubsub.ts';
import type { Registry } from './registry/registry.ts';
import { ClientTime } from './scheduling/client-time.ts';
import { Freeing } from './scheduling/freeing.ts';
import { LongReads } from './scheduling/long-reads.ts';
import { RunQueue } from './scheduling/run-queue.ts';
import { Scheduler } from './scheduling/scheduler.ts';
import type { ScriptGuard } from './script-guard.ts';
import type { Session } from './session.ts';
import { CommandLogs } from './stats/command-logs.ts';
import { CommandTiming } from './stats/command-timing.ts';
import { LatencyHistograms } from './stats/latency-histogram.ts';
import { LatencyMonitor } from './stats/latency-monitor.ts';
import { MemoryAccount } from './stats/memory-account.ts';
import { Monitors } from './stats/monitor.ts';
import { Stats } from './stats/stats.ts';
import { Stopwatch } from './stats/stopwatch.ts';
import { Switches } from './switches.ts';
import { Tracking } from './tracking.ts';
import { bindValueLimits } from './value-limits.ts';
import { MovingKeys } from './waiting/moving-keys.ts';
import { Waits } from './waiting/waits.ts';
import type { WriteWatch } from './watches.ts';

/**
 * Makes a log line an event of the JOURNAL command. `journaled`: the event is recorded elsewhere.
 */
export type LogTopic =
  | 'life'
  | 'save'
  | 'saveFailure'
  | 'sync'
  | 'reach'
  | 'failover'
  | 'replay'
  | 'lostWrites'
  | 'journaled';

export type EngineLog = (
  level: 'debug' | 'verbose' | 'notice' | 'warning',
  message: string,
  topic?: LogTopic,
) => void;

/** The errors with which commands are rejected because of the server's replication role. */
export interface RoleGuard {
  /** The error for write commands. */
  readonly writeRefusal: string | undefined;
  /** The error for commands that are not allowed on stale data. */
  readonly readRefusal: string | undefined;
  /** The names of further commands that `readRefusal` does not concern. */
  readonly exempt?: ReadonlySet<string>;
  /** The primary's host and port, for clients that accept redirects. */
  readonly primary?: string | undefined;
}

export interface EngineOptions {
  readonly keyspace: Keyspace;
  readonly registry: Registry;
  readonly config: Config;
  /** Monotonic clock in microseconds. */
  readonly monotonicUs: () => number;
  readonly log: EngineLog;
}

export class Engine implements KeyspaceListener {
  readonly keyspace: Keyspace;
  readonly registry: Registry;
  readonly config: Config;
  readonly mode: Mode;
  readonly stats: Stats;
  readonly switches = new Switches();
  readonly acl: Acl;
  readonly memoryLimit: MemoryLimit;
  readonly tracking: Tracking;
  readonly context: Context;
  readonly monotonicUs: () => number;
  readonly sessions = new Map<number, Session>();
  readonly watched: WatchedKeys;
  readonly account: MemoryAccount = new MemoryAccount(this);
  readonly heapUse: HeapUse = new HeapUse((bytes) => this.keyspace.auxiliary.dropCache(bytes));
  readonly pubsub = new PubSub(this.heapUse, () => this.running);
  readonly blocking: Blocking;
  readonly scheduler: Scheduler;
  readonly waits: Waits = new Waits(this);
  readonly runQueue: RunQueue = new RunQueue(this);
  readonly clientTime: ClientTime;
  readonly freeing: Freeing;
  readonly reads: LongReads;
  readonly pause = new Pause();
  readonly propagation: Propagation = new Propagation(this);
  /** The argument bounds of the transaction's command that is running. */
  readonly queuedBounds = new Int32Array(128);
  readonly monitors = new Monitors();
  readonly logs: CommandLogs;
  readonly commandTiming: CommandTiming;
  readonly latency = new LatencyMonitor();
  readonly histograms: LatencyHistograms;
  readonly stopwatch: Stopwatch;
  readonly time: EventTime;
  readonly log: EngineLog;
  /** The session whose command, transaction or script is running. */
  running: Session | undefined;
  /** Listeners that are told when `expireWaits` is next due. */
  readonly deadlineSet = new Listeners<number>();
  /** Starts the background work of data types, such as indexing, before the next cron tick. */
  hasWork: (() => void) | undefined;
  /** Propagates changes to replicas and the AOF. Undefined if there are no consumers. */
  feed: Feed | undefined;
  scriptGuard: ScriptGuard | undefined;
  /** Notified of client writes, if set. */
  writeWatch: WriteWatch | undefined;
  /** Undefined in an engine without replication. */
  replicaSupport: ReplicaSupport | undefined;
  /**
   * Handles metadata that the primary or the AOF sends as the argument of a PING. Returns true if
   * the PING should be propagated to this server's replicas and AOF.
   */
  onAnnotation: ((text: string) => boolean) | undefined;
  /** Listeners that get the session whose command was just propagated. */
  readonly fed = new Listeners<Session>();
  /** The server-wide gates that are enabled. */
  readonly gates = new ServerGates();
  readonly moving: MovingKeys = new MovingKeys(this);
  /** Notified before and after all data is deliberately deleted, as by FLUSHALL. */
  flushing: { begins(): void; ended(): void } | undefined;
  /** Called when a command has succeeded without changing data, before its unit ends. */
  unchanged: ((command: Command) => void) | undefined;
  /** Bits of the `notify-keyspace-events` directive. */
  notifyFlags = 0;
  /** The longest string that a command may create, in bytes (`proto-max-bulk-len`). */
  maxBulkBytes = 0;
  #writeRefusal: string | undefined;
  #role: RoleGuard | undefined;
  #cluster: ClusterHooks | undefined;
  /** Sink for discarded replies. */
  readonly #silence = new ReplyWriter(new ReplyBuffers());
  #tracksLatency = true;

  constructor(options: EngineOptions) {
    this.keyspace = options.keyspace;
    this.registry = options.registry;
    this.config = options.config;
    this.mode = modeOf(options.config);
    this.monotonicUs = options.monotonicUs;
    this.scheduler = new Scheduler(options.config, options.monotonicUs);
    this.clientTime = new ClientTime(this);
    this.freeing = new Freeing(this);
    this.reads = new LongReads(this);
    this.heapUse.definitions.set('auxiliary', () => this.keyspace.auxiliary.definedBytes);
    this.acl = new Acl(options.registry, options.config, this.heapUse);
    this.#silence.guard = { allows: () => false };
    this.stats = new Stats(options.registry.idCount);
    this.histograms = new LatencyHistograms(options.registry.idCount);
    this.stopwatch = new Stopwatch(options.monotonicUs);
    this.time = new EventTime(this.keyspace, this.stopwatch, options.monotonicUs);
    this.context = new Context(this, new Args());
    this.log = options.log;
    this.watched = new WatchedKeys(this.keyspace, this.heapUse);
    this.blocking = new Blocking(this.keyspace, this.heapUse, (session, queued) => {
      executeAgain(this, session, queued, true);
    });
    this.keyspace.listener = this;
    this.keyspace.arena.onLowMemory = (isLowOnMemory) => this.gates.set('arena', isLowOnMemory);
    const { config } = options;
    bindKeyspaceSettings(this.keyspace.settings, config);
    bindValueLimits(this.keyspace.values, config);
    config.watch(['proto-max-bulk-len'], () => {
      this.maxBulkBytes = Math.min(config.integer('proto-max-bulk-len'), stringBytesMax);
    });
    config.watch(['notify-keyspace-events'], () => {
      this.notifyFlags = config.notifyFlags();
    });
    this.tracking = new Tracking(this, config);
    this.memoryLimit = new MemoryLimit(this, config);
    this.logs = new CommandLogs(config, this.context);
    this.commandTiming = new CommandTiming(this, config);
    config.watch(['latency-tracking'], () => {
      this.#tracksLatency = config.bool('latency-tracking');
    });
  }

  // Sessions.

  /** True if new clients need no password. */
  get allowsUnauthenticated(): boolean {
    return this.acl.allowsUnauthenticated;
  }

  /** Returns true if the session must authenticate first. */
  needsAuthentication(session: Session): boolean {
    return !session.isAuthenticated && !this.acl.allowsUnauthenticated;
  }

  sessionOpened(session: Session): void {
    session.user = this.acl.users.default;
    session.isAuthenticated = this.allowsUnauthenticated;
    this.sessions.set(session.id, session);
  }

  /** Removes all references to a session whose connection has closed. */
  sessionClosed(session: Session): void {
    detach(this, session);
    this.heapUse.forget(session);
    this.waits.throttled.delete(session);
    this.sessions.delete(session.id);
  }

  /** Returns the line that describes the session in the log. */
  describe(session: Session): string {
    return clientLine(this, session, this.hidesUserData);
  }

  /** True if the log must not show keys, arguments, or the names of clients and users. */
  get hidesUserData(): boolean {
    return this.config.bool('hide-user-data-from-log');
  }

  /** Implements RESET: restores the initial session state, but keeps the CLIENT SETINFO values. */
  sessionReset(session: Session): void {
    this.monitors.forget(session);
    this.tracking.end(session);
    this.discard(session);
    this.pubsub.forget(session);
    session.database = 0;
    session.reply.resp = 2;
    session.isAuthenticated = this.allowsUnauthenticated;
    session.user = this.acl.users.default;
    session.setClientInfo(this.heapUse, 'name', '');
    session.dropFieldSets(this.heapUse);
    if (session.replyMode !== 'skip') session.replyMode = 'on';
    session.resetModes();
  }

  // Replies.

  /**
   * Returns the writer for the session's command replies. Push messages always use the session's
   * own writer. As in Redis, replies stop once a session is closed inside its own transaction.
   */
  replyOf(session: Session): ReplyWriter {
    if (!session.isClosing && (session.replyMode === 'on' || !session.isMuted)) {
      return session.reply;
    }
    const silence = this.#silence;
    if (this.running === undefined) {
      if (silence.isOverflown) silence.reset();
      else silence.startOver();
    }
    silence.resp = session.reply.resp;
    return silence;
  }

  /** Advances the CLIENT REPLY SKIP state after a command. */
  muteNext(session: Session): void {
    if (session.blocked !== undefined) return;
    if (session.replyMode === 'skip') session.replyMode = 'on';
    else if (session.replyMode === 'skipNext') session.replyMode = 'skip';
  }

  /** Delivers the messages that were deferred so as not to interleave with the command's reply. */
  commandEnds(): void {
    this.pubsub.commandEnds();
    this.monitors.commandEnds();
    if (this.tracking.isOn) this.tracking.commandEnds();
    if (this.keyspace.observers.isOn) this.keyspace.observers.settle();
  }

  showToMonitors(session: Session, command: Command): void {
    const { keyspace, monitors, running } = this;
    const { database } = session;
    const { args } = this.context;
    monitors.show({ session, database, command, args, nowMs: keyspace.nowMs, running });
  }

  /** Shows EVAL or FCALL to monitors before the commands that its script calls. */
  feedMonitorsEarly({ args, command, session }: Context): void {
    const { keyspace, monitors, running } = this;
    if (monitors.count === 0) return;
    const { database } = session;
    monitors.show({ session, database, command, args, nowMs: keyspace.nowMs, running }, true);
  }

  // Gates.

  /** True if writes from other servers must be buffered: in a pause, or during a slow script. */
  get holdsStreams(): boolean {
    return this.gates.busy !== undefined || this.pause.isActive(this.keyspace.nowMs);
  }

  /** A data set is being loaded: most commands are refused. */
  get isLoading(): boolean {
    return this.gates.isOn('loading');
  }

  set isLoading(is: boolean) {
    this.gates.set('loading', is);
  }

  /** A data set is being loaded while the old one is served: some commands are refused. */
  get isAsyncLoading(): boolean {
    return this.gates.isOn('asyncLoading');
  }

  set isAsyncLoading(is: boolean) {
    this.gates.set('asyncLoading', is);
  }

  /** The error reply for write commands, if they are refused because of a disk error. */
  get writeRefusal(): string | undefined {
    return this.#writeRefusal;
  }

  set writeRefusal(why: string | undefined) {
    this.#writeRefusal = why;
    this.gates.set('disk', why !== undefined);
  }

  /** Undefined outside of a cluster. */
  get cluster(): ClusterHooks | undefined {
    return this.#cluster;
  }

  set cluster(hooks: ClusterHooks | undefined) {
    this.#cluster = hooks;
    this.gates.set('cluster', hooks !== undefined);
  }

  /** What clients are told. A Raft group with `cluster-enabled` may not have become a shard yet. */
  get isClusterMode(): boolean {
    if (this.#cluster !== undefined) return true;
    return this.config.bool('cluster-enabled') && (!this.mode.isRaft || this.isLoading);
  }

  /** True in a cluster that has only database 0, as a cluster of Raft groups always does. */
  get hasOneClusterDatabase(): boolean {
    if (this.#cluster === undefined) return false;
    return this.keyspace.databases.length === 1 || this.mode.isRaft;
  }

  /** Restrictions of the replication role, or undefined if there are none. */
  get role(): RoleGuard | undefined {
    return this.#role;
  }

  set role(role: RoleGuard | undefined) {
    this.#role = role;
    this.gates.set('role', role?.writeRefusal !== undefined);
    this.gates.set('stale', role?.readRefusal !== undefined);
  }

  // Command execution.

  /** Like `observe`, for `calls` pipelined requests that took `us` together (execute-rows.ts). */
  observeRow(session: Session, command: Command, us: number, calls: number): void {
    this.stats.commands.usec[command.id] += us;
    this.stats.commandUs += us;
    if (this.#tracksLatency) this.histograms.record(command.id, us / calls, calls);
    if (us >= this.clientTime.countedUs) this.clientTime.used(session, command, us);
    if (us >= this.commandTiming.slowUs) this.commandTiming.wasSlow(session, command, us);
  }

  /** Records statistics for a finished command, whose arguments are in the context. */
  observe(session: Session, command: Command, durationUs: number): void {
    (session.isScript ? (this.running ?? session) : session).commandsRun++;
    // The duration of a command in a transaction is already included in that of its EXEC.
    if (!session.deniesBlocking) this.stats.commandUs += durationUs;
    if (this.#tracksLatency) this.histograms.record(command.id, durationUs, 1);
    if (durationUs >= this.commandTiming.slowUs)
      this.commandTiming.wasSlow(session, command, durationUs);
    this.logs.came(session, command);
  }

  /** CONFIG RESETSTAT */
  resetStats(): void {
    this.stats.reset();
    this.histograms.reset();
    this.waits.postponed = this.reads.suspended = this.reads.forced = 0;
    this.acl.resetStats();
    this.memoryLimit.resetStats();
    this.keyspace.resetStats();
    this.commandTiming.slotStats?.reset();
  }

  /** Ends the session's transaction and unwatches its keys. */
  discard(session: Session): void {
    this.heapUse.drop(session, 0, session.transaction?.heapBytes ?? 0);
    session.transaction = undefined;
    session.isDirtyByWatch = false;
    this.watched.unwatch(session);
  }

  /** Blocks the running command on its keys. */
  wait(session: Session, command: Command, args: Args, options: WaitOptions): void {
    this.blocking.wait(session, command, args, options);
    setDeadlines(this, session);
  }

  /** Blocks the running command on something other than keys. */
  blockWithoutKeys(session: Session, options: KeylessBlockOptions): void {
    blockWithoutKeys(this, session, options);
  }

  /** Ends each blocked command and each client pause whose deadline has passed. */
  expireWaits(): void {
    const { nowMs } = this.keyspace;
    this.blocking.expire(nowMs, (session) => this.unblock(session, undefined));
    if (this.blocking.hasReady && this.gates.busy === undefined) this.blocking.serve();
    if (this.pause.untilMs !== 0 && this.pause.pass(nowMs)) this.#pauseEnded();
    this.waits.checkEvents();
  }

  /** Unblocks a session with an error or a timeout reply. Returns false if it was not blocked. */
  unblock(session: Session, error: string | undefined): boolean {
    return unblock(this, session, error);
  }

  /** Starts or extends a pause. An `untilMs` of 0 or in the past does not end an active pause. */
  beginPause(reason: PauseReason, scope: PauseScope, untilMs: number): void {
    const { nowMs } = this.keyspace;
    if (!this.pause.isLikeRedis(nowMs)) this.pause.earlierTicket = this.waits.arrivals.lastTicket;
    this.pause.begin(reason, scope, untilMs, nowMs);
    this.#pauseChanged();
  }

  unpause(reason: PauseReason): void {
    this.pause.end(reason);
    this.#pauseEnded();
  }

  /** Makes all commands wait, and keeps the data unchanged, until `thaw` is called. */
  freeze(): void {
    this.pause.freeze();
    this.#pauseChanged();
  }

  thaw(): void {
    this.pause.thaw();
    this.#pauseEnded();
  }

  /** Resumes paused commands. They wait again if another pause is still active. */
  #pauseEnded(): void {
    this.#pauseChanged();
    this.waits.retry('pause', 'overtaken', 'restart', 'raftSnapshot');
  }

  #pauseChanged(): void {
    this.gates.set('pause', this.pause.untilMs !== 0);
    this.keyspace.deletesExpired = !this.pause.isActive(this.keyspace.nowMs);
  }

  // Changes.

  /**
   * Signals that a command modified a key: notifies WATCH and client-side caches, and publishes the
   * event if its class is enabled.
   */
  keyChanged(
    db: Database,
    key: Uint8Array,
    start: number,
    end: number,
    eventClass: number,
    event: string,
  ): void {
    const skipsSize = eventClass === eventClasses.string || eventClass === eventClasses.stream;
    this.changed(db.index, key, start, end, skipsSize);
    if ((this.notifyFlags & eventClass) !== 0) {
      this.notify(eventClass, event, db.index, key, start, end);
    }
  }

  /**
   * Signals a key change, without a keyspace event. `skipsSize` skips the update of INFO keysizes.
   * Set it for strings, which update those statistics themselves, and for streams.
   */
  changed(database: number, key: Uint8Array, start: number, end: number, skipsSize = false): void {
    if (!skipsSize) this.keyspace.databases[database].recount(key, start, end);
    this.watched.changed(database, key, start, end);
    if (this.tracking.isOn) this.tracking.changed(database, key, start, end);
    const { observers } = this.keyspace;
    if (observers.isOn) observers.changed(database, key, start, end);
  }

  notify(
    eventClass: number,
    event: string,
    database: number,
    key: Uint8Array,
    start: number,
    end: number,
  ): void {
    if ((this.notifyFlags & eventClass) === 0) return;
    if (this.pubsub.isQuiet || this.keyspace.isSilent(key, start, end)) return;
    publishKeyEvent(this, event, database, key, start, end);
  }

  /** True if hash field events are enabled. */
  get notifiesFieldEvents(): boolean {
    return (this.notifyFlags & fieldClasses) !== 0;
  }

  fieldsNotified(
    eventClass: number,
    event: string,
    database: number,
    key: Uint8Array,
    fields: Iterable<Uint8Array>,
  ): void {
    if ((this.notifyFlags & eventClass) === 0 || this.pubsub.isQuiet) return;
    if (!this.notifiesFieldEvents || this.keyspace.isSilent(key, 0, key.length)) return;
    publishFieldEvent(this, event, database, key, fields);
  }

  deleted(database: number, key: Uint8Array, start: number, end: number, isLazy: boolean): void {
    if (this.feed === undefined) return;
    this.feed.command(database, [isLazy ? 'UNLINK' : 'DEL', key.slice(start, end)]);
    if (this.running === undefined) this.feed.unitEnds(false);
  }

  fieldsDeleted(database: number, verb: string, key: Uint8Array, all: Iterable<Uint8Array>): void {
    if (this.feed === undefined) return;
    for (const field of all) this.feed.command(database, [verb, key, field]);
    if (this.running === undefined) this.feed.unitEnds(false);
  }

  emptying(database: number): void {
    if (this.tracking.isOn) this.tracking.emptied();
    this.watched.databaseChanges(this.keyspace.databases[database], undefined);
    this.blocking.beforeDatabaseRemoved(database);
  }

  swapping(database: number, other: number): void {
    const { databases } = this.keyspace;
    if (this.tracking.isOn) this.tracking.emptied();
    this.watched.databaseChanges(databases[database], databases[other]);
    this.watched.databaseChanges(databases[other], databases[database]);
    this.blocking.beforeDatabaseRemoved(database);
    this.blocking.beforeDatabaseRemoved(other);
  }

  swapped(database: number, other: number): void {
    const { databases } = this.keyspace;
    this.blocking.databaseReplaced(databases[database]);
    this.blocking.databaseReplaced(databases[other]);
  }

  ready(database: number, key: Uint8Array, start: number, end: number): void {
    this.blocking.keyReady(database, key, start, end);
  }

  gone(database: number, ref: number): void {
    if (this.blocking.needsKeys) this.blocking.keyRemoved(database, ref);
    const { observers } = this.keyspace;
    if (observers.isOn) observers.removing(database, ref);
  }
}
