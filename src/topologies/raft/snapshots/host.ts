/** What snapshots need from the other owners. */

import type { Applier } from '../applier.ts';
import type { Comparison } from '../comparison/comparison.ts';
import type { Leader } from '../leadership/leader.ts';
import type { Preference } from '../leadership/preference.ts';
import type { LocalMember } from '../local-member.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import type { Transport } from '../transport/transport.ts';

export interface SnapshotsHost extends LocalMember {
  readonly applier: Applier;
  readonly transport: Pick<Transport, 'isResponsive' | 'of' | 'outbound'>;
  readonly settings: Pick<SharedSettings, 'all'>;
  readonly comparison: Pick<Comparison, 'repair'>;
  readonly import: { readonly isFollowed: boolean };
  readonly leaderRole: { readonly preference: Pick<Preference, 'successors'> };
  readonly leader: Pick<Leader, 'leadership' | 'remote'> | undefined;
}
