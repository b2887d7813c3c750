/** What the management of members needs from the other owners. */
import type { Applier } from '../applier.ts';
import type { Sharding } from '../host.ts';
import type { Leader } from '../leadership/leader.ts';
import type { LocalMember } from '../local-member.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import type { Transport } from '../transport/transport.ts';

export interface MembersHost extends LocalMember {
  readonly applier: Pick<Applier, 'adopt'>;
  readonly transport: Transport;
  readonly settings: SharedSettings;
  readonly snapshots: Pick<Snapshots, 'publish' | 'write'>;
  readonly leader: Pick<Leader, 'remote'> | undefined;
  readonly sharding: Pick<Sharding, 'found'> | undefined;
  readonly whyUnready: string | undefined;
}
