/** What a shard tells the backup service, and writes into its stream for it. */

import { misplacedSlots, type Ownership, ownershipMark, shardIdDigits } from './map/shard-map.ts';
import type { ShardState } from './map/shard-state.ts';
import type { Shard } from './shard.ts';

export class ShardBackup {
  isOutdated = false;
  readonly #shard: Shard;

  constructor(shard: Shard) {
    this.#shard = shard;
  }

  get isOutside(): boolean {
    const { kind, server, state } = this.#shard;
    if (state?.group === '') return true;
    if (state !== undefined) return state.map === undefined || state.isSuperseded === true;
    // A group with keys will not join. It keeps serving, and so must keep its backup.
    return kind === 'joining' && server.engine.keyspace.databases.every(({ size }) => size === 0);
  }

  get cluster(): string | undefined {
    return this.#shard.state?.cluster.slice(0, shardIdDigits) || undefined;
  }

  /** The first shard has the cluster's ID, and continues the backup that it had as a group. */
  get nameSuffix(): string {
    const id = this.#shard.state?.id;
    return id === undefined || id === this.cluster ? '' : `-${id}`;
  }

  get ownership(): string | undefined {
    const { id = '', map } = this.#shard.state ?? {};
    if (map === undefined) return undefined;
    const ownership: Ownership = { cluster: this.cluster ?? '', id, claims: map.claims };
    return JSON.stringify(ownership);
  }

  get isMoving(): boolean {
    const map = this.#shard.state?.map;
    return map !== undefined && !map.plan.isPaused && misplacedSlots(map).length > 0;
  }

  /** Called on the leader, so that the record is in the same entry as the change of the state. */
  changed(before: ShardState | undefined): void {
    const { server, state } = this.#shard;
    const { feed, running } = server.engine;
    if (ownClaims(before) === ownClaims(state)) return;
    this.isOutdated = true;
    feed?.command(0, ['PING', ownershipMark + this.ownership]);
    if (running === undefined) feed?.unitEnds(false);
  }
}

function ownClaims(state: ShardState | undefined): string {
  return state?.map?.claims.filter((claim) => claim[2] === state.id).join(' ') ?? '';
}
