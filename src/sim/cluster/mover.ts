/**
 * The operator who moves slots, by the same commands as `redis-cli --cluster reshard`, and who puts
 * right what was left half done, as `fix` does.
 *
 * (1) Whatever fails ends the move where it is.
 * (2) No slot is moved to two places at once: `reshard` refuses one that is open.
 */

import type { Words } from '../../link/link.ts';
import type { Reply } from '../../resp/reply.ts';
import { serverPort } from '../simulation.ts';
import { type Asker, textOf } from './asker.ts';
import type { ClusterMember } from './member.ts';

const keysAtOnce = 10;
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
  readonly #asker: Asker;
  readonly #members: readonly ClusterMember[];
  /** On their way now. */
  readonly #slots = new Set<number>();

  constructor(asker: Asker, members: readonly ClusterMember[]) {
    this.#asker = asker;
    this.#members = members;
  }

  /** Whether orders about the slot are still to come, also where both ends have closed it. */
  isMoving(slot: number): boolean {
    return this.#slots.has(slot);
  }

  #idOf(member: ClusterMember): string {
    return member.cluster?.myself.id ?? '';
  }

  #order(
    member: ClusterMember,
    words: Words,
    next: (reply: Reply) => void,
    failed: () => void = () => {},
  ): void {
    this.#asker.ask(member.machine.address, words, (reply) => {
      if (reply !== undefined && reply.is !== 'error') next(reply);
      else failed();
    });
  }

  /** Moves a slot with its keys. */
  move(slot: number, from: ClusterMember, to: ClusterMember): void {
    const [fromId, toId] = [this.#idOf(from), this.#idOf(to)];
    if (fromId === '' || toId === '' || this.#slots.has(slot)) return;
    this.#slots.add(slot);
    const end = (): void => {
      this.#slots.delete(slot);
    };
    const setSlot = (how: string, id: string): Words => ['CLUSTER', 'SETSLOT', slot, how, id];
    const bind = (): void => {
      this.moved++;
      const others = this.#members.filter((member) => member !== to);
      let waiting = others.length;
      // An order that comes late could take the slot from a later owner.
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

  /** Moves up to `count` of these slots in one step. What fails leaves them where they are. */
  moveWhole(slots: readonly number[], count: number, to: ClusterMember): void {
    const owners = to.cluster?.slots.owners ?? [];
    const from = this.#members.find((member) => {
      return member !== to && slots.some((slot) => owners[slot]?.id === this.#idOf(member));
    });
    if (from === undefined || from.cluster?.myself.isPrimary !== true) return;
    const theirs = slots.filter((slot) => owners[slot]?.id === this.#idOf(from)).slice(0, count);
    const ranges = theirs.flatMap((slot) => [slot, slot]);
    const target = ['NODE', this.#idOf(to)];
    this.#order(from, ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...ranges, ...target], () => {
      this.#watch(from, theirs, to);
    });
  }

  #watch(from: ClusterMember, slots: readonly number[], to: ClusterMember): void {
    const [latest] = from.cluster?.slotMigrations.jobs ?? [];
    if (latest?.state === 'success') this.moved += slots.length;
    else if (latest?.isRunning) {
      this.#asker.platform.clock.after(100, () => this.#watch(from, slots, to));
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
      this.#order(from, ['MIGRATE', ...place, 'KEYS', ...keys], next, failed);
    };
    this.#order(from, ['CLUSTER', 'GETKEYSINSLOT', slot, keysAtOnce], take, failed);
  }

  /**
   * Everything is quiet: keys outside of the node that has their slot go there, or are deleted
   * where it has them too; then no slot is on the move. False while there is something to do.
   */
  fix(): boolean {
    let isFixed = true;
    for (const member of this.#members) {
      const { cluster, server } = member;
      if (cluster === undefined || server === undefined || !cluster.myself.isPrimary) continue;
      const { exports, imports } = cluster.slotMigrations;
      if (exports.running.length > 0 || imports.open.length > 0) isFixed = false;
      const { importingFrom, migratingTo, owners } = cluster.slots;
      for (const slot of new Set([...importingFrom.keys(), ...migratingTo.keys()])) {
        isFixed = false;
        const owner = this.#members.find((each) => this.#idOf(each) === owners[slot]?.id);
        if (owner === undefined) continue;
        if (owner === member) this.#close(member, slot);
        else this.#bringHome(slot, member, owner);
      }
    }
    return isFixed;
  }

  #close(member: ClusterMember, slot: number): void {
    this.#order(member, ['CLUSTER', 'SETSLOT', slot, 'STABLE'], () => {});
  }

  #bringHome(slot: number, from: ClusterMember, owner: ClusterMember): void {
    this.#order(from, ['CLUSTER', 'GETKEYSINSLOT', slot, 1], (reply) => {
      const [key] = reply.is === 'array' ? reply.items.map(textOf) : [];
      if (key === undefined) {
        this.#close(from, slot);
        return;
      }
      const place = [owner.machine.address, serverPort, key, 0, moveTimeoutMs];
      this.#asker.ask(from.machine.address, ['MIGRATE', ...place], (answer) => {
        const next = (): void => this.#bringHome(slot, from, owner);
        if (textOf(answer) === 'OK') next();
        if (!textOf(answer).includes('BUSYKEY')) return;
        this.#asker.ask(from.machine.address, ['ASKING'], () => {});
        this.#order(from, ['DEL', key], next);
      });
    });
  }
}
