/**
 * What this member knows about the other servers apart from consensus: how to reach and
 * authenticate them, whether they respond, and what they last said about themselves in a ping.
 *
 * (1) A ping is the first message on every channel. It tells the receiver how much of the log it
 *     was once seen to have. A member that has less was started from an older directory, and learns
 *     that before it is asked for a vote.
 * (2) A running member loses no entries, so it believes that only in the first ping from each other
 *     member. False claims could otherwise take the votes of a majority, again and again.
 * (3) Bulk data between a leader and a follower uses only one of their two channels. The pings on
 *     the other one prevent elections meanwhile. They confirm no read and commit no entry.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { denials } from '../../../database/engine/acl/selector.ts';
import type { User } from '../../../database/engine/acl/user.ts';
import { Args, joinRequest } from '../../../database/engine/args.ts';
import { parseMemberAddress } from '../../../database/engine/config/directives/raft.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import { starlingVersion } from '../../../database/engine/version.ts';
import { type MemberId, memberOf, votersOf } from '../core/membership.ts';
import type { Sharding } from '../host.ts';
import type { LocalMember } from '../local-member.ts';
import { applyClone } from '../membership/clone.ts';
import type { Members } from '../membership/members.ts';
import { formatVersion } from '../storage/state-file.ts';
import { listedAddresses, type TlsPolicy, tlsPolicyOf } from './address.ts';
import type { Channel } from './channel.ts';
import { Copies } from './copies.ts';
import { Dialer } from './dialer.ts';
import type { Credentials } from './handshake.ts';
import { Latencies } from './latencies.ts';
import type { Message, MessageOf } from './messages.ts';
import { Peers } from './peers.ts';

const passwordsMax = 8;
const pingsPerTimeout = 5;
/** Slightly less than two, so that an early tick does not skip a ping. */
const heartbeatsPerPing = 1.9;
/** A member whose event loop is busy for this many election timeouts counts as failed. */
const busyTimeoutsMax = 50;
/** A larger difference between two members' clocks is reported. */
const skewMsMax = 2000;

export interface Contact {
  readonly ping: MessageOf<'ping'>;
  /** How far the member's wall clock is ahead of this one. */
  readonly skewMs: number;
  /** The number of consecutive pings with too much skew. One ping may just have been delayed. */
  readonly skewedPings: number;
  readonly atMs: number;
}

/** The fields of a ping that other owners supply. */
export type Announcement = Pick<
  MessageOf<'ping'>,
  'endpoints' | 'keyProof' | 'pressure' | 'priority' | 'zone'
>;

export interface TransportHost extends LocalMember {
  readonly members: Pick<Members, 'formation' | 'invited' | 'key'>;
  readonly sharding: Pick<Sharding, 'kind'> | undefined;
  announcement(channel: Channel): Announcement;
  deliver(channel: Channel, message: Message): void;
  disconnected(channel: Channel): void;
}

export class Transport {
  readonly dialer: Dialer;
  readonly copies: Copies;
  readonly peers: Peers;
  readonly latencies = new Latencies(() => this.#raft.host.engine.monotonicUs());
  readonly #raft: TransportHost;
  readonly #contacts = new Map<MemberId, Contact>();
  /** See (1). */
  readonly #seenIndexes = new Map<MemberId, number>();
  /** What the latest pings said about this member. A change is announced at once. */
  #announced = '';
  #pingedMs = 0;
  readonly #firstPasswords: readonly string[];

  constructor(raft: TransportHost) {
    this.#raft = raft;
    applyClone(raft);
    this.copies = new Copies(raft, this);
    this.dialer = new Dialer(raft.host.config);
    this.peers = new Peers(raft, this);
    this.#firstPasswords = this.#passwords();
  }

  inbound(id: MemberId): Channel | undefined {
    return this.peers.inbound.get(id);
  }

  outbound(id: MemberId): Channel | undefined {
    return this.peers.outbound.get(id);
  }

  of(id: MemberId): Contact | undefined {
    return this.#contacts.get(id);
  }

  /** Returns true if the member has been heard from just now. */
  isResponsive(id: MemberId): boolean {
    const { consensus } = this.#raft;
    const silentMs = this.outbound(id)?.silentMs ?? Number.POSITIVE_INFINITY;
    return silentMs < 0.75 * consensus.electionTimeoutMs;
  }

  /**
   * True if a majority's clocks are well behind. As leader, this member would expire keys early.
   */
  get isClockAhead(): boolean {
    const voters = votersOf(this.#raft.log.membership);
    const behind = voters.filter(({ id }) => {
      const { skewedPings = 0, skewMs = 0 } = this.of(id) ?? {};
      return this.isResponsive(id) && skewMs < 0 && skewedPings > 2 * pingsPerTimeout;
    });
    return 2 * behind.length > voters.length;
  }

  /** The address under which this server reaches itself, or empty if none is known. */
  get ownAddress(): string {
    const { host, log, state } = this.#raft;
    const recorded = memberOf(log.membership, state.id)?.address;
    const listed = listedAddresses(host.config);
    const own = listed.filter((address) => this.peers.isSelf(address));
    // Another listed name may resolve to this server only because its member is restarting.
    if (recorded !== undefined && (own.length === 0 || listed.includes(recorded))) {
      const isTaken = ![undefined, state.id].includes(this.peers.idAt(recorded));
      if (own.length === 0 || !isTaken) return recorded;
    }
    return own[0] ?? '';
  }

  forgetAll(): void {
    this.#contacts.clear();
    this.#seenIndexes.clear();
  }

  // Pings.

  tick(pressure: number): void {
    this.copies.tick();
    const { consensus, log } = this.#raft;
    const announced = [consensus.mayLead, consensus.integrity, pressure].join();
    const isDue = consensus.nowMs - this.#pingedMs >= heartbeatsPerPing * consensus.heartbeatMs;
    if (!isDue && announced === this.#announced) return;
    this.#announced = announced;
    this.#pingedMs = consensus.nowMs;
    this.#measure();
    for (const channel of this.peers.channels) this.#ping(channel);
    for (const id of this.#contacts.keys()) {
      if (memberOf(log.membership, id) !== undefined || this.inbound(id) !== undefined) continue;
      this.#contacts.delete(id);
      this.#seenIndexes.delete(id);
    }
  }

  /** Tells the core how slow the links and the disks are. */
  #measure(): void {
    const pairs = [...this.peers.outbound].map(([id, out]) => [out, this.inbound(id) ?? out]);
    this.#raft.consensus.latency = this.latencies.slowest(pairs);
  }

  #ping(channel: Channel): void {
    const { consensus, host, log, storage } = this.#raft;
    const { id } = channel;
    const isLed = consensus.leader === id || consensus.leadership?.peers.has(id) === true;
    const acknowledged = consensus.leadership?.peers.get(id)?.durableIndex ?? 0;
    this.#saw(id, Math.min(acknowledged, consensus.commitIndex));
    channel.send({
      type: 'ping',
      ownIndex: Math.min(log.durableIndex, consensus.commitIndex),
      yourIndex: this.#seenIndexes.get(id) ?? 0,
      lastIndex: log.lastIndex,
      offset: log.lastOffset,
      wallMs: Math.max(0, host.platform.clock.nowMs()),
      mayLead: consensus.mayLead,
      integrity: consensus.integrity,
      address: this.ownAddress,
      markedVersion: formatVersion,
      readyVersion: formatVersion,
      sentinelPort: host.config.integer('raft-sentinel-port'),
      ledTerm: isLed && storage.unsaved === undefined ? consensus.term : 0,
      ...this.latencies.timingFor(channel),
      ...this.#raft.announcement(channel),
    });
  }

  #saw(id: MemberId, index: number): void {
    if (index > (this.#seenIndexes.get(id) ?? 0)) this.#seenIndexes.set(id, index);
  }

  pinged(channel: Channel, ping: MessageOf<'ping'>): void {
    const { consensus, host, log } = this.#raft;
    const { id } = channel;
    const skewMs = ping.wallMs - host.platform.clock.nowMs();
    const previous = this.of(id);
    // The pings that queued up during a stall of this member are all late, and count as one.
    const isNew = previous?.atMs !== consensus.nowMs;
    const skewedPings =
      Math.abs(skewMs) > skewMsMax ? (previous?.skewedPings ?? 0) + Number(isNew) : 0;
    this.#contacts.set(id, { ping, skewMs, skewedPings, atMs: consensus.nowMs });
    channel.pingedUs = host.engine.monotonicUs();
    this.#saw(id, ping.ownIndex);
    this.latencies.pinged(channel, ping, consensus.nowMs);
    // See (3). Without the other channel, no heartbeat is on its way.
    if (ping.ledTerm === consensus.term && this.inbound(id) && this.outbound(id))
      this.#raft.perform(consensus.receiving(id));
    if (isNew && skewedPings === 20 * pingsPerTimeout) {
      const how = `${Math.abs(skewMs)} ms ${skewMs > 0 ? 'ahead of' : 'behind'}`;
      host.log.write(
        'warning',
        `The clock of ${this.#raft.nameOf(id)} is ${how} this server's clock`,
      );
    }
    const isOutdated = previous === undefined && ping.yourIndex > log.lastIndex;
    if (!isOutdated || consensus.integrity === 'damaged') return;
    host.log.write(
      'warning',
      `The Raft directory is out of date: it ends at entry ${log.lastIndex}, but ` +
        `${this.#raft.nameOf(id)} has seen this member with entry ${ping.yourIndex}. This member ` +
        'will not vote until it has caught up.',
    );
    this.#raft.perform(consensus.distrust());
    this.peers.reconnect();
  }

  /** Call when the outbound channels, the role or the election timeout have changed. */
  aimBeacon(): void {
    const { consensus, host } = this.#raft;
    const busyMsMax = busyTimeoutsMax * consensus.electionTimeoutMs;
    const targets = this.peers.beaconTargets(consensus.leadership ? consensus.term : 0);
    const plan = { periodMs: consensus.heartbeatMs, busyMsMax, targets };
    host.platform.beacon?.follow(plan, ({ message }) => {
      host.log.write(
        'warning',
        `Long commands will cause Raft elections. No beacon thread: ${message}`,
      );
    });
  }

  // What the connections need.

  get timeoutMs(): number {
    return Math.max(2000, 3 * this.#raft.consensus.electionTimeoutMs);
  }

  /** `isLocal` is false if the peer connected from another machine. */
  credentials(isLocal: boolean): Credentials {
    const { host, state } = this.#raft;
    const { config } = host;
    const identity = {
      id: state.id,
      runId: host.runId,
      group: state.group,
      address: this.ownAddress,
      listed: listedAddresses(config).sort().join(' '),
      hasData: this.#raft.members.formation.hasData,
      databases: config.integer('databases'),
      version: formatVersion,
      markedVersion: formatVersion,
      release: starlingVersion,
      sharding: this.#raft.sharding?.kind ?? '',
    };
    const isProtected = config.bool('protected-mode') && !isLocal;
    // A restored group may have other passwords than its founders were started with.
    const isForming = state.group === '' || this.#raft.log.membership.awaited.length > 0;
    const known = new Set([...(isForming ? this.#firstPasswords : []), ...this.#passwords()]);
    const passwords = [...known].filter((digest) => digest !== '' || !isProtected);
    return { identity, keys: this.#raft.members.key.accepted, passwords, readmits: true };
  }

  /** A user who may run RAFT ADD may also add a member by starting it. */
  #passwords(): string[] {
    const { acl } = this.#raft.host.engine;
    const users = [acl.users.default, ...acl.users.all()].filter((user) => {
      return user.isEnabled && isAdministrator(this.#raft.host.engine, user);
    });
    const digests = users.flatMap((user) => (user.needsNoPassword ? [''] : user.passwords));
    return [...new Set(digests)].slice(0, passwordsMax);
  }

  /** All addresses at which members are or may be. */
  addresses(): ReadonlySet<string> {
    const { allowedAddresses } = this.copies;
    if (allowedAddresses !== undefined) return new Set(allowedAddresses);
    const { host, log } = this.#raft;
    const { awaited, members } = log.membership;
    const announced = [...this.#contacts.values()].map(({ ping }) => ping.address);
    return new Set([
      ...members.map(({ address }) => address),
      ...awaited,
      ...listedAddresses(host.config),
      ...announced.filter((address) => parseMemberAddress(address) !== undefined),
      ...this.#raft.members.invited,
    ]);
  }

  get tls(): TlsPolicy {
    return tlsPolicyOf(this.#raft.host.config);
  }

  connected(channel: Channel): void {
    const { consensus } = this.#raft;
    const { dialed, id } = channel;
    this.#ping(channel);
    if (dialed === undefined) return;
    this.aimBeacon();
    this.#raft.event(() => consensus.leadership?.reconnected(id));
  }

  disconnected(channel: Channel): void {
    const raft = this.#raft;
    const { consensus } = raft;
    const { dialed, id } = channel;
    raft.event(() => {
      raft.disconnected(channel);
      if (dialed === undefined) {
        raft.perform(consensus.disconnected(id));
        return;
      }
      this.aimBeacon();
      const acknowledged = consensus.leadership?.peers.get(id)?.durableIndex ?? 0;
      this.#saw(id, Math.min(acknowledged, consensus.commitIndex));
      consensus.leadership?.reconnected(id);
    });
  }
}

function isAdministrator({ acl, registry }: Pick<Engine, 'acl' | 'registry'>, user: User): boolean {
  const { bounds, bytes, count } = joinRequest([latin1Bytes('raft'), latin1Bytes('add')]);
  const command = registry.findRequested(bytes, bounds, count);
  const args = new Args();
  args.set(bytes, bounds, count);
  if (command === undefined) return user.isFree;
  return user.check(command, args, acl.placeIn(0)) === denials.none;
}
