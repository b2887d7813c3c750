/**
 * Preserves unfinished slot migrations when the source or the target fails over. A slot is open
 * while it is in the MIGRATING or IMPORTING state. The new primary inherits these states, so
 * clients still find the keys on both sides and `--cluster fix` can finish the migration.
 *
 *   [7->-id]  migrating to that node        [7-<-id]  importing from it
 *
 * (1) A primary announces its open slots to its replicas, which have no other way to learn them.
 * (2) The node at the other end of the migration needs no special message. Like all other nodes, it
 *     learns of the failover when the new primary claims the slots.
 */
import { slotCount } from '../../common/base/crc16.ts';
import type { Cluster } from './cluster.ts';
import type { ClusterNode } from './node.ts';
import type { SlotMap } from './slot-map.ts';
import { hasSlot } from './slot-set.ts';

/**
 * The maximum number of open slots to announce, which limits the size of pings. The number of open
 * slots exceeds this limit only if an operator opens slots manually.
 */
const announcedSlotsMax = 256;

export interface OpenSlot {
  readonly slot: number;
  readonly isMigrating: boolean;
  readonly id: string;
}

/** Returns one word per open slot, in the format of CLUSTER NODES and nodes.conf. */
export function openSlotWords({ importingFrom, migratingTo }: SlotMap): string[] {
  const found = new Set([...migratingTo.keys(), ...importingFrom.keys()]);
  return [...found]
    .sort((one, other) => one - other)
    .map((slot) => {
      const target = migratingTo.get(slot);
      if (target !== undefined) return `[${slot}->-${target.id}]`;
      return `[${slot}-<-${importingFrom.get(slot)?.id}]`;
    });
}

/** Parses an open slot such as `[7->-id]`. Returns undefined if the word has another format. */
export function readOpenSlot(word: string): OpenSlot | undefined {
  const match = /^\[(\d+)-([<>])-([0-9a-f]{40})\]$/.exec(word);
  if (match === null) return undefined;
  return { slot: Number(match[1]), isMigrating: match[2] === '>', id: match[3] };
}

export class OpenSlots {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The open slots as announced to our replicas; empty if there are none. */
  get announced(): string {
    const { slots } = this.#cluster;
    if (slots.migratingTo.size + slots.importingFrom.size === 0) return '';
    return openSlotWords(slots).slice(0, announcedSlotsMax).join(' ');
  }

  /** Notifies the replicas immediately, because keys may move before the next ping. */
  announce(): void {
    this.#cluster.gossip.announceToReplicas();
  }

  /** After a promotion, adopts the open slots that the old primary announced. See (1). */
  inherit(announced: string): void {
    const { members, myself, slots } = this.#cluster;
    for (const word of announced.split(' ')) {
      const open = readOpenSlot(word);
      const other = open && members.get(open.id)?.head;
      if (open === undefined || other === undefined || other === myself) continue;
      if (open.slot >= slotCount || (slots.owners[open.slot] === myself) !== open.isMigrating) {
        continue;
      }
      (open.isMigrating ? slots.migratingTo : slots.importingFrom).set(open.slot, other);
    }
  }

  /**
   * Checks whether the node at the other end of an open slot has failed over to `claimer`. That is
   * the case if `claimer` is in the same shard and claims all of that node's slots with a higher
   * epoch. The migration then continues with `claimer`.
   */
  claimed(claimer: ClusterNode, epoch: number, claimedBits: Uint8Array): void {
    const { importingFrom, migratingTo } = this.#cluster.slots;
    if (migratingTo.size + importingFrom.size === 0) return;
    for (const former of new Set([...migratingTo.values(), ...importingFrom.values()])) {
      const mayBe = former !== claimer && former.slots.size > 0 && former.configEpoch < epoch;
      if (!mayBe || former.shardId !== claimer.shardId) continue;
      const isSuccessor = former.slots.ranges().every(([first, last]) => {
        for (let slot = first; slot <= last; slot++) if (!hasSlot(claimedBits, slot)) return false;
        return true;
      });
      if (isSuccessor) this.replace(former, claimer);
    }
  }

  /** Updates every slot that is migrating to or from `former`, so that it refers to `successor`. */
  replace(former: ClusterNode, successor: ClusterNode): void {
    const cluster = this.#cluster;
    const { importingFrom, migratingTo } = cluster.slots;
    if (successor === cluster.myself) return;
    for (const moves of [migratingTo, importingFrom]) {
      for (const [slot, node] of moves) {
        if (node !== former) continue;
        moves.set(slot, successor);
        const way = moves === migratingTo ? 'to' : 'from';
        cluster.log('notice', `Slot ${slot} is now migrating ${way} ${successor.shown}`);
        cluster.changed();
      }
    }
  }
}
