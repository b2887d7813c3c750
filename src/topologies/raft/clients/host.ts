/** What a member's clients need from the other owners. */
import type { Applier } from '../applier.ts';
import type { Leader } from '../leadership/leader.ts';
import type { LocalMember } from '../local-member.ts';
import type { SharedSettings } from '../settings/shared-settings.ts';
import type { Transport } from '../transport/transport.ts';

export interface ClientsHost extends LocalMember {
  readonly applier: Pick<Applier, 'appliedIndex' | 'isReadable'>;
  readonly transport: Pick<Transport, 'inbound' | 'peers'>;
  readonly settings: Pick<SharedSettings, 'changed' | 'own' | 'removals'>;
  readonly leader: Pick<Leader, 'currentTurn' | 'remote' | 'restored'> | undefined;
  readonly whyUnavailable: string;
  /** True if full disks keep the group from electing a leader. */
  readonly isOutOfSpace?: boolean;
}
