/**
 * The base class of every kind of node. It owns the clients, listeners, configuration and log, and
 * does the work at the start and end of each event. A data server adds its data (`server.ts`); a
 * Sentinel adds the monitoring of other servers (`sentinel/`).
 *
 * An event is one call from the platform (received bytes, a timer, a drained socket). In an event,
 * commands run first, and then the clients that they unblocked resume. A turn is normally one
 * iteration of the event loop: it ends when all ready events have been handled. Each connection
 * with pending output then gets one write.
 *
 * (1) Replies are sent only at the end of the turn that produced them. This makes socket writes
 *     cheaper, because a client process that is woken by the first write is still awake for the
 *     later writes. Also, if changes must reach the disk before their replies are sent, one disk
 *     write serves all of the replies. Long replies end the turn early, so that their buffers are
 *     reused while still in the CPU cache.
 * (2) A turn's changes to the data are flushed to the AOF and the replicas (`settleChanges`) before
 *     the turn's replies reach the commit barrier, which may hold them longer.
 */

import { bytesToHex } from '@noble/hashes/utils.js';
import { Prng } from '../common/base/prng.ts';
import { objectArray } from '../common/base/shapes.ts';
import type { Platform } from '../common/platform/platform.ts';
import { ReplyBuffers } from '../common/resp/reply-buffers.ts';
import { RequestScratch } from '../common/resp/request-parser.ts';
import { ClientMemory } from '../database/engine/clients/client-memory.ts';
import { CommitBarrier, type TurnEnd } from '../database/engine/clients/commit-barrier.ts';
import { IdleQueryBuffers } from '../database/engine/clients/idle-query-buffers.ts';
import type { Config } from '../database/engine/config/config.ts';
import { Engine } from '../database/engine/engine.ts';
import type { Registry } from '../database/engine/registry/registry.ts';
import { RequestBatch } from '../database/engine/request-batch.ts';
import type { Session } from '../database/engine/session.ts';
import { Metrics } from '../database/engine/stats/event-loop-metrics.ts';
import { Keyspace } from '../storage/keyspace/keyspace.ts';
import type { Arena } from '../storage/memory/arena.ts';
import type { Raft } from '../topologies/raft/raft.ts';
import { beginsShardLink } from '../topologies/shards/links/first-request.ts';
import { isLocalAddress } from './clients/addresses.ts';
import { ClientEviction } from './clients/client-eviction.ts';
import { Clients } from './clients/clients.ts';
import type { ClientConnection } from './clients/connection.ts';
import { followDeadlines } from './clients/deadline-timer.ts';
import { FlushQueue } from './clients/flush-queue.ts';
import { Listeners, type ListenPlan } from './clients/listeners.ts';
import { TurnRequests } from './clients/turn-requests.ts';
import type { NodeHttp } from './http.ts';
import type { LogLines } from './log-lines.ts';
import type { StartConfiguration } from './startup-config.ts';
import type { Supervisor } from './supervised.ts';

const noBytes = new Uint8Array(0);
const turnEnd = {} as TurnEnd;

export interface RuntimeOptions {
  readonly platform: Platform;
  readonly registry: Registry;
  readonly config: Config;
  readonly log: LogLines;
  /** The allocator for the data set. By default a new one is created. */
  readonly arena?: Arena | undefined;
}

/** Counts of connections that are not normal clients. */
export interface Peers {
  readonly replicas: number;
  /** Inbound and outbound cluster bus connections. */
  readonly busConnections: number;
}

export abstract class Runtime {
  readonly platform: Platform;
  readonly config: Config;
  readonly log: LogLines;
  readonly engine: Engine;
  readonly clients: Clients;
  readonly listeners: Listeners;
  readonly metrics = new Metrics();
  /** Set once the node is listening. */
  http: NodeHttp | undefined;
  /** Undefined outside Raft mode. */
  raft: Raft | undefined;
  readonly startedMs: number;
  /** 40 random hexadecimal digits. */
  readonly runId: string;
  /** An absolute path, or empty if there is no configuration file. */
  configFile = '';
  rereadConfiguration: StartConfiguration['reread'] | undefined;
  /** An absolute path, or empty if no PID file is written. */
  pidFile = '';
  /** The process supervisor, such as systemd. */
  supervisor: Supervisor = 'no';
  /** Ticks per second: `hz`, or more if there are many clients. */
  hz: number;
  readonly requestLimits = { maxBulkBytes: 0 };
  readonly requestScratch = new RequestScratch();
  readonly replyBuffers = new ReplyBuffers();
  readonly idleQueries = new IdleQueryBuffers();
  readonly barrier = new CommitBarrier(this.replyBuffers);
  readonly batch = new RequestBatch();
  readonly clientMemory = new ClientMemory();
  readonly #clientEviction: ClientEviction;
  readonly #flushing = new FlushQueue();
  /**
   * The connections that `#flushAlone` must flush individually in this turn, instead of in the
   * batch of socket writes.
   */
  #flushingAlone: ClientConnection[] = objectArray();
  #resuming: ClientConnection[] = [];
  readonly requests: TurnRequests;
  #turnEnds = false;
  /** True if a slice of the scheduler waits for the end of the turn. */
  #isSliceDue = false;
  /** True if an event of the current turn has read the wall clock. */
  #isTimed = false;
  /** The limit that `followMemoryLimit` last adapted to. */
  #memoryLimitBytes: number | undefined;

  constructor(options: RuntimeOptions) {
    const { config, platform } = options;
    const { clock, random } = platform;
    this.platform = platform;
    this.config = config;
    this.log = options.log;
    const keyspace = new Keyspace({
      databases: config.isSentinel ? 1 : config.integer('databases'),
      knowsSlots: config.bool('cluster-enabled'),
      random: new Prng(random.next32() * 0x20_0000 + (random.next32() >>> 11)),
      arena: options.arena,
    });
    this.startedMs = clock.nowMs();
    this.runId = this.randomId();
    this.hz = config.integer('hz');
    keyspace.setTime(this.startedMs);
    this.engine = new Engine({
      keyspace,
      registry: options.registry,
      config,
      monotonicUs: () => clock.monotonicUs(),
      log: (level, message, topic) => this.log.write(level, message, topic),
    });
    followDeadlines(this);
    this.engine.scheduler.wake = () => clock.soon(this.#runSlice);
    this.engine.scheduler.resumeClients = () => this.resume();
    if (!this.engine.mode.isRaft) this.engine.freeing.barrier = this.barrier;
    this.requests = new TurnRequests(this);
    this.clients = new Clients(this);
    this.#clientEviction = new ClientEviction(this);
    this.listeners = new Listeners(
      platform.network,
      (link, isSentinel) => {
        const classified = (first: Uint8Array): void =>
          this.clients.accept(link, beginsShardLink(first) ? 'shard' : 'client');
        if (isSentinel) this.clients.accept(link, 'sentinel client');
        else if (this.raft === undefined) this.clients.accept(link);
        else this.raft.accept(link, isLocalAddress(link.remote), classified);
        this.raft?.newConnections.bound(() => this.clients.freeFiles);
      },
      (message) => this.log.write('warning', message),
    );
    config.watch(['maxmemory', 'maxmemory-clients'], () => {
      if (!this.clientMemory.isOn) this.#memoryLimitBytes = config.memoryLimitBytes?.();
      const limits = [config.integer('maxmemory'), config.integer('maxmemory-clients')];
      this.clientMemory.isOn = limits.some((limit) => limit !== 0);
      this.clientMemory.limitBytes = config.integer('maxmemory');
      this.#spareForClients();
      if (this.clientMemory.isOn) this.clients.countAll();
    });
    config.watch(['proto-max-bulk-len'], () => {
      this.requestLimits.maxBulkBytes = config.integer('proto-max-bulk-len');
    });
  }

  #spareForClients(): void {
    const limitBytes = this.platform.host.memoryLimitBytes();
    this.clientMemory.spareBytes = (limitBytes - this.config.integer('maxmemory')) / 2;
  }

  /** Adapts to a container that was resized. */
  followMemoryLimit(): void {
    // The limit comes from several files, so it is read only while a directive depends on it.
    if (!this.clientMemory.isOn) return;
    const { config } = this;
    const before = this.#memoryLimitBytes;
    const bytes = this.platform.host.memoryLimitBytes();
    if (before === undefined || bytes === before) return;
    this.#memoryLimitBytes = bytes;
    this.#spareForClients();
    // The members of a Raft group share one number of bytes.
    if (this.raft !== undefined || !config.renewShare('maxmemory')) return;
    this.log.write(
      'notice',
      `The memory limit changed from ${before} to ${bytes} bytes, so maxmemory is now ` +
        `${config.integer('maxmemory')} bytes.`,
    );
  }

  // Implemented by each kind of node.

  /** True if changes must be flushed before any reply is sent. */
  protected abstract get hasChanges(): boolean;

  /** Flushes the changes. `waiting` is the number of connections with pending replies. */
  protected abstract settleChanges(waiting: number, end: TurnEnd): void;

  /** Returns true to extend the turn by another iteration of the event loop. */
  protected abstract lingers(waiting: number): boolean;

  /** Called after the commands of an event have run. */
  protected abstract commandsEnded(): void;

  abstract sessionClosed(session: Session): void;

  /**
   * Called when a replica's request generates a reply. Replies must not be sent on a replica's
   * connection.
   */
  abstract refuseReply(connection: ClientConnection, text: string): void;

  abstract get peers(): Peers;

  /** The descriptors that links to all known servers need, whether or not they are open now. */
  abstract get linkFiles(): number;

  /** The maximum time until a pending shutdown completes, or undefined if none is pending. */
  abstract get endsInMs(): number | undefined;

  /** Returns the configured addresses and ports. */
  listenPlan(): ListenPlan {
    const { config } = this;
    return {
      addresses: config.binds(),
      port: config.integer('port'),
      tlsPort: config.integer('tls-port'),
      sentinel: this.raft?.discovery.listener,
      backlog: config.integer('tcp-backlog'),
      forClients: true,
    };
  }

  /** Drops references to the last request's buffer. Must not be called during a command. */
  forgetRequests(): void {
    const { context, keyspace } = this.engine;
    this.batch.begin(noBytes);
    this.requestScratch.source = noBytes;
    context.args.set(noBytes, this.requestScratch.bounds, 0);
    keyspace.arena.forgetSources();
    this.replyBuffers.forgetSource();
  }

  // Events.

  /** Runs deferred requests, then sets the time that all commands of this event see. */
  beginEvent(): void {
    if (!this.requests.isEmpty) this.runRequests();
    this.#readTime();
  }

  #readTime(): void {
    const { engine, platform } = this;
    const us = engine.monotonicUs();
    if (this.#turnEnds && this.#isTimed) engine.time.continueTurn(us);
    else engine.time.is(platform.clock.nowMs(), us);
    this.#isTimed = true;
    this.metrics.eventBegins(us, engine.stats.commandsRun);
  }

  /**
   * Runs the deferred requests as a separate event. A request is deferred, and held in `requests`,
   * if it arrives in a short socket read.
   */
  runRequests(): void {
    this.#readTime();
    this.requests.run();
    this.endEvent();
  }

  endEvent(): void {
    if (this.clientMemory.isOn) this.#limitClients();
    this.commandsEnded();
    this.#serveWaiting();
    if (this.engine.tracking.isOn) this.engine.tracking.eventEnds();
    this.resume();
    this.sendLong();
    if (this.#flushing.length > 0 || this.hasChanges) this.endTurnSoon(true);
    this.metrics.eventEnds(this.engine.monotonicUs(), this.engine.stats.commandsRun);
  }

  /**
   * Serves blocked clients whose keys have changed. Doing so after each command is not enough,
   * because keys can also disappear through expiry, eviction or a full resync.
   */
  #serveWaiting(): void {
    const { blocking, gates, isLoading, waits } = this.engine;
    if (blocking.hasReady && gates.busy === undefined && !isLoading) blocking.serve();
    if (waits.hasDue) waits.runDue();
  }

  #limitClients(): void {
    this.clientMemory.settle();
    if (this.#clientEviction.limitBytes > 0) this.#clientEviction.run();
  }

  /** Sends replies immediately if they are too long to buffer until the end of the turn. */
  sendLong(): void {
    if (this.#flushing.length === 0 || this.hasChanges) return;
    if (this.#flushing.last.session.reply.length > this.replyBuffers.turnBytesMax) this.#endTurn();
  }

  /** Schedules the end of the turn. `isTimed` is true if the turn has read the wall clock. */
  endTurnSoon(isTimed: boolean): void {
    if (this.#turnEnds) return;
    this.#turnEnds = true;
    this.#isTimed = isTimed;
    this.platform.clock.soon(this.#turnEnded);
  }

  readonly #turnEnded = (): void => {
    if (!this.requests.isEmpty) this.runRequests();
    if (this.lingers(this.#flushing.length)) {
      this.platform.clock.soon(this.#turnEnded);
      return;
    }
    this.#turnEnds = false;
    this.#endTurn();
    this.engine.clientTime.iterationEnded();
    this.engine.freeing.renewAllowance();
    if (this.#isSliceDue) this.#runSliceNow();
  };

  /** The turn's replies leave first, so that a request waits for at most one slice. */
  readonly #runSlice = (): void => {
    if (this.#turnEnds) this.#isSliceDue = true;
    else this.#runSliceNow();
  };

  #runSliceNow(): void {
    this.#isSliceDue = false;
    this.event(() => this.engine.scheduler.run());
  }

  /** Flushes the turn's changes, then sends all replies. */
  #endTurn(): void {
    do {
      this.barrier.isOpen = true;
      this.settleChanges(this.#flushing.length, turnEnd);
      this.replyBuffers.rest();
      this.platform.network.batchWrites(this.#flushBatched);
      this.replyBuffers.wake();
      this.#flushAlone();
      this.barrier.isOpen = false;
      this.raft?.afterFlush();
      this.resume();
    } while (this.#flushing.length > 0);
    // Sent replies no longer count towards client memory.
    if (this.clientMemory.isOn) this.clientMemory.settle();
  }

  readonly #flushBatched = (): void => this.#flushing.drain(this.#flushPlain);

  readonly #flushPlain = (connection: ClientConnection): void => {
    if (connection.hasPlainOutput) connection.flush(turnEnd);
    else this.#flushingAlone.push(connection);
  };

  /**
   * Flushes the connections that send a replication stream or that close after their replies. Their
   * writes are not batched, because they need to know immediately how many bytes the kernel
   * accepted.
   */
  #flushAlone(): void {
    if (this.#flushingAlone.length === 0) return;
    const flushing = this.#flushingAlone;
    this.#flushingAlone = objectArray();
    for (const connection of flushing) connection.flush(turnEnd);
  }

  /**
   * Lets `send` flush connections when the server is about to exit, so the turn will never end. The
   * AOF must have been written, and no command may run afterwards.
   */
  sendBeforeExit(send: (end: TurnEnd) => void): void {
    this.barrier.isOpen = true;
    send(turnEnd);
    this.barrier.isOpen = false;
  }

  /** Resumes the sessions that no longer wait or are blocked. */
  resume(): void {
    while (this.#resuming.length > 0) {
      const resuming = this.#resuming;
      this.#resuming = [];
      for (const connection of resuming) connection.resume();
    }
    if (this.engine.waits.hasDue) this.engine.waits.runDue();
  }

  /** Runs `work` as a separate event. */
  event(work: () => void): void {
    this.beginEvent();
    work();
    this.endEvent();
  }

  /** Returns 40 random hexadecimal digits. */
  randomId(): string {
    return bytesToHex(this.platform.random.bytes(20));
  }

  needsFlush(connection: ClientConnection): void {
    this.#flushing.push(connection);
  }

  needsResume(connection: ClientConnection): void {
    this.#resuming.push(connection);
  }
}
