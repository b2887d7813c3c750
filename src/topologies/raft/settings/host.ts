/** What the shared settings need from the other owners. */
import type { Applier } from '../applier.ts';
import type { Sharding } from '../host.ts';
import type { Leader } from '../leadership/leader.ts';
import type { LocalMember } from '../local-member.ts';
import type { Transport } from '../transport/transport.ts';

export interface SettingsHost extends LocalMember {
  readonly applier: Pick<Applier, 'appliedIndex' | 'isReadable' | 'session'>;
  readonly transport: Pick<Transport, 'inbound' | 'outbound'>;
  readonly router: { readonly isCurrent: boolean };
  readonly leader: Pick<Leader, 'wrote'> | undefined;
  readonly sharding: Pick<Sharding, 'hasTakenEdits' | 'leader'> | undefined;
  readonly hasChanges: boolean;
}
