/**
 * Primary and replica roles, and how slot claims change them. A claim is the set of slots that a
 * node announces as its own, together with its config epoch.
 *
 * (1) A slot belongs to the node that claims it with the highest epoch. However, a slot that this
 *     node is importing normally changes owner only through CLUSTER SETSLOT.
 * (2) A claim counts only if it is a primary's claim for its own slots.
 * (3) After CLUSTER SETSLOT assigns us a slot, the former owner might not know of the change yet
 *     and still claim the slot. That claim can have a higher epoch than ours, if the former owner
 *     has just imported another slot. Since we have the slot's keys, we bump our epoch instead of
 *     giving up the slot and deleting the keys.
 * (4) A replica receives MIGRATING and IMPORTING states from its primary. The replica clears a
 *     slot's state when the slot changes owner.
 * (5) A primary that loses its last slot becomes a replica of the new owner. The former primary's
 *     replicas also switch to the new owner.
 */
import { slotCount } from '../../common/base/crc16.ts';
import type { Cluster } from './cluster.ts';
import { type ClusterNode, nodeFlags } from './node.ts';
import { hasSlot, SlotSet } from './slot-set.ts';

export class Roles {
  readonly #cluster: Cluster;
  /** True if we have joined another shard and do not have its data yet. */
  #isNewToShard = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Marks the node as a primary. */
  promote(node: ClusterNode): void {
    if (node.isPrimary) return;
    const cluster = this.#cluster;
    const hadPrimary = node.primary !== undefined;
    if (node.primary !== undefined) cluster.election.queue.replaced(node.primary);
    node.setPrimary(undefined);
    node.set(nodeFlags.replica, false);
    node.set(nodeFlags.primary, true);
    if (hadPrimary && node !== cluster.myself) node.set(nodeFlags.migrationTarget, true);
    if (hadPrimary) node.promotedMs = cluster.nowMs;
    cluster.note('promoted', node);
    if (node === cluster.myself) cluster.changedDurably();
    else cluster.changed();
  }

  /** Marks another node as a replica of `primary`, which is undefined if we do not know it yet. */
  follows(node: ClusterNode, primary: ClusterNode | undefined): void {
    const cluster = this.#cluster;
    if (!node.isReplica) {
      cluster.slots.unassignAll(node);
      const wasPrimary = node.isPrimary;
      node.set(nodeFlags.primary | nodeFlags.migrationTarget, false);
      node.set(nodeFlags.replica, true);
      if (wasPrimary) cluster.note('demoted', node, `follows=${primary?.id ?? '?'}`);
      cluster.changed();
    }
    if (primary === undefined || primary === node || node.primary === primary) return;
    node.setPrimary(primary);
    node.joinShard(primary.shardId);
    cluster.openSlots.replace(node, primary);
    cluster.note('follows', node, `primary=${primary.id}`);
    cluster.changed();
  }

  /** Makes this node a replica of `primary`. This node must have no slots. */
  replicateFrom(primary: ClusterNode, cause: 'operator' | 'failover' = 'operator'): void {
    const cluster = this.#cluster;
    const { dataState, manual, myself, slots } = cluster;
    // A former primary that has not synced yet may still hold writes that its own shard lacks.
    const leavesHistory =
      myself.shardId !== primary.shardId && (myself.isPrimary || dataState.isSynced);
    if (myself.isPrimary) {
      myself.set(nodeFlags.primary | nodeFlags.migrationTarget, false);
      myself.set(nodeFlags.replica, true);
      slots.closeAll();
    } else if (myself.shardId !== primary.shardId) {
      slots.closeAll();
    }
    this.#isNewToShard ||= myself.shardId !== primary.shardId;
    myself.setPrimary(primary);
    myself.shardId = primary.shardId;
    manual.reset();
    cluster.election.reset();
    cluster.note('follows', myself, `primary=${primary.id}`);
    cluster.changedDurably();
    this.connect(cause);
    if (leavesHistory) cluster.effect({ do: 'leaveHistory' });
  }

  /**
   * The replication offset that we advertise. It is 0 until we have our shard's data. It is also 0
   * while replication is stalled, that is, while we cannot apply or load the primary's data. An
   * offset of 0 makes other replicas rank before us in an election, and keeps clients from being
   * sent here.
   *
   * There is one exception. With semi-synchronous writes (`repl-sync-replicas`), a stalled replica
   * advertises its true offset, because it might be the only replica that acknowledged some writes.
   */
  get offset(): number {
    const { dataState, myself, settings } = this.#cluster;
    if (myself.isPrimary || dataState.isSynced) this.#isNewToShard = false;
    const isHidden = this.#isNewToShard || (dataState.isStalled && !settings.isSemiSync);
    return isHidden ? 0 : dataState.offset;
  }

  /** Starts replicating from our primary's current address. */
  connect(why: 'operator' | 'failover' | 'move' = 'failover'): void {
    const cluster = this.#cluster;
    const { primary } = cluster.myself;
    if (primary === undefined || primary.is(nodeFlags.noAddress)) return;
    const { host, port, tlsPort } = primary.address;
    if (host === '') return;
    const usesTls = cluster.settings.hasTls && tlsPort !== 0;
    const cause = why === 'failover' && this.#isNewToShard ? 'operator' : why;
    cluster.effect({ do: 'follow', host, port: usesTls ? tlsPort : port, cause });
  }

  /** Promotes this replica and takes its primary's slots. The caller has obtained a new epoch. */
  replacePrimary(): void {
    const cluster = this.#cluster;
    const { gossip, health, manual, myself, slots } = cluster;
    const { primary } = myself;
    if (primary === undefined) return;
    const ranges = rangesText(primary.slots.ranges());
    this.promote(myself);
    cluster.effect({ do: 'lead' });
    for (let slot = 0; slot < slotCount; slot++) {
      if (primary.slots.has(slot)) slots.assign(slot, myself);
    }
    cluster.note('slots-taken', myself, `from=${primary.id} slots=${ranges}`);
    cluster.openSlots.inherit(primary.openSlots);
    cluster.operator.reopen();
    health.update();
    gossip.announce();
    manual.reset();
  }

  /** Applies a primary's claim that it owns exactly these slots in `epoch`. */
  claimed(claimer: ClusterNode, epoch: number, claimedBits: Uint8Array): void {
    const cluster = this.#cluster;
    const { dataState, myself, slotMigrations, slots } = cluster;
    if (claimer === myself) return;
    cluster.openSlots.claimed(claimer, epoch, claimedBits);
    const ours = myself.head;
    const lost: number[] = [];
    const given = new Set<number>();
    let lostCount = 0;
    let isContested = false;
    let wasFree = false;
    for (let slot = 0; slot < slotCount; slot++) {
      // Skip 8 slots if the claim matches what we know, which is the common case.
      const at = slot >> 3;
      if (claimedBits[at] === claimer.slots.bits[at] && slots.unclaimed.bits[at] === 0) {
        slot |= 7;
        continue;
      }
      const owner = slots.owners[slot];
      if (!hasSlot(claimedBits, slot)) {
        if (owner === claimer) slots.unclaimed.add(slot);
        continue;
      }
      if (owner === claimer) {
        if (epoch >= claimer.configEpoch) slots.unclaimed.delete(slot);
        continue;
      }
      // Ignore claims to a slot that we are importing, unless the slot has no owner, its owner has
      // stopped claiming it, or the claimer is the source of the import.
      const source = slots.importingFrom.get(slot);
      const isGiven = source !== undefined && source !== claimer;
      const isGivenUp = slots.unclaimed.has(slot);
      const isKept = isGiven && owner !== undefined && myself.isPrimary && !isGivenUp;
      const isHandedOver = slotMigrations.exports.gives(slot, claimer);
      const mayHave = slots.yields(slot, epoch) || isHandedOver;
      if (isKept || !mayHave) continue;
      if (this.#hasJustTaken(slot, claimer)) {
        isContested = true;
        continue;
      }
      if (owner === myself && dataState.keysInSlot(slot) > 0) lost.push(slot);
      if (isHandedOver) given.add(slot);
      if (owner === ours) lostCount++;
      wasFree ||= owner === undefined;
      slots.assign(slot, claimer);
      if (myself.isReplica && (owner === ours || claimer === ours)) slots.close(slot);
      cluster.changed();
    }
    // If we hold keys in a slot whose owner we just learned, `reopen` sets the slot to IMPORTING.
    if (wasFree && myself.isPrimary && dataState.keyCount > 0) cluster.operator.reopen();
    if (isContested && cluster.bumpEpoch()) cluster.gossip.announce();
    if (lostCount > 0) this.noteLoss(claimer, lostCount, epoch);
    const taken = lost.filter((slot) => !given.has(slot));
    const isSuccessor = (): boolean =>
      cluster.settings.allowsReplicaMigration || lostCount === new SlotSet(claimedBits).size;
    if (lostCount > 0 && ours.slots.size === 0 && isSuccessor()) {
      cluster.log(
        'notice',
        `Configuration change detected. Reconfiguring myself as a replica of ${claimer.shown}`,
      );
      // Save the lost slots' keys only if the claimer is in another shard. A claimer in our shard
      // has the shard's data, and tells us where our histories diverged when we replicate from it.
      if (claimer.shardId !== myself.shardId) this.#save(taken);
      this.replicateFrom(claimer, 'failover');
    } else if (!this.leaveReplica() && lost.length > 0) {
      this.#save(taken);
      slotMigrations.imports.leave(lost);
    }
  }

  #save(slots: readonly number[]): void {
    if (slots.length > 0) this.#cluster.effect({ do: 'saveWrites', slots });
  }

  /** Records an event for CLUSTER JOURNAL: this node or its primary has lost slots. */
  noteLoss(to: ClusterNode, count: number, epoch: number): void {
    const cluster = this.#cluster;
    cluster.note('slots-lost', cluster.myself.head, `to=${to.id} count=${count} epoch=${epoch}`);
  }

  /** Returns true if we have recently imported the slot from the node `from`. See (3). */
  #hasJustTaken(slot: number, from: ClusterNode): boolean {
    const { myself, nowMs, settings, slots } = this.#cluster;
    const taken = slots.taken.get(slot);
    if (taken?.from !== from || slots.owners[slot] !== myself) return false;
    return nowMs - taken.atMs < settings.nodeTimeoutMs && !slots.migratingTo.has(slot);
  }

  /**
   * If our primary is itself a replica, starts replicating from the node that it replicates from,
   * and returns true. Does nothing if our primary replicates from us.
   */
  leaveReplica(): boolean {
    const cluster = this.#cluster;
    const { myself } = cluster;
    const above = myself.primary?.primary;
    if (above === undefined || above === myself) return false;
    cluster.log(
      'notice',
      `I'm a sub-replica! Reconfiguring myself as a replica of grandmaster ${above.shown}`,
    );
    this.replicateFrom(above, 'failover');
    return true;
  }

  /** Resolves a config epoch collision: the primary with the smaller ID takes a new epoch. */
  collides(other: ClusterNode): void {
    const cluster = this.#cluster;
    const { myself } = cluster;
    if (other.configEpoch !== myself.configEpoch || other.id <= myself.id) return;
    cluster.takeNextEpoch();
    cluster.log(
      'verbose',
      `WARNING: configEpoch collision with node ${other.shown}. ` +
        `configEpoch set to ${myself.configEpoch}`,
    );
  }
}

export function rangesText(ranges: readonly (readonly [number, number])[]): string {
  return ranges
    .map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`))
    .join(',');
}
