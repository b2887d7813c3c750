/**
 * What a planned failover does next where the primary is a Starling server that can hand over by
 * itself (FAILOVER), so that no write is lost:
 *
 *   wanted ──▶ asked ──▶ promised ──▶ the replica leads
 *     ▲          │           │
 *     └─ not now ┘           └── the primary hangs ──▶ an ordinary failover
 *
 * (1) While the primary answers, no replica is promoted without its yes, or before it has refused
 *     for as long as this Sentinel would take to call it down.
 * (2) A primary that hangs holds the failover up for `silenceMsMax` at most. It refuses a request
 *     that it reads later than that: the request has a time, by the primary's own clock.
 * (3) Where another failover is under way at the primary, this one joins it.
 */
import { chooseReplica } from './choose-replica.ts';
import { isSemiSync } from './fence.ts';
import { askInfoNow } from './health.ts';
import { readInfo } from './info-text.ts';
import type { State } from './state.ts';
import { followedBy, leaderInstead } from './successor.ts';
import type { Primary, Replica } from './watched.ts';

/** A primary that answers nothing for this long hangs. */
const silenceMsMax = 750;
/** Servers are asked again and again how they are. */
const askMs = 100;
/** Answers to FAILOVER that may be others a moment later. */
const refusedForNow =
  /^(?:ERR FAILOVER (?:already|is not valid|requires connected|target|came too late)|LOADING|BUSY)/;

export type HandoverStep =
  | { readonly do: 'wait' }
  /** The primary has refused for now. */
  | { readonly do: 'seekAgain' }
  /** This replica is to take over: the primary is asked to let it. */
  | { readonly do: 'ask'; readonly successor: Replica }
  /** The primary follows this one already; `hangs`: which is known by the primary's word only. */
  | { readonly do: 'join'; readonly leader: Replica; readonly hangs: boolean }
  /** An ordinary failover follows; `reason`: why, where the primary could have handed over. */
  | { readonly do: 'goWithout'; readonly reason: string }
  | { readonly do: 'callOff'; readonly reason: string };

const wait: HandoverStep = { do: 'wait' };

/** The replica may take this long to get what it has not. */
export function handoverMsMax({ periods }: State, { failoverTimeoutMs }: Primary): number {
  return Math.min(failoverTimeoutMs, periods.electionTimeoutMs);
}

/** How long a primary may go on refusing. */
function patienceMs(state: State, primary: Primary): number {
  return Math.min(Math.max(primary.downAfterMs, silenceMsMax), handoverMsMax(state, primary));
}

/** A planned failover begins: whether the primary may be able to hand over. */
export function beginHandover(state: State, primary: Primary): void {
  // Of one that has just become the primary nothing is known yet.
  const mayBeAble = primary.isStarling || primary.infoMs === 0;
  const isAble = primary.isForced && mayBeAble && !primary.isDown;
  primary.handover = isAble ? 'wanted' : 'none';
  primary.refusal = '';
  if (!isAble) return;
  if (primary.contact.openedMs.commands !== 0) askInfoNow(state, primary);
  // It is connected to at the next tick.
  else primary.contact.triedMs = 0;
}

/** Before the primary was asked, or after it has refused. */
export function seekHandover(state: State, primary: Primary): HandoverStep {
  const silence = silenceOf(state, primary);
  if (silence !== undefined) return silence;
  askAgain(state, primary);
  const { refusal } = primary;
  if (refusal !== '' && !refusedForNow.test(refusal)) return { do: 'goWithout', reason: refusal };
  if (!hasAnswered(primary)) return wait;
  if (!primary.isStarling) return { do: 'goWithout', reason: '' };
  const sinceMs = state.nowMs - primary.attemptSinceMs;
  const isLate = sinceMs > patienceMs(state, primary);
  const report = readInfo(primary.info ?? '');
  if (report.isFailingOver) return isLate ? { do: 'callOff', reason: 'other-failover' } : wait;
  if (report.role === 'slave') {
    const leader = leaderInstead(state, primary);
    if (leader !== undefined) return { do: 'join', leader, hangs: false };
    const silent = silentLeader(state, primary);
    if (silent !== undefined) return { do: 'join', leader: silent, hangs: true };
    return isLate ? { do: 'goWithout', reason: 'it is a replica itself' } : wait;
  }
  if (state.nowMs - primary.refusedMs < askMs) return wait;
  const successor = chooseReplica(state, primary, isSynced);
  if (successor?.isStarling === true) return { do: 'ask', successor };
  if (successor !== undefined) {
    return { do: 'goWithout', reason: `${successor.name} cannot take over from it` };
  }
  if (!isLate) return wait;
  // None that could take over has what it has confirmed.
  if (isSemiSync(primary)) return { do: 'callOff', reason: 'no-good-slave' };
  return { do: 'goWithout', reason: refusal || 'no replica is connected to it' };
}

/** After the primary was asked. */
export function watchHandover(state: State, primary: Primary): HandoverStep {
  const { promoted } = primary;
  const silence = silenceOf(state, primary);
  if (silence !== undefined) return silence;
  askAgain(state, primary);
  if (primary.handover === 'wanted') return { do: 'seekAgain' };
  if (primary.handover !== 'promised' || promoted === undefined) return wait;
  const { failoverStateMs } = primary;
  const heardMs = Math.max(promoted.infoMs, failoverStateMs);
  const isSilent = promoted.infoMs < promoted.infoAskedMs && state.nowMs - heardMs > silenceMsMax;
  if (isSilent && isFresh(primary) && silentLeader(state, primary) === promoted) {
    return { do: 'join', leader: promoted, hangs: true };
  }
  const isLate = state.nowMs - failoverStateMs > 2 * handoverMsMax(state, primary);
  if (isSilent || isLate) return { do: 'callOff', reason: 'slave-timeout' };
  if (!isFresh(primary)) return wait;
  const { isFailingOver, role } = readInfo(primary.info ?? '');
  const hasCalledOff = role === 'master' && !isFailingOver;
  return hasCalledOff ? { do: 'callOff', reason: 'slave-timeout' } : wait;
}

/** The primary says that it hands over, or why not. What follows is decided with the next step. */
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
  const isOld = refusal.startsWith('ERR syntax') && !primary.isUndated;
  if (isOld) primary.isUndated = true;
  else primary.refusal = refusal;
}

/** The connection was lost before an answer: what the primary does now its INFO tells. */
export function handoverLost(primary: Primary): void {
  if (primary.handover === 'asked') primary.handover = 'wanted';
}

/** The words of the request. */
export function handoverRequest(
  state: State,
  primary: Primary,
  { address }: Replica,
): (string | number)[] {
  // As its primary calls it, which knows it by no other name.
  const listed = readInfo(primary.info ?? '').replicas.find(({ host, port }) =>
    state.isAt(address, host, port),
  );
  const { host, port } = listed ?? { host: state.shown(address), port: address.port };
  const words = ['FAILOVER', 'TO', host, port, 'TIMEOUT', handoverMsMax(state, primary)];
  if (primary.isUndated) return words;
  return [...words, 'BEFORE', Math.ceil(state.nowMs + primary.clockAheadMs + silenceMsMax)];
}

/**
 * The primary has handed over to a replica that has said nothing since. It leads, for a primary
 * follows nobody before that: if it hangs, it is replaced as any other primary.
 */
function silentLeader(state: State, primary: Primary): Replica | undefined {
  const leader = followedBy(state, primary);
  if (leader === undefined || leader.infoMs >= leader.infoAskedMs) return undefined;
  const heardMs = Math.max(leader.infoMs, primary.attemptSinceMs, primary.promisedMs);
  return state.nowMs - heardMs > silenceMsMax ? leader : undefined;
}

function silenceOf({ nowMs }: State, primary: Primary): HandoverStep | undefined {
  const heardMs = Math.max(primary.attemptSinceMs, primary.promisedMs, primary.infoMs);
  if (nowMs - heardMs <= silenceMsMax && !primary.isDown) return undefined;
  return { do: 'goWithout', reason: `no answer within ${silenceMsMax} ms` };
}

/** What it has told before its yes does not count. */
function isFresh(primary: Primary): boolean {
  return primary.infoAskedMs > primary.promisedMs && hasAnswered(primary);
}

function hasAnswered({ attemptSinceMs, infoAskedMs, infoMs }: Primary): boolean {
  return infoMs >= infoAskedMs && infoMs >= attemptSinceMs;
}

/** The primary and its replicas tell how they are, until it is clear what comes next. */
function askAgain(state: State, primary: Primary): void {
  for (const server of [primary, ...primary.replicas.values()]) {
    const { contact, infoAskedMs, infoMs } = server;
    const isDue = state.nowMs - infoAskedMs >= askMs && infoMs >= infoAskedMs;
    const isNew = infoAskedMs < primary.attemptSinceMs;
    if ((isDue || isNew) && contact.openedMs.commands !== 0) askInfoNow(state, server);
  }
}

/** It follows its primary, and has had its data. */
function isSynced(state: State, { isLinkUp, primary, primaryHost, primaryPort, role }: Replica) {
  return role === 'slave' && isLinkUp && state.isAt(primary.address, primaryHost, primaryPort);
}
