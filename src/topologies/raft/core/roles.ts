/**
 * A member's role in the current term, and the effects of the input that the core is handling.
 * Elections and the follower's rules both change the role through this class.
 */
import { assert } from '../../../common/base/assert.ts';
import type { ElectionTimer } from './election-timer.ts';
import type { CoreState, Leadership } from './leadership.ts';
import type { Integrity, MemberId } from './membership.ts';
import { because, type CoreMessage, type Effect, type Why } from './protocol.ts';

export interface Follower {
  readonly is: 'follower';
  readonly leader: MemberId | undefined;
  /** When the leader was last heard from. */
  heardMs: number;
  /** The log is known to match the leader's up to here. */
  matchIndex: number;
  acknowledgedIndex: number;
  round: number;
}

export interface Candidate {
  readonly is: 'candidate';
  readonly isPreVote: boolean;
  readonly sinceMs: number;
  readonly votes: Map<MemberId, Integrity>;
}

export type Role = Follower | Candidate | { readonly is: 'leader'; readonly state: Leadership };

export const handedOver = because('the leader handed over', 'handover');

export class Roles {
  current: Role = follower(undefined, 0);
  effects: Effect[] = [];
  /** Why the next election is held. */
  reason = because('the member started', 'startup');
  /** A committed entry that the latest leader has replaced, or 0. */
  conflictIndex = 0;
  readonly #state: CoreState;
  readonly #timer: ElectionTimer;

  constructor(state: CoreState, timer: ElectionTimer) {
    this.#state = state;
    this.#timer = timer;
  }

  get leader(): MemberId | undefined {
    const role = this.current;
    if (role.is === 'leader') return this.#state.id;
    return role.is === 'follower' ? role.leader : undefined;
  }

  /** Adopts a higher term. Returns false if `term` is over. */
  isCurrent(term: number, isTransfer = false): boolean {
    const { hardState } = this.#state;
    if (term <= hardState.term) return term === hardState.term;
    hardState.term = term;
    hardState.votedFor = '';
    this.effects.push({ do: 'save' });
    // A refused candidate must not delay this member's own campaign.
    const campaignAtMs = this.current.is === 'leader' ? undefined : this.#timer.campaignAtMs;
    this.becomeFollower(
      undefined,
      isTransfer ? handedOver : because(`another member began term ${term}`),
    );
    this.#timer.campaignAtMs = campaignAtMs ?? this.#timer.campaignAtMs;
    return true;
  }

  becomeFollower(leader: MemberId | undefined, reason: Why): void {
    assert(leader === undefined || this.leader === undefined, 'raft: a term has one leader');
    if (this.leader !== undefined) this.reason = reason;
    this.current = follower(leader, this.#state.nowMs);
    this.#timer.waitFor(1, 1.5);
    this.announce(leader === undefined ? reason : this.reason);
  }

  announce(reason: Why): void {
    const { leader } = this;
    const role = this.current;
    if (leader !== undefined) this.#timer.leaderFound();
    this.effects.push({
      do: 'roleChanged',
      role: role.is,
      term: this.#state.hardState.term,
      leader,
      ...reason,
    });
  }

  send(to: MemberId, message: CoreMessage): void {
    assert(to !== this.#state.id, 'raft: a member sends itself no message');
    this.effects.push({ do: 'send', to, message });
  }

  refuse(from: MemberId, why: string): void {
    this.effects.push({ do: 'refused', from, why });
  }

  take(): Effect[] {
    const effects = this.effects;
    this.effects = [];
    return effects;
  }
}

export function follower(leader: MemberId | undefined, heardMs: number): Follower {
  return { is: 'follower', leader, heardMs, matchIndex: 0, acknowledgedIndex: 0, round: 0 };
}
