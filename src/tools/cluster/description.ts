/** Formats nodes and slots as redis-cli does in its output and backups. */
import type { SlotSet } from '../../topologies/cluster/slot-set.ts';
import type { NodeAddress } from '../client/address.ts';
import { type ClusterNode, isReplica } from '../client/cluster-node.ts';

export function address({ host, port }: NodeAddress): string {
  return `${host}:${port}`;
}

/** Formats slots as a list of ranges, such as `[0-5460],[5462]`. */
export function slotText(slots: SlotSet): string {
  return slots
    .ranges()
    .map(([first, last]) => (first === last ? `[${first}]` : `[${first}-${last}]`))
    .join(',');
}

/** Returns two or three lines, without a final newline. */
export function describeNode(node: ClusterNode, replicaCount: number, indent = 0): string {
  const space = ' '.repeat(indent);
  const flags = shownFlags(node);
  const lines = [
    `${isReplica(node) ? 'S' : 'M'}: ${node.id} ${address(node)}`,
    `   slots:${slotText(node.slots)} (${node.slots.size} slots) ${flags}`,
  ];
  if (node.primaryId !== undefined) lines.push(`   replicates ${node.primaryId}`);
  else if (replicaCount > 0) lines.push(`   ${replicaCount} additional replica(s)`);
  return lines.map((line) => space + line).join('\n');
}

/** Returns a node's entry for a backup's `nodes.json`. */
export function nodeJson(node: ClusterNode, errorCount: number): string {
  const fields = [
    `"name": "${node.id}"`,
    `"host": "${node.host}"`,
    `"port": ${node.port}`,
    `"replicate": ${node.primaryId === undefined ? 'null' : `"${node.primaryId}"`}`,
    `"slots": [${slotText(node.slots).replaceAll('-', ',')}]`,
    `"slots_count": ${node.slots.size}`,
    `"flags": "${shownFlags(node)}"`,
    `"current_epoch": ${node.epoch}`,
  ];
  if (errorCount > 0) fields.push(`"cluster_errors": ${errorCount}`);
  for (const open of ['migrating', 'importing'] as const) {
    const slots = [...node[open]].map(([slot, id]) => `"${slot}": "${id}"`);
    if (slots.length > 0) fields.push(`"${open}": {${slots.join(',')}}`);
  }
  return `  {\n${fields.map((field) => `    ${field}`).join(',\n')}\n  }`;
}

function shownFlags({ flags }: ClusterNode): string {
  return flags.filter((flag) => flag !== 'myself').join(',');
}
