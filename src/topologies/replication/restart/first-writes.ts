/**
 * Protects the writes that reach a restarted primary before its replicas have judged its data. A
 * failover would remove them from the data set.
 *
 * (1) A primary that knows of its Sentinels and may have lost data holds writes until its replicas
 *     have decided, for at most `holdMs`. A cluster node delays its first writes anyway.
 * (2) The writes that it accepts are encoded for its ledger, even if it has no backlog.
 * (3) That includes deletions that find nothing, because a replica may still have the data.
 */
import type { Command } from '../../../database/engine/command.ts';
import type { ReplicationHost } from '../host.ts';
import { EarlyWrites } from '../lost-writes/early-writes.ts';
import type { StartupReport } from './startup-report.ts';
import { hasEveryWrite } from './verdict.ts';

const holdMs = 3000;
/** Every replica knows these commands, and their effect does not depend on the time. */
const deletions = new Set([
  ...['del', 'unlink', 'getdel', 'hdel', 'srem', 'lrem', 'xdel'],
  ...['zrem', 'zremrangebyscore', 'zremrangebylex'],
]);

export class FirstWrites {
  readonly early: EarlyWrites;
  readonly #server: ReplicationHost;
  #awaitedReplicas = 0;
  #heldUntilUs = 0;
  #hasOwnFile = false;

  constructor(server: ReplicationHost) {
    this.#server = server;
    this.early = new EarlyWrites(server);
  }

  /** Called when the server starts as a primary. */
  begin(source: StartupReport['source']): void {
    const { engine, ownPort, replication } = this.#server;
    const { files, record, survey } = replication.ownFiles.run;
    const { lastEnd } = files;
    const { replicas, sentinels } = record;
    if (survey === undefined || ownPort === 0 || (source === 'other' && lastEnd === undefined))
      return;
    if (replication.history.backlog === undefined) this.early.begin();
    this.#hasOwnFile = source === 'own';
    const isComplete = hasEveryWrite(files, replication.savedPosition.hasLoadedRdb);
    if (source === 'other' || (source === 'own' && isComplete)) return;
    this.recordDeletions();
    if (sentinels === 0) return;
    this.#awaitedReplicas = Math.max(1, replicas);
    this.#heldUntilUs = engine.monotonicUs() + holdMs * 1000;
    engine.beginPause('restart', 'write', engine.keyspace.nowMs + holdMs);
  }

  /** See (3). */
  recordDeletions(): void {
    this.#server.engine.unchanged = (command) => this.#unchanged(command);
  }

  #unchanged({ isWrite, name }: Command): void {
    const { engine, replication } = this.#server;
    if (!isWrite || !deletions.has(name) || engine.feed === undefined) return;
    const { args, db } = engine.context;
    // The ledger may be made from the backlog or the AOF. A new server's AOF stays as in Redis.
    if (this.#hasOwnFile || replication.producer.isSubscribed) engine.feed.verbatim(db.index, args);
    else this.early.add(db.index, args);
  }

  /** Called when a replica has accepted this server's data. */
  accepted(): void {
    if (--this.#awaitedReplicas > 0) return;
    this.#server.engine.unchanged = undefined;
    this.release();
  }

  /** Ends the hold of (1). */
  release(): void {
    if (this.#heldUntilUs === 0) return;
    this.#heldUntilUs = 0;
    this.#server.engine.unpause('restart');
  }

  /** Stops holding and recording, but keeps the record. */
  end(): void {
    this.#server.engine.unchanged = undefined;
    this.early.end();
    this.release();
  }

  /** `isOver` is true once no replica can be expected to replace this server. */
  tick(isOver: boolean): void {
    const { engine } = this.#server;
    if (engine.gates.busy !== undefined) return;
    // The pause itself ends by the wall clock, which may be set back after a boot.
    if (this.#heldUntilUs !== 0 && engine.monotonicUs() >= this.#heldUntilUs) this.release();
    if (isOver || this.early.isFull) this.early.discard();
    if (isOver) this.end();
  }
}
