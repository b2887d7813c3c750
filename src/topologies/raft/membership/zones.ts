/** Warns if one `availability-zone` holds so many voters that its failure would stop the group. */

import { type MemberId, votersOf } from '../core/membership.ts';
import type { MembersHost } from './host.ts';

const nameLengthMax = 64;

export class Zones {
  /** The zone without which there is no majority, or empty. */
  critical = '';
  readonly #raft: MembersHost;

  constructor(raft: MembersHost) {
    this.#raft = raft;
  }

  get announced(): string {
    return this.#raft.host.config.text('availability-zone').slice(0, nameLengthMax);
  }

  /** Returns the member's zone in a form that is safe in INFO, or empty if it has none. */
  of(id: MemberId): string {
    const { consensus, transport } = this.#raft;
    const zone = id === consensus.id ? this.announced : (transport.of(id)?.ping.zone ?? '');
    return zone.slice(0, nameLengthMax).replace(/[^\w.-]/g, '_');
  }

  tick(): void {
    const { host, log } = this.#raft;
    const zones = votersOf(log.membership).map(({ id }) => this.of(id));
    const countIn = (zone: string): number => zones.filter((one) => one === zone).length;
    // A new group has few voters for a moment.
    const isWhole = zones.length > 2 && log.membership.awaited.length === 0;
    const found = zones.find((zone) => zone !== '' && 2 * countIn(zone) >= zones.length);
    const critical = isWhole ? (found ?? '') : '';
    if (critical !== '' && critical !== this.critical) {
      host.log.write(
        'warning',
        `Zone ${critical} has ${countIn(critical)} of the ${zones.length} Raft voters. ` +
          'The group stops if that zone fails.',
      );
    }
    this.critical = critical;
  }
}
