/**
 * Decides the next step of a planned failover (SENTINEL FAILOVER), in which a live primary hands
 * over its role and loses no writes. A Starling primary does so with the FAILOVER command. The
 * handover is `wanted` until we send FAILOVER, `asked` until the primary replies, and `promised`
 * once the primary has agreed. Any other primary, and one whose FAILOVER cannot work, is `paused`
 * while we switch the servers ourselves (write-pause.ts):
 *
 *   wanted ──▶ asked ──▶ promised ──▶ the replica is promoted
 *    │ ▲         │           │                 ▲
 *    │ └─ refused or failed ─┘                 │
 *    └──▶ paused ──────────────────────────────┘
 *
 * (1) While the primary is up, no replica is promoted until it has all writes, unless the primary
 *     can use neither method. If no replica is in sync within the time limit, the failover is
 *     aborted. The limit is `down-after-milliseconds`, bounded by `timeoutMs`.
 * (2) A silent primary may be running a script, whose writes it will acknowledge. We therefore wait
 *     until it answers, is marked as down or refuses connections. Our request carries a deadline,
 *     expressed on the primary's own clock, so that it does not hand over after we have given up.
 * (3) If another failover is already in progress on the primary, this Sentinel adopts the result of
 *     that failover.
 * (4) During a promised handover, a silent replica may have become a primary. Like any primary, it
 *     is given up only once it is marked as down or refuses connections, or by (6). A Starling
 *     replica can then no longer take over. Any other can, but we never announce it, and demote it.
 * (5) FAILOVER ABORT can arrive after the handover has completed. The handover is therefore
 *     `cancelled` until the primary has reported which role it has, or is marked as down.
 * (6) A handover ends within `failover-timeout`, however long the servers are silent.
 * (7) A successor that reports the primary role may have obeyed an earlier attempt, and lack later
 *     writes. So that role is no reason to promote it, and only a replica with the primary's
 *     current replication ID is selected. A primary takes a new ID when it aborts FAILOVER.
 */
import { chooseReplica, isCandidate } from './choose-replica.ts';
import { askInfoNow } from './health.ts';
import { readInfo } from './info-text.ts';
import type { State } from './state.ts';
import { reportedPrimary, swappedPrimary } from './successor.ts';
import { type Primary, type Replica, takesCommands } from './watched.ts';
import { followsStream, hasCaughtUp } from './write-pause.ts';

/** A server that has not answered for this long, plus its round trip, is busy or hung. */
const silenceMsMin = 750;
/** Keeps the tolerated silence shorter than a pause that is not renewed (write-pause.ts). */
const roundTripMsMax = 1500;
/** Polling interval during a handover. */
const askMs = 100;
/** How long to wait for fresh INFO replies before selecting a replica. */
export const freshInfoMsMax = 300;
/** Errors of FAILOVER or CLIENT PAUSE that may be transient. */
const refusedForNow =
  /^(?:ERR FAILOVER (?:already|is not valid|requires connected|target|came too late)|LOADING|BUSY)/;

export type HandoverStep =
  | { readonly do: 'wait' }
  /** The primary has refused; try again. */
  | { readonly do: 'reselect' }
  /** The primary could not hand over; try again after a delay, or with the other method. */
  | { readonly do: 'failed'; readonly reason: string }
  /** Pause the primary until this replica has caught up. */
  | { readonly do: 'pause'; readonly successor: Replica }
  /** The replica has all writes, and the primary accepts no more. */
  | { readonly do: 'promote'; readonly successor: Replica }
  /** Ask the primary to hand over to this replica. */
  | { readonly do: 'ask'; readonly successor: Replica }
  /**
   * The primary has already handed over its role to `leader` and replicates from it, so adopt that
   * result. `hangs` is true if `leader` is silent and has not confirmed its promotion.
   */
  | { readonly do: 'join'; readonly leader: Replica; readonly hangs: boolean }
  /** See (5). */
  | { readonly do: 'cancel' }
  /** Fall back to an ordinary failover. */
  | { readonly do: 'skipHandover'; readonly reason: string }
  | { readonly do: 'abort'; readonly reason: string };

const wait: HandoverStep = { do: 'wait' };

function silenceMsMax({ contact }: Primary | Replica): number {
  return silenceMsMin + Math.min(contact.roundTripMs, roundTripMsMax);
}

/** Returns the time limit for the selected replica to catch up with the primary. */
export function handoverMsMax({ periods }: State, { failoverTimeoutMs }: Primary): number {
  return Math.min(failoverTimeoutMs, periods.electionTimeoutMs);
}

/** Returns how long we keep retrying if the primary refuses the handover. */
function timeoutMs(state: State, primary: Primary): number {
  return Math.min(Math.max(primary.downAfterMs, silenceMsMin), handoverMsMax(state, primary));
}

/** At the start of a failover, decides whether to attempt a handover. */
export function beginHandover(state: State, primary: Primary): void {
  const isAble = primary.isForced && !primary.isDown;
  primary.handover = isAble ? 'wanted' : 'none';
  primary.refusal = '';
  if (!isAble) return;
  if (primary.contact.openedMs.commands !== 0) askInfoNow(state, primary);
  // Reconnect on the next tick.
  else primary.contact.triedMs = 0;
}

/** Returns the step that (6) calls for, if any. */
export function endInTime(state: State, primary: Primary): HandoverStep | undefined {
  if (leftMs(state, primary) <= 0) return { do: 'abort', reason: 'timeout' };
  if (primary.handover !== 'promised' || !isEnding(state, primary)) return undefined;
  return reportedPrimary(state, primary) === undefined ? { do: 'cancel' } : undefined;
}

function leftMs({ nowMs }: State, { attemptSinceMs, failoverTimeoutMs }: Primary): number {
  return attemptSinceMs + failoverTimeoutMs - nowMs;
}

/** Returns true if there is only time to learn an outcome, and not to begin another step. */
function isEnding(state: State, primary: Primary): boolean {
  return leftMs(state, primary) <= Math.min(silenceMsMax(primary), primary.failoverTimeoutMs / 2);
}

/**
 * Applies (4) to a handover that another Sentinel began, or we did before a restart. The primary
 * takes no writes until its successor answers, and has no time limit of its own.
 */
export function abortOrphanedHandover(state: State, primary: Primary): void {
  const { downAfterMs, info = '', isFailingOver, replicas, role, roleSinceMs } = primary;
  if (isFailingOver || role !== 'slave' || state.nowMs - roleSinceMs <= downAfterMs) return;
  const isCurrent = state.nowMs - primary.infoMs <= askMs;
  if (!isCurrent || state.nowMs - primary.promisedMs <= downAfterMs) return;
  const { primaryHost = '', primaryPort = 0, ...report } = readInfo(info);
  const successor = [...replicas.values()].find(({ address }) =>
    state.isAt(address, primaryHost, primaryPort),
  );
  if (!report.isFailingOver || successor?.isDown !== true || !takesCommands(primary)) return;
  successor.mayTakeOverLate = true;
  state.event('warning', '-failover-abort-slave-timeout', primary);
  state.ask(primary, 'none', 'FAILOVER', 'ABORT');
  askInfoNow(state, primary);
  primary.promisedMs = state.nowMs;
}

/** Returns the next step if the primary has not yet been asked to hand over, or has refused. */
export function seekHandover(state: State, primary: Primary): HandoverStep {
  askAgain(state, primary);
  const silence = silenceOf(state, primary);
  if (silence !== undefined) return silence;
  const { attemptSinceMs, refusal, refusedMs, silentMs } = primary;
  if (!hasAnswered(primary)) return wait;
  const hasFailed = refusal !== '' && !refusedForNow.test(refusal);
  const sinceMs = state.nowMs - Math.max(hasFailed ? refusedMs : attemptSinceMs, silentMs);
  const isLate = sinceMs > timeoutMs(state, primary) || isEnding(state, primary);
  const report = readInfo(primary.info ?? '');
  if (report.isFailingOver) return isLate ? { do: 'abort', reason: 'other-failover' } : wait;
  if (report.role === 'slave') {
    const join = joinSuccessor(state, primary);
    return join ?? (isLate ? { do: 'skipHandover', reason: 'it is a replica itself' } : wait);
  }
  if (state.nowMs - refusedMs < askMs) return wait;
  if (awaitsReplicas(state, primary)) return wait;
  const pauses = hasFailed || !primary.isStarling;
  const suits = (one: Replica): boolean => followsStream(one) && (pauses || isAttached(state, one));
  const successor =
    chooseReplica(state, primary, (_, one) => suits(one) && hasReported(one)) ??
    chooseReplica(state, primary, (_, one) => suits(one));
  if (successor !== undefined) {
    if (isEnding(state, primary)) return { do: 'abort', reason: 'timeout' };
    if (!pauses) return { do: 'ask', successor };
    // Unlike a pause, the fence of an ordinary failover keeps confirmed writes even if we hang.
    if (primary.standing !== undefined) return { do: 'skipHandover', reason: refusal };
    if (hasReported(successor)) return { do: 'pause', successor };
    if (!isLate) return wait;
  }
  return isLate ? { do: 'abort', reason: 'no-good-slave' } : wait;
}

/** Returns the step that adopts a completed handover, if the primary has reported one. */
function joinSuccessor(state: State, primary: Primary): HandoverStep | undefined {
  const leader = swappedPrimary(state, primary);
  if (leader !== undefined) return { do: 'join', leader, hangs: false };
  const silent = silentLeader(state, primary);
  return silent && { do: 'join', leader: silent, hangs: true };
}

/** See (5). */
export function watchCancellation(state: State, primary: Primary): HandoverStep {
  // A reply that shows the handover in progress was sent before FAILOVER ABORT arrived.
  const { isFailingOver } = readInfo(primary.info ?? '');
  const isKnown = isFresh(primary) && !isFailingOver;
  const join = isKnown ? joinSuccessor(state, primary) : undefined;
  if (join !== undefined) return join;
  const askedAfterMs = primary.infoAskedMs - primary.failoverStateMs;
  const isLate = hasAnswered(primary) && askedAfterMs > handoverMsMax(state, primary);
  // FAILOVER ABORT was lost with its connection.
  if (isLate && isFailingOver && !primary.isDown) return { do: 'cancel' };
  if (isLate || primary.isDown || (isKnown && reportedPrimary(state, primary) === undefined)) {
    return { do: 'abort', reason: 'slave-timeout' };
  }
  askAgain(state, primary);
  return wait;
}

function awaitsReplicas(state: State, { attemptSinceMs, replicas }: Primary): boolean {
  if (state.nowMs - attemptSinceMs > freshInfoMsMax) return false;
  return [...replicas.values()].some((one) => isCandidate(state, one) && !hasReported(one));
}

function hasReported({ infoMs, primary }: Replica): boolean {
  return infoMs >= primary.attemptSinceMs;
}

/** Returns the next step while `successor` catches up with the paused primary. */
export function watchCatchUp(state: State, primary: Primary, successor: Replica): HandoverStep {
  const isLate = state.nowMs - primary.failoverStateMs > handoverMsMax(state, primary);
  if (isLate || isEnding(state, primary) || successor.isDown) {
    return { do: 'abort', reason: 'slave-timeout' };
  }
  const silence = silenceOf(state, primary);
  // The pause may expire before a busy primary has read its renewal.
  if (silence !== undefined) return silence === wait ? { do: 'reselect' } : silence;
  const error = primary.pause?.error;
  if (error) return { do: refusedForNow.test(error) ? 'failed' : 'skipHandover', reason: error };
  // Another Sentinel is ahead of us; see (3).
  if (primary.role === 'slave') return { do: 'reselect' };
  if (hasCaughtUp(successor)) return { do: 'promote', successor };
  askAgain(state, primary);
  return wait;
}

/** Returns the next step after the primary has been asked to hand over. */
export function watchHandover(state: State, primary: Primary): HandoverStep {
  const { promoted } = primary;
  askAgain(state, primary);
  const silence = silenceOf(state, primary);
  if (silence !== undefined) return silence;
  if (primary.handover === 'wanted') return { do: 'reselect' };
  if (primary.handover !== 'promised' || promoted === undefined) return wait;
  const { failoverStateMs } = primary;
  const heardMs = Math.max(promoted.infoMs, failoverStateMs, state.resumedMs);
  const isSilent =
    promoted.infoMs < promoted.infoAskedMs && state.nowMs - heardMs > silenceMsMax(promoted);
  if (isSilent && isFresh(primary) && silentLeader(state, primary) === promoted) {
    return { do: 'join', leader: promoted, hangs: true };
  }
  // A server that has just resumed needs time to complete the handover.
  if (isSilent) primary.silentMs = state.nowMs;
  const sinceMs = Math.max(failoverStateMs, primary.silentMs, state.resumedMs);
  const isLate = state.nowMs - sinceMs > 2 * handoverMsMax(state, primary);
  // See (4).
  if (isSilent ? promoted.isDown || promoted.contact.isRefused : isLate) return { do: 'cancel' };
  if (!isFresh(primary)) return wait;
  if (!isSilent && awaitsConfirmation(state, promoted))
    return { do: 'promote', successor: promoted };
  const { failoverError, isFailingOver, role } = readInfo(primary.info ?? '');
  if (failoverError !== undefined) return { do: 'failed', reason: failoverError };
  const hasAborted = role === 'master' && !isFailingOver;
  return hasAborted ? { do: 'abort', reason: 'slave-timeout' } : wait;
}

/**
 * Returns true if the primary has stepped down, but its confirmation has not reached the successor
 * (`replication/replica/takeover.ts`). Each server then replicates from the other.
 */
function awaitsConfirmation(state: State, successor: Replica): boolean {
  const { primary, primaryHost, primaryPort, role } = successor;
  const isLate = state.nowMs - primary.failoverStateMs > silenceMsMax(successor);
  const follows = role === 'slave' && state.isAt(primary.address, primaryHost, primaryPort);
  return isLate && follows && reportedPrimary(state, primary) === successor;
}

/** Deselects the replica. If it was asked to take over, it may still do so; see (4). */
export function giveUpSuccessor(primary: Primary): void {
  const { failover, handover, promoted } = primary;
  const wasAsked = failover === 'wait_promotion' && handover !== 'none';
  if (wasAsked && promoted !== undefined) promoted.mayTakeOverLate = true;
  primary.promoted = undefined;
}

/** Records the reply to FAILOVER. `watchHandover` acts on the reply when it is next called. */
export function takeHandoverReply(state: State, primary: Primary, refusal?: string): void {
  if (primary.failover !== 'wait_promotion' || primary.handover !== 'asked') return;
  if (refusal === undefined) {
    primary.handover = 'promised';
    primary.promisedMs = state.nowMs;
    state.event('notice', '+failover-state-wait-promotion', primary.promoted ?? primary);
    return;
  }
  primary.handover = 'wanted';
  primary.refusedMs = state.nowMs;
  primary.refusal = refusal;
}

/**
 * Handles a connection that was lost before the reply to FAILOVER arrived. The primary's next INFO
 * will show whether it started the handover.
 */
export function handoverLost(primary: Primary): void {
  if (primary.handover === 'asked') primary.handover = 'wanted';
}

/** Builds the FAILOVER command. */
export function handoverRequest(
  state: State,
  primary: Primary,
  { address }: Replica,
): (string | number)[] {
  // Use the address from the primary's INFO, because the primary knows the replica only by that
  // address.
  const listed = readInfo(primary.info ?? '').replicas.find(({ host, port }) =>
    state.isAt(address, host, port),
  );
  const { host, port } = listed ?? { host: state.shown(address), port: address.port };
  const words = ['FAILOVER', 'TO', host, port, 'TIMEOUT', handoverMsMax(state, primary)];
  // The primary's clock was read half a round trip before we saw it, and this request takes the
  // other half.
  const leadMs = Math.min(silenceMsMax(primary), Math.max(primary.downAfterMs, silenceMsMin));
  return [...words, 'BEFORE', Math.ceil(state.nowMs + primary.clockAheadMs + leadMs)];
}

/**
 * Returns the replica to which the primary has handed over its role, if that replica has been
 * silent since the handover. The primary has stepped down for good, because the replica agreed to
 * take over. If the replica is hung, a later failover replaces it like any
 * other primary.
 */
function silentLeader(state: State, primary: Primary): Replica | undefined {
  const leader = reportedPrimary(state, primary);
  if (leader === undefined || leader.infoMs >= leader.infoAskedMs) return undefined;
  const heardMs = Math.max(leader.infoMs, primary.attemptSinceMs, primary.promisedMs);
  return state.nowMs - heardMs > silenceMsMax(leader) ? leader : undefined;
}

/** Returns the next step if the primary does not answer; see (2). */
function silenceOf({ nowMs, resumedMs }: State, primary: Primary): HandoverStep | undefined {
  if (primary.isDown) return { do: 'skipHandover', reason: 'it is marked as down' };
  const heardMs = Math.max(primary.attemptSinceMs, primary.promisedMs, primary.infoMs, resumedMs);
  if (nowMs - heardMs <= silenceMsMax(primary)) return undefined;
  if (primary.contact.isRefused) return { do: 'skipHandover', reason: 'it refuses connections' };
  primary.silentMs = nowMs;
  return wait;
}

/** Returns true if the latest INFO was requested after the agreement or its cancellation. */
function isFresh(primary: Primary): boolean {
  return primary.infoAskedMs > primary.promisedMs && hasAnswered(primary);
}

function hasAnswered({ attemptSinceMs, infoAskedMs, infoMs }: Primary): boolean {
  return infoMs >= infoAskedMs && infoMs >= attemptSinceMs;
}

/** Polls the primary and its replicas with INFO until the next step is clear. */
function askAgain(state: State, primary: Primary): void {
  for (const server of [primary, ...primary.replicas.values()]) {
    const { contact, infoAskedMs, infoMs } = server;
    // A busy server replies with an error.
    const hasReplied = infoMs >= infoAskedMs || contact.pending === 0;
    const isDue = state.nowMs - infoAskedMs >= askMs && hasReplied;
    const isNew = infoAskedMs < primary.attemptSinceMs;
    if ((isDue || isNew) && contact.openedMs.commands !== 0) askInfoNow(state, server);
  }
}

/** Returns true if the replica is connected to the primary itself, and not through another. */
function isAttached(state: State, { primary, primaryHost, primaryPort }: Replica): boolean {
  return state.isAt(primary.address, primaryHost, primaryPort);
}
