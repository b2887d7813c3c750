/**
 * Merges the journals (event logs) of all nodes and formats them as a timeline for operators.
 * Performs no I/O.
 *
 * (1) Redundant events are left out, unless the complete timeline is requested.
 * (2) If a node reports several others as unreachable and no other node agrees, the reporting node
 *     itself is partitioned. Its reports are combined into a single line.
 */
import {
  describeEvent,
  type MergedEvent,
  mergeEvents,
  type ObservedEvent,
} from '../../server/services/journal/timeline.ts';
import { withOutcomes } from './planned-failovers.ts';

const repeated: ReadonlySet<string> = new Set(['reported', 'vote-received']);
const turned: ReadonlyMap<string, string> = new Map([
  ['suspected', 'cut-off'],
  ['reachable', 'rejoined'],
]);
const mergeWindowMs = 3000;

/** Returns one line per event, oldest first. `addresses` maps node IDs to addresses. */
export function timeline(
  entries: readonly ObservedEvent[],
  addresses: ReadonlyMap<string, string>,
  isComplete = false,
): string[] {
  const wanted = entries.filter(({ event }) => isComplete || !repeated.has(event));
  return fromIsolatedNodes(withOutcomes(mergeEvents(wanted))).map((moment) => {
    const { reason, text } = describeEvent(moment, addresses);
    const time = new Date(moment.atMs).toISOString().replace('T', ' ').slice(0, -1);
    return `${time}  ${text}${reason === '' ? '' : ` (${reason})`}`;
  });
}

/** Combines the reports of a partitioned node into one event; see (2). */
function fromIsolatedNodes(moments: readonly MergedEvent[]): MergedEvent[] {
  const merged: MergedEvent[] = [];
  /**
   * Maps an event type and a reporting node to the latest such event. `at` is the event's index in
   * `merged`, and `nodes` are the nodes that the event is about.
   */
  const latest = new Map<string, { readonly at: number; readonly nodes: string[] }>();
  for (const moment of moments) {
    const { atMs, node, witness, witnesses } = moment;
    const event = witnesses.length === 1 ? turned.get(moment.event) : undefined;
    const key = `${event} ${witness}`;
    const line = latest.get(key);
    const isSoon = line !== undefined && atMs - merged[line.at].atMs <= mergeWindowMs;
    if (event !== undefined && isSoon && !line.nodes.includes(node)) {
      line.nodes.push(node);
      merged[line.at] = { ...merged[line.at], event, node: witness, witnesses: line.nodes };
      continue;
    }
    if (event !== undefined) latest.set(key, { at: merged.length, nodes: [node] });
    merged.push(moment);
  }
  return merged;
}
