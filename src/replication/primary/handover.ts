/**
 * Performs FAILOVER on the primary. It pauses writes, waits for the target replica to catch up, and
 * then becomes a replica of the target. The target's reply to PSYNC decides whether this server
 * remains a replica or becomes the primary again.
 */

import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import { Failover, type FailoverPlan, isSame, nameOf } from './failover.ts';

export class Handover {
  readonly failover = new Failover();
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  #isForSentinel = false;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  /**
   * True if blocked clients are to be disconnected without an error reply when this server becomes
   * a replica. When Redis Sentinel performs a failover, blocked clients never get an error, and
   * some applications depend on that. Celery workers, for example, exit on an unknown error but
   * reconnect after a closed connection.
   */
  get closesWaiting(): boolean {
    return this.#isForSentinel && this.failover.isHandingOver;
  }

  /** Starts the failover, or returns an error message. */
  begin(plan: FailoverPlan): string | undefined {
    const refusal = this.#refusalOf(plan);
    if (refusal !== undefined) return refusal;
    const { target } = plan;
    this.#log(`FAILOVER requested to ${target === undefined ? 'any replica' : nameOf(target)}.`);
    const { engine } = this.#server;
    this.failover.begin(plan, engine.keyspace.nowMs);
    this.#isForSentinel = plan.isForSentinel;
    engine.beginPause('failover', 'write', Number.MAX_SAFE_INTEGER);
    this.#replication.askForAcks();
    return undefined;
  }

  /**
   * Returns the error that prevents the failover, if any. The checks run in the same order as in
   * Redis, so that the client gets the same error when several apply.
   */
  #refusalOf({ beforeMs, isForced, target, timeoutMs }: FailoverPlan): string | undefined {
    const { isReplica, replicas } = this.#replication;
    const { nowMs } = this.#server.engine.keyspace;
    if (beforeMs !== undefined && nowMs > beforeMs) return 'ERR FAILOVER came too late.';
    if (!this.failover.isIdle) return 'ERR FAILOVER already in progress.';
    if (isReplica) return 'ERR FAILOVER is not valid when server is a replica.';
    if (replicas.count === 0) return 'ERR FAILOVER requires connected replicas.';
    if (isForced && (timeoutMs === 0 || target === undefined)) {
      return 'ERR FAILOVER with force option requires both a timeout and target HOST and IP.';
    }
    if (target === undefined) return undefined;
    const replica = [...replicas.all()].find((each) => isSame(each, target));
    if (replica === undefined) return 'ERR FAILOVER target HOST and PORT is not a replica.';
    return replica.isOnline ? undefined : 'ERR FAILOVER target replica is not online.';
  }

  /** Aborts the failover. Returns false if none is in progress. */
  abort(reason: string): boolean {
    const { failover } = this;
    if (failover.isIdle) return false;
    this.#log(`FAILOVER to ${failover.targetName} aborted: ${reason}`);
    if (failover.isHandingOver) this.#replication.promote();
    this.#end();
    return true;
  }

  /** Advances the failover after an acknowledgement or a tick. */
  advance(): void {
    if (!this.failover.isWaiting) return;
    const { producer, replicas } = this.#replication;
    const online = [...replicas.all()].filter(({ isOnline }) => isOnline);
    const { nowMs } = this.#server.engine.keyspace;
    const step = this.failover.advance(online, producer.dataOffset, nowMs);
    if (step === undefined) return;
    if (step.do === 'abort') {
      this.abort(step.reason);
      return;
    }
    this.#log(step.log);
    this.#replication.replicateFrom(step.target.host, step.target.port, 'failover');
  }

  /**
   * Handles the target's reply to PSYNC. `leads` means that the target refused because it is
   * already a primary. A refusal aborts the failover, with one exception: if Sentinels requested
   * the failover and the answer is `leads`, this server remains the target's replica.
   */
  answered(answer: 'accepted' | 'refused' | 'leads'): void {
    if (!this.failover.isHandingOver) return;
    if (answer === 'accepted' || (answer === 'leads' && this.#isForSentinel)) this.#end();
    else this.abort('Failover target rejected psync request');
  }

  #end(): void {
    this.failover.end();
    this.#server.engine.unpause('failover');
  }

  #log(line: string): void {
    this.#server.log.write('notice', line, 'failover');
  }
}
