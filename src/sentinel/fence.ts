/**
 * A failover without a handover where writes are semi-synchronous (`repl-sync-replicas`). With k of
 * n replicas confirming, any n - k + 1 of them have every confirmed write between them:
 *
 *   REPLICATION FENCE ──▶ they confirm no more ──▶ they tell their offsets ──▶ the furthest leads
 *
 * (1) A primary that wakes up, or was only cut off from the Sentinels, gets no write confirmed
 *     behind the back of its successor.
 * (2) A fence ends by itself, so a Sentinel that dies holds nothing up. The leader renews it; where
 *     it has slept instead, what the replicas told is worth nothing any more.
 * (3) Where too few answer the failover goes on with those that do: a primary comes first.
 */
import { askInfoNow } from './health.ts';
import type { Standing } from './info-text.ts';
import type { State } from './state.ts';
import { isDisconnected, type Primary, type Replica } from './watched.ts';

const fenceMs = 3000;
const renewalMs = 500;
/** Leaves time for the order to follow the new primary. */
const gapMsMax = 2000;
/** Replicas that are not needed are waited for so long, and those that are needed so long. */
const spareMsMax = 300;
const neededMsMax = 1000;

/** How many replicas confirm a write; 0 where none has to. */
function confirmersOf(primary: Primary): number {
  const servers = [primary, ...primary.replicas.values()];
  return Math.max(...servers.map(({ standing }) => standing?.syncReplicas ?? 0));
}

export function isSemiSync(primary: Primary): boolean {
  return confirmersOf(primary) > 0;
}

/** Raises the fence, or renews it. */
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

/** See (2). */
export function hasFenceLapsed({ nowMs }: State, { fence }: Primary): boolean {
  return fence !== undefined && nowMs - fence.keptMs > gapMsMax;
}

/** Whether more replicas should have told how far they were. */
export function waitsBehindFence({ nowMs }: State, primary: Primary): boolean {
  const sinceMs = primary.fence?.sinceMs ?? nowMs;
  const silent = [...primary.replicas.values()].filter((replica) => !hasTold(replica, sinceMs));
  if (silent.every(({ isDown }) => isDown)) return false;
  return nowMs - sinceMs <= (silent.length < confirmersOf(primary) ? spareMsMax : neededMsMax);
}

function hasTold({ infoMs, refusesFence, role, standing }: Replica, sinceMs: number): boolean {
  const hasFence = !refusesFence && role === 'slave';
  return infoMs >= sinceMs && (!hasFence || standing?.isFenced === true);
}

/**
 * Those that have the most data. Offsets of different histories say nothing: a former primary may
 * have the greatest, and lack all that was written since it was replaced.
 */
export function furthest(primary: Primary, replicas: readonly Replica[]): readonly Replica[] {
  const all = [primary, ...primary.replicas.values()].flatMap(({ standing }) => standing ?? []);
  const places = replicas.map((replica) => ({ replica, ...placeOf(replica, all) }));
  const former = new Set(places.flatMap(({ id }) => formerIdsOf(id, all)));
  const latest = places.filter(({ id }) => !former.has(id));
  const most = Math.max(...latest.map(({ offset }) => offset));
  const best = latest.filter(({ offset }) => offset === most).map(({ replica }) => replica);
  // Another Sentinel may have promoted one of them just now.
  const leaders = best.filter(({ role }) => role === 'master');
  if (leaders.length > 0) return leaders;
  return best.length > 0 ? best : replicas;
}

/** What a primary has written that nobody follows was never confirmed, and does not count. */
function placeOf(replica: Replica, all: readonly Standing[]): Standing['place'] {
  const { offset, role, standing } = replica;
  if (standing === undefined) return { id: '', offset };
  const { parent, place } = standing;
  const isFollowed = all.some((other) => other !== standing && other.place.id === place.id);
  return role === 'master' && !isFollowed ? (parent ?? place) : place;
}

/** The histories that one has come from, as far as any server tells. */
function formerIdsOf(id: string, all: readonly Standing[]): string[] {
  const found = new Set([id]);
  for (const each of found) {
    for (const { formerIds, place } of all) {
      if (place.id === each) for (const former of formerIds) found.add(former);
    }
  }
  return [...found].slice(1);
}
