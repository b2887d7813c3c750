/**
 * Which replica takes over: one that is there, has said lately how it is, and did not lose its
 * primary long before everybody else. Of those the lowest priority wins, then the most data, then
 * the smallest run id. Behind a fence (fence.ts) the data come before the priority.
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
  const best = primary.fence === undefined ? fit : [...furthest(primary, fit)];
  return best.sort(compare)[0];
}

/** Whether a replica is there and may be promoted at all. */
export function isCandidate({ nowMs, periods }: State, replica: Replica): boolean {
  const { contact, isDown, primary, priority, role } = replica;
  const isHere = nowMs - contact.availableMs <= periods.pingMs * pingPeriods;
  // Somebody has let them change places. A priority is what a server says as a replica.
  const leads = role === 'master' && primary.role === 'slave';
  return !isDown && !isDisconnected(replica) && isHere && (priority !== 0 || leads);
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
