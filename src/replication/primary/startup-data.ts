/**
 * The primary's side of a rollback. A primary cannot tell that it has started with less than it
 * had. It reports how long it has served the data that it started with, and a replica that has more
 * sends REPLCONF ROLLBACK once a second (`replica/rollback-guard.ts`).
 *
 * (1) The primary then keeps its writes in the backlog, so that they reach the ledger if it is
 *     replaced.
 * (2) While a replica asks for a failover, the primary serves no other replica, and fails the
 *     PINGs of Sentinels. Redis replicas and Redis Sentinels know nothing of rollbacks.
 * (3) While a replica keeps its data, no semi-synchronous write is confirmed, because promoting
 *     that replica would lose the write. A replica that returns after the failover window stops
 *     nothing.
 */
import type { LogTopic } from '../../engine/engine.ts';
import { BaseCommands } from '../../persistence/aof/base-commands.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import { failoverWindowSeconds, type RollbackState } from '../rollback.ts';

const secondUs = 1_000_000;
/** How long a replica's report is valid. */
const requestUs = 3 * secondUs;
/** How long after the last report the writes are retained. The demotion can come that late. */
const retentionUs = 120 * secondUs;
/** The most that the ledger examines. */
const retainedBytesMax = 64 * 1024 * 1024;
const earlyBytesMax = 16 * 1024 * 1024;

export class StartupData {
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  /** Undefined once the server has synced with a primary. */
  #sinceUs: number | undefined;
  #wasEmpty = false;
  #reportedUs: number | undefined;
  #failoverUntilUs = 0;
  #wasReportedEarly = false;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  loaded(): void {
    this.#sinceUs = this.#nowUs;
    this.#wasEmpty = this.#server.engine.keyspace.databases.every(({ size }) => size === 0);
  }

  /** Called when the server is in sync with a primary, or is given another history. */
  superseded(): void {
    this.#sinceUs = undefined;
    this.#reportedUs = undefined;
    this.#failoverUntilUs = 0;
  }

  /** The time since the data was loaded, or -1 if it has been superseded. */
  get seconds(): number {
    return this.#sinceUs === undefined ? -1 : Math.floor((this.#nowUs - this.#sinceUs) / secondUs);
  }

  /** See (2). */
  get awaitsFailover(): boolean {
    if (this.#failoverUntilUs === 0 || this.#replication.isReplica) return false;
    return this.#nowUs < this.#failoverUntilUs && this.seconds < failoverWindowSeconds;
  }

  /** See (3). */
  get isDisputed(): boolean {
    const reportedUs = this.#reportedUs;
    return (
      reportedUs !== undefined && this.#wasReportedEarly && this.#nowUs - reportedUs < requestUs
    );
  }

  /** The offset from which the backlog must be kept; see (1). */
  get retainedFrom(): number {
    const reportedUs = this.#reportedUs;
    const isRetained = reportedUs !== undefined && this.#nowUs - reportedUs < retentionUs;
    if (!isRetained) return Number.POSITIVE_INFINITY;
    return Math.max(0, this.#replication.history.offset - retainedBytesMax);
  }

  /** Handles REPLCONF ROLLBACK. */
  rollbackReported(state: RollbackState): void {
    const replication = this.#replication;
    if (this.#sinceUs === undefined || replication.role.is !== 'primary') return;
    if (this.#reportedUs === undefined) {
      this.#warn(
        'Primary rolled back: a replica has writes that this server lacks since its restart. ' +
          'The replica keeps its data; see its log.',
      );
    }
    this.#reportedUs = this.#nowUs;
    this.#wasReportedEarly ||= this.seconds < failoverWindowSeconds;
    if (state === 'failover') this.#failoverUntilUs = this.#nowUs + requestUs;
    if (this.awaitsFailover) replication.replicas.disconnectAll();
    if (replication.history.backlog === undefined) {
      replication.producer.ensureBacklog();
      if (this.#wasEmpty) this.#recordEarlyWrites();
    }
    replication.replicas.noneSinceMs = this.#server.engine.keyspace.nowMs;
    replication.updateGuard();
  }

  /**
   * The writes so far were not encoded, because there was no backlog. After an empty start they
   * are the whole data set, so the new stream begins with commands that recreate it.
   */
  #recordEarlyWrites(): void {
    const { arena, databases } = this.#server.engine.keyspace;
    const pieces: Uint8Array[] = [];
    let length = 0;
    const sink = {
      write(bytes: Uint8Array, start: number, end: number): void {
        length += end - start;
        if (length <= earlyBytesMax) pieces.push(Uint8Array.from(bytes.subarray(start, end)));
      },
    };
    const commands = new BaseCommands(arena, sink, { stampSeconds: 0 });
    commands.begin(databases.filter(({ size }) => size > 0).map(({ roots }) => roots));
    while (length <= earlyBytesMax && !commands.step(1));
    if (length > earlyBytesMax) {
      this.#warn(
        'Lost writes: the keys written since the restart are too large for a ledger.',
        'lostWrites',
      );
      return;
    }
    for (const piece of pieces) this.#replication.producer.inject(piece);
  }

  #warn(line: string, topic?: LogTopic): void {
    this.#server.log.write('warning', line, topic);
  }

  get #nowUs(): number {
    return this.#server.engine.monotonicUs();
  }
}
