/**
 * Client pauses: which commands must wait, and until when. During a pause, expired keys are hidden
 * but not deleted, because deletion would change the data set.
 *
 * Pauses are requested by CLIENT PAUSE, a shutdown, a failover, a restart, an AOF that does not
 * exist yet, a late Raft snapshot and the handover of a backup. Each reason has its own pause, and
 * ending one does not end the others. A command waits for every pause that applies to it.
 *
 * A server that is saving before shutdown is frozen: all commands wait, regardless of other pauses.
 */
import { Listeners } from '../../common/base/listeners.ts';

/** `write` pauses only commands that may write or publish. */
export type PauseScope = 'write' | 'all';

export type PauseReason =
  'client' | 'shutdown' | 'failover' | 'restart' | 'aof' | 'snapshot' | 'handover';

const reasonsOfRedis = ['client', 'shutdown', 'failover'] as const;

interface Period {
  scope: PauseScope;
  untilMs: number;
}

export class Pause {
  /** Notified when CLIENT PAUSE or CLIENT UNPAUSE has changed its pause. */
  readonly clientPauseChanged = new Listeners<Readonly<Period> | undefined>();
  /** The last ticket (waiting/arrivals.ts) from before `isLikeRedis` became true. */
  earlierTicket = 0;
  readonly #periods = new Map<PauseReason, Period>();
  /**
   * `#untilMs` is when the last pause ends, and `#allUntilMs` is when the last pause with scope
   * `all` ends. Each is 0 if there is no such pause.
   */
  #untilMs = 0;
  #allUntilMs = 0;
  #isFrozen = false;

  /** Starts or extends a pause. An active pause is never shortened or narrowed in scope. */
  begin(reason: PauseReason, scope: PauseScope, untilMs: number, nowMs: number): void {
    const before = this.#periods.get(reason);
    const lasts = before !== undefined && before.untilMs > nowMs;
    this.#periods.set(reason, {
      scope: lasts && before.scope === 'all' ? 'all' : scope,
      untilMs: Math.max(before?.untilMs ?? 0, untilMs),
    });
    this.#sum();
    if (reason === 'client') this.clientPauseChanged.notify(this.#periods.get(reason));
  }

  end(reason: PauseReason): void {
    this.#periods.delete(reason);
    this.#sum();
    if (reason === 'client') this.clientPauseChanged.notify(undefined);
  }

  /** Removes expired pauses. Returns true if there were any. */
  pass(nowMs: number): boolean {
    let hasEnded = false;
    for (const [reason, { untilMs }] of this.#periods) {
      if (untilMs > nowMs) continue;
      this.#periods.delete(reason);
      hasEnded = true;
    }
    if (hasEnded) this.#sum();
    return hasEnded;
  }

  freeze(): void {
    this.#isFrozen = true;
  }

  get isFrozen(): boolean {
    return this.#isFrozen;
  }

  thaw(): void {
    this.#isFrozen = false;
  }

  /** Returns true if any pause is active. */
  isActive(nowMs: number): boolean {
    return this.#isFrozen || this.#untilMs > nowMs;
  }

  /** Returns true if the pause with this reason is active. */
  isActiveFor(reason: PauseReason, nowMs: number): boolean {
    return (this.#periods.get(reason)?.untilMs ?? 0) > nowMs;
  }

  /** Returns true if a pause is active that Redis would have too. */
  isLikeRedis(nowMs: number): boolean {
    return this.#isFrozen || reasonsOfRedis.some((reason) => this.isActiveFor(reason, nowMs));
  }

  /** Returns true if a command must wait. `mayPropagate` means that it may write or publish. */
  delays(nowMs: number, mayPropagate: boolean): boolean {
    return this.#isFrozen || (mayPropagate ? this.#untilMs : this.#allUntilMs) > nowMs;
  }

  /**
   * Returns the active pause with the widest scope. If several pauses have that scope, returns the
   * one that ends last.
   */
  strongest(nowMs: number): Readonly<Period & { reason: PauseReason }> | undefined {
    const isAll = this.#allUntilMs > nowMs;
    const untilMs = isAll ? this.#allUntilMs : this.#untilMs;
    if (untilMs <= nowMs) return undefined;
    for (const [reason, period] of this.#periods) {
      if (period.untilMs === untilMs && (period.scope === 'all') === isAll)
        return { ...period, reason };
    }
    return undefined;
  }

  /** When the last pause ends, or 0 if there is none. */
  get untilMs(): number {
    return this.#isFrozen ? Number.POSITIVE_INFINITY : this.#untilMs;
  }

  #sum(): void {
    this.#untilMs = 0;
    this.#allUntilMs = 0;
    for (const { scope, untilMs } of this.#periods.values()) {
      this.#untilMs = Math.max(this.#untilMs, untilMs);
      if (scope === 'all') this.#allUntilMs = Math.max(this.#allUntilMs, untilMs);
    }
  }
}
