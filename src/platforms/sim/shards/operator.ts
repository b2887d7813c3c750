/**
 * An operator who makes random mistakes with a cluster of Raft groups, and then follows "Lost
 * shards" in docs/operations/raft-cluster.md.
 *
 * (1) The procedure restores service on all slots.
 * (2) An acknowledged write is lost only together with the shard that had its slot.
 * (3) No copy, former machine or removed shard acknowledges a write.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Prng } from '../../../common/base/prng.ts';
import {
  isInRanges,
  type SlotRanges,
} from '../../../topologies/cluster/slot-migration/slot-ranges.ts';
import { rangesOf } from '../../../topologies/shards/map/shard-map.ts';
import { isRemoved, type ShardState } from '../../../topologies/shards/map/shard-state.ts';
import { boot, copyOf, stop } from '../raft/copies.ts';
import { Group } from '../raft/group.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

const common = ['--cluster-node-timeout', '2000', '--raft-wait-timeout', '1000'];
const keys = Array.from({ length: 8 }, (_, i) => keyIn(2048 * i, 2048 * i + 2047));
/** Long enough for a shard to be found unreachable, or to be accepted at a new address. */
const settleMs = 5000;
const groupsMax = 4;
const roundsMax = 4;

export class Operator {
  /** What has happened, for the message of a failure. */
  readonly history: string[] = [];
  readonly #cluster: ShardedCluster;
  readonly #id: string;
  readonly #size: number;
  readonly #random: Prng;
  readonly #acknowledged = new Map(keys.map((key) => [key, [] as string[]]));
  /** Stopped machines that still have a directory. */
  readonly #abandoned: Group[] = [];
  /** Copies keep running until the cluster has been repaired. */
  readonly #copies: Group[] = [];
  #serial = 0;

  /** `size` is the number of members of each group. */
  constructor(seed: number, size: number) {
    this.#cluster = new ShardedCluster(seed, 3, { size, args: common });
    this.#id = this.#stateOf(this.#groups[0]).cluster;
    this.#size = size;
    this.#random = this.#cluster.world.forkRandom();
  }

  /** Each takes some of the groups. */
  readonly #mistakes: Record<string, (some: Group[]) => void> = {
    copy: (some) => this.#checkRefused(this.#copy(some)),
    copyWhileDown: ([group]) => {
      if (!this.#hasPeers(group)) return;
      const copies = this.#copy([group]);
      stop(group);
      boot(...copies);
      this.#advance(settleMs);
      this.#checkRefused(copies);
      boot(group);
    },
    clone: () => {
      const clones = this.#copy(this.#groups, '--raft-clone', `clone${this.#serial}`);
      boot(...clones);
      this.#advance(settleMs);
      for (const clone of clones) for (const key of keys) ask(clone, 'DEL', key);
      stop(...clones);
    },
    move: (some) => {
      stop(...some);
      const moved = this.#copy(some);
      for (const [i, old] of some.entries()) this.#groups[this.#groups.indexOf(old)] = moved[i];
      this.#abandoned.push(...some);
      boot(...moved);
    },
    empty: (some) => {
      for (const group of this.#lose(some)) startEmpty(group);
    },
    lose: (some) => {
      for (const group of this.#lose(some)) this.#abandon(group);
    },
    add: () => {
      if (this.#groups.length < groupsMax) this.#add();
    },
    // If the controller is lost too, this shard is never admitted.
    addAndLose: () => {
      const group = this.#add();
      this.#advance(this.#random.below(500));
      for (const lost of this.#lose([group])) this.#abandon(lost);
    },
    drain: ([group]) => void ask(group, 'SHARD', 'REMOVE', this.#stateOf(group).id),
    rekey: (some) => {
      for (const group of some) group.connect(group.leader).send(['RAFT', 'REKEY']);
    },
    restart: (some) => {
      for (const { members } of some) for (const { machine } of members) machine.crash();
      this.#advance(this.#random.below(settleMs));
      boot(...some);
    },
  };

  makeMistake(): void {
    this.#write();
    const name = this.#random.pick(Object.keys(this.#mistakes));
    const first = this.#random.pick(this.#groups);
    const some = [
      first,
      ...this.#groups.filter((one) => one !== first && this.#random.below(2) === 0),
    ];
    this.history.push(`${name} ${some.map(addressOf)}`);
    this.#mistakes[name](some);
    this.#advance(this.#random.pick([5, 100, 1000, settleMs]));
    for (const group of this.#groups) group.settle();
  }

  repair(): void {
    for (let round = 0; !this.#repairOnce(); round++) {
      assert(round < roundsMax, 'operator: the procedure ends');
    }
    this.#cluster.balance();
    for (const group of this.#groups.filter((one) => isRemoved(this.#stateOf(one)))) {
      this.#abandon(group);
    }
    assert(this.#write() === keys.length, 'operator: all slots are served');
    for (const [key, tokens] of this.#acknowledged) {
      const stored = this.#cluster.ask('LRANGE', key, 0, -1) as string[];
      const isComplete = tokens.every((token) => stored.includes(token));
      assert(isComplete, 'operator: no acknowledged write is lost');
    }
    assert(ask(this.#groups[0], 'RAFT', 'REKEY') === 'OK', 'operator: the key can be replaced');
    stop(...this.#copies.splice(0));
    for (const group of this.#abandoned.splice(0)) this.#revive(group);
  }

  /** Each group's SHARD STATUS and latest log lines. */
  get report(): string[] {
    return this.#groups.flatMap((group) => [
      `${addressOf(group)} ${ask(group, 'SHARD', 'STATUS')}`,
      ...group.leader.machine.lines.slice(-4),
    ]);
  }

  /** Returns true if nothing was left to do. */
  #repairOnce(): boolean {
    this.#advance(settleMs);
    const keeper = this.#random.pick(this.#owners);
    const shards = this.#shards;
    const ids = shards.map((group) => this.#stateOf(group).id);
    const strangers = this.#groups.filter((group) => !shards.includes(group));
    const { map, unreachable } = this.#stateOf(keeper);
    const apart = shards.filter((group, i) => {
      const isKnown = map?.rosters[ids[i]] !== undefined && !unreachable.includes(ids[i]);
      return !isKnown && !isRemoved(this.#stateOf(group));
    });
    stop(...apart, ...strangers);
    for (const { members } of [...apart, ...strangers]) {
      for (const member of members) member.args = [...member.args, ...joinArgs(keeper)];
    }
    boot(...apart);
    for (const group of strangers) startEmpty(group);
    if (apart.length > 0) for (const group of shards) ask(group, 'SHARD', 'RECOVER', 'FORCE');
    const lost = apart.length > 0 ? [] : unreachable;
    const reply = lost.length > 0 && ask(keeper, 'SHARD', 'REMOVE', ...lost, 'FORCE');
    this.history.push(`repair at ${addressOf(keeper)}, apart: ${apart.map(addressOf)}; ${reply}`);
    return apart.length + strangers.length + lost.length === 0;
  }

  /** Starts a former machine. */
  #revive(group: Group): void {
    this.history.push(`revive ${addressOf(group)}`);
    boot(group);
    if (this.#hasPeers(group)) this.#checkRefused([group]);
    else this.#advance(1000);
    // A group that had not got as far as announcing itself may have joined now.
    for (const lost of this.#isListed(group) ? this.#lose([group]) : [group]) stop(lost);
  }

  /** The only shard of a cluster has no other to ask. */
  #hasPeers(group: Group): boolean {
    const { cluster, id, map } = this.#stateOf(group);
    return cluster === this.#id && map?.plan.shards.some((other) => other !== id) === true;
  }

  #isListed(group: Group): boolean {
    const { id } = this.#stateOf(group);
    const isTwin = this.#groups.some((one) => this.#stateOf(one).id === id);
    return !isTwin && !this.#stateOf(this.#groups[0]).map?.plan.removed.includes(id);
  }

  #checkRefused(groups: readonly Group[]): void {
    boot(...groups);
    this.#copies.push(...groups);
    for (const group of groups) {
      group.until('it has started', () => group.members[0].raft !== undefined);
      const clients = keys.map(() => group.connect(group.members[0]));
      for (const [i, client] of clients.entries()) client.send(['RPUSH', keys[i], 'stray']);
      const replies = clients.flatMap((client) => group.replies(client, 1));
      assert(!replies.some(Number.isInteger), 'operator: an outsider takes no write');
    }
  }

  /** Writes each key through some shard, and returns the number of acknowledgements. */
  #write(): number {
    const shards = this.#shards;
    return keys.filter((key) => {
      const token = `${++this.#serial}`;
      const first = ask(this.#random.pick(shards), 'RPUSH', key, token);
      const address = /^-MOVED \d+ (.*)/.exec(first)?.[1];
      const owner = shards.find(({ members }) => members.some((one) => one.address === address));
      const reply = owner === undefined ? first : ask(owner, 'RPUSH', key, token);
      return Number(reply) > 0 && this.#acknowledged.get(key)?.push(token);
    }).length;
  }

  /** Stops the groups, except for one that has slots, and returns them. */
  #lose(some: readonly Group[]): Group[] {
    const slots = keys.map((key) => Number(ask(this.#owners[0], 'CLUSTER', 'KEYSLOT', key)));
    const keeper = this.#owners.find((one) => !some.includes(one)) ?? this.#owners[0];
    const lost = some.filter((group) => group !== keeper);
    for (const group of lost) {
      const ranges = this.#rangesOf(group);
      for (const [i, key] of keys.entries()) {
        if (isInRanges(ranges, slots[i])) this.#acknowledged.set(key, []);
      }
      stop(group);
    }
    return lost;
  }

  #abandon(group: Group): void {
    stop(group);
    this.#abandoned.push(...this.#groups.splice(this.#groups.indexOf(group), 1));
  }

  #add(): Group {
    const args = [...common, ...joinArgs(this.#random.pick(this.#owners))];
    const options = { size: this.#size, prefix: `n${++this.#serial}-`, args };
    this.#groups.push(new Group(this.#cluster.world, options));
    return this.#groups[this.#groups.length - 1];
  }

  /** The copies meet at the first of them. */
  #copy(some: readonly Group[], ...more: string[]): Group[] {
    const name = `x${++this.#serial}`;
    const args = [...common, '--cluster-enabled', 'yes', '--cluster-join', `${name}-0-1:6379`];
    return some.map((group, i) => copyOf(group, `${name}-${i}-`, [...args, ...more]));
  }

  get #groups(): Group[] {
    return this.#cluster.groups;
  }

  /** The groups that have joined this cluster. */
  get #shards(): Group[] {
    return this.#groups.filter((group) => this.#stateOf(group).cluster === this.#id);
  }

  get #owners(): Group[] {
    return this.#groups.filter((group) => this.#rangesOf(group).length > 0);
  }

  #rangesOf(group: Group): SlotRanges {
    const { cluster, id, map } = this.#stateOf(group);
    return cluster === this.#id ? rangesOf(map?.claims ?? [], id) : [];
  }

  #stateOf(group: Group): ShardState {
    return this.#cluster.shardOf(group).state as ShardState;
  }

  #advance(ms: number): void {
    this.#cluster.world.advance(ms);
  }
}

function ask(group: Group, ...words: string[]): string {
  return String(group.ask(group.leader, ...words));
}

function addressOf({ members }: Group): string {
  return members[0].address;
}

function joinArgs(group: Group): string[] {
  return ['--cluster-enabled', 'yes', '--cluster-join', addressOf(group)];
}

function startEmpty(group: Group): void {
  for (const member of group.members) member.restore(new Map());
  boot(group);
}
