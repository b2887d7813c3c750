/**
 * Converts the failover journals of a cluster node, a Raft member and a Sentinel to a common
 * format, `ObservedEvent`, from which the event timeline is built.
 */

import type { Journal } from '../../../common/base/journal.ts';
import type { Cluster } from '../../../topologies/cluster/cluster.ts';
import type { State } from '../../../topologies/sentinel/state.ts';
import { sentinelTimeline } from './sentinel-timeline.ts';
import type { ObservedEvent } from './timeline.ts';

/** Events that are left out, because they only repeat what other entries report. */
const repeated: ReadonlySet<string> = new Set(['reported', 'vote-received']);

interface JournalServer {
  readonly cluster: { readonly cluster: Cluster } | undefined;
  readonly raft:
    | { readonly journal: { readonly entries: Journal; readonly witness: string } }
    | undefined;
}

export function serverJournal({ cluster, raft }: JournalServer): readonly ObservedEvent[] {
  const journal: Journal | undefined = cluster?.cluster.journal ?? raft?.journal.entries;
  const witness = cluster?.cluster.myself.id ?? raft?.journal.witness ?? '';
  return (journal?.all ?? [])
    .filter(({ event }) => !repeated.has(event))
    .map(({ atMs, detail, event, node }) => ({ atMs, detail, event, node, witness }));
}

export function sentinelJournal({ journal, myId }: State): ObservedEvent[] {
  return sentinelTimeline(journal.all, myId);
}
