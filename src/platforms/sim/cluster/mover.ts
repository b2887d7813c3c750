/**
 * A simulated operator that migrates slots with the commands of `redis-cli --cluster reshard`, and
 * repairs unfinished migrations as `--cluster fix` does.
 *
 * (1) If any command fails, the operator abandons the migration in its current state.
 * (2) A slot is never migrated to two targets at once, because `reshard` refuses an open slot (one
 *     that is already migrating or importing).
 */

import type { Words } from '../../../common/link/link.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { textOf } from '../answer.ts';
import type { RequestClient } from '../request-client.ts';
import { serverPort } from '../simulation.ts';
import type { ClusterMember } from './member.ts';

const moveTimeoutMs = 2000;

interface KeysMove {
  readonly slot: number;
  readonly from: ClusterMember;
  readonly to: ClusterMember;
  readonly done: () => void;
  readonly failed: () => void;
}

export class Mover {
  moved = 0;
  readonly #requestClient: RequestClient;
  readonly #members: readonly ClusterMember[];
  readonly #beforeMigrate: (from: ClusterMember, to: ClusterMember) => void;
  /** Slots that are being migrated. */
  readonly #slots = new Set<number>();

  constructor(
    requestClient: RequestClient,
    members: readonly ClusterMember[],
    beforeMigrate: (from: ClusterMember, to: ClusterMember) => void,
  ) {
    this.#beforeMigrate = beforeMigrate;
    this.#requestClient = requestClient;
    this.#members = members;
  }

  get isIdle(): boolean {
    return this.#slots.size === 0;
  }

  /** Returns true while the migration has commands pending, even if the slot is no longer open. */
  isMoving(slot: number): boolean {
    return this.#slots.has(slot);
  }

  #order(
    member: ClusterMember,
    words: Words,
    next: (reply: Reply) => void,
    failed: () => void = () => {},
  ): void {
    this.#requestClient.ask(member.machine.address, words, (reply) => {
      if (reply !== undefined && reply.is !== 'error') next(reply);
      else failed();
    });
  }

  /** Migrates a slot key by key. */
  move(slot: number, from: ClusterMember, to: ClusterMember): void {
    const [fromId, toId] = [from.id, to.id];
    if (fromId === undefined || toId === undefined || this.#slots.has(slot)) return;
    // Invariant (2) also applies after an interrupted migration, because some keys are still on
    // that migration's target.
    const target = from.cluster?.slots.migratingTo.get(slot);
    if (target !== undefined && target.id !== toId) return;
    this.#slots.add(slot);
    const end = (): void => {
      this.#slots.delete(slot);
    };
    const setSlot = (how: string, id: string): Words => ['CLUSTER', 'SETSLOT', slot, how, id];
    const bind = (): void => {
      this.moved++;
      const others = this.#members.filter((member) => member !== to);
      let waiting = others.length;
      // Wait for all replies. A delayed SETSLOT could otherwise undo the slot's next migration.
      const told = (): void => {
        waiting--;
        if (waiting === 0) end();
      };
      for (const member of others) this.#order(member, setSlot('NODE', toId), told, told);
    };
    const bindFirst = (): void => this.#order(to, setSlot('NODE', toId), bind, end);
    const moveKeys = (): void => this.#moveKeys({ slot, from, to, done: bindFirst, failed: end });
    const leave = (): void => this.#order(from, setSlot('MIGRATING', toId), moveKeys, end);
    this.#order(to, setSlot('IMPORTING', fromId), leave, end);
  }

  /** Atomically migrates up to `count` of these slots. On failure, the source keeps the slots. */
  moveWhole(slots: readonly number[], count: number, to: ClusterMember): void {
    const owners = to.cluster?.slots.owners ?? [];
    const from = this.#members.find((member) => {
      return member !== to && slots.some((slot) => owners[slot]?.id === (member.id ?? ''));
    });
    if (from === undefined || from.cluster?.myself.isPrimary !== true) return;
    const theirs = slots.filter((slot) => owners[slot]?.id === (from.id ?? '')).slice(0, count);
    const ranges = theirs.flatMap((slot) => [slot, slot]);
    const target = ['NODE', to.id ?? ''];
    this.#order(from, ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...ranges, ...target], () => {
      this.#watch(from, theirs, to);
    });
  }

  #watch(from: ClusterMember, slots: readonly number[], to: ClusterMember): void {
    const [latest] = from.cluster?.slotMigrations.jobs ?? [];
    if (latest?.state === 'success') this.moved += slots.length;
    else if (latest?.isRunning) {
      this.#requestClient.platform.clock.after(100, () => this.#watch(from, slots, to));
    }
  }

  #moveKeys(move: KeysMove): void {
    const { done, failed, from, slot, to } = move;
    const take = (reply: Reply): void => {
      const keys = reply.is === 'array' ? reply.items.map(textOf) : [];
      if (keys.length === 0) {
        done();
        return;
      }
      const place = [to.machine.address, serverPort, '', 0, moveTimeoutMs];
      const next = (): void => this.#moveKeys(move);
      this.#beforeMigrate(from, to);
      this.#order(from, ['MIGRATE', ...place, 'KEYS', ...keys], next, failed);
    };
    const { migrateKeysMax } = from.machine.world.environment;
    this.#order(from, ['CLUSTER', 'GETKEYSINSLOT', slot, migrateKeysMax], take, failed);
  }

  /**
   * Runs one repair pass on an idle cluster. For each open slot, keys on other nodes are moved to
   * the slot's owner, or deleted if the owner already has them. The slot is then set to STABLE.
   * Returns true if there was nothing left to repair.
   */
  fix(): boolean {
    // Closing a slot while its migration is still running would strand keys on the target.
    if (!this.isIdle) return false;
    let isFixed = true;
    for (const member of this.#members) {
      const { cluster, server } = member;
      if (cluster === undefined || server === undefined || !cluster.myself.isPrimary) continue;
      const { exports, imports } = cluster.slotMigrations;
      if (exports.running.length > 0 || imports.open.length > 0) isFixed = false;
      const { importingFrom, migratingTo, owners } = cluster.slots;
      for (const slot of new Set([...importingFrom.keys(), ...migratingTo.keys()])) {
        isFixed = false;
        const owner = this.#members.find((each) => (each.id ?? '') === owners[slot]?.id);
        if (owner === undefined) continue;
        if (owner === member) this.#close(member, slot);
        else this.#returnKeys(slot, member, owner);
      }
    }
    return isFixed;
  }

  #close(member: ClusterMember, slot: number): void {
    this.#order(member, ['CLUSTER', 'SETSLOT', slot, 'STABLE'], () => {});
  }

  #returnKeys(slot: number, from: ClusterMember, owner: ClusterMember): void {
    this.#order(from, ['CLUSTER', 'GETKEYSINSLOT', slot, 1], (reply) => {
      const [key] = reply.is === 'array' ? reply.items.map(textOf) : [];
      if (key === undefined) {
        this.#close(from, slot);
        return;
      }
      const place = [owner.machine.address, serverPort, key, 0, moveTimeoutMs];
      this.#requestClient.ask(from.machine.address, ['MIGRATE', ...place], (answer) => {
        const next = (): void => this.#returnKeys(slot, from, owner);
        if (textOf(answer) === 'OK') next();
        if (!textOf(answer).includes('BUSYKEY')) return;
        this.#requestClient.ask(from.machine.address, ['ASKING'], () => {});
        this.#order(from, ['DEL', key], next);
      });
    });
  }
}
