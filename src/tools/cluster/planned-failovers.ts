/**
 * Pure functions that derive facts about planned (manually requested) failovers from the merged
 * journals, or event logs, of all Sentinels.
 *
 * (1) Failover requests that are sent to several Sentinels result in one failover. The timeline
 *     must still show an outcome for each request.
 * (2) If a primary fails during a planned failover, one Sentinel replaces it. If the Sentinels mark
 *     the old primary as down afterwards, the timeline treats both reports as one fault.
 */
import type { MergedEvent } from '../../server/services/journal/timeline.ts';

const unanswered = /^it (?:is marked as down|refuses connections)/;
/**
 * If a node is reported as down more than this long after it hung, the report counts as a new
 * fault, because the node may have recovered unnoticed in between.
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

/**
 * Changes a `suspected` (node is down) event to `still-silent` if it only reflects an earlier hang
 * of the same node; see (2).
 */
function withSilence(moments: readonly MergedEvent[]): MergedEvent[] {
  /**
   * The time at which each node stopped responding, by address. An entry is removed at the next
   * event about that node.
   */
  const hanging = new Map<string, number>();
  return moments.map((moment) => {
    const { atMs, detail, event, node } = moment;
    if (event === 'handover-missed' && unanswered.test(detail)) {
      hanging.set(node.slice(node.lastIndexOf('(') + 1, -1), atMs);
    }
    const sinceMs = hanging.get(node) ?? Number.NEGATIVE_INFINITY;
    hanging.delete(node);
    const isSame = event === 'suspected' && atMs - sinceMs <= sameFaultMs;
    return isSame ? { ...moment, event: 'still-silent' } : moment;
  });
}
