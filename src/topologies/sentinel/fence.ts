/**
 * Fencing makes the replicas stop acknowledging the old primary's writes during a failover. Fencing
 * is used if writes are semi-synchronous (`repl-sync-replicas`) and the primary does not hand over
 * its role itself (handover.ts). Suppose that k of the n replicas acknowledge each write. Once
 * n-k+1 replicas are fenced, at least one of them has every acknowledged write:
 *
 *   REPLICATION FENCE ──▶ replicas stop acknowledging ──▶ report offsets ──▶ promote the highest
 *
 * (1) The old primary may resume, or may only be partitioned from the Sentinels. Even then, it gets
 *     no acknowledgement for a write that its successor lacks.
 * (2) A fence expires automatically, so that a Sentinel that dies cannot block writes forever. The
 *     Sentinel that leads the failover renews the fence. If the fence expires while that Sentinel
 *     is suspended, the reported offsets are no longer valid.
 * (3) If too few replicas answer, the failover continues with those that do. Availability takes
 *     precedence over keeping every acknowledged write.
 */
import { askInfoNow } from './health.ts';
import type { State } from './state.ts';
import { isDisconnected, type Primary, type Replica } from './watched.ts';

const fenceMs = 3000;
const renewalMs = 500;
/**
 * Longest allowed gap between renewals. A fence lasts for `fenceMs`, and the difference leaves time
 * to reconfigure the replicas.
 */
const gapMsMax = 2000;
/** How long to wait for the remaining replicas if enough replicas have reported their offsets. */
const spareMsMax = 300;
/** How long to wait for the remaining replicas if too few have reported their offsets. */
const neededMsMax = 1000;

/** Returns how many replicas must acknowledge a write, or 0 if writes are asynchronous. */
function confirmersOf(primary: Primary): number {
  const servers = [primary, ...primary.replicas.values()];
  return Math.max(...servers.map(({ standing }) => standing?.syncReplicas ?? 0));
}

export function isSemiSync(primary: Primary): boolean {
  return confirmersOf(primary) > 0;
}

/** Fences the replicas, or renews an existing fence. */
export function keepFence(state: State, primary: Primary): void {
  const { nowMs } = state;
  primary.fence = { sinceMs: primary.fence?.sinceMs ?? nowMs, keptMs: nowMs };
  for (const replica of primary.replicas.values()) {
    const isNew = replica.fencedMs < primary.fence.sinceMs;
    const isDue = !replica.isDown && nowMs - replica.fencedMs >= renewalMs;
    if (isDisconnected(replica) || !(isNew || isDue)) continue;
    replica.fencedMs = nowMs;
    state.ask(replica, 'fence', 'REPLICATION', 'FENCE', fenceMs);
    if (isNew) askInfoNow(state, replica);
  }
}

/** Returns true if too much time has passed since the fence was last renewed. See (2). */
export function hasFenceExpired({ nowMs }: State, { fence }: Primary): boolean {
  return fence !== undefined && nowMs - fence.keptMs > gapMsMax;
}

/**
 * Returns true while we should wait for more replicas to report the offset at which they were
 * fenced.
 */
export function waitsBehindFence({ nowMs }: State, primary: Primary): boolean {
  const sinceMs = primary.fence?.sinceMs ?? nowMs;
  const silent = [...primary.replicas.values()].filter((replica) => !hasReported(replica, sinceMs));
  if (silent.every(({ isDown }) => isDown)) return false;
  return nowMs - sinceMs <= (silent.length < confirmersOf(primary) ? spareMsMax : neededMsMax);
}

function hasReported({ infoMs, refusesFence, role, standing }: Replica, sinceMs: number): boolean {
  const hasFence = !refusesFence && role === 'slave';
  return infoMs >= sinceMs && (!hasFence || standing?.isFenced === true);
}
