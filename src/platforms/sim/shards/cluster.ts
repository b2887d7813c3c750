/** A simulated cluster of Raft groups for tests that arrange one failure by hand. */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot, slotCount } from '../../../common/base/crc16.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import { countOf } from '../../../topologies/shards/map/shard-map.ts';
import type { Shard } from '../../../topologies/shards/shard.ts';
import type { Answer } from '../answer.ts';
import { Group, type GroupOptions } from '../raft/group.ts';
import { World } from '../world.ts';
import { imbalanceOf } from './balance.ts';

export class ShardedCluster {
  readonly world: World;
  readonly groups: Group[] = [];
  readonly #options: GroupOptions;

  /** `options` apply to every group. */
  constructor(seed: number, shards = 1, options: GroupOptions = {}) {
    this.world = new World(seed);
    this.world.isHashing = false;
    this.#options = options;
    for (let i = 0; i < shards; i++) this.add();
    if (shards > 0) this.balance();
  }

  /** Starts a group that founds the cluster or joins it. Its machines are `a1`, `a2`, `b1`, .... */
  add(options: GroupOptions = {}): Group {
    const { groups } = this;
    const running = groups.flatMap(({ members }) => members).filter(({ raft }) => raft);
    const join = running.length === 0 ? [] : ['--cluster-join', running[0].address];
    const more = [...(this.#options.args ?? []), ...(options.args ?? [])];
    const args = ['--cluster-enabled', 'yes', ...join, ...more];
    const prefix = groups.length < 26 ? (10 + groups.length).toString(36) : `s${groups.length}-`;
    const group = new Group(this.world, { ...this.#options, ...options, args, prefix });
    groups.push(group);
    if (group.members[0].raft !== undefined) this.create(group);
    return group;
  }

  /** Does what SHARD CREATE does, if the group is a new first shard. */
  create(group: Group): void {
    const { raft, server } = group.leader;
    if (server?.shard?.awaitsCreation !== true) return;
    raft?.event(() => server.shard?.leader?.create());
    group.settle();
  }

  /** The shard as its leader has it. Waits until there is a leader. */
  shardOf(group: Group): Shard {
    return group.leader.server?.shard as Shard;
  }

  idOf(group: Group): string {
    return this.shardOf(group).state?.id ?? '';
  }

  /** The number of slots that each group says it owns. */
  get slotCounts(): number[] {
    return this.groups.map((group) => {
      const { id = '', map } = this.shardOf(group).state ?? {};
      return countOf(map?.claims ?? [], id);
    });
  }

  /** Waits until all running members agree on a plan that is carried out, and have no orphans. */
  balance(): void {
    let checkedUs = 0;
    this.groups[0].until('the cluster is balanced', () => {
      if (this.world.nowUs < checkedUs + 20_000) return false;
      checkedUs = this.world.nowUs;
      return imbalanceOf(this.groups.flatMap(({ members }) => members)) === undefined;
    });
  }

  /** Sends a request to the first group that runs, and follows redirects. */
  ask(...words: readonly RequestWord[]): Answer | undefined {
    const members = this.groups.flatMap((group) => group.members);
    let member = members.find(({ raft }) => raft);
    for (let hops = 0; member !== undefined && hops < 8; hops++) {
      const reply = this.groups[0].ask(member, ...words);
      const address = /^-?MOVED \d+ (.*)$/.exec(String(reply))?.[1];
      if (address === undefined) return reply;
      member = members.find((one) => one.address === address);
    }
    throw new Error('cluster: the redirects lead nowhere');
  }
}

/** Returns a key that begins with the prefix and whose slot is in the range. */
export function keyIn(first: number, last = slotCount - 1, prefix = 'key'): string {
  for (let n = 0; ; n++) {
    const key = latin1Bytes(`${prefix}${n}`);
    const slot = keySlot(key, 0, key.length);
    if (slot >= first && slot <= last) return `${prefix}${n}`;
  }
}
