/**
 * How a server with an empty directory becomes a member: it founds a group, or a leader adopts it.
 *
 * (1) A group is founded only when every listed server is reachable and belongs to no group.
 *     Servers that have lost their disks therefore never form a new, empty group beside the real
 *     one.
 * (2) The founder is the one server that has data, or else the one with the lowest ID. It serves no
 *     client until all listed servers have become voters.
 * (3) A server joins only a group that it finds at a listed address, or that names it in RAFT ADD.
 *     Another group may still list this server's address from an earlier use.
 */

import { assert } from '../../../common/base/assert.ts';
import type { InitialData } from '../host.ts';
import { versionSetting } from '../settings/names.ts';
import type { SettingChange } from '../storage/record.ts';
import type { MemberState } from '../storage/state-file.ts';
import { formatVersion } from '../storage/state-file.ts';
import { listedAddresses } from '../transport/address.ts';
import type { Channel } from '../transport/channel.ts';
import type { Identity, MessageOf } from '../transport/messages.ts';
import { newKey } from './group-key.ts';
import type { MembersHost } from './host.ts';
import type { Members } from './members.ts';

const joinPeriodMs = 500;
/** A lone server waits this long for an existing group that may still count it as a member. */
const lonelyMs = 1000;
/** No group is founded for this long after one was seen. */
const memoryMs = 10_000;
const looking = 'this server is looking for the other members';

export class Formation {
  /** What this server is waiting for before it belongs to a group. */
  status = looking;
  /** Set when the member starts. */
  initial: InitialData | undefined;
  readonly #raft: MembersHost;
  readonly #members: Members;
  #isFounding = false;
  /**
   * A leader makes its offer once per connection. The offer is kept here until this server has
   * found the group itself (3) and has been able to save the key.
   */
  readonly #offers = new Map<Channel, MessageOf<'adopt'>>();
  #joinedMs = Number.NEGATIVE_INFINITY;
  #groupSeenMs = Number.NEGATIVE_INFINITY;

  constructor(raft: MembersHost, members: Members) {
    this.#raft = raft;
    this.#members = members;
  }

  get hasData(): boolean {
    return this.#raft.state.group === '' && this.initial?.exists === true;
  }

  /** True if this server is founding a group, or is about to found one of its own. */
  get isFoundingSoon(): boolean {
    const { host, state } = this.#raft;
    const isAlone = state.group === '' && listedAddresses(host.config).length === 1;
    return this.#isFounding || (isAlone && this.status === looking);
  }

  tick(): void {
    const { consensus, state, transport } = this.#raft;
    const { peers } = transport;
    if (this.#isFounding) return;
    if (consensus.leader === undefined && consensus.nowMs - this.#joinedMs >= joinPeriodMs) {
      const address = transport.ownAddress;
      const members = peers.channels.filter(({ dialed, peer }) => dialed && peer?.group !== '');
      for (const channel of address === '' ? [] : members) channel.send({ type: 'join', address });
      if (address !== '' && members.length > 0) this.#joinedMs = consensus.nowMs;
    }
    const offers = [...this.#offers];
    this.#offers.clear();
    for (const [channel, offer] of offers) if (!channel.isClosed) this.adopted(channel, offer);
    if (state.group !== '') return;
    const obstacle = this.#obstacle();
    if (obstacle === undefined) this.#found();
    else if (obstacle !== this.status && consensus.nowMs >= lonelyMs) {
      this.#raft.host.log.write('notice', `Not in a Raft group yet: ${obstacle}`);
      this.status = obstacle;
    }
  }

  /** Returns why this server must not found a group now. */
  #obstacle(): string | undefined {
    const { consensus, transport } = this.#raft;
    const { peers } = transport;
    const own = transport.credentials(true).identity;
    const listed = listedAddresses(this.#raft.host.config);
    const isFound = this.#listedPeers.some(({ group }) => group !== '');
    const isListing = peers.channels.some(({ peer }) => {
      return peer?.group !== '' && listed.every((one) => peer?.listed.split(' ').includes(one));
    });
    if (isFound || isListing) this.#groupSeenMs = consensus.nowMs;
    if (consensus.nowMs - this.#groupSeenMs < memoryMs) {
      if (isListing && !isFound) {
        return 'an existing group lists this server. To join it, add its members to raft-members';
      }
      const how = own.address === '' ? 'RAFT ADD' : 'its leader';
      return `a group exists already, and this server is waiting for ${how} to add it`;
    }
    const others = listed.filter((address) => !peers.isSelf(address));
    const missing = others.filter((address) => peers.at(address) === undefined);
    if (missing.length > 0) {
      const reasons = missing.map((one) => `${one} (${peers.problemAt(one) || 'connecting'})`);
      return `a new group needs all of its members, and is waiting for ${reasons.join(', ')}`;
    }
    if (others.length === listed.length) return 'no address in raft-members leads to this server';
    const all = [own, ...this.#listedPeers];
    if (new Set(all.map(({ id }) => id)).size < listed.length) {
      return 'two addresses in raft-members lead to the same server';
    }
    if (all.some((one) => one.listed !== own.listed)) return 'the servers list different members';
    if (all.some((one) => one.sharding !== own.sharding)) {
      return 'the servers differ in cluster-enabled or cluster-join';
    }
    if (listed.length === 1 && consensus.nowMs < lonelyMs) return this.status;
    const withData = all.filter(({ hasData }) => hasData);
    if (withData.length > 1) {
      return 'several servers have an RDB file or an AOF; remove all but the one to start from';
    }
    const founder = withData[0]?.id ?? all.map(({ id }) => id).sort()[0];
    return founder === own.id ? undefined : 'another server is founding the group';
  }

  /** The other servers that are at the listed addresses. */
  get #listedPeers(): Identity[] {
    const { host } = this.#raft;
    const { peers } = this.#raft.transport;
    return listedAddresses(host.config).flatMap((address) => peers.at(address)?.peer ?? []);
  }

  #found(): void {
    const { applier, host, snapshots, state, transport } = this.#raft;
    const { backup } = this.#raft.settings;
    const address = transport.ownAddress;
    const membership = {
      members: [{ id: state.id, address, isVoter: true }],
      awaited: listedAddresses(host.config).filter((other) => other !== address),
      removed: [],
    };
    const failed = (why: unknown): void => {
      host.log.write('warning', `Can't found the Raft group: ${String(why)}. Exiting.`);
      host.platform.host.exit(1);
    };
    assert(state.group === '', 'raft: only a server without a group founds one');
    this.#isFounding = true;
    this.status = 'this server is founding the group';
    const initial = this.initial as InitialData;
    const error = initial.exists ? backup.loading() : undefined;
    if (error !== undefined) {
      failed(error);
      return;
    }
    initial.load(() => {
      const settings: SettingChange[] = [...this.#raft.settings.configuration()];
      settings.push([versionSetting, String(formatVersion)], backup.newOrigin());
      // A shard records the group's ID in its first snapshot.
      const group = host.randomId();
      const shard = this.#raft.sharding?.found(group);
      if (typeof shard === 'string') {
        failed(shard);
        return;
      }
      if (shard !== undefined) settings.push(shard);
      // The offset starts at 1, because a partial resync from offset 0 is impossible.
      const at = { index: 1, term: 1, offset: 1, database: 0 };
      snapshots.write({ ...at, membership, settings }, (written) => {
        if (typeof written !== 'object') {
          failed(written);
          return;
        }
        snapshots.publish(written, (snapshot) => {
          const uncreated = this.#raft.storage.createFirstSegment();
          if (typeof snapshot !== 'object') failed(snapshot);
          else if (uncreated !== undefined) failed(uncreated.message);
          else if (!this.#enter({ group, key: newKey(this.#raft) })) failed('see above');
          else {
            host.log.write('notice', `Founded the Raft group ${state.group}`);
            this.#isFounding = false;
            backup.founded();
            applier.adopt(snapshot);
          }
        });
      });
    });
  }

  /** Handles a leader's offer to make this server a member. */
  adopted(channel: Channel, offer: MessageOf<'adopt'>): void {
    const { group, isOrdered, keyGeneration, sealedKey } = offer;
    const { consensus, host, state } = this.#raft;
    if (channel.isMember || this.#isFounding || group !== channel.peer?.group) return;
    if (!/^[0-9a-f]{40}$/.test(group) || !/^(\d{32})?$/.test(keyGeneration)) return;
    const key = channel.seal(sealedKey);
    if (state.group === group && !this.#members.key.take(key, keyGeneration)) {
      this.#offers.set(channel, offer);
    }
    if (state.group !== '') return;
    const { hasData } = this;
    const mayJoin = isOrdered || this.#listedPeers.some((peer) => peer.group === group);
    const entry = { group, key, keyGeneration: keyGeneration || undefined };
    if (!mayJoin || !consensus.join((hardState) => this.#enter(entry, hardState))) {
      this.#offers.set(channel, offer);
      return;
    }
    host.log.write('notice', `Joining the Raft group ${group}`);
    if (host.config.text('restore-from') !== '') {
      const why = "only a group's founder restores a backup, and this server gets the group's data";
      host.log.write('notice', `Ignoring restore-from: ${why}`);
    }
    if (hasData) {
      host.log.write(
        'warning',
        "This server's RDB file or AOF is ignored: it gets the group's data",
      );
    }
  }

  /** Saves the group's ID and key. Returns false if that failed. */
  #enter(
    entry: Pick<MemberState, 'group' | 'key' | 'keyGeneration'>,
    hardState = this.#raft.consensus.hardState,
  ): boolean {
    const { settings, storage, transport } = this.#raft;
    const configured = settings.ownConfiguration.digests;
    if (!storage.save(hardState, { ...entry, configured })) return false;
    transport.peers.reconnect();
    return true;
  }
}
