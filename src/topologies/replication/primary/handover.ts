/**
 * Performs FAILOVER on the primary. It checks the target replica, pauses writes, waits for the
 * target to catch up, and then becomes a replica of the target. The target's reply to PSYNC decides
 * whether this server remains a replica or becomes the primary again.
 */

import { assert } from '../../../common/base/assert.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import { Failover, type FailoverPlan, isSame, nameOf } from './failover.ts';
import { SuccessorCheck } from './successor-check.ts';

/** A Sentinel can switch the servers itself, so it should soon learn that this one cannot. */
const sentinelSilenceMsMax = 2000;
const errorLengthMax = 300;

export class Handover {
  readonly failover = new Failover();
  /** Why the target of the latest FAILOVER could not be used, if that ended it. */
  error: string | undefined;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  /** The checks of the possible successors, by address. */
  readonly #checks = new Map<string, SuccessorCheck>();
  /** Why the latest connection to the target failed. */
  #setback: string | undefined;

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

  get #isForSentinel(): boolean {
    return this.failover.plan?.isForSentinel === true;
  }

  /** Starts the failover, or returns an error message. */
  begin(plan: FailoverPlan): string | undefined {
    const refusal = this.#refusalOf(plan);
    if (refusal !== undefined) return refusal;
    const { target } = plan;
    this.#log(`FAILOVER requested to ${target === undefined ? 'any replica' : nameOf(target)}.`);
    const { engine } = this.#server;
    this.failover.begin(plan, engine.keyspace.nowMs);
    this.error = undefined;
    this.#setback = undefined;
    this.advance();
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

  #fail(reason: string): void {
    this.error = reason.slice(0, errorLengthMax).replace(/[^ -~]/g, '?');
    this.abort(this.error);
  }

  /** Advances the failover after a check, an acknowledgement or a tick. */
  advance(): void {
    const { failover } = this;
    const { plan } = failover;
    const { link, producer, replicas } = this.#replication;
    if (plan === undefined || link?.hasSentPsync === true) return;
    const { engine } = this.#server;
    const { nowMs } = engine.keyspace;
    const failure = failover.isHandingOver
      ? failover.failureBeforeAsking(this.#setback, nowMs)
      : this.#checkSuccessors(plan);
    if (failure !== undefined) {
      this.#fail(failure);
      return;
    }
    const successors = [...replicas.all()].filter(
      (each) => each.isOnline && (plan.isForced || this.#checks.get(nameOf(each))?.hasPassed),
    );
    const step = failover.advance(successors, producer.dataOffset, nowMs);
    if (step?.do === 'abort') this.abort(step.reason);
    else if (step?.do === 'pause') {
      engine.beginPause('failover', 'write', Number.MAX_SAFE_INTEGER);
      this.#replication.askForAcks();
    } else if (step?.do === 'follow') {
      assert(
        engine.pause.isActiveFor('failover', nowMs),
        'failover: the pause lasts until its end',
      );
      this.#log(step.log);
      this.#replication.replicateFrom(step.target.host, step.target.port, 'failover');
    }
  }

  /** Checks each replica that could take over. If all of them have failed, returns a reason. */
  #checkSuccessors({ isForced, isForSentinel, target: named }: FailoverPlan): string | undefined {
    if (isForced) return undefined;
    const server = this.#server;
    const silenceMsMax = isForSentinel
      ? sentinelSilenceMsMax
      : server.config.integer('repl-timeout') * 1000;
    for (const target of this.#replication.replicas.all()) {
      if (this.#checks.has(nameOf(target)) || !isSame(target, named ?? target)) continue;
      const ended = (): void => this.advance();
      this.#checks.set(nameOf(target), new SuccessorCheck(server, { target, silenceMsMax, ended }));
    }
    const checks = [...this.#checks.values()];
    for (const check of checks) check.poll();
    return checks.every(({ failure }) => failure !== undefined) ? checks[0]?.failure : undefined;
  }

  /** Called when a handshake with this server's primary has failed. */
  setBack(reason: string): void {
    this.#setback = reason;
  }

  /**
   * Handles the target's reply to PSYNC. `leads` means that the target refused because it is
   * already a primary. A refusal aborts the failover, with one exception: if Sentinels requested
   * the failover and the answer is `leads`, this server remains the target's replica.
   */
  answered(answer: 'accepted' | 'refused' | 'leads'): void {
    if (!this.failover.isHandingOver) return;
    assert(this.#replication.isReplica, 'failover: the primary steps down before it asks');
    if (answer === 'accepted' || (answer === 'leads' && this.#isForSentinel)) this.#end();
    else this.#fail('Failover target rejected psync request');
  }

  #end(): void {
    this.failover.end();
    for (const check of this.#checks.values()) check.cancel();
    this.#checks.clear();
    this.#server.engine.unpause('failover');
  }

  #log(line: string): void {
    this.#server.log.write('notice', line, 'failover');
  }
}
