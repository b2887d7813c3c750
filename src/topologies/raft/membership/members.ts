/**
 * The owner of this server's place in a group, and of the group's key.
 *
 * The leader compares the membership with the servers that it
 * reaches, and makes one change at a time:
 *
 *   an unknown server is at a member's or an invited address    add it as a learner
 *   a member is reached at another address only                 record that address
 *   a learner has caught up at the address of a silent member   remove that member
 *   a learner has caught up                                     make it a voter
 *
 * A server with an empty directory thus replaces its former self without an operator.
 */
import { assert } from '../../../common/base/assert.ts';
import {
  raftMembersMax as membersMax,
  parseMemberAddress,
} from '../../../database/engine/config/directives/raft.ts';
import type { LeadershipView } from '../core/leadership.ts';
import {
  isQuorum,
  type Member,
  type MemberId,
  type Membership,
  memberOf,
  votersOf,
} from '../core/membership.ts';
import type { Channel } from '../transport/channel.ts';
import { Formation } from './formation.ts';
import { GroupKey } from './group-key.ts';
import type { MembersHost } from './host.ts';
import { Zones } from './zones.ts';

const invitationMs = 5000;
const removedMax = 32;
/** A learner has caught up if it has what was committed this long ago, plus one exchange. */
const lagMs = 100;

export class Members {
  readonly formation: Formation;
  readonly key: GroupKey;
  readonly zones: Zones;
  readonly #raft: MembersHost;
  /** `isOrdered`: an operator has asked, so even a removed member is accepted. */
  readonly #invitations = new Map<string, { untilMs: number; isOrdered: boolean }>();
  /** Whether the latest offer on each channel was on an operator's order. */
  readonly #offered = new WeakMap<Channel, boolean>();
  #recent = { commitIndex: 0, atMs: 0, earlierIndex: 0 };

  constructor(raft: MembersHost) {
    this.#raft = raft;
    this.formation = new Formation(raft, this);
    this.key = new GroupKey(raft);
    this.zones = new Zones(raft);
  }

  get invited(): Iterable<string> {
    return this.#invitations.keys();
  }

  /** Makes the leader look for a new member at the address. Returns an error message, if any. */
  invite(address: string, isOrdered: boolean): string | undefined {
    const { consensus, log } = this.#raft;
    if (consensus.leadership === undefined || parseMemberAddress(address) === undefined) {
      return undefined;
    }
    const isKnown = log.membership.members.some((member) => member.address === address);
    const count = Math.max(log.membership.members.length, this.#invitations.size);
    if (!isKnown && count >= membersMax) return `a group has at most ${membersMax} members`;
    const wasOrdered = this.#invitations.get(address)?.isOrdered === true;
    const untilMs = consensus.nowMs + invitationMs;
    if (isOrdered || !wasOrdered) this.#invitations.set(address, { untilMs, isOrdered });
    return undefined;
  }

  /** Removes a member if that is possible now. Returns an error message if it never is. */
  remove(id: MemberId): string | undefined {
    const { consensus, log, state, transport } = this.#raft;
    const { membership } = log;
    const member = memberOf(membership, id);
    if (member === undefined || !consensus.mayChangeMembership) return undefined;
    const next = {
      members: membership.members.filter((other) => other !== member),
      awaited: membership.awaited.filter((address) => address !== member.address),
      removed: [...membership.removed, id].slice(-removedMax),
    };
    if (votersOf(next).length === 0) return 'the last voter cannot be removed';
    const hasQuorum = isQuorum(next, (other) => {
      if (other === state.id) return consensus.integrity;
      return transport.isResponsive(other) ? transport.of(other)?.ping.integrity : undefined;
    });
    if (!hasQuorum) return 'the remaining members would have no majority that is up';
    this.#invitations.delete(member.address);
    this.#change(next, `Removing ${member.address} from the Raft group`);
    return undefined;
  }

  tick(): void {
    this.formation.tick();
    const { consensus, log } = this.#raft;
    const { commitIndex, leadership, nowMs } = consensus;
    for (const [address, { untilMs }] of this.#invitations) {
      if (untilMs <= nowMs) this.#invitations.delete(address);
    }
    if (leadership === undefined) return;
    if (nowMs - this.#recent.atMs >= lagMs + consensus.exchangeMs) {
      this.#recent = { commitIndex, atMs: nowMs, earlierIndex: this.#recent.commitIndex };
    }
    const { awaited, members } = log.membership;
    const addresses = [...members.map(({ address }) => address), ...awaited, ...this.invited];
    const channels = addresses.flatMap((address) => this.#raft.transport.peers.at(address) ?? []);
    for (const channel of leadership.isEstablished ? channels : []) this.#offer(channel);
    for (const [id, { channel }] of [...(this.#raft.leader?.remote.gateways ?? [])]) {
      if (!this.isMember(id)) channel.close('', true);
    }
    if (!consensus.mayChangeMembership) return;
    if (!this.#updateAddress() && !this.#add(channels)) this.#promote(leadership);
  }

  /** True until the server's removal is committed. */
  isMember(id: MemberId): boolean {
    const { consensus, log } = this.#raft;
    const memberships = [log.membership, log.membershipAt(consensus.commitIndex)];
    return memberships.some((membership) => memberOf(membership, id) !== undefined);
  }

  /** Sends the key to a server that lacks it, if it wants to join or an operator wants it to. */
  #offer(channel: Channel): void {
    const { log, state } = this.#raft;
    const { members, removed } = log.membership;
    const { dialed = '', id, isMember, peer } = channel;
    const invitation = this.#invitations.get(dialed);
    const isOrdered = invitation?.isOrdered === true;
    if (isMember || [true, isOrdered].includes(this.#offered.get(channel) as boolean)) return;
    // Being at a member's address is not enough: another group may have been given that address.
    const listed = peer?.listed.split(' ') ?? [];
    const wantsToJoin =
      invitation !== undefined ||
      peer?.group === state.group ||
      members.some(({ address }) => address !== dialed && listed.includes(address));
    if (!isOrdered && (!wantsToJoin || removed.includes(id))) return;
    const { group, key, keyGeneration = '' } = state;
    this.#offered.set(channel, isOrdered);
    channel.send({
      type: 'adopt',
      group,
      sealedKey: channel.seal(key),
      keyGeneration,
      isOrdered,
    });
  }

  #add(channels: readonly Channel[]): boolean {
    const { membership } = this.#raft.log;
    const channel = channels.find(({ dialed = '', id, isMember }) => {
      if (!isMember || memberOf(membership, id) !== undefined) return false;
      return !membership.removed.includes(id) || this.#invitations.get(dialed)?.isOrdered === true;
    });
    if (channel === undefined) return false;
    const { dialed: address = '', id } = channel;
    // A learner that never caught up is simply superseded.
    const kept = membership.members.filter((one) => one.isVoter || one.address !== address);
    if (kept.length >= membersMax + 1) return false;
    const members = [...kept, { id, address, isVoter: false }];
    const removed = membership.removed.filter((other) => other !== id);
    this.#change({ ...membership, members, removed }, `Adding ${address} as a Raft learner`);
    return true;
  }

  #updateAddress(): boolean {
    const { log, state, transport } = this.#raft;
    const { membership } = log;
    for (const member of membership.members) {
      // The member itself decides, because a second name may reach it only by a stale DNS record.
      const announced = transport.of(member.id)?.ping.address ?? '';
      const confirmed = transport.peers.idAt(announced) === member.id ? announced : undefined;
      const address = member.id === state.id ? transport.ownAddress : confirmed;
      if (address === undefined || address === '' || address === member.address) continue;
      const members = membership.members.map((one) => (one === member ? { ...one, address } : one));
      this.#change(
        { ...membership, members },
        `Raft member ${member.address} is now at ${address}`,
      );
      return true;
    }
    return false;
  }

  #promote(leadership: LeadershipView): void {
    const { log, state, transport } = this.#raft;
    const { membership } = log;
    const isReady = ({ id }: Member): boolean => {
      const progress = leadership.peers.get(id);
      if (id === state.id) return true;
      if (progress?.heardMs === undefined || progress.integrity !== 'sound') return false;
      return transport.isResponsive(id) && progress.durableIndex >= this.#recent.earlierIndex;
    };
    for (const member of membership.members.filter(isReady)) {
      const { address } = member;
      const former = membership.members.find(({ address: same, id }) => {
        return same === address && id !== member.id && id !== state.id && !transport.outbound(id);
      });
      if (former !== undefined) {
        const members = membership.members.filter((one) => one !== former);
        this.#change({ ...membership, members }, `Replacing the former Raft member at ${address}`);
        return;
      }
      if (member.isVoter) continue;
      const members = membership.members.map((one) => {
        return one === member ? { ...one, isVoter: true } : one;
      });
      const awaited = membership.awaited.filter((other) => other !== address);
      this.#change({ ...membership, members, awaited }, `Raft member ${address} is now a voter`);
      return;
    }
  }

  #change(membership: Membership, text: string): void {
    const { log } = this.#raft;
    const isKnown = ({ id }: Member): boolean => memberOf(log.membership, id) !== undefined;
    assert(votersOf(membership).every(isKnown), 'raft: a new member begins as a learner');
    this.#raft.host.log.write('notice', text);
    this.#raft.consensus.changeMembership(membership);
  }
}
