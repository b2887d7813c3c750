/**
 * The replicas that are connected to this server: their acknowledgements, their timeouts and the
 * stream that is sent to them.
 *
 * (1) A session is a replica from the reply to its SYNC or PSYNC until its connection closes.
 */

import { assert } from '../../../common/base/assert.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { TurnEnd } from '../../../database/engine/clients/commit-barrier.ts';
import type { LogTopic } from '../../../database/engine/engine.ts';
import type { Session } from '../../../database/engine/session.ts';
import { logUnexpectedError } from '../../../database/engine/unexpected-error.ts';
import { rdbVersions } from '../../../database/persistence/rdb/types.ts';
import type { HostConnection, ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import { ForeignReplicas } from './foreign-replicas.ts';
import { FullSyncScheduler } from './full-sync-scheduler.ts';
import { Preferences } from './preferences.ts';
import type { Replica } from './replica.ts';
import { Spill } from './spill.ts';
import { SyncRequests } from './sync-requests.ts';

const lineEnd = latin1Bytes('\n');
const secondMs = 1000;
const loggedErrorMax = 4096;

export class Replicas {
  /** When the current period without any connected replica began. */
  noneSinceMs: number;
  readonly requests: SyncRequests;
  readonly fullSyncs: FullSyncScheduler;
  readonly spill: Spill;
  readonly foreign: ForeignReplicas;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  readonly #all = new Map<Session, Replica>();
  readonly #preferences = new Map<Session, Preferences>();

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
    this.requests = new SyncRequests(server, replication);
    this.fullSyncs = new FullSyncScheduler(server, replication);
    this.spill = new Spill(server, replication);
    this.foreign = new ForeignReplicas(server, replication);
    server.engine.replicaSupport = this.foreign;
    this.noneSinceMs = server.startedMs;
  }

  get count(): number {
    return this.#all.size;
  }

  all(): Iterable<Replica> {
    return this.#all.values();
  }

  /**
   * The number of replicas that have loaded the data set and were heard from within
   * `min-replicas-max-lag`.
   */
  get goodCount(): number {
    const lagMax = this.#server.config.integer('min-replicas-max-lag');
    let count = 0;
    for (const replica of this.#all.values()) {
      if (replica.isServer && replica.isLoaded && this.lagSeconds(replica) <= lagMax) count++;
    }
    return count;
  }

  lagSeconds({ ackMs }: Replica): number {
    return Math.floor(this.#nowMs / secondMs) - Math.floor(ackMs / secondMs);
  }

  /** Returns the number of online replicas that have acknowledged `offset`. */
  countAt(offset: number): number {
    return this.#count((each) => each.ackOffset >= offset && each.trustedOffset >= offset);
  }

  /** Returns the number of online replicas that have fsynced `offset`. */
  countSyncedAt(offset: number): number {
    return this.#count((each) => each.syncedOffset >= offset && each.trustedOffset >= offset);
  }

  /**
   * Counts the matching online replicas, each only once. A replica that reconnects after a power
   * failure has two connections until the old one times out.
   */
  #count(counts: (replica: Replica) => boolean): number {
    let count = 0;
    for (const replica of this.#all.values()) {
      const isMatch = replica.isServer && replica.isOnline && counts(replica);
      if (isMatch && !this.#isCounted(replica, counts)) count++;
    }
    return count;
  }

  /** Returns true if an earlier connection of the same replica is already counted. */
  #isCounted(replica: Replica, counts: (replica: Replica) => boolean): boolean {
    for (const other of this.#all.values()) {
      if (other === replica) return false;
      if (other.isOnline && counts(other) && other.isSame(replica)) return true;
    }
    return false;
  }

  // New replicas.

  preferencesOf(session: Session): Preferences {
    let preferences = this.#preferences.get(session);
    if (preferences === undefined) {
      preferences = new Preferences();
      this.#preferences.set(session, preferences);
    }
    return preferences;
  }

  add(replica: Replica): void {
    const { connection, preferences } = replica;
    assert(!this.#all.has(connection.session), 'replicas: a session becomes a replica only once');
    connection.session.isReplica = true;
    connection.outflow = replica;
    if (preferences.rdbVersion === rdbVersions.redis88) {
      this.#replication.stream.reachesRedis8 = true;
      this.fullSyncs.limitRdbVersion(replica);
    }
    this.#all.set(connection.session, replica);
    this.foreign.added(replica);
  }

  /** Removes a replica whose full sync is refused. */
  reject(replica: Replica): void {
    this.#all.delete(replica.connection.session);
    this.foreign.removed(replica);
    if (this.#all.size === 0) this.noneSinceMs = this.#nowMs;
  }

  payloadSent(replica: Replica): void {
    this.fullSyncs.payloadSent(replica);
    const { connection, name, preferences } = replica;
    if (preferences.wantsDataOnly) {
      this.#log(
        'notice',
        `RDB transfer completed, rdb only replica (${name}) should be disconnected asap`,
      );
      connection.close('afterReplies');
      return;
    }
    replica.ackMs = this.#nowMs;
    if (replica.state === 'sent') {
      this.#log(
        'notice',
        `Streamed replica with replica ${name} via socket. Waiting for REPLCONF ACK from replica ` +
          'to enable streaming',
      );
    }
    if (replica.isOld) this.#loaded(replica);
    this.#replication.updateGuard();
  }

  /**
   * Records that the replica has loaded the data set. A replica that used SYNC never confirms this,
   * so it counts as loaded once the payload is sent.
   */
  #loaded(replica: Replica): void {
    replica.isLoaded = true;
    if (!replica.isOld) this.fullSyncs.payloadLoaded(replica);
    this.#replication.checkFollowed();
    const what = replica.isOld
      ? 'finished: the replica does not report whether it loaded the data'
      : 'succeeded';
    this.#log('notice', `Synchronization with replica ${replica.name} ${what}`, 'sync');
  }

  // Online replicas.

  acknowledged(session: Session, offset: number, syncedOffset: number): void {
    const replica = this.#all.get(session);
    if (replica === undefined) return;
    if (offset > replica.ackOffset) replica.ackOffset = offset;
    if (syncedOffset > replica.syncedOffset) replica.syncedOffset = syncedOffset;
    replica.ackMs = this.#nowMs;
    if (!replica.isOnline) return;
    if (!replica.isLoaded) {
      this.#loaded(replica);
      this.#replication.updateGuard();
    }
    if (replica.state === 'online') return;
    replica.state = 'online';
    replica.connection.wake();
  }

  /**
   * Disconnects a replica that sent a command which produced a reply. A reply cannot be sent,
   * because the connection carries the replication stream.
   */
  refuseReply(connection: HostConnection, reply: string): void {
    const { session } = connection;
    const name = session.lastCommand?.name ?? '<unknown>';
    if (reply.startsWith('-')) {
      const text = reply.slice(1, Math.min(reply.indexOf('\r\n'), loggedErrorMax));
      const { engine } = this.#server;
      logUnexpectedError(engine, { from: 'master', to: 'replica', text, command: name });
    }
    const info = this.#server.engine.describe(session);
    this.#log(
      'warning',
      `Replica generated a reply to command '${name}', disconnecting it: ${info}`,
    );
    connection.close('now');
  }

  /**
   * Sends new stream data to the replicas, before clients get the replies of this event loop
   * iteration. A replica on the same machine can then work while the clients are still waiting,
   * instead of competing with them for a core. This order raises write throughput by 20%.
   *
   * Under load, a replica receives about 50 KB each time it wakes up. Collecting 256 KB before
   * sending would cut its wake-ups to a quarter, but would not raise throughput.
   */
  sendStream(end: TurnEnd): void {
    this.spill.update();
    for (const replica of this.#all.values()) {
      if (replica.state === 'online' || replica.awaitsCommit || replica.sendsAhead)
        replica.connection.flush(end);
    }
  }

  /** The oldest backlog offset that any replica still needs. */
  get neededFrom(): number {
    let from = Number.POSITIVE_INFINITY;
    for (const replica of this.#all.values()) from = Math.min(from, replica.neededFrom);
    return from;
  }

  sessionClosed(session: Session): void {
    this.#preferences.delete(session);
    const replica = this.#all.get(session);
    if (replica === undefined) return;
    this.#all.delete(session);
    this.foreign.removed(replica);
    this.spill.remove(replica);
    this.requests.disconnected(replica);
    this.fullSyncs.disconnected(replica);
    if (this.#all.size === 0) this.noneSinceMs = this.#nowMs;
    this.#replication.trimBacklog();
    this.#replication.updateGuard();
  }

  /** True if every replica has acknowledged the current offset. */
  get areInSync(): boolean {
    return this.#lagging.length === 0;
  }

  get #lagging(): Replica[] {
    const { offset } = this.#replication;
    return [...this.#all.values()].filter(({ ackOffset }) => ackOffset !== offset);
  }

  /** Logs the replicas that would miss data if the server exited now. */
  logLaggingReplicas(): void {
    const lagging = this.#lagging;
    for (const replica of lagging) {
      const behind = this.#replication.offset - replica.ackOffset;
      const lag = replica.isOnline ? this.lagSeconds(replica) : 0;
      this.#log(
        'notice',
        `Lagging replica ${replica.name} reported offset ${behind} behind master, lag=${lag}, ` +
          `state=${replica.reportedState}.`,
      );
    }
    const { count } = this;
    if (count === 0) return;
    this.#log(
      'notice',
      `${count - lagging.length} of ${count} replicas are in sync when shutting down.`,
    );
  }

  /** Forces the replicas to reconnect, so that they learn the new replication ID. */
  disconnectAll(): void {
    for (const replica of [...this.#all.values()]) replica.abort();
  }

  /** Called once a second. */
  tick(): void {
    const timeoutMs = this.#server.config.integer('repl-timeout') * secondMs;
    for (const replica of [...this.#all.values()]) this.#checkReplica(replica, timeoutMs);
    this.spill.tick();
    this.fullSyncs.tick();
  }

  wallClockChanged(): void {
    this.noneSinceMs = this.#nowMs;
    for (const replica of this.#all.values()) {
      replica.ackMs = this.#nowMs;
      replica.progressMs = this.#nowMs;
    }
  }

  #checkReplica(replica: Replica, timeoutMs: number): void {
    const { connection, name, payload, state } = replica;
    const { bytesRead } = connection.session;
    // Any input, even a newline, counts as a sign of life.
    if (bytesRead !== replica.receivedBytes) replica.ackMs = this.#nowMs;
    replica.receivedBytes = bytesRead;
    const isMakingFile = state === 'transfer' && payload?.isReady === false;
    if (state === 'waiting' || isMakingFile) {
      connection.session.reply.raw(lineEnd, 0, lineEnd.length);
      connection.wake();
    }
    if (replica.isOnline && !replica.isOld && this.#nowMs - replica.ackMs > timeoutMs) {
      this.#log('warning', `Disconnecting timedout replica (streaming sync): ${name}`, 'reach');
      replica.abort(replica.isLoaded ? undefined : 'timeout');
    } else if (
      state === 'transfer' &&
      payload?.isMarked === true &&
      connection.isDraining &&
      this.#nowMs - replica.progressMs > timeoutMs
    ) {
      this.#log('warning', `Disconnecting timedout replica (full sync): ${name}`, 'reach');
      replica.abort('timeout');
    }
  }

  get #nowMs(): number {
    return this.#server.engine.keyspace.nowMs;
  }

  #log(level: 'notice' | 'warning', line: string, topic?: LogTopic): void {
    this.#server.log.write(level, line, topic);
  }
}
