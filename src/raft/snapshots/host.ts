/** What snapshots need from the other owners. */
import type { Applier } from '../applier.ts';
import type { Provenance } from '../comparison/provenance.ts';
import type { Repair } from '../comparison/repair.ts';
import type { Leader } from '../leadership/leader.ts';
import type { Preference } from '../leadership/preference.ts';
import type { LocalMember } from '../local-member.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import type { Transport } from '../transport/transport.ts';

export interface SnapshotsHost extends LocalMember {
  readonly applier: Pick<
    Applier,
    'appliedIndex' | 'load' | 'rollbacks' | 'state' | 'whenCommitted'
  >;
  readonly transport: Pick<Transport, 'isResponsive' | 'of' | 'outbound'>;
  readonly settings: Pick<SharedSettings, 'all'>;
  readonly comparison: {
    readonly provenance: Pick<Provenance, 'copying'>;
    readonly repair: Pick<Repair, 'obstacle' | 'received'>;
  };
  readonly leaderRole: { readonly preference: Pick<Preference, 'successors'> };
  readonly leader: Pick<Leader, 'leadership' | 'remote'> | undefined;
}
