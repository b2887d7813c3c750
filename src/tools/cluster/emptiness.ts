/** Checks that a node can join a cluster: it must have no keys and know no other node. */

import { errorOf, infoOf } from '../client/node-client.ts';
import { address } from './description.ts';
import type { Member } from './members.ts';
import { stop } from './screen.ts';

/** Ends the program if the node is not empty. */
export async function requireEmpty(node: Member): Promise<void> {
  const [info, cluster] = await node.link.askAll([
    ['INFO', 'keyspace'],
    ['CLUSTER', 'INFO'],
  ]);
  const error = errorOf(info) ?? errorOf(cluster);
  const hasKeys = infoOf(info).rows('db').has('0');
  const known = infoOf(cluster).number('cluster_known_nodes');
  if (error === undefined && !hasKeys && known === 1) return;
  const reason =
    error ??
    'is not empty. Either the node already knows other nodes (check with CLUSTER NODES) or ' +
      'contains some key in database 0.';
  throw stop(`[ERR] Node ${address(node)} ${reason}`);
}
