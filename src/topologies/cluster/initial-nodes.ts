/** Generates nodes.conf for nodes that start as a complete cluster, without CLUSTER MEET. */
import { flagText, nodeFlags } from './node.ts';

export interface InitialNode {
  readonly id: string;
  readonly shardId: string;
  readonly host: string;
  readonly port: number;
  readonly busPort: number;
  /** For a replica, the ID of its primary. */
  readonly primaryId?: string;
  /** For a primary, its first and last slot. */
  readonly slots?: readonly [number, number];
}

/** Returns the contents of nodes.conf for `myself`. */
export function initialNodesText(
  initialNodes: readonly InitialNode[],
  myself: InitialNode,
): string {
  const lines = initialNodes.map((initialNode, i) =>
    lineOf(initialNode, i + 1, initialNode === myself),
  );
  return `${lines.join('\n')}\nvars currentEpoch ${initialNodes.length} lastVoteEpoch 0\n`;
}

/** Each primary gets a distinct config epoch, so there are no collisions to resolve. */
function lineOf(initialNode: InitialNode, epoch: number, isMyself: boolean): string {
  const { busPort, host, id, port, primaryId, shardId, slots } = initialNode;
  const role = primaryId === undefined ? nodeFlags.primary : nodeFlags.replica;
  return [
    id,
    `${host}:${port}@${busPort},,tls-port=0,shard-id=${shardId}`,
    flagText(role | (isMyself ? nodeFlags.myself : 0)),
    primaryId ?? '-',
    ...[0, 0],
    primaryId === undefined ? epoch : 0,
    isMyself ? 'connected' : 'disconnected',
    ...(slots === undefined ? [] : [slots.join('-')]),
  ].join(' ');
}
