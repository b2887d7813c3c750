/**
 * Polls the other nodes for their memory use, load, version, keys and health. Primaries also
 * report their replicas.
 *
 * (1) At most `askedMax` nodes are polled at once, and a node is polled again only after `freshMs`.
 *     The console's HTTP requests do not wait for the polls; they get the latest results.
 * (2) A stopped or hung node keeps its connections open, and its peers count it as online until
 *     their own timeouts pass. It is reported as silent once a poll has waited for `lateMs`.
 */

import { Info } from '../../../common/replies/info.ts';
import { readSlotRanges } from '../../../topologies/cluster/slot-migration/slot-ranges.ts';
import type { ConsoleHost } from './host.ts';
import { fieldOf, fieldsOf, itemsOf, type Json } from './json.ts';
import type { RemoteNodes } from './remote-nodes.ts';
import { endpointText, type KnownNode, type SlotMove } from './subject.ts';

const askedMax = 100;
const freshMs = 2000;
const lateMs = 2000;

export interface NodeReport {
  readonly fields: ReadonlyMap<string, string>;
  readonly why: string | undefined;
  /** See (2). */
  readonly isSilent: boolean;
  /** The slot migrations of which the node is the source. */
  readonly moves: readonly SlotMove[];
}

interface Row extends NodeReport {
  readonly askedMs: number;
  readonly isInProgress: boolean;
}

const sections = [
  ...['INFO', 'server', 'clients', 'memory', 'stats', 'replication', 'persistence', 'keyspace'],
  ...['raft', 'sentinel'],
];
const migrations = ['CLUSTER', 'GETSLOTMIGRATIONS'];
const over: ReadonlySet<Json | undefined> = new Set(['success', 'cancelled', 'failed']);

export class Census {
  readonly #host: ConsoleHost;
  readonly #others: RemoteNodes;
  readonly #rows = new Map<string, Row>();

  constructor(host: ConsoleHost, others: RemoteNodes) {
    this.#host = host;
    this.#others = others;
  }

  of({ endpoint }: KnownNode): NodeReport | undefined {
    const row = this.#rows.get(endpointText(endpoint));
    if (row?.isInProgress !== true || !this.#isLate(row.askedMs)) return row;
    return { ...nothing, why: row.why ?? 'no reply', isSilent: true };
  }

  #isLate(askedMs: number): boolean {
    return this.#host.platform.clock.nowMs() - askedMs >= lateMs;
  }

  /** Polls the nodes that are due, least recently polled first. */
  ask(nodes: readonly KnownNode[], hasMigrations: boolean): void {
    const nowMs = this.#host.platform.clock.nowMs();
    const names = new Set(nodes.map(({ endpoint }) => endpointText(endpoint)));
    for (const name of this.#rows.keys()) if (!names.has(name)) this.#rows.delete(name);
    const inProgress = [...this.#rows.values()].filter(({ isInProgress }) => isInProgress).length;
    const rowOf = ({ endpoint }: KnownNode): Row =>
      this.#rows.get(endpointText(endpoint)) ?? unknown;
    const due = nodes
      .filter((node) => !node.isHere && !rowOf(node).isInProgress)
      .filter((node) => nowMs - rowOf(node).askedMs >= freshMs)
      .sort((one, other) => rowOf(one).askedMs - rowOf(other).askedMs);
    for (const node of due.slice(0, askedMax - inProgress)) this.#ask(node, nowMs, hasMigrations);
  }

  #ask(node: KnownNode, askedMs: number, hasMigrations: boolean): void {
    const name = endpointText(node.endpoint);
    const before = this.#rows.get(name) ?? unknown;
    this.#rows.set(name, { ...before, askedMs, isInProgress: true });
    const commands = hasMigrations && node.slots.length > 0 ? [sections, migrations] : [sections];
    this.#others.run(node.endpoint, commands, ([info, moving = []]) => {
      if (!this.#rows.has(name)) return;
      const moves = itemsOf(moving).flatMap(moveOf);
      const report = reportOf(info);
      const isSilent = report.why !== undefined && this.#isLate(askedMs);
      this.#rows.set(name, { ...report, isSilent, moves, askedMs, isInProgress: false });
    });
  }
}

const nothing = { fields: new Map<string, string>(), why: undefined, isSilent: false, moves: [] };
const unknown: Row = { ...nothing, askedMs: 0, isInProgress: false };

/**
 * Converts an entry of CLUSTER GETSLOTMIGRATIONS. Returns an empty array unless the entry is an
 * export that is still running.
 */
function moveOf(reply: Json): SlotMove[] {
  const fields = fieldsOf(reply);
  const slots = readSlotRanges(String(fields.get('slot_ranges')));
  if (fields.get('operation') !== 'EXPORT' || over.has(fields.get('state'))) return [];
  const [from, to] = [String(fields.get('source_node')), String(fields.get('target_node'))];
  return slots === undefined ? [] : [{ from, to, slots, done: null }];
}

function reportOf(reply: Json): Pick<NodeReport, 'fields' | 'why'> {
  if (typeof reply === 'string') return { fields: new Info(reply).fields, why: undefined };
  return { fields: nothing.fields, why: String(fieldOf(reply, 'error')).replace(/^ERR /, '') };
}
