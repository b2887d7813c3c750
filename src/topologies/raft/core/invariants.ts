/**
 * Asserts the invariants of consensus.ts that relate the core's state before an input to its state
 * and effects afterwards. The rules assert their own conditions where they change the state.
 *
 * These hold whatever the other members send, because the core refuses a message that would break
 * one. The checks allocate nothing, and most inputs need only a few comparisons.
 */
import { assert } from '../../../common/base/assert.ts';
import type { CoreState } from './leadership.ts';
import type { Integrity, MemberId } from './membership.ts';
import type { Effect } from './protocol.ts';
import type { Roles } from './roles.ts';

export class Invariants {
  readonly #state: CoreState;
  readonly #roles: Roles;
  // The state after the previous input.
  #term = 0;
  #votedFor: MemberId = '';
  #integrity: Integrity = 'sound';
  #leader: MemberId | undefined;
  #commitIndex = 0;
  #commitTerm: number | undefined;

  constructor(state: CoreState, roles: Roles) {
    this.#state = state;
    this.#roles = roles;
    this.accept();
  }

  /** Checks what an input has changed. */
  check(effects: readonly Effect[]): void {
    const { commitIndex, hardState, log } = this.#state;
    const { integrity, term, votedFor } = hardState;
    const { leader } = this.#roles;
    assert(term >= this.#term, 'raft: the term never goes back');
    assert(commitIndex >= this.#commitIndex, 'raft: the commit index never goes back');
    assert(
      log.termAt(this.#commitIndex) === this.#commitTerm,
      'raft: a committed entry is never replaced',
    );
    if (term === this.#term && votedFor !== this.#votedFor) {
      // A member that has just been verified may have forgotten its vote, so it records its leader.
      const isVerified = this.#integrity !== 'sound' && votedFor === leader;
      assert(this.#votedFor === '' || isVerified, 'raft: a member votes once per term');
    }
    if (term !== this.#term || votedFor !== this.#votedFor || integrity !== this.#integrity) {
      assert(effects.find(concernsHardState)?.do === 'save', 'raft: a promise is saved first');
    }
    if (term !== this.#term || leader !== this.#leader) {
      const isVacant = leader === undefined || this.#leader === undefined;
      assert(term > this.#term || isVacant, 'raft: a term has one leader');
      assert(effects.some(isRoleChange), 'raft: a change of term or leader is announced');
    }
    this.accept();
  }

  /** Checks only the current state. For changes that the caller has made durable itself. */
  accept(): void {
    const { commitIndex, hardState, log } = this.#state;
    assert(hardState.term >= log.lastTerm, 'raft: no entry is from a future term');
    assert(commitIndex <= log.lastIndex, 'raft: only entries of the log are committed');
    assert(log.durableIndex <= log.lastIndex, 'raft: only entries of the log are durable');
    assert(log.membershipIndex <= log.lastIndex, 'raft: the membership is from the log');
    this.#checkRole();
    this.#term = hardState.term;
    this.#votedFor = hardState.votedFor;
    this.#integrity = hardState.integrity;
    this.#leader = this.#roles.leader;
    this.#commitIndex = commitIndex;
    this.#commitTerm = log.termAt(commitIndex);
  }

  #checkRole(): void {
    const { hardState, id, log } = this.#state;
    const role = this.#roles.current;
    if (role.is === 'follower') {
      assert(role.leader !== id, 'raft: a member does not follow itself');
      assert(role.matchIndex <= log.lastIndex, 'raft: only entries of the log match the leader');
      return;
    }
    assert(hardState.integrity !== 'damaged', 'raft: a damaged member only follows');
    if (role.is === 'candidate' && role.isPreVote) return;
    assert(hardState.votedFor === id, 'raft: a candidate or leader has voted for itself');
    if (role.is !== 'leader') return;
    assert(log.lastTerm === hardState.term, "raft: a leader's log ends in its own term");
    assert(log.lastIndex >= role.state.firstIndex, 'raft: a leader never removes its entries');
  }
}

/** A request for a pre-vote promises nothing. */
function concernsHardState(effect: Effect): boolean {
  if (effect.do !== 'send') return effect.do === 'save';
  return effect.message.type !== 'requestVote' || !effect.message.isPreVote;
}

function isRoleChange(effect: Effect): boolean {
  return effect.do === 'roleChanged';
}
