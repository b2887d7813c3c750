/** Converts the cluster and Sentinel failover journals to a common form for the timeline. */

import type { Cluster } from '../../cluster/cluster.ts';
import type { State } from '../../sentinel/state.ts';
import { sentinelTimeline } from './sentinel-timeline.ts';
import type { ObservedEvent } from './timeline.ts';

/** About the number of entries that a node keeps. */
const entriesMax = 1000;
/** Events that only repeat other entries. */
const repeated: ReadonlySet<string> = new Set(['reported', 'vote-received']);

export function clusterJournal(cluster: Cluster | undefined): ObservedEvent[] {
  if (cluster === undefined) return [];
  const { journal, myself } = cluster;
  return journal
    .latest(entriesMax)
    .filter(({ event }) => !repeated.has(event))
    .reverse()
    .map(({ atMs, detail, event, node }) => ({ atMs, detail, event, node, witness: myself.id }));
}

export function sentinelJournal({ journal, myId }: State): ObservedEvent[] {
  const entries = journal.latest(entriesMax).reverse();
  return sentinelTimeline(entries, myId);
}
