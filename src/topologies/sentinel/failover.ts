/**
 * The failover state machine, run by the leading Sentinel:
 *
 *   wait_start ──▶ select_slave ──▶ send_slaveof_noone ──▶ wait_promotion ──▶ reconf_slaves
 *       │               │                   │                    │                 │
 *       └───────────────┴───── aborted ─────┴────────────────────┘                 ▼
 *                                                                            update_config
 *
 * (1) The promotion takes effect when the replica itself reports that it is a primary. From then on
 *     the failover is not aborted, and the new address is announced.
 * (2) A primary can be marked as down because it reports the replica role. We query such a primary
 *     again before we replace it, because another leader may have promoted it since that report.
 *     Without the query we would not notice the promotion, because the primary's address would stay
 *     the same.
 */
import { assert } from '../../common/base/assert.ts';
import { chooseReplica, isCandidate, isTooStale } from './choose-replica.ts';
import {
  askPeers,
  askReplicas,
  desyncMsMax,
  isElected,
  isSplit,
  startElection,
} from './election.ts';
import { hasFenceExpired, isSemiSync, keepFence, waitsBehindFence } from './fence.ts';
import { askUsers, warnIfUnfit } from './fitness.ts';
import {
  beginHandover,
  endInTime,
  freshInfoMsMax,
  giveUpSuccessor,
  type HandoverStep,
  handoverRequest,
  seekHandover,
  watchCancellation,
  watchCatchUp,
  watchHandover,
} from './handover.ts';
import { askInfoNow } from './health.ts';
import { sendHellosSoon } from './hello.ts';
import { closeChannel, movePrimary } from './members.ts';
import { dropClients, sendReplicaOf, sendTransaction } from './orders.ts';
import { runReconfigScript } from './reconfig-script.ts';
import { reconfigure } from './reconfiguration.ts';
import type { State } from './state.ts';
import { hasStaleRole, reportedPrimary, swappedPrimary } from './successor.ts';
import type { FailoverState, Primary, Replica } from './watched.ts';
import { isDisconnected } from './watched.ts';
import { demoteIfPaused, endPause, hasCaughtUp, keepPaused } from './write-pause.ts';

const crashCode = 99;
/** Minimum time between the starts of two attempts, in multiples of `failover-timeout`. */
const attemptPeriods = 2;
/** How long a Sentinel that has no replica to promote waits for other Sentinels to act first. */
const deferToPeersMs = 5000;
/** Interval at which the selected replica is polled to see whether it has become a primary. */
const promotionInfoMs = 100;
/** How long the primary stays paused while the selected replica does not confirm its promotion. */
const promotionPauseMsMax = 5000;
/** The replicas of a rolled-back primary wait for only a minute, which must allow for retries. */
const rollbackTimeoutMs = 5000;
const beforePromotion: ReadonlySet<FailoverState> = new Set([
  'select_slave',
  'send_slaveof_noone',
  'wait_promotion',
]);

/** Starts a failover if the primary is ODOWN and enough time has passed since the last attempt. */
export function startIfNeeded(state: State, primary: Primary): void {
  if (!primary.isObjectivelyDown || primary.isFailingOver) return;
  const { failoverStartMs } = primary;
  const nextMs = failoverStartMs + attemptPeriods * timeoutMsOf(primary);
  const isDue =
    hasStaleRole(state, primary) &&
    state.nowMs >= failoverStartMs + attemptPeriods * rollbackTimeoutMs;
  if (failoverStartMs === 0 || state.nowMs >= nextMs || isDue || hasReplicaAgain(state, primary)) {
    if (shouldSkipElection(state, primary)) return;
    if (wouldWasteVotes(state, primary)) {
      primary.failoverStartMs = state.nowMs;
      abortWithoutReplica(state, primary);
    } else {
      startFailover(state, primary, false);
    }
    return;
  }
  if (primary.delayLoggedMs === failoverStartMs) return;
  primary.delayLoggedMs = failoverStartMs;
  state.act({ do: 'logDelay', ms: nextMs - state.nowMs });
}

/** Returns the `failover-timeout` that applies until a replica is promoted. */
function timeoutMsOf({ failoverTimeoutMs, replicas }: Primary): number {
  const isUrgent = [...replicas.values()].some(({ rollback }) => rollback === 'failover');
  return isUrgent ? Math.min(failoverTimeoutMs, rollbackTimeoutMs) : failoverTimeoutMs;
}

/**
 * Returns true if the last attempt found no eligible replica and a replica has since become
 * available. The next attempt can then start early.
 */
function hasReplicaAgain(state: State, primary: Primary): boolean {
  const { failoverStateMs: endedMs, unfitReplicas } = primary;
  if (unfitReplicas === undefined || state.nowMs - endedMs <= desyncMsMax) return false;
  const isBack = countCandidates(state, primary) > unfitReplicas;
  return isBack && chooseReplica(state, primary) !== undefined;
}

function countCandidates(state: State, { replicas }: Primary): number {
  return [...replicas.values()].filter((replica) => isCandidate(state, replica)).length;
}

/**
 * Returns true if we should not run for election yet. If we have unsaved state, we cannot vote,
 * because a vote must be saved first. If we know of no replica to promote, we would only delay
 * other Sentinels, so we let them go first for `deferToPeersMs`.
 */
function shouldSkipElection(state: State, primary: Primary): boolean {
  if (state.isChanged) return true;
  if (state.nowMs - primary.objectivelyDownSinceMs > deferToPeersMs) return false;
  return countCandidates(state, primary) === 0 && !hasStaleRole(state, primary);
}

/**
 * Returns true if other Sentinels could vote for us but we have no replica to promote. If we ran
 * for election anyway, the Sentinels that voted for us would delay their own attempts, although
 * they may know of a replica. Returns false if the primary has become a replica, because that
 * server can itself be promoted again.
 */
function wouldWasteVotes(state: State, primary: Primary): boolean {
  const { peers, role } = primary;
  const hasVoters = [...peers.values()].some(({ isDown }) => !isDown);
  return hasVoters && role !== 'slave' && countCandidates(state, primary) === 0;
}

export function startFailover(state: State, primary: Primary, isForced: boolean): void {
  assert(!primary.isFailingOver, 'sentinel: a primary has one failover at a time');
  primary.isForced = isForced;
  primary.unfitReplicas = undefined;
  primary.attemptSinceMs = state.nowMs;
  enter(state, primary, 'wait_start');
  state.currentEpoch++;
  state.isChanged = true;
  state.emitEvent('warning', '+new-epoch', primary, String(state.currentEpoch));
  state.event('warning', '+try-failover', primary);
  primary.failoverStartMs = state.nowMs + state.environment.below(desyncMsMax);
  if (isForced) primary.failoverEpoch = state.currentEpoch;
  else startElection(state, primary);
  if (isForced) askUsers(state, primary);
  askReplicas(state, primary);
  beginHandover(state, primary);
}

/**
 * Requests votes in each election in which this Sentinel has just voted for itself. If that vote
 * could not be saved, the failover is aborted instead. Without a saved vote this Sentinel cannot
 * win, and its requests would only delay the attempts of the Sentinels that voted for it.
 */
export function seekVotes(state: State): void {
  const candidacies = [...state.candidacies];
  state.candidacies.clear();
  for (const primary of candidacies) {
    if (primary.failover !== 'wait_start' || primary.isForced) continue;
    if (!state.isChanged) {
      askPeers(state, primary, true);
      continue;
    }
    const reason = ' (its own vote cannot be written)';
    state.event('warning', '-failover-abort-not-elected', primary, '', reason);
    abortFailover(state, primary);
    // Nothing was started, so the next attempt need not wait.
    primary.failoverStartMs = 0;
  }
}

function enter(state: State, primary: Primary, next: FailoverState): void {
  primary.failover = next;
  primary.failoverStateMs = state.nowMs;
}

/** Advances the failover as far as possible. */
export function advanceFailover(state: State, primary: Primary): void {
  assert(!state.isTilted, 'sentinel: no action is taken in TILT mode');
  const mayFence = beforePromotion.has(primary.failover);
  assert(primary.fence === undefined || mayFence, 'sentinel: a fence ends with the promotion');
  assert(
    primary.handover === 'none' || primary.isForced,
    'sentinel: only an operator starts a handover',
  );
  if (primary.failover === 'wait_start') waitForStart(state, primary);
  if (abortIfSuperseded(state, primary) || abortIfFenceExpired(state, primary)) return;
  if (primary.handover !== 'none' && beforePromotion.has(primary.failover)) {
    perform(state, primary, endInTime(state, primary) ?? { do: 'wait' });
  }
  if (primary.fence !== undefined) keepFence(state, primary);
  if (primary.pause !== undefined) keepPaused(state, primary);
  if (primary.failover === 'select_slave') selectReplica(state, primary);
  if (primary.failover === 'send_slaveof_noone') promote(state, primary);
  if (primary.failover === 'wait_promotion') waitForPromotion(state, primary);
  if (primary.failover === 'reconf_slaves' && reconfigure(state, primary)) {
    enter(state, primary, 'update_config');
  }
  if (primary.failover === 'update_config') switchPrimary(state, primary);
}

/**
 * Aborts our failover if a later failover has superseded it. While this Sentinel was suspended,
 * later failovers may have moved the primary role away and then back to the original server. The
 * primary's address is then unchanged, so without this check nothing would end our failover.
 */
function abortIfSuperseded(state: State, primary: Primary): boolean {
  const { configEpoch, failover, failoverEpoch } = primary;
  const isSuperseded = beforePromotion.has(failover) && configEpoch > failoverEpoch;
  if (!isSuperseded && !isPrimaryAgain(primary)) return false;
  state.event('warning', '-failover-abort-overruled', primary);
  abortFailover(state, primary);
  primary.failoverStartMs = 0;
  return true;
}

/**
 * Returns true if the primary has returned to the primary role since this attempt began. See (2).
 */
function isPrimaryAgain({
  attemptSinceMs,
  failover,
  isForced,
  role,
  roleSinceMs,
}: Primary): boolean {
  const isPromoted = role === 'master' && roleSinceMs >= attemptSinceMs;
  return isPromoted && failover === 'select_slave' && !isForced;
}

/**
 * Aborts the failover if the fence has expired. The fence (fence.ts) keeps the replicas from
 * acknowledging the old primary's writes. After it expires, they may have acknowledged more writes,
 * which the selected replica may lack.
 */
function abortIfFenceExpired(state: State, primary: Primary): boolean {
  if (!hasFenceExpired(state, primary)) return false;
  state.event('warning', '-failover-abort-fence-lapsed', primary);
  abortFailover(state, primary);
  primary.failoverStartMs = 0;
  return true;
}

function waitForStart(state: State, primary: Primary): void {
  if (!primary.isForced && !isElected(state, primary)) {
    const timeoutMs = Math.min(state.periods.electionTimeoutMs, timeoutMsOf(primary));
    if (state.nowMs - primary.failoverStartMs > timeoutMs) {
      state.event('warning', '-failover-abort-not-elected', primary);
      abortFailover(state, primary);
    } else if (isSplit(state, primary)) {
      const reason = ' (the votes are split)';
      state.event('warning', '-failover-abort-not-elected', primary, '', reason);
      abortFailover(state, primary);
      const nextMs = state.nowMs + state.environment.below(desyncMsMax);
      primary.failoverStartMs = nextMs - attemptPeriods * timeoutMsOf(primary);
    } else if (isEpochOutdated(state, primary)) {
      startElection(state, primary);
    }
    return;
  }
  state.event('warning', '+elected-leader', primary);
  if (state.failures.afterElection) crash(state);
  enter(state, primary, 'select_slave');
  state.event('warning', '+failover-state-select-slave', primary);
}

/**
 * Returns true if the failover of another primary has raised the epoch, so that we can get no more
 * votes in the epoch of our election.
 */
function isEpochOutdated({ currentEpoch, myId }: State, primary: Primary): boolean {
  const { failoverEpoch, leader, leaderEpoch } = primary;
  return currentEpoch > failoverEpoch && leaderEpoch === failoverEpoch && leader === myId;
}

function selectReplica(state: State, primary: Primary): void {
  if (primary.handover !== 'none') {
    const decide = primary.handover === 'cancelled' ? watchCancellation : seekHandover;
    perform(state, primary, decide(state, primary));
    return;
  }
  if (isSemiSync(primary)) keepFence(state, primary);
  if (waitsForReports(state, primary)) return;
  if (hasStaleRole(state, primary)) {
    abortWithoutReplica(state, primary);
    return;
  }
  // If the old primary has swapped roles with a replica, prefer that replica. While the replicas
  // are fenced, do so only if the old primary has reported the swap in INFO during this attempt.
  const isTrusted = primary.fence === undefined || primary.infoMs >= primary.attemptSinceMs;
  // Behind a fence, the replica with the most data must not be passed over, even if it is stale.
  const suits = (one: Replica): boolean => primary.fence !== undefined || !isTooStale(state, one);
  const replica =
    (isTrusted ? swappedPrimary(state, primary) : undefined) ??
    // Prefer replicas that answered INFO. A silent replica may be hung and would stall the
    // failover.
    chooseReplica(state, primary, (_, one) => suits(one) && one.infoMs >= one.infoAskedMs) ??
    chooseReplica(state, primary, (_, one) => suits(one));
  if (replica === undefined || isTooStale(state, replica)) {
    abortWithoutReplica(state, primary);
    return;
  }
  select(state, primary, replica);
  enter(state, primary, 'send_slaveof_noone');
  state.event('notice', '+failover-state-send-slaveof-noone', replica);
}

function select(state: State, primary: Primary, replica: Replica): void {
  if (primary.promoted === replica) return;
  primary.promoted = replica;
  state.event('warning', '+selected-slave', replica);
  if (primary.isForced) warnIfUnfit(state, replica);
}

function abortWithoutReplica(state: State, primary: Primary): void {
  state.event('warning', '-failover-abort-no-good-slave', primary);
  if (areAllReplicas(state, primary) || hasStaleRole(state, primary)) {
    state.event('warning', '+fix-master-role', primary);
    sendTransaction(state, primary, ['NO', 'ONE'], 'none');
  }
  primary.unfitReplicas = countCandidates(state, primary);
  abortFailover(state, primary);
}

/**
 * Returns true if every server is a replica and the old primary should be promoted again. This can
 * happen in two ways. The new primary may have died during a failover and come back as a replica
 * without data. Or all servers may have restarted without data and be replicating from each other.
 */
function areAllReplicas(state: State, primary: Primary): boolean {
  const servers = [primary, ...primary.replicas.values()];
  const isEmptyRing =
    reportedPrimary(state, primary) !== undefined &&
    servers.every((each) => each.priority === 0 && (each === primary || !each.isDown));
  const isEligible = (primary.priority !== 0 || isEmptyRing) && !isDisconnected(primary);
  return isEligible && servers.every(({ role }) => role === 'slave');
}

/**
 * Returns true while the selection must wait for INFO replies. We need the replicas' current
 * offsets. If the primary last reported the replica role, we also need its current role.
 */
function waitsForReports(state: State, primary: Primary): boolean {
  const isLate = state.nowMs - primary.failoverStateMs > freshInfoMsMax;
  if (!isLate && primary.role === 'slave' && primary.infoMs < primary.infoAskedMs) return true;
  if (primary.fence !== undefined) return waitsBehindFence(state, primary);
  if (isLate) return false;
  return [...primary.replicas.values()].some(
    (replica) => isCandidate(state, replica) && replica.infoMs < replica.infoAskedMs,
  );
}

function promote(state: State, primary: Primary): void {
  const { promoted } = primary;
  if (promoted === undefined) return;
  if (primary.handover === 'paused')
    perform(state, primary, watchCatchUp(state, primary, promoted));
  else sendPromotion(state, primary, promoted);
}

function sendPromotion(state: State, primary: Primary, promoted: Replica): void {
  const hasAllWrites = primary.handover !== 'paused' || hasCaughtUp(promoted);
  assert(hasAllWrites, 'sentinel: the successor of a paused primary has all its writes');
  if (isDisconnected(promoted)) {
    abortIfTimedOut(state, primary, timeoutMsOf(primary));
    return;
  }
  sendTransaction(state, promoted, ['NO', 'ONE'], 'promotion');
  state.event('notice', '+failover-state-wait-promotion', promoted);
  enter(state, primary, 'wait_promotion');
}

// Planned failovers (SENTINEL FAILOVER), in which the primary hands over its role.

function perform(state: State, primary: Primary, step: HandoverStep): void {
  switch (step.do) {
    case 'wait':
      return;
    case 'failed':
      primary.refusal = step.reason;
      primary.refusedMs = state.nowMs;
      perform(state, primary, { do: 'reselect' });
      return;
    case 'pause':
      pauseFor(state, primary, step.successor);
      return;
    case 'promote':
      sendPromotion(state, primary, step.successor);
      return;
    case 'reselect':
      endPause(state, primary);
      primary.handover = 'wanted';
      enter(state, primary, 'select_slave');
      return;
    case 'ask':
      askToHandOver(state, primary, step.successor);
      return;
    case 'join':
      primary.promoted = step.leader;
      primary.handover = 'promised';
      primary.promisedMs = state.nowMs;
      askInfoNow(state, step.leader);
      enter(state, primary, 'wait_promotion');
      if (step.hangs) promotionSeen(state, primary, step.leader);
      return;
    case 'cancel':
      state.ask(primary, 'none', 'FAILOVER', 'ABORT');
      primary.handover = 'cancelled';
      primary.promisedMs = state.nowMs;
      giveUpSuccessor(primary);
      enter(state, primary, 'select_slave');
      return;
    case 'skipHandover':
      state.event('warning', '+failover-without-handover', primary, ` ${step.reason}`);
      primary.handover = 'none';
      primary.promoted = undefined;
      askReplicas(state, primary);
      enter(state, primary, 'select_slave');
      return;
    case 'abort':
      state.event('warning', `-failover-abort-${step.reason}`, primary);
      abortFailover(state, primary);
      return;
  }
}

function pauseFor(state: State, primary: Primary, successor: Replica): void {
  const { refusal } = primary;
  if (refusal !== '') state.event('warning', '+failover-command-failed', primary, ` ${refusal}`);
  select(state, primary, successor);
  primary.handover = 'paused';
  keepPaused(state, primary);
  askInfoNow(state, primary);
  askInfoNow(state, successor);
  enter(state, primary, 'send_slaveof_noone');
  state.event('notice', '+failover-state-send-slaveof-noone', successor);
}

function askToHandOver(state: State, primary: Primary, successor: Replica): void {
  if (primary.promoted !== successor) {
    select(state, primary, successor);
    state.event('notice', '+failover-state-send-failover', successor);
  }
  primary.handover = 'asked';
  state.ask(primary, 'handover', ...handoverRequest(state, primary, successor));
  enter(state, primary, 'wait_promotion');
}

function usesFailoverCommand({ handover }: Primary): boolean {
  return handover !== 'none' && handover !== 'paused';
}

function waitForPromotion(state: State, primary: Primary): void {
  const { promoted } = primary;
  if (promoted === undefined) return;
  if (usesFailoverCommand(primary)) {
    perform(state, primary, watchHandover(state, primary));
    return;
  }
  const isDue = state.nowMs - promoted.infoAskedMs >= promotionInfoMs;
  const hasAnswered = promoted.infoMs >= promoted.infoAskedMs;
  if (isDue && hasAnswered && !isDisconnected(promoted)) askInfoNow(state, promoted);
  abortIfTimedOut(state, primary, timeoutMsOf(primary));
}

/** Called when the selected replica reports that it is a primary. */
export function promotionSeen(state: State, primary: Primary, replica: Replica): void {
  const isAwaited = primary.failover === 'wait_promotion' && replica.isPromoted;
  assert(isAwaited, 'sentinel: only the selected replica completes a promotion');
  const isSealed = primary.handover !== 'paused' || primary.pause !== undefined;
  assert(isSealed, 'sentinel: a paused primary stays paused until the promotion');
  assert(primary.handover !== 'cancelled', 'sentinel: a cancelled successor is not announced');
  if (abortIfSuperseded(state, primary) || abortIfFenceExpired(state, primary)) return;
  primary.fence = undefined;
  // Planned failovers need no votes, so the previous failover may have used the same epoch.
  if (primary.configEpoch === primary.failoverEpoch) {
    state.epochIs(state.currentEpoch + 1, primary);
    primary.failoverEpoch = state.currentEpoch;
  }
  assert(primary.failoverEpoch >= primary.configEpoch, 'sentinel: a config epoch never decreases');
  primary.configEpoch = primary.failoverEpoch;
  enter(state, primary, 'reconf_slaves');
  state.isChanged = true;
  state.event('warning', '+promoted-slave', replica);
  if (state.failures.afterPromotion) crash(state);
  state.event('warning', '+failover-state-reconf-slaves', primary);
  runReconfigScript(state, primary, 'leader', primary.address, replica.address);
  if (usesFailoverCommand(primary)) {
    demoteIfPaused(state, primary, replica.address);
    // Disconnect the clients, so that they ask a Sentinel for the new address and reconnect.
    dropClients(state, primary);
    dropClients(state, replica);
  } else if (primary.isForced || replica.rollback !== undefined) {
    // After SENTINEL FAILOVER or a rollback, the old primary may be alive or resume later.
    // Demote it immediately, to limit the number of writes that it accepts and that are then lost.
    sendReplicaOf(state, primary, replica.address);
  }
  endPause(state, primary);
  sendHellosSoon(state, primary);
}

function switchPrimary(state: State, primary: Primary): void {
  const to = (primary.promoted ?? primary).address;
  const from = primary.address;
  const addresses = [from, to].map((each) => `${state.shown(each)} ${each.port}`).join(' ');
  state.emitEvent('warning', '+switch-master', primary, `${primary.name} ${addresses}`);
  movePrimary(state, primary, to);
}

function abortIfTimedOut(state: State, primary: Primary, limitMs: number): void {
  // A promotion that is refused or lost must not keep the writes paused. Once they have resumed,
  // the replica lacks some, so its promotion must not count any more.
  const waitMsMax = primary.pause === undefined ? limitMs : Math.min(limitMs, promotionPauseMsMax);
  // While the replicas are fenced, no write is acknowledged, so give up at once if the selected
  // replica is down.
  const isInVain = primary.fence !== undefined && primary.promoted?.isDown === true;
  if (!isInVain && state.nowMs - primary.failoverStateMs <= waitMsMax) return;
  state.event('warning', '-failover-abort-slave-timeout', primary);
  abortFailover(state, primary);
  if (isInVain) primary.failoverStartMs = 0;
}

function abortFailover(state: State, primary: Primary): void {
  const isPromoted = primary.failover === 'reconf_slaves' || primary.failover === 'update_config';
  assert(!isPromoted, 'sentinel: a failover is not aborted after the promotion');
  endPause(state, primary);
  // Drop the connection. Otherwise, the pending reply to this FAILOVER command would be mistaken
  // for the reply to the next FAILOVER command.
  if (primary.handover === 'asked') closeChannel(state, primary.contact, 'commands');
  // No other Sentinel is working on a forced failover, so the next attempt need not wait.
  if (primary.isForced) primary.failoverStartMs = 0;
  giveUpSuccessor(primary);
  primary.isForced = false;
  primary.handover = 'none';
  primary.fence = undefined;
  enter(state, primary, 'none');
}

function crash(state: State): void {
  state.log('warning', 'Sentinel CRASH because of SENTINEL simulate-failure');
  state.act({ do: 'exit', code: crashCode });
}
