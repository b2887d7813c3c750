/** What the leader role needs from the other owners. */

import type { RaftJournal } from '../admin/journal.ts';
import type { Applier } from '../applier.ts';
import type { GroupPause } from '../clients/group-pause.ts';
import type { Router } from '../clients/router.ts';
import type { Repair } from '../comparison/repair.ts';
import type { DiscoveryEvents } from '../discovery/events.ts';
import type { Sharding } from '../host.ts';
import type { LocalMember } from '../local-member.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import type { Backpressure } from '../snapshots/backpressure.ts';
import type { SnapshotTransfers } from '../snapshots/snapshot-transfer.ts';
import type { Transport } from '../transport/transport.ts';

export interface LeaderHost extends LocalMember {
  readonly applier: Pick<
    Applier,
    'appliedIndex' | 'dataIndex' | 'executed' | 'rollBack' | 'state' | 'syncSettings'
  >;
  readonly transport: Pick<
    Transport,
    'copies' | 'inbound' | 'isClockAhead' | 'isResponsive' | 'of' | 'timeoutMs'
  >;
  readonly settings: Pick<SharedSettings, 'changedBytes' | 'hasChanges' | 'takeChanges'>;
  readonly snapshots: {
    readonly backpressure: Pick<Backpressure, 'of' | 'own'>;
    readonly transfers: Pick<SnapshotTransfers, 'isReceiving' | 'isSending'>;
  };
  readonly router: Pick<
    Router,
    'attachHere' | 'beginDrain' | 'detach' | 'drain' | 'isCurrent' | 'resumeAll' | 'routeOf'
  > & { readonly pause: Pick<GroupPause, 'enforce' | 'lift'> };
  readonly comparison: { readonly repair: Pick<Repair, 'obstacle'> };
  readonly journal: Pick<RaftJournal, 'add'>;
  readonly discovery: { readonly events: Pick<DiscoveryEvents, 'announce'> };
  readonly sharding: Pick<Sharding, 'leaderChanged' | 'sessionRestored'> | undefined;
}
