/** Adapts the queries over all shards (cluster/fan-out) to a cluster of Raft groups. */
import type { GroupPeers } from '../../cluster/fan-out/fan-out.ts';
import { slotsMoving } from '../../cluster/fan-out/shard.ts';
import { overdue } from '../../cluster/redirects.ts';
import { shardIdDigits } from '../map/shard-map.ts';
import { isRemoved } from '../map/shard-state.ts';
import { relaySetting } from '../pubsub/outbox.ts';
import type { Shard } from '../shard.ts';

const notLeading = 'CLUSTERDOWN This member does not lead a shard of the cluster';

export function queryPeers(shard: Shard): GroupPeers {
  const { raft, server } = shard;
  return {
    send(node, message, answered) {
      const { committed, leader } = shard;
      if (leader !== undefined && committed?.map !== undefined && !isRemoved(committed)) {
        leader.queries.send(node.shardId.slice(0, shardIdDigits), message, node.isVoter, answered);
        return;
      }
      const fail = (): void => answered({ is: 'error', text: notLeading });
      server.platform.clock.soon(() => server.event(fail));
    },
    addressOf: ({ shardId }) => shardId.slice(0, shardIdDigits),
    isShard: (session) => shard.leader?.logins.peerOf(session) !== undefined,
    ownRefusal() {
      const { isHolding, isOverdue } = shard.routing;
      if (!raft.isLeading) return notLeading;
      const lost = shard.state?.displaced?.find((id) => shard.state?.map?.plan.shards.includes(id));
      if (lost !== undefined) return `CLUSTERDOWN Shard ${lost} is unreachable`;
      if (isOverdue) return overdue;
      return isHolding ? slotsMoving : undefined;
    },
    // The change itself runs in another session. Logging a setting again marks the client as a
    // writer, so that its member does not repeat the command after a failover.
    changing: () => raft.settings.set(relaySetting, shard.outbox.text),
  };
}
