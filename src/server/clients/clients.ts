/**
 * Accepts clients and enforces their timeouts and limits.
 *
 * (1) A connection is in `#connections`, and its session in `engine.sessions`, from accept until
 *     the connection is freed.
 * (2) Limits are read from the configuration when they change, not for each client.
 * (3) Reply buffers come from a common pool, and each session is charged a share of the pool
 *     according to its recent usage. Output limits apply only once a session's unsent bytes exceed
 *     that share. A hard limit is enforced even within a command: a reply that exceeds the limit is
 *     dropped while it is being built.
 */

import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { redacted } from '../../common/base/redacted.ts';
import { systemMemory } from '../../common/base/system-memory.ts';
import type { Address, Connection, ConnectionHandler } from '../../common/platform/network.ts';
import { replyLargeBufferBytes } from '../../common/resp/limits.ts';
import { overflowBytes, sessionBytes } from '../../database/engine/client-line.ts';
import { quote } from '../../database/engine/config/split-args.ts';
import type { ClientClass, OutputLimits } from '../../database/engine/config/values.ts';
import type { Session } from '../../database/engine/session.ts';
import { queuedHeapBytes, Transaction } from '../../database/engine/transaction.ts';
import { ClientFiles, clientsMax } from '../open-files.ts';
import type { Runtime } from '../runtime.ts';
import { isLocalAddress } from './addresses.ts';
import { adoptUser } from './certificate-users.ts';
import { ClientConnection } from './connection.ts';
import { EarlyClients } from './early-clients.ts';

const tooManyClients = latin1Bytes('-ERR max number of clients reached\r\n');
const protectedMode = latin1Bytes(
  '-DENIED Redis is running in protected mode because protected mode is enabled and no password ' +
    'is set for the default user. In this mode connections are only accepted from the loopback ' +
    'interface. If you want to connect from external computers to Redis you may adopt one of the ' +
    "following solutions: 1) Just disable protected mode sending the command 'CONFIG SET " +
    "protected-mode no' from the loopback interface by connecting to Redis from the same host " +
    'the server is running, however MAKE SURE Redis is not publicly accessible from internet if ' +
    'you do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just ' +
    'disable the protected mode by editing the Redis configuration file, and setting the ' +
    "protected mode option to 'no', and then restarting the server. 3) If you started the server " +
    "manually just for testing, restart it with the '--protected-mode no' option. 4) Set up an " +
    'authentication password for the default user. NOTE: You only need to do one of the above ' +
    'things in order for the server to start accepting connections from the outside.\r\n',
);

/** The handler of a rejected connection, which gets one error line and is closed. */
const refusedHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

/** Query and output buffer limits for unauthenticated clients. */
const unauthenticatedQueryBytesMax = 1024 * 1024;
const unauthenticatedOutputBytesMax = 64 * 1024;
/** The absolute output buffer limit, which applies even if none is configured. */
const outputBytesMax = 1024 * 1024 * 1024;
/** The number of leading bytes that are logged from an oversized query buffer. */
const loggedQueryBytes = 64;
/** Every client is checked once a second, and each tick checks at least this many clients. */
const clientsPerTickMin = 5;
/** How long a client may read nothing before its throttled writes run. */
const throttledMsMax = 500;
/** How long a client may read nothing while unsent values threaten to exhaust the memory. */
const stalledMsMax = 5000;

/** Further clients that have left while their writes wait count toward `maxclients`. */
const departedMax = 10_000;

/** This many clients are accepted even if the heap is full, so that an operator can connect. */
const uncheckedClientsMax = 500;

export class Clients {
  /** client-query-buffer-limit, in bytes. */
  queryBufferMax = 0;
  readonly early: EarlyClients;
  readonly #server: Runtime;
  readonly #connections = new Map<number, ClientConnection>();
  /** The tick's cursor in `#connections`. */
  #place: IterableIterator<ClientConnection>;
  #clientsMax = 0;
  #isProtected = true;
  #keepAliveSeconds = 0;
  #timeoutMs = 0;
  #outputLimits: OutputLimits;
  readonly #files: ClientFiles;
  #nextId = 1;
  /** The number of clients that another server has accepted, and counts toward its limit. */
  #adopted = 0;
  /** Links of other shards that were accepted beyond the limit, on the descriptors for links. */
  readonly #reserved = new Set<ClientConnection>();

  constructor(server: Runtime) {
    this.#server = server;
    this.early = new EarlyClients(server);
    this.#place = this.#connections.values();
    const { config, platform } = server;
    this.#files = new ClientFiles(server);
    server.engine.heapUse.measureWith(platform.host, server.engine.monotonicUs);
    this.#outputLimits = config.outputLimits();
    config.watch(['client-output-buffer-limit'], () => {
      this.#outputLimits = config.outputLimits();
    });
    config.watch(
      ['maxclients', 'protected-mode', 'tcp-keepalive', 'timeout', 'client-query-buffer-limit'],
      () => {
        this.#clientsMax = config.integer('maxclients');
        this.#isProtected = config.bool('protected-mode');
        this.#keepAliveSeconds = config.integer('tcp-keepalive');
        this.#timeoutMs = config.integer('timeout') * 1000;
        this.queryBufferMax = config.integer('client-query-buffer-limit');
      },
    );
  }

  // Accepting and closing.

  accept(link: Connection, kind: 'client' | 'sentinel client' | 'shard' = 'client'): void {
    const { engine, log } = this.#server;
    const { stats } = engine;
    if (log.writes('verbose')) log.write('verbose', `Accepted ${acceptedText(link.remote)}`);
    const isFull = this.#isFull();
    if (isFull && (kind !== 'shard' || this.#reserved.size >= this.#server.linkFiles)) {
      stats.connectionsRejected++;
      refuse(link, tooManyClients);
      return;
    }
    if (this.#isProtected && engine.allowsUnauthenticated && !isLocalAddress(link.remote)) {
      stats.connectionsRejected++;
      refuse(link, protectedMode);
      return;
    }
    stats.connectionsReceived++;
    const connection = this.#open(link, this.#nextId++);
    if (isFull) this.#reserved.add(connection);
    link.setKeepAlive(this.#keepAliveSeconds);
    adoptUser(this.#server, connection.session, link);
    this.early.accepted(connection);
    if (kind === 'sentinel client') connection.session.becomeSentinelClient();
    else this.#server.raft?.router.accepted(connection);
  }

  /** Opens a session for a client that another server has accepted, unless the ID is in use. */
  adopt(link: Connection, id: number): ClientConnection | undefined {
    if (this.#server.engine.sessions.has(id)) return undefined;
    const connection = this.#open(link, id);
    connection.session.isForwarded = true;
    this.#adopted++;
    return connection;
  }

  /** Opens a session that an earlier server has handed over. `numberFrom` has kept its ID free. */
  reopen(link: Connection, id: number): ClientConnection {
    return this.#open(link, id);
  }

  get adopted(): number {
    return this.#adopted;
  }

  #open(link: Connection, id: number): ClientConnection {
    const { clientMemory, engine, platform } = this.#server;
    const connection = new ClientConnection(this.#server, link, id, platform.clock.nowMs());
    link.handler = connection;
    this.#connections.set(id, connection);
    engine.sessionOpened(connection.session);
    clientMemory.changed(connection);
    return connection;
  }

  /** Makes the IDs of new clients start at `id`. */
  numberFrom(id: number): void {
    this.#nextId = id;
  }

  /** Called when the peer or a network error closed the connection. */
  lost({ session }: ClientConnection, reason: string): void {
    const { engine, log } = this.#server;
    if (!log.writes('verbose')) return;
    const why = reason === '' ? '' : `Reading from client: ${reason}`;
    log.write('verbose', why === '' ? `Client closed connection ${engine.describe(session)}` : why);
  }

  /** Called when the connection has been freed. */
  closed(connection: ClientConnection): void {
    this.#connections.delete(connection.session.id);
    if (connection.session.isForwarded) this.#adopted--;
    this.#reserved.delete(connection);
    this.#server.engine.sessionClosed(connection.session);
    this.#server.sessionClosed(connection.session);
    this.#server.clientMemory.closed(connection);
  }

  /** Returns the session's connection, or undefined if it is not an accepted client. */
  connectionOf({ id }: Session): ClientConnection | undefined {
    return this.#connections.get(id);
  }

  /** Allocates a client ID for a session that the server itself opens. */
  nextId(): number {
    return this.#nextId++;
  }

  /**
   * Schedules a recount of every client's memory at the end of the current event, such as the
   * handling of a socket read or a timer.
   */
  countAll(): void {
    for (const connection of this.#connections.values()) {
      this.#server.clientMemory.changed(connection);
    }
  }

  /** Brings the totals of `clientMemory` up to date, even in the middle of a pipeline. */
  countChanged(): void {
    const { clientMemory, engine } = this.#server;
    const running = engine.running && this.connectionOf(engine.running);
    if (running !== undefined) clientMemory.changed(running);
    clientMemory.settle();
  }

  /** Closes all connections and discards their pending output. */
  closeAll(): void {
    for (const connection of [...this.#connections.values()]) connection.close('now');
  }

  // The tick.

  /** Checks some clients for the idle timeout, output limits and oversized buffers. */
  tick(nowMs: number): void {
    this.#boundFiles();
    const perTick = Math.ceil(this.#connections.size / this.#server.hz);
    const count = Math.min(this.#connections.size, Math.max(clientsPerTickMin, perTick));
    for (let i = 0; i < count; i++) {
      let { value } = this.#place.next();
      if (value === undefined) {
        this.#place = this.#connections.values();
        value = this.#place.next().value;
      }
      if (value !== undefined) this.#checkClient(value, nowMs);
    }
    this.#server.clientMemory.settle();
  }

  #checkClient(connection: ClientConnection, nowMs: number): void {
    const canTimeOut = this.#timeoutMs > 0 && connection.route?.isAway !== true;
    if (canTimeOut && isIdle(connection.session, nowMs - this.#timeoutMs)) {
      this.#server.log.write('verbose', 'Closing idle client');
      connection.closeAfterWrites();
      return;
    }
    const stalledMs = connection.stalledMs(nowMs);
    if (stalledMs >= throttledMsMax) connection.throttle.clientStalled();
    if (stalledMs >= stalledMsMax && this.#server.clientMemory.isExcessive(connection)) {
      this.#logEviction(connection.session, ' that does not read its replies');
      connection.closeAfterWrites();
      return;
    }
    connection.trim(nowMs);
    this.#server.clientMemory.changed(connection);
    if (connection.outputBytes > 0) this.checkOutput(connection);
  }

  // Limits.

  /**
   * Closes the clients whose state takes the most JavaScript heap, until the total is within the
   * limit. If that state is mostly a transaction, only the transaction is aborted. Must be called
   * regularly while requests run.
   */
  boundHeap(): void {
    const { engine } = this.#server;
    const bytesMax = engine.heapUse.checkClients();
    if (engine.heapUse.bytes <= bytesMax) return;
    // Skip clients that are already closing, because they are freed in this event loop iteration
    // anyway. Also skip the primary, which would reconnect and send the same commands again.
    const staying = [...engine.sessions.values()].filter(
      ({ isClosing, isPrimary }) => !isClosing && !isPrimary,
    );
    staying.sort((one, other) => other.heapBytes - one.heapBytes);
    let bytes = staying.reduce((sum, { heapBytes }) => sum + heapBytes, 0);
    for (const session of staying) {
      if (bytes <= bytesMax) return;
      bytes -= session.heapBytes;
      const queuedBytes = session.transaction?.heapBytes ?? 0;
      if (2 * queuedBytes > session.heapBytes && engine.running === undefined) {
        this.#abortTransaction(session, bytesMax);
        bytes += session.heapBytes;
      } else {
        this.#evict(session, '');
      }
    }
  }

  #abortTransaction(session: Session, bytesMax: number): void {
    const { engine, log } = this.#server;
    const commandsMax = Math.floor(bytesMax / queuedHeapBytes);
    log.write('warning', `Aborting a transaction that is too large: ${engine.describe(session)}`);
    engine.discard(session);
    session.transaction = new Transaction();
    session.transaction.isAborted = true;
    session.transaction.refusal =
      `OOM transaction too large: all clients together can queue at most ${commandsMax} ` +
      'commands (see --max-old-space-size)';
  }

  #evict(session: Session, why: string): void {
    this.#logEviction(session, why);
    session.carrier.close('now');
  }

  #logEviction(session: Session, why: string): void {
    const { engine, log } = this.#server;
    log.write('warning', `Evicting client${why}: ${engine.describe(session)}`);
    engine.stats.evictedClients++;
  }

  /** Closes the newest clients if links to new servers need their descriptors. */
  #boundFiles(): void {
    this.#files.update();
    const excess = -this.freeFiles;
    if (excess <= 0) return;
    const sessions = [...this.#connections.values()]
      .map(({ session }) => session)
      .filter(
        ({ isForwarded, isReplica, noEvict, user }) =>
          !isForwarded && !isReplica && !noEvict && user !== undefined,
      );
    for (const session of sessions.slice(-excess))
      this.#evict(session, ' to free a file descriptor');
  }

  /** The number of descriptors that are neither used by clients nor reserved. */
  get freeFiles(): number {
    return this.#files.keptMax - this.#counted;
  }

  /**
   * Redis would have freed the clients that have left while their writes wait, so they do not use
   * up `maxclients`. They may still have a descriptor.
   */
  #isFull(): boolean {
    const { config, engine, platform } = this.#server;
    const counted = this.#counted;
    if (counted >= this.#files.acceptedMax) return true;
    if (counted >= uncheckedClientsMax && !this.#hasHeapRoom()) return true;
    if (counted < this.#clientsMax) return false;
    const departed = Math.min(engine.waits.countDeparted(), departedMax);
    if (counted - departed >= this.#clientsMax) return true;
    return counted >= (clientsMax(config, platform.host) ?? Number.POSITIVE_INFINITY);
  }

  #hasHeapRoom(): boolean {
    const { engine, platform } = this.#server;
    // An application's own objects can take more of a shared heap than the server may.
    if (platform.host.sharing === 'heap' && engine.heapUse.lastRoomBytes > 0) return true;
    return engine.heapUse.admits(sessionBytes);
  }

  /** The number of connections that count toward `maxclients`. */
  get #counted(): number {
    return this.#connections.size - this.#adopted - this.#reserved.size;
  }

  /**
   * Returns true if the client's pending requests, including commands queued by MULTI, are within
   * the query buffer limit. Otherwise closes the client.
   */
  allowsQuery(connection: ClientConnection): boolean {
    const { engine, log } = this.#server;
    const { session } = connection;
    const bytes = connection.queryBytes + (session.transaction?.bytesUsed ?? 0);
    const limit = engine.needsAuthentication(session)
      ? Math.min(unauthenticatedQueryBytesMax, this.queryBufferMax)
      : this.queryBufferMax;
    if (bytes <= limit || session.isClosing) return true;
    const start = connection.queryStart(loggedQueryBytes);
    const shown = engine.hidesUserData ? redacted : quote(latin1(start, 0, start.length));
    log.write(
      'warning',
      `Closing client that reached max query buffer length: ${engine.describe(session)} ` +
        `(qbuf initial bytes: ${shown})`,
    );
    engine.stats.queryLimitDisconnections++;
    connection.close('now');
    return false;
  }

  /** Returns true if `pendingBytes` is within the hard limit; otherwise closes the client. */
  allowsOutput(connection: ClientConnection, pendingBytes: number): boolean {
    const { session } = connection;
    const isSmall = pendingBytes <= connection.replyShareBytes;
    const isWithinHard = isSmall || pendingBytes < this.#hardBytes(session);
    // A read that does not fit is abandoned instead, and its client gets an error.
    const fits = systemMemory.mayRefuse || systemMemory.obtains(replyLargeBufferBytes);
    if (isWithinHard && fits && pendingBytes <= this.#pendingBytesMax(session)) return true;
    this.#closeForOutput(connection);
    return false;
  }

  /** Closes a client whose replies are over the limit of its class. */
  checkOutput(connection: ClientConnection): void {
    const { session } = connection;
    const { keyspace, stats } = this.#server.engine;
    const limit = this.#outputLimits[classOf(session)];
    const bytes = overflowBytes(session);
    stats.outputPeak.note(bytes, keyspace.nowMs);
    let isOver =
      bytes >= this.#hardBytes(session) || connection.outputBytes > this.#pendingBytesMax(session);
    if (limit.softBytes > 0 && bytes >= limit.softBytes) {
      const { nowMs } = keyspace;
      if (session.overSoftLimitSinceMs === 0) session.overSoftLimitSinceMs = nowMs;
      else if (secondsSince(session.overSoftLimitSinceMs, nowMs) > limit.softSeconds) isOver = true;
    } else {
      session.overSoftLimitSinceMs = 0;
    }
    if (isOver) this.#closeForOutput(connection);
  }

  #hardBytes(session: Session): number {
    const { hardBytes } = this.#outputLimits[classOf(session)];
    if (hardBytes === 0) return Number.POSITIVE_INFINITY;
    // A replica's limit is at least the backlog size, because the backlog keeps those bytes anyway.
    const keptBytes = session.isReplica ? this.#server.config.integer('repl-backlog-size') : 0;
    return Math.max(hardBytes, keptBytes);
  }

  /** Returns the built-in output limit, which no configuration can raise. */
  #pendingBytesMax(session: Session): number {
    if (session.isReplica) return Number.POSITIVE_INFINITY;
    return this.#server.engine.needsAuthentication(session)
      ? unauthenticatedOutputBytesMax
      : outputBytesMax;
  }

  #closeForOutput(connection: ClientConnection): void {
    const { session } = connection;
    if (session.isClosed || connection.isDestroyed) return;
    const { engine, log } = this.#server;
    const info = engine.describe(session);
    log.write(
      'warning',
      `Client ${info} scheduled to be closed ASAP for overcoming of output buffer limits.`,
    );
    engine.stats.countOutputLimitDisconnection(engine.monotonicUs());
    connection.outflow?.overflowed();
    connection.close('now');
  }
}

/** Returns the session's class for `client-output-buffer-limit`. */
function classOf(session: Session): ClientClass {
  if (session.isReplica) return 'replica';
  return session.subscriptions === undefined ? 'normal' : 'pubsub';
}

function isIdle(session: Session, beforeMs: number): boolean {
  return (
    session.lastInteractionMs < beforeMs &&
    session.blocked === undefined &&
    session.subscriptions === undefined &&
    !session.isMonitor &&
    !session.isReplica &&
    // The link from another shard has no user.
    session.user !== undefined
  );
}

function secondsSince(fromMs: number, toMs: number): number {
  return Math.floor(toMs / 1000) - Math.floor(fromMs / 1000);
}

function acceptedText(address: Address): string {
  return address.kind === 'unix'
    ? `connection to ${address.path}`
    : `${address.host}:${address.port}`;
}

function refuse(link: Connection, line: Uint8Array): void {
  link.handler = refusedHandler;
  link.write(line, 0, line.length);
  link.end();
}
