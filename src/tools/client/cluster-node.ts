/**
 * Parses the nodes in a CLUSTER NODES reply.
 *
 * (1) Open slots (those in the migrating or importing state) appear only in the line of the node
 *     that sent the reply.
 */

import { slotCount } from '../../common/base/crc16.ts';
import { readNodeLine } from '../../common/replies/cluster-nodes.ts';
import { SlotSet } from '../../topologies/cluster/slot-set.ts';
import type { NodeAddress } from './address.ts';

export interface ClusterNode extends NodeAddress {
  readonly id: string;
  readonly busPort: number;
  readonly flags: readonly string[];
  /** Set only for a replica. */
  readonly primaryId: string | undefined;
  readonly epoch: number;
  /** True if the node that sent the reply is connected to this node. */
  readonly isConnected: boolean;
  readonly slots: SlotSet;
  /** These two maps give, for each open slot, the ID of the other node in the migration. */
  readonly migrating: ReadonlyMap<number, string>;
  readonly importing: ReadonlyMap<number, string>;
}

const busPortDistance = 10_000;

/** Parses a CLUSTER NODES reply. Returns undefined if it is malformed. */
export function readNodes(text: string): ClusterNode[] | undefined {
  const nodes = text
    .split('\n')
    .filter((line) => line !== '')
    .map(readNode);
  return nodes.every((node) => node !== undefined) ? nodes : undefined;
}

function readNode(line: string): ClusterNode | undefined {
  const fields = readNodeLine(line);
  const endpoint = readAddress(fields?.endpoint ?? '');
  if (fields === undefined || endpoint === undefined) return undefined;
  const { epoch, flags, id, isConnected, primaryId, slotWords } = fields;
  const slots = new SlotSet();
  const migrating = new Map<number, string>();
  const importing = new Map<number, string>();
  for (const word of slotWords) {
    const open = /^\[(\d+)-([<>])-(\w+)\]$/.exec(word);
    if (open !== null) (open[2] === '>' ? migrating : importing).set(Number(open[1]), open[3]);
    else addRange(slots, word);
  }
  return { id, ...endpoint, flags, primaryId, epoch, isConnected, slots, migrating, importing };
}

function addRange(slots: SlotSet, word: string): void {
  const [first, last = first] = word.split('-').map(Number);
  for (let slot = first; slot <= last && slot < slotCount; slot++) slots.add(slot);
}

/**
 * Parses `host:port`, optionally followed by `@bus-port` and further text, which is ignored. The
 * host can contain colons.
 */
export function readAddress(
  text: string,
): { readonly host: string; readonly port: number; readonly busPort: number } | undefined {
  const match = /^(.*):(\d+)(?:@(\d+).*)?$/.exec(text);
  if (match === null) return undefined;
  const port = Number(match[2]);
  return { host: match[1], port, busPort: Number(match[3] ?? port + busPortDistance) };
}

export function isReplica(node: ClusterNode): boolean {
  return node.flags.includes('slave');
}

export function isPrimary(node: ClusterNode): boolean {
  return !isReplica(node);
}

/**
 * Returns one node's view of slot ownership as a string. Nodes that agree produce the same string.
 * Returns undefined if no node has slots.
 */
export function slotView(nodes: readonly ClusterNode[]): string | undefined {
  const owners = nodes.filter(({ slots }) => slots.size > 0);
  if (owners.length === 0) return undefined;
  return owners
    .map(({ id, slots }) => `${id}:${slots.ranges().join(',')}`)
    .sort()
    .join('|');
}
