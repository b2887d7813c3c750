/**
 * Which replica takes over: one that is there, has said lately how it is, and did not lose its
 * primary long before everybody else. Of those the lowest priority wins, then the most data, then
 * the smallest run id. Behind a fence (fence.ts) the data come before the priority.
 *
 * (1) A replica without its primary's data tells the priority 0. An operator who makes it a primary
 *     all the same has decided to go on with what it has. It is taken where there is no other.
 */
import { asciiLower } from '../base/ascii.ts';
import { furthest } from './fence.ts';
import type { State } from './state.ts';
import type { Primary, Replica } from './watched.ts';
import { isDisconnected } from './watched.ts';

const pingPeriods = 5;
const infoPeriods = 3;
/** A replica may have lost its primary this many times `down-after` before it was down here. */
const linkDownPeriods = 10;

/** `suits`: what else is asked of it. */
export function chooseReplica(
  state: State,
  primary: Primary,
  suits: (state: State, replica: Replica) => boolean = () => true,
): Replica | undefined {
  const fit = [...primary.replicas.values()].filter((replica) => {
    return isFit(state, primary, replica) && suits(state, replica);
  });
  const usual = fit.filter((replica) => !isLastResort(replica));
  const left = usual.length > 0 ? usual : fit;
  const best = primary.fence === undefined ? left : [...furthest(primary, left)];
  return best.sort(compare)[0];
}

/** Whether a replica is there and may be promoted at all. */
export function isCandidate({ nowMs, periods }: State, replica: Replica): boolean {
  const { contact, isDown, priority } = replica;
  const isHere = nowMs - contact.availableMs <= periods.pingMs * pingPeriods;
  const mayLead = priority !== 0 || hasChangedPlaces(replica) || isLastResort(replica);
  return !isDown && !isDisconnected(replica) && isHere && mayLead;
}

/** With its primary, by somebody's order. A priority is what a server says as a replica. */
function hasChangedPlaces({ primary, role }: Replica): boolean {
  return role === 'master' && primary.role === 'slave';
}

/** (1) */
function isLastResort(replica: Replica): boolean {
  return replica.isHeldBack && replica.role === 'master' && !hasChangedPlaces(replica);
}

function isFit(state: State, primary: Primary, replica: Replica): boolean {
  const { nowMs, periods } = state;
  const { infoMs, linkDownMs } = replica;
  const infoMsMax = primary.isDown ? periods.pingMs * pingPeriods : periods.infoMs * infoPeriods;
  return (
    isCandidate(state, replica) &&
    infoMs !== 0 &&
    nowMs - infoMs <= infoMsMax &&
    linkDownMs <= goneMs(state, primary) + primary.downAfterMs * linkDownPeriods
  );
}

/** How long replicas have had no primary, as far as it is known here. */
function goneMs({ nowMs, periods }: State, primary: Primary): number {
  if (!primary.isDown) return 0;
  const downMs = nowMs - primary.downSinceMs;
  // One that was made a replica left them some time before its INFO said so.
  const isReplica = primary.role === 'slave';
  return isReplica ? Math.max(downMs, nowMs - primary.roleSinceMs + periods.infoMs) : downMs;
}

/** The better one first. */
export function compare(one: Replica, other: Replica): number {
  if (one.priority !== other.priority) return one.priority - other.priority;
  if (one.offset !== other.offset) return other.offset - one.offset;
  const [a, b] = [asciiLower(one.runId), asciiLower(other.runId)];
  if (a === b) return 0;
  // Without a run id: the last.
  if (a === '' || b === '') return a === '' ? 1 : -1;
  return a < b ? -1 : 1;
}
