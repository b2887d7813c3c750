/**
 * This member's failover journal: elections, changes of membership, members that fail or fall
 * behind, and the loss of the majority. `services/journal/timeline.ts` has the text of each event.
 */

import { Journal } from '../../../common/base/journal.ts';
import type { MemberId } from '../core/membership.ts';
import type { StatusHost } from './status.ts';
import { hasMajority, type MemberStatus, membersOf, whyNoMajority } from './status.ts';

interface Observed {
  readonly address: string;
  readonly isVoter: boolean;
  /** Undefined while a member that is new to this one may still be connecting. */
  readonly state: MemberStatus['state'] | undefined;
  readonly isBehind: boolean;
  readonly sinceMs: number;
}

export class RaftJournal {
  readonly entries = new Journal();
  readonly #raft: StatusHost;
  #members = new Map<MemberId, Observed>();
  #hasMajority: boolean | undefined;
  #firstMs: number | undefined;

  constructor(raft: StatusHost) {
    this.#raft = raft;
  }

  add(event: string, node: string, detail = ''): void {
    const { consensus, host } = this.#raft;
    const atMs = host.engine.keyspace.nowMs;
    this.entries.add({ atMs, event, node, epoch: consensus.term, detail });
  }

  /** This member's name in the timeline. */
  get witness(): string {
    return this.#raft.transport.ownAddress || this.#raft.state.id;
  }

  /** Records what has changed since the last call. */
  tick(): void {
    const raft = this.#raft;
    const members = membersOf(raft);
    // A member that is still reading the log would report the group's past as news.
    const isLive = this.#hasMajority !== undefined;
    const before = this.#members;
    this.#members = new Map(
      members.map((member) => [member.id, this.#observe(member, before.get(member.id), isLive)]),
    );
    for (const [id, { address }] of before) {
      if (isLive && !this.#members.has(id)) this.add('member-removed', address, `ID ${id}`);
    }
    if (this.#members.has(raft.state.id)) this.#observeMajority();
  }

  #observe(member: MemberStatus, before: Observed | undefined, isLive: boolean): Observed {
    const { consensus, state: own, transport } = this.#raft;
    const { address, id, lagBytes, role } = member;
    const sinceMs = before?.sinceMs ?? consensus.nowMs;
    const isVoter = role !== 'learner';
    if (isLive && before === undefined) this.add('member-added', address, `ID ${id}`);
    if (isLive && isVoter && before?.isVoter !== true) this.add('member-votes', address);
    const isConnecting =
      before?.state === undefined && consensus.nowMs - sinceMs < transport.timeoutMs;
    const state = isConnecting && member.state !== 'up' ? undefined : member.state;
    if (state === 'down' && before?.state !== 'down') this.add('suspected', address);
    if (state !== 'down' && before?.state === 'down') this.add('reachable', address);
    // Only the leader and the member itself know its progress at first hand.
    const isKnown = consensus.leadership !== undefined || id === own.id;
    const wasBehind = before?.isBehind === true;
    const isBehind = state !== 'up' && (wasBehind || (isKnown && state === 'syncing'));
    if (isBehind && !wasBehind) {
      const obstacle = id === own.id ? this.#raft.leaderRole.eligibility.obstacle : undefined;
      this.add(
        'member-behind',
        address,
        obstacle ?? (lagBytes > 0 ? `lag: ${lagBytes} bytes` : ''),
      );
    }
    if (wasBehind && !isBehind) this.add('member-in-sync', address);
    return { address, isVoter, state, isBehind, sinceMs };
  }

  #observeMajority(): void {
    const raft = this.#raft;
    const { consensus, state, transport } = raft;
    const has = hasMajority(raft);
    const had = this.#hasMajority;
    this.#firstMs ??= consensus.nowMs;
    if (!has && had === undefined && consensus.nowMs - this.#firstMs < transport.timeoutMs) return;
    // A founding member becomes a voter a moment before its heartbeat says that it is up to date.
    if (!has && raft.log.membership.awaited.length > 0) return;
    this.#hasMajority = has;
    if (!has && had !== false)
      this.add('majority-lost', raft.nameOf(state.id), whyNoMajority(raft));
    if (has && had === false) this.add('majority-regained', raft.nameOf(state.id));
  }
}
