/**
 * The state machine of FAILOVER: a primary hands its role to a replica without losing any
 * acknowledged write.
 *
 *   idle ──▶ checking ──▶ waiting ──▶ handing over ──▶ idle
 *
 *   checking       writes continue until this server has logged in to a replica. FORCE skips this
 *   waiting        writes are paused, and the replica catches up
 *   handing over   this server replicates from the target and asks it to take over
 *
 * (1) Once it is waiting, the server accepts no writes and adds nothing but REPLCONF GETACK to the
 *     replication stream. A replica that has caught up is therefore still in sync when it is asked
 *     to take over.
 * (2) After the target has been asked, only its answer or an operator ends the failover. It may
 *     have become a primary.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { assert } from '../../../common/base/assert.ts';

export interface FailoverTarget {
  readonly host: string;
  readonly port: number;
}

export interface FailoverPlan {
  /** The replica to promote. If undefined, the first replica that catches up is chosen. */
  readonly target: FailoverTarget | undefined;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  /** On timeout, the target takes over even if it has not caught up. */
  readonly isForced: boolean;
  /**
   * True if a Sentinel requested the failover. The Sentinel disconnects the clients afterwards, so
   * that they look up the new primary.
   */
  readonly isForSentinel: boolean;
  /** A deadline in Unix milliseconds. A FAILOVER request that arrives after it is refused. */
  readonly beforeMs?: number | undefined;
}

/** A replica that could take over. */
export interface Successor extends FailoverTarget {
  /** The offset that the replica has acknowledged. */
  readonly ackOffset: number;
}

interface Attempt {
  readonly plan: FailoverPlan;
  readonly untilMs: number;
}

type State =
  | { readonly is: 'idle' }
  | (Attempt & { readonly is: 'checking' | 'waiting' })
  | (Attempt & { readonly is: 'handingOver'; readonly target: FailoverTarget });

/** The next action for the server. */
export type FailoverStep =
  | { readonly do: 'pause' }
  | { readonly do: 'follow'; readonly target: FailoverTarget; readonly log: string }
  | { readonly do: 'abort'; readonly reason: string };

export class Failover {
  #state: State = { is: 'idle' };

  get isIdle(): boolean {
    return this.#state.is === 'idle';
  }

  /** The plan of the failover in progress. */
  get plan(): FailoverPlan | undefined {
    return this.#state.is === 'idle' ? undefined : this.#state.plan;
  }

  get isWaiting(): boolean {
    return this.#state.is === 'waiting';
  }

  get isHandingOver(): boolean {
    return this.#state.is === 'handingOver';
  }

  /** The state as INFO reports it. */
  get reportedState(): string {
    const states = {
      idle: 'no-failover',
      checking: 'waiting-for-sync',
      waiting: 'waiting-for-sync',
      handingOver: 'failover-in-progress',
    };
    return states[this.#state.is];
  }

  /** The target as named in the log. */
  get targetName(): string {
    const state = this.#state;
    const known = state.is === 'handingOver' ? state.target : this.plan?.target;
    return known === undefined ? 'any replica' : nameOf(known);
  }

  begin(plan: FailoverPlan, nowMs: number): void {
    assert(this.isIdle, 'failover: one failover runs at a time');
    const untilMs = plan.timeoutMs === 0 ? Number.POSITIVE_INFINITY : nowMs + plan.timeoutMs;
    this.#state = { is: 'checking', plan, untilMs };
  }

  /**
   * Returns the next step, if any. `successors` are the replicas that have passed the check. A
   * replica has caught up once it has acknowledged `wantedOffset`.
   */
  advance(
    successors: readonly Successor[],
    wantedOffset: number,
    nowMs: number,
  ): FailoverStep | undefined {
    const state = this.#state;
    if (state.is === 'idle' || state.is === 'handingOver') return undefined;
    const { isForced, target } = state.plan;
    const wanted = successors.filter((each) => target === undefined || isSame(each, target));
    if (state.is === 'checking' && (isForced || wanted.length > 0)) {
      this.#state = { ...state, is: 'waiting' };
      return { do: 'pause' };
    }
    if (nowMs >= state.untilMs) {
      if (!isForced || target === undefined) {
        return { do: 'abort', reason: 'Replica never caught up before timeout' };
      }
      return this.#handOver(
        state,
        target,
        `FAILOVER to ${nameOf(target)} time out exceeded, failing over.`,
      );
    }
    const successor = wanted.find(({ ackOffset }) => ackOffset >= wantedOffset);
    if (successor === undefined) return undefined;
    const { host, port } = successor;
    const log = `Failover target ${nameOf(successor)} is synced, failing over.`;
    return this.#handOver(state, { host, port }, log);
  }

  /**
   * Returns the reason to abort a handover whose target has not been asked yet, if there is one.
   * `setback` is why the latest connection to the target failed.
   */
  failureBeforeAsking(setback: string | undefined, nowMs: number): string | undefined {
    const state = this.#state;
    if (state.is !== 'handingOver') return undefined;
    // FORCE waits for a target that is down, but a refused login would be refused again.
    if (state.plan.isForced) return setback?.startsWith('Unable to AUTH') ? setback : undefined;
    return setback ?? (nowMs >= state.untilMs ? 'The replica did not reply in time' : undefined);
  }

  #handOver({ plan, untilMs }: Attempt, target: FailoverTarget, log: string): FailoverStep {
    assert(this.isWaiting, 'failover: writes are paused before the handover');
    this.#state = { is: 'handingOver', plan, untilMs, target };
    return { do: 'follow', target, log };
  }

  end(): void {
    this.#state = { is: 'idle' };
  }
}

export function isSame(one: FailoverTarget, other: FailoverTarget): boolean {
  return one.port === other.port && asciiLower(one.host) === asciiLower(other.host);
}

export function nameOf({ host, port }: FailoverTarget): string {
  return `${host}:${port}`;
}
