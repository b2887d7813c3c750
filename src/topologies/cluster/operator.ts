/**
 * The operations behind the administrative CLUSTER subcommands. Each operation either changes this
 * node's view of the cluster or returns an error reply.
 */
import { slotCount } from '../../common/base/crc16.ts';
import type { Cluster } from './cluster.ts';
import type { FailoverForm } from './manual-failover.ts';
import { type ClusterNode, nodeFlags } from './node.ts';

export type SlotOrder =
  | { readonly to: 'migrating' | 'importing' | 'node'; readonly id: string }
  | { readonly to: 'stable' };

type Refusal = string | undefined;

export class Operator {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  // Slots.

  /** Assigns the slots to this node (ADDSLOTS) or unassigns them (DELSLOTS). */
  assign(wanted: readonly number[], isAdded: boolean): Refusal {
    const cluster = this.#cluster;
    const { myself, slots } = cluster;
    const seen = new Set<number>();
    for (const slot of wanted) {
      const isOwned = slots.owners[slot] !== undefined;
      if (isAdded && isOwned) return `ERR Slot ${slot} is already busy`;
      if (!isAdded && !isOwned) return `ERR Slot ${slot} is already unassigned`;
      if (seen.has(slot)) return `ERR Slot ${slot} specified multiple times`;
      seen.add(slot);
    }
    for (const slot of wanted) {
      slots.importingFrom.delete(slot);
      if (isAdded) slots.assign(slot, myself);
      else slots.unassign(slot);
    }
    if (isAdded) cluster.changedDurably();
    else cluster.changed();
    return undefined;
  }

  flush(): Refusal {
    const cluster = this.#cluster;
    if (cluster.dataState.keyCount > 0) {
      return 'ERR DB must be empty to perform CLUSTER FLUSHSLOTS.';
    }
    cluster.slots.unassignAll(cluster.myself);
    cluster.changed();
    return undefined;
  }

  /**
   * CLUSTER SETSLOT. A replica receives this command only from its primary, which has already
   * validated the command. The replica stores the migration state so that it can continue the
   * migration if it is promoted.
   */
  setSlot(slot: number, order: SlotOrder): Refusal {
    const cluster = this.#cluster;
    const { members, myself, slotMigrations, slots } = cluster;
    if (order.to === 'stable') {
      const wasImporting = myself.isPrimary && slots.importingFrom.has(slot);
      slots.close(slot);
      // An error would abort `redis-cli --cluster fix`, which sends STABLE before it takes the
      // slot.
      if (wasImporting) this.#reopenSlot(slot);
      cluster.changed();
      cluster.openSlots.announce();
      return undefined;
    }
    const isOurs = slots.owners[slot] === myself;
    if (order.to === 'migrating' && !isOurs && myself.isPrimary) {
      return `ERR I'm not the owner of hash slot ${slot}`;
    }
    if (order.to === 'importing' && isOurs) {
      return `ERR I'm already the owner of hash slot ${slot}`;
    }
    const node = members.get(order.id);
    if (node === undefined) {
      const words = order.to === 'node' ? 'Unknown node' : "I don't know about node";
      return `ERR ${words} ${order.id}`;
    }
    if (node.isReplica) return 'ERR Target node is not a master';
    const isMigrating = slotMigrations.isExporting(slot) || slotMigrations.imports.has(slot);
    if (isMigrating && myself.isPrimary) return `ERR Slot ${slot} is being migrated as a whole`;
    if (order.to === 'migrating') slots.migratingTo.set(slot, node);
    else if (order.to === 'importing') slots.importingFrom.set(slot, node);
    else return this.#bind(slot, node);
    cluster.changed();
    cluster.openSlots.announce();
    return undefined;
  }

  /** SETSLOT NODE: assigns the slot and ends its migration, if any. */
  #bind(slot: number, node: ClusterNode): Refusal {
    const cluster = this.#cluster;
    const { gossip, dataState, myself, roles, settings, slots } = cluster;
    const wasOurs = slots.owners[slot] === myself;
    const hasKeys = dataState.keysInSlot(slot) > 0;
    if (wasOurs && node !== myself && hasKeys) {
      return (
        `ERR Can't assign hashslot ${slot} to a different node while I still hold keys for this ` +
        'hash slot.'
      );
    }
    if (!hasKeys) slots.migratingTo.delete(slot);
    slots.assign(slot, node);
    if (node === myself) cluster.changedDurably();
    else cluster.changed();
    const isLost = wasOurs && node !== myself;
    if (isLost) roles.noteLoss(node, 1, node.configEpoch);
    const isLast = isLost && myself.slots.size === 0;
    if (isLast && settings.allowsReplicaMigration) {
      cluster.log(
        'notice',
        `Configuration change detected. Reconfiguring myself as a replica of ${node.shown}`,
      );
      roles.replicateFrom(node);
    }
    if (node === myself.primary) slots.importingFrom.delete(slot);
    const from = slots.importingFrom.get(slot);
    if (node !== myself || from === undefined) return undefined;
    slots.taken.set(slot, { from, atMs: cluster.nowMs });
    // Other nodes accept our claim to the slot only if our config epoch is higher than the former
    // owner's.
    if (cluster.bumpEpoch()) {
      cluster.log('notice', `configEpoch updated after importing slot ${slot}`);
    }
    slots.importingFrom.delete(slot);
    gossip.announce();
    return undefined;
  }

  /**
   * Called after loading data. Looks for keys in slots that this node does not own. Claims each
   * such slot that has no owner, and sets the other such slots to IMPORTING (see `reopen`).
   */
  verify(): void {
    const cluster = this.#cluster;
    const { dataState, myself, slotMigrations, slots } = cluster;
    slotMigrations.check();
    if (myself.isReplica || dataState.keyCount === 0) return;
    for (let slot = 0; slot < slotCount; slot++) {
      if (slots.owners[slot] !== undefined || dataState.keysInSlot(slot) === 0) continue;
      const words = `I have keys for unassigned slot ${slot}. Taking responsibility for it.`;
      cluster.log('notice', words);
      slots.assign(slot, myself);
      cluster.changed();
    }
    this.reopen();
  }

  /**
   * If we have keys in a slot that another node owns, sets the slot to IMPORTING, so that
   * `--cluster fix` finds the keys. Such keys are left by an unfinished migration. A promoted
   * replica can have such keys without knowing of the migration.
   */
  reopen(): void {
    // Skip the slots of unfinished atomic slot migrations, because the keys that those migrations
    // leave behind are deleted.
    const halves = new Set(this.#cluster.slotMigrations.imports.open.flatMap((job) => job.slots));
    for (let slot = 0; slot < slotCount; slot++) if (!halves.has(slot)) this.#reopenSlot(slot);
  }

  #reopenSlot(slot: number): void {
    const cluster = this.#cluster;
    const { dataState, myself, slots } = cluster;
    const owner = slots.owners[slot];
    const isExplained = owner === undefined || owner === myself || slots.importingFrom.has(slot);
    if (isExplained || dataState.keysInSlot(slot) === 0) return;
    cluster.log(
      'notice',
      `I have keys for slot ${slot}, but the slot is assigned to another node. Setting it to ` +
        'importing state.',
    );
    slots.importingFrom.set(slot, owner);
    cluster.changed();
  }

  // Nodes.

  forget(id: string): Refusal {
    const { members, myself } = this.#cluster;
    const node = members.get(id);
    // An unknown node is not an error if gossip has already told us to forget it.
    if (node === undefined) return members.isBanned(id) ? undefined : `ERR Unknown node ${id}`;
    if (node === myself) return "ERR I tried hard but I can't forget myself...";
    if (myself.primary === node) return "ERR Can't forget my master!";
    members.forget(node);
    return undefined;
  }

  replicate(id: string): Refusal {
    const { dataState, members, myself, roles } = this.#cluster;
    const node = members.get(id);
    if (node === undefined) return `ERR Unknown node ${id}`;
    if (node === myself) return "ERR Can't replicate myself";
    if (node.isReplica) return 'ERR I can only replicate a master, not a replica.';
    if (myself.isPrimary && (myself.slots.size > 0 || dataState.keyCount > 0)) {
      return 'ERR To set a master the node must be empty and without assigned slots.';
    }
    roles.replicateFrom(node);
    return undefined;
  }

  /** Turns a replica into an empty primary without slots, in a new shard. */
  detach(): Refusal {
    const cluster = this.#cluster;
    const { election, gossip, manual, myself, slots } = cluster;
    if (myself.isPrimary) return undefined;
    cluster.log('notice', 'Stop replication and turning myself into empty primary');
    this.#becomeEmptyPrimary();
    slots.closeAll();
    manual.reset();
    election.reset();
    myself.shardId = cluster.randomId();
    cluster.changedDurably();
    gossip.announce();
    return undefined;
  }

  #becomeEmptyPrimary(): void {
    const cluster = this.#cluster;
    cluster.roles.promote(cluster.myself);
    cluster.effect({ do: 'lead' });
    cluster.effect({ do: 'deleteAll' });
  }

  /**
   * Handles the failover request that our primary sends when it shuts down. `id` names the replica
   * that should take over. A Valkey primary exits at once, so we fail over as with FORCE. A
   * Starling primary waits for us, so we run a normal manual failover, which loses no writes even
   * if the shutdown has since been aborted. If the failover cannot start, the error is only logged,
   * because an error reply would stop replication.
   */
  succeed(id: string): void {
    const cluster = this.#cluster;
    const { myself } = cluster;
    if (myself.id !== id) return;
    const refusal = this.failOver(myself.primary?.isStarling === true ? 'plain' : 'force');
    if (refusal !== undefined)
      cluster.log('warning', `Unable to take over on shutdown: ${refusal}`);
  }

  failOver(form: FailoverForm): Refusal {
    const { dataState, manual, myself } = this.#cluster;
    const { primary } = myself;
    if (myself.isPrimary) return 'ERR You should send CLUSTER FAILOVER to a replica';
    if (primary === undefined) return "ERR I'm a replica but my master is unknown to me";
    // If our primary is itself a replica, taking over would make us a primary with keys but no
    // slots. We allow such a failover only if our primary in turn replicates from us.
    if (primary.primary !== undefined && primary.primary !== myself) {
      return 'ERR My master is a replica itself, and has no slots to take over';
    }
    if (form === 'plain' && (primary.hasFailed || primary.link?.isOpen !== true)) {
      return 'ERR Master is down or failed, please use CLUSTER FAILOVER FORCE';
    }
    // The primary would pause writes until we reach its offset. A stalled replica cannot apply the
    // primary's data, so it would never reach that offset.
    if (form === 'plain' && dataState.isStalled) {
      return 'ERR Replication is stalled on this replica, see master_link_setback in INFO';
    }
    manual.begin(form);
    return undefined;
  }

  // Epochs.

  setEpoch(epoch: number): Refusal {
    const cluster = this.#cluster;
    const { members, myself } = cluster;
    if (epoch < 0) return `ERR Invalid config epoch specified: ${epoch}`;
    if (members.size > 1) {
      return (
        'ERR The user can assign a config epoch only when the node does not know any other ' +
        'node.'
      );
    }
    if (myself.configEpoch !== 0) return 'ERR Node config epoch is already non-zero';
    myself.configEpoch = epoch;
    cluster.currentEpoch = Math.max(cluster.currentEpoch, epoch);
    cluster.log('notice', `configEpoch set to ${epoch} via CLUSTER SET-CONFIG-EPOCH`);
    cluster.changedDurably();
    return undefined;
  }

  /** Leaves the cluster. A hard reset also changes the node ID and clears the epochs. */
  reset(isHard: boolean): Refusal {
    const cluster = this.#cluster;
    const { election, dataState, manual, members, myself, slots } = cluster;
    if (myself.isPrimary && dataState.keyCount > 0) {
      return "ERR CLUSTER RESET can't be called with master nodes containing keys";
    }
    if (myself.isReplica) this.#becomeEmptyPrimary();
    slots.closeAll();
    manual.reset();
    election.reset();
    for (let slot = 0; slot < slotCount; slot++) slots.unassign(slot);
    for (const node of members.all) if (node !== myself) members.delete(node);
    members.forgetBans();
    myself.set(nodeFlags.migrationTarget, false);
    if (isHard) this.#renew();
    cluster.changedDurably();
    return undefined;
  }

  #renew(): void {
    const cluster = this.#cluster;
    const { members, myself } = cluster;
    cluster.currentEpoch = 0;
    cluster.lastVoteEpoch = 0;
    myself.configEpoch = 0;
    cluster.log('notice', 'configEpoch set to 0 via CLUSTER RESET HARD');
    members.rename(myself, cluster.randomId());
    myself.shardId = cluster.randomId();
    cluster.log('notice', `Node hard reset, now I'm ${myself.id}`);
  }
}
