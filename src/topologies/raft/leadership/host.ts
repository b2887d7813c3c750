/** What the leader role needs from the other owners. */

import type { RaftJournal } from '../admin/journal.ts';
import type { Applier } from '../applier.ts';
import type { Router } from '../clients/router.ts';
import type { Comparison } from '../comparison/comparison.ts';
import type { DiscoveryEvents } from '../discovery/events.ts';
import type { Sharding } from '../host.ts';
import type { LocalMember } from '../local-member.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import type { Transport } from '../transport/transport.ts';

export interface LeaderHost extends LocalMember {
  readonly applier: Applier;
  readonly transport: Transport;
  readonly settings: Pick<SharedSettings, 'changedBytes' | 'hasChanges' | 'moveUp' | 'takeChanges'>;
  readonly snapshots: Pick<Snapshots, 'backpressure' | 'transfers'>;
  readonly router: Router;
  readonly comparison: Pick<Comparison, 'repair'>;
  readonly journal: Pick<RaftJournal, 'add'>;
  readonly discovery: { readonly events: Pick<DiscoveryEvents, 'announce'> };
  readonly sharding: Pick<Sharding, 'leader' | 'leaderChanged'> | undefined;
}
