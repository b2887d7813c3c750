/** What the comparison needs from the other owners. */

import type { RaftJournal } from '../admin/journal.ts';
import type { Applier } from '../applier.ts';
import type { Leader } from '../leadership/leader.ts';
import type { LocalMember } from '../local-member.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import type { Transport } from '../transport/transport.ts';

export interface ComparisonHost extends LocalMember {
  readonly applier: Pick<Applier, 'appliedIndex' | 'giveUp' | 'state' | 'syncSettings'>;
  readonly snapshots: Pick<Snapshots, 'want' | 'write'>;
  readonly transport: Pick<Transport, 'inbound' | 'isResponsive' | 'outbound'>;
  readonly settings: Pick<SharedSettings, 'access' | 'all'>;
  readonly journal: Pick<RaftJournal, 'add'>;
  readonly leader: Pick<Leader, 'hasChanges' | 'isServing'> | undefined;
}
