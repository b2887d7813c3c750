/**
 * Pure functions that derive facts about planned failovers from the combined journals of all
 * Sentinels.
 *
 * (1) Failover requests that are sent to several Sentinels result in one failover. The timeline
 *     must still show an outcome for each request.
 * (2) If a primary hangs during a planned failover, it is replaced before `down-after-milliseconds`
 *     has passed. If it is marked as down afterwards, the timeline treats that as the same fault.
 */
import type { MergedEvent } from '../../services/journal/timeline.ts';

const unanswered = 'no answer';
/**
 * A node that is reported as down this long after it hung counts as a new fault, because it may
 * have recovered unnoticed in between.
 */
const sameFaultMs = 35_000;

/** `moments` must be in chronological order. */
export function withOutcomes(moments: readonly MergedEvent[]): MergedEvent[] {
  return withSilence(withRequests(moments));
}

/** Adds an event for each failover that served several requests; see (1). */
function withRequests(moments: readonly MergedEvent[]): MergedEvent[] {
  let open: MergedEvent[] = [];
  return moments.flatMap((moment) => {
    const { detail, event, node, witnesses } = moment;
    if (event === 'failover-asked') open.push(moment);
    if (event === 'given-up') {
      open = open.filter((each) => each.node !== node || !witnesses.includes(each.witness));
    }
    if (event !== 'switched') return [moment];
    const [from] = detail.split(' ');
    const ended = open.filter((each) => each.node === `${node} (${from})`);
    open = open.filter((each) => !each.node.startsWith(`${node} (`));
    if (ended.length < 2) return [moment];
    return [moment, { ...moment, event: 'requests-joined', detail: String(ended.length) }];
  });
}

/** Marks a suspicion that only repeats an earlier hang of the same node; see (2). */
function withSilence(moments: readonly MergedEvent[]): MergedEvent[] {
  /** The time at which each address stopped responding, kept until its next event. */
  const hanging = new Map<string, number>();
  return moments.map((moment) => {
    const { atMs, detail, event, node } = moment;
    if (event === 'handover-missed' && detail.startsWith(unanswered)) {
      hanging.set(node.slice(node.lastIndexOf('(') + 1, -1), atMs);
    }
    const sinceMs = hanging.get(node) ?? Number.NEGATIVE_INFINITY;
    hanging.delete(node);
    const isSame = event === 'suspected' && atMs - sinceMs <= sameFaultMs;
    return isSame ? { ...moment, event: 'still-silent' } : moment;
  });
}
