/**
 * Presents a shard's map as the nodes of a Redis Cluster: each group's leader is a primary, and its
 * other members are replicas.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha1Hex } from '../../../common/base/sha1.ts';
import { parseMemberAddress } from '../../../database/engine/config/directives/raft.ts';
import type { ClusterView, Handovers } from '../../cluster/cluster-view.ts';
import { BusLink, ClusterNode, nodeFlags } from '../../cluster/node.ts';
import { SlotMap } from '../../cluster/slot-map.ts';
import { parseViews } from '../../cluster/views.ts';
import type { ShardId, ShardMap, ShardMember } from './shard-map.ts';
import { isRemoved, type ShardState } from './shard-state.ts';

/** The member that the view is for. */
export interface Viewer {
  readonly member: ShardMember;
  readonly isLeader: boolean;
  /** False while the shard may have forgotten a handover. */
  readonly isVerified: boolean;
}

export class MapView implements ClusterView {
  myself = new ClusterNode('', '', 0, 0);
  members = membersOf([]);
  slots = new SlotMap();
  health = { isOk: false, voters: 0 };
  currentEpoch = 0;
  readonly handovers: Handovers;
  readonly roles: { readonly offset: number };
  readonly wallShiftMs = 0;
  readonly sent = new Map();
  readonly received = new Map();
  readonly #shards = new Map<ClusterNode, ShardId>();

  constructor(handovers: Handovers, roles: { readonly offset: number }) {
    this.handovers = handovers;
    this.roles = roles;
  }

  shardOf(node: ClusterNode): ShardId | undefined {
    return this.#shards.get(node);
  }

  /** Replaces all nodes. */
  show(state: ShardState | undefined, { isLeader, isVerified, member }: Viewer): void {
    const { displaced = [], id: own = '', map, unreachable = [] } = state ?? {};
    const rosters = new Map(Object.entries(map?.rosters ?? {}).map(([id, r]) => [id, r.members]));
    for (const id of displaced) rosters.delete(id);
    // The member list may not have this member yet, or may name an earlier leader.
    const listed = rosters.get(own) ?? [];
    const others = listed.filter(({ id }) => id !== member.id);
    rosters.set(own, isLeader ? [member, ...others] : [...others, member]);
    const primaries = new Map<ShardId, ClusterNode>();
    this.#shards.clear();
    for (const [shard, members] of rosters) {
      for (const one of members) {
        const node = nodeOf(one, shard, primaries.get(shard));
        if (one.isDown || unreachable.includes(shard)) node.set(nodeFlags.failed, true);
        else (node.link as BusLink).isOpen = true;
        if (one === member) this.myself = node;
        if (node.isPrimary) primaries.set(shard, node);
        this.#shards.set(node, shard);
      }
    }
    this.myself.set(nodeFlags.myself, true);
    this.members = membersOf([...this.#shards.keys()]);
    if (state !== undefined && isRemoved(state)) primaries.delete(own);
    this.slots = new SlotMap();
    this.currentEpoch = map === undefined ? 0 : epochOf(map);
    for (const primary of primaries.values()) primary.configEpoch = this.currentEpoch;
    for (const [first, last, shard] of map?.claims ?? []) {
      const owner = primaries.get(shard);
      if (owner !== undefined) this.slots.fill(first, last, owner);
    }
    const voters = [...primaries.values()].filter(({ isVoter }) => isVoter);
    const isOk = map !== undefined && isVerified && state?.isSuperseded !== true;
    this.health = { isOk, voters: voters.length };
  }
}

/**
 * Grows with every slot that moves. valkey-glide counts a node's slots as scanned if the node's
 * epoch is the same before and after the scan.
 */
function epochOf({ claims }: ShardMap): number {
  return claims.reduce(
    (sum, [first, last, , generation]) => sum + (last - first + 1) * (generation - 1),
    1,
  );
}

function nodeOf(member: ShardMember, shard: ShardId, primary?: ClusterNode): ClusterNode {
  const { address, hostname, id, offset, port, tlsPort, views } = member;
  const flags = primary === undefined ? nodeFlags.primary : nodeFlags.replica;
  const node = new ClusterNode(longId(id), longId(shard), flags, 0);
  const host = member.host || (parseMemberAddress(address)?.host ?? '');
  node.address = { host, port, tlsPort, busPort: 0 };
  node.hostname = hostname;
  node.views = parseViews(views) ?? [];
  node.offset = offset;
  node.link = new BusLink(node, 0);
  node.setPrimary(primary);
  return node;
}

/** Clients expect 40 digits. The long form begins with the ID that operators see elsewhere. */
function longId(id: string): string {
  return (id + sha1Hex(latin1Bytes(id), 0, id.length)).slice(0, 40);
}

function membersOf(all: readonly ClusterNode[]): ClusterView['members'] {
  return { all, size: all.length, get: (id) => all.find((node) => node.id === id) };
}
