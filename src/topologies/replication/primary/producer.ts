/**
 * Produces the replication stream of a primary or a Raft leader: the changes of its data set, and
 * requests that only the replicas run, such as PING and REPLCONF GETACK. A unit is one command or
 * one transaction.
 *
 *   changes ──▶ `stream` ──▶ at the end of the turn: backlog ──▶ replicas
 *
 * (1) A primary without a backlog does not encode its writes, so replication costs nothing until
 *     the first replica connects. `restart/first-writes.ts` is the exception.
 * (2) The backlog receives only whole units, in the order in which they were produced.
 * (3) A replica or a follower never adds its own commands to the stream.
 */
import { assert } from '../../../common/base/assert.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { FeedStream } from '../../../database/engine/feed.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import { semiSyncMark } from '../restart/rollback.ts';
import { producesStream } from '../role.ts';

const ping = encodeRequest(['PING']);
export const getAck = encodeRequest(['REPLCONF', 'GETACK', '*']);
const semiSyncGetAck = encodeRequest(['REPLCONF', 'GETACK', semiSyncMark]);
const secondMs = 1000;

export class StreamProducer {
  /** The changes that are not yet in the backlog. */
  readonly stream: FeedStream;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  #isSubscribed = false;
  #wantsAcks = false;
  /** The start and end offsets of the last REPLCONF GETACK in the stream. */
  #getAckFrom = -1;
  #getAckTo = -1;
  /** Seconds since start-up, counted from 1. */
  #seconds = 1;
  /** The count of changes to the data set when the backlog was last extended. */
  #changes = 0;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
    this.stream = new FeedStream(server.engine.keyspace);
    this.stream.takesMessages = true;
  }

  /** True if `stream` receives the changes of the data set. */
  get isSubscribed(): boolean {
    return this.#isSubscribed;
  }

  /** True if the end of the turn adds to the backlog. */
  get hasOutput(): boolean {
    return this.#wantsAcks || this.stream.length > 0;
  }

  /**
   * The offset that a replica must reach to have all data. A REPLCONF GETACK at the end of the
   * stream does not count, because a replica answers with the offset at which the GETACK begins.
   */
  get dataOffset(): number {
    const { offset } = this.#replication;
    return offset === this.#getAckTo ? this.#getAckFrom : offset;
  }

  /** Must be called when the role changes, and when the backlog is created or freed; see (1). */
  updateSubscription(): void {
    const { feed } = this.#server;
    const replication = this.#replication;
    const isWanted = this.#isActive && replication.history.backlog !== undefined;
    if (isWanted === this.#isSubscribed) return;
    this.split();
    this.#isSubscribed = isWanted;
    this.#changes = this.#server.engine.stats.changes;
    feed.position = isWanted ? replication : undefined;
    if (isWanted) feed.add(this.stream);
    else feed.remove(this.stream);
    this.#server.feedChanged();
  }

  /** Moves the changes into the backlog. Does nothing in the middle of a unit; see (2). */
  flush(): void {
    const { stream } = this;
    if (stream.length === 0 || stream.isInUnit) return;
    const { history, ledger } = this.#replication;
    assert(history.backlog !== undefined, 'producer: changes are encoded only for a backlog');
    history.backlog.append(stream.bytes, 0, stream.length);
    stream.taken(stream.length);
    const { changes } = this.#server.engine.stats;
    if (changes !== this.#changes) history.wrote();
    this.#changes = changes;
    ledger.landmarks.pass(history.offset, stream.database);
  }

  /**
   * Moves all changes into the backlog, even in the middle of a transaction, whose commands so far
   * then form a unit. The stream continues with SELECT.
   */
  split(): void {
    this.stream.unitEnds(true);
    this.flush();
    this.stream.forgetDatabase();
  }

  /** Called when the server gives up the role in which it produced the stream. */
  close(): void {
    this.split();
    this.#wantsAcks = false;
  }

  // Requests for the replicas.

  /** Sends a request to the replicas without running it on this server. */
  inject(request: Uint8Array): void {
    if (this.#isSubscribed) this.#append(request);
  }

  /**
   * Sends a PING, which advances the replicas' offsets even if no client has written. A leader
   * always sends it, because its followers may have replicas, which would otherwise time out.
   */
  ping(): void {
    const { replicas, role } = this.#replication;
    if (replicas.count > 0 || role.is === 'leader') this.inject(ping);
  }

  /**
   * Sends each text to all replicas as the argument of a PING. Sends nothing and returns false if
   * another server produces the stream, or if the offset must not change.
   */
  annotate(texts: readonly string[]): boolean {
    if (!this.#isActive || this.#isSealed) return false;
    for (const text of texts) this.inject(encodeRequest(['PING', text]));
    return true;
  }

  /** Schedules REPLCONF GETACK for the end of the turn. */
  askForAcks(): void {
    this.#wantsAcks = this.#isActive && this.#replication.replicas.count > 0;
  }

  /**
   * Appends the scheduled REPLCONF GETACK, twice during a failover. A replica answers with the
   * offset at which the GETACK begins. With a single GETACK, an older ACK with the same offset
   * could be mistaken for the answer. The answer to the second GETACK has a higher offset, which
   * includes the first GETACK, and so proves that the replica has the whole stream.
   *
   * While clients are paused, the offset must not change, because the replicas' offsets are
   * compared with it. The GETACK is then delayed, unless FAILOVER is waiting for an ACK.
   */
  appendGetAck(): void {
    if (!this.#wantsAcks) return;
    const { keyspace, pause } = this.#server.engine;
    const replication = this.#replication;
    const { isWaiting } = replication.handover.failover;
    if (!isWaiting && pause.isActive(keyspace.nowMs)) return;
    this.#wantsAcks = false;
    const request = replication.syncWrites.state === 'off' ? getAck : semiSyncGetAck;
    if (isWaiting) this.inject(request);
    this.#getAckFrom = replication.offset;
    this.inject(request);
    this.#getAckTo = replication.offset;
  }

  #append(request: Uint8Array): void {
    const { stream } = this;
    assert(this.#isActive, 'producer: only a primary or a leader appends to the stream');
    if (stream.isInUnit) {
      stream.addEncoded(stream.database, request, 0, request.length);
      return;
    }
    this.flush();
    this.#replication.history.backlog?.append(request, 0, request.length);
  }

  // The lifetime of the backlog.

  /** Creates the backlog if there is none. */
  ensureBacklog(): void {
    const { backlogBytes, history, ledger } = this.#replication;
    if (history.backlog !== undefined) return;
    this.#replication.firstWrites.early.end();
    history.begin(this.#server.randomId(), backlogBytes);
    ledger.begins();
    this.updateSubscription();
    this.#server.log.write(
      'notice',
      `Replication backlog created, my new replication IDs are '${history.id}' and ` +
        `'${history.secondId}'`,
    );
  }

  /**
   * Starts the stream at a non-zero offset, so that a replica that has received nothing (offset 0)
   * is never taken for one that is in sync.
   */
  begin(): void {
    this.ensureBacklog();
    if (this.#replication.offset === 0) this.inject(ping);
  }

  /** Called once a second. */
  pingIfDue(): void {
    const period = this.#server.config.integer('repl-ping-replica-period');
    // The final snapshot of a shutdown must end where the replicas do.
    const isEnding = this.#server.engine.pause.isFrozen && this.#replication.role.is === 'primary';
    if (this.#seconds++ % period === 0 && !this.#isSealed && !isEnding) this.ping();
  }

  /** Frees a primary's backlog after `repl-backlog-ttl` seconds without replicas. */
  freeUnusedBacklog(): void {
    const { config, engine, log } = this.#server;
    const { history, replicas, role } = this.#replication;
    const ttlSeconds = config.integer('repl-backlog-ttl');
    if (history.backlog === undefined || role.is !== 'primary' || replicas.count > 0) return;
    if (ttlSeconds === 0) return;
    if (engine.keyspace.nowMs - replicas.noneSinceMs <= ttlSeconds * secondMs) return;
    this.#replication.recordAncestors();
    history.end(this.#server.randomId());
    this.updateSubscription();
    log.write(
      'notice',
      `Replication backlog freed after ${ttlSeconds} seconds without connected replicas.`,
    );
  }

  /**
   * True while a primary lets a replica catch up for a failover or a shutdown. The replica may be
   * promoted at any moment. If the stream grew after that, this server would need a full sync.
   */
  get #isSealed(): boolean {
    if (this.#replication.role.is !== 'primary') return false;
    const { keyspace, pause } = this.#server.engine;
    return (
      pause.isActiveFor('failover', keyspace.nowMs) || pause.isActiveFor('shutdown', keyspace.nowMs)
    );
  }

  get #isActive(): boolean {
    return producesStream(this.#replication.role);
  }
}
