/** What a shard needs from its server and from its Raft group. */

import type { Session } from '../../database/engine/session.ts';
import type { ClientView } from '../cluster/topology.ts';
import type { Router } from '../raft/clients/router.ts';
import type { RaftHost } from '../raft/host.ts';
import type { Leader } from '../raft/leadership/leader.ts';
import type { LeaderRole } from '../raft/leadership/leader-role.ts';
import type { LocalMember } from '../raft/local-member.ts';
import type { SharedSettings } from '../raft/settings/shared-settings.ts';
import type { Snapshots } from '../raft/snapshots/snapshots.ts';
import type { Transport } from '../raft/transport/transport.ts';

export type ShardHost = RaftHost & { viewOf(session: Session): ClientView };

export interface ShardGroup extends LocalMember {
  readonly settings: SharedSettings;
  readonly applier: { readonly session: Session };
  readonly transport: Transport;
  readonly router: Pick<Router, 'aclFiles' | 'placements' | 'routeOf'>;
  readonly snapshots: Pick<Snapshots, 'backlogBytes' | 'isWanted' | 'thresholdBytes'>;
  readonly leader: Pick<Leader, 'afterCommit' | 'hasEnded'> | undefined;
  readonly leaderRole: Pick<LeaderRole, 'transfer'>;
  readonly import: { readonly isFollowed: boolean };
  readonly hasChanges: boolean;
}
