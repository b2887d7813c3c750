/**
 * The event log of a group (a set of nodes that the test kit starts together). It merges the faults
 * that a test injected with each node's journal, the node's own record of failovers and other
 * incidents.
 *
 * (1) When a test waits for a failover, the test kit skips time: it advances the monotonic clock
 *     but not the time of day. The skipped time is added to the timestamps in this log, so that
 *     events keep their order and the intervals between them.
 */

import type { Runtime } from '../../../server/runtime.ts';
import { SentinelNode } from '../../../server/sentinel/node.ts';
import { Server } from '../../../server/server.ts';
import { sentinelTimeline } from '../../../server/services/journal/sentinel-timeline.ts';
import type { ObservedEvent } from '../../../server/services/journal/timeline.ts';
import { timeline } from '../../../tools/cluster/timeline.ts';
import type { Member } from './members.ts';
import { addressOf } from './state-text.ts';

export class EventLog {
  /** Maps each journal entry of a cluster node to the time skipped before it was written (1). */
  readonly #skippedMs = new Map<string, number>();
  readonly #stamped = new WeakSet<object>();
  /** Journal entries that were written before the last `clear`. The log leaves them out. */
  #cleared = new Set<string>();

  /** Records `skippedMs` for new journal entries. Call this before more time is skipped. */
  stamp(nodes: Iterable<Runtime>, skippedMs: number): void {
    for (const node of nodes) {
      if (!(node instanceof Server) || node.cluster === undefined) continue;
      const [latest] = node.cluster.cluster.journal.latest(1);
      if (latest === undefined || this.#stamped.has(latest)) continue;
      this.#stamped.add(latest);
      for (const key of entriesOf(node).map(keyOf)) {
        if (!this.#skippedMs.has(key)) this.#skippedMs.set(key, skippedMs);
      }
    }
  }

  clear(nodes: readonly Member[]): void {
    this.#skippedMs.clear();
    this.#cleared = new Set(nodes.flatMap(({ server }) => entriesOf(server).map(keyOf)));
  }

  text(nodes: readonly Member[]): string {
    const addresses = new Map<string, string>();
    const entries: ObservedEvent[] = [];
    for (const node of nodes) {
      const address = addressOf(node);
      for (const { atMs, event } of node.faults) {
        entries.push({ atMs, event, node: address, detail: '', witness: address });
      }
      addresses.set(idOf(node.server), address);
      const offsetMs = node.nowMs - node.server.platform.clock.nowMs();
      for (const entry of entriesOf(node.server)) {
        const key = keyOf(entry);
        if (this.#cleared.has(key)) continue;
        entries.push({ ...entry, atMs: entry.atMs + (this.#skippedMs.get(key) ?? offsetMs) });
      }
    }
    // Sentinels name servers by their address instead of an id.
    for (const { node } of entries) if (!addresses.has(node)) addresses.set(node, node);
    return timeline(entries, addresses).join('\n');
  }
}

function keyOf(entry: ObservedEvent & { readonly entryId?: number }): string {
  return `${entry.witness} ${entry.entryId} ${entry.atMs} ${entry.event} ${entry.node}`;
}

function idOf(node: Runtime): string {
  if (node instanceof SentinelNode) return node.sentinel.state.myId;
  return node instanceof Server ? (node.cluster?.cluster.myself.id ?? node.runId) : node.runId;
}

function entriesOf(node: Runtime): ObservedEvent[] {
  const witness = idOf(node);
  if (node instanceof SentinelNode) {
    return sentinelTimeline(node.sentinel.state.journal.all, witness);
  }
  if (!(node instanceof Server) || node.cluster === undefined) return [];
  return node.cluster.cluster.journal.all.map((entry) => ({ ...entry, witness }));
}
