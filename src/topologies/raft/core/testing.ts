/**
 * Consensus cores for tests, with logs in memory. Nothing happens unless a test makes it happen:
 * each member has its own clock, and a message stays in flight until it is delivered.
 */
import { Prng } from '../../../common/base/prng.ts';
import { Consensus } from './consensus.ts';
import type { MemberId, Membership } from './membership.ts';
import type { CoreMessage, Effect, Entry, HardState, Log, LogBase } from './protocol.ts';

const electionTimeoutMs = 600;

export interface Letter {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly message: CoreMessage;
}

export class Lab {
  readonly members = new Map<MemberId, LabMember>();
  inFlight: Letter[] = [];
  readonly lines: string[] = [];

  /** All members begin with one committed entry of term 1, which holds the membership. */
  constructor(voters: readonly MemberId[], learners: readonly MemberId[] = []) {
    const ids = [...voters, ...learners];
    const members = ids.map((id) => ({ id, address: id, isVoter: voters.includes(id) }));
    for (const id of ids)
      this.members.set(id, new LabMember(id, { members, awaited: [], removed: [] }));
  }

  get(id: MemberId): LabMember {
    const member = this.members.get(id);
    if (member === undefined) throw new Error(`lab: no member ${id}`);
    return member;
  }

  /** Gives a member's core an input, and then does what a server does at the end of a turn. */
  act(id: MemberId, input: (core: Consensus) => readonly Effect[]): void {
    const member = this.get(id);
    const { core, log } = member;
    const { commitIndex } = core;
    const confirmedRound = core.leadership?.confirmedRound ?? 0;
    this.#perform(member, input(core));
    this.#perform(member, core.replicate());
    if (!member.isDiskSlow && log.durableIndex < log.lastIndex) {
      log.durableIndex = log.lastIndex;
      this.#perform(member, core.synced());
    }
    if (core.commitIndex > commitIndex) this.lines.push(`${id} commits ${core.commitIndex}`);
    const round = core.leadership?.confirmedRound ?? 0;
    if (round > confirmedRound) this.lines.push(`${id} may answer the reads of round ${round}`);
  }

  #perform(member: LabMember, effects: readonly Effect[]): void {
    const { id } = member;
    for (const effect of effects) {
      if (effect.do === 'save') member.saved = { ...member.core.hardState };
      else if (effect.do === 'send') {
        this.inFlight.push({ from: id, to: effect.to, message: effect.message });
      } else if (effect.do === 'truncated') this.lines.push(`${id} removes from ${effect.index}`);
      else if (effect.do === 'sendSnapshot') this.lines.push(`${effect.to} needs a snapshot`);
      else if (effect.do === 'refused')
        this.lines.push(`${id} refuses ${effect.from}: ${effect.why}`);
      else if (effect.role !== 'follower') {
        this.lines.push(`${id} is ${effect.role} in term ${effect.term}`);
      } else if (effect.leader !== undefined) this.lines.push(`${id} follows ${effect.leader}`);
      else if (member.wasLeader) this.lines.push(`${id} steps down: ${effect.reason}`);
      if (effect.do === 'roleChanged') member.wasLeader = effect.role === 'leader';
    }
  }

  /** Removes the oldest message that matches from the network, and returns it. */
  take(matches: (letter: Letter) => boolean): Letter | undefined {
    const at = this.inFlight.findIndex(matches);
    return at < 0 ? undefined : this.inFlight.splice(at, 1)[0];
  }

  deliver({ from, message, to }: Letter): void {
    this.act(to, (core) => core.receive(from, message));
  }
}

class LabMember {
  readonly id: MemberId;
  readonly log: MemoryLog;
  core: Consensus;
  saved: HardState = { term: 1, votedFor: '', integrity: 'sound' };
  /** While set, nothing is fsynced. */
  isDiskSlow = false;
  wasLeader = false;

  constructor(id: MemberId, membership: Membership) {
    this.id = id;
    this.log = new MemoryLog(membership);
    this.core = this.#start(1);
  }

  /** Starts again with what is on the disk, of which only the entries up to `index` are left. */
  restart(index = this.log.durableIndex): void {
    this.log.truncate(index + 1);
    this.wasLeader = false;
    this.core = this.#start(Math.min(this.core.commitIndex, index));
  }

  #start(commitIndex: number): Consensus {
    const { id, log, saved: hardState } = this;
    const random = new Prng(1);
    return new Consensus({ id, log, hardState, commitIndex, electionTimeoutMs, random });
  }
}

export function labEntry(index: number, term: number): Entry {
  return { index, term, kind: 'data', offset: 0, record: new Uint8Array(1) };
}

/** It yields one entry at a time, so that each travels in a message of its own. */
class MemoryLog implements Log {
  readonly lastOffset = 0;
  /** The term of each entry, after a 0 for the empty log. */
  terms = [0, 1];
  durableIndex = 1;
  /** The entries up to here cannot be read. */
  compactedIndex = 1;
  #memberships: { readonly index: number; readonly membership: Membership }[];

  constructor(membership: Membership) {
    this.#memberships = [{ index: 1, membership }];
  }

  get lastIndex(): number {
    return this.terms.length - 1;
  }

  get lastTerm(): number {
    return this.terms[this.lastIndex];
  }

  get membership(): Membership {
    return this.membershipAt(this.lastIndex);
  }

  get membershipIndex(): number {
    return this.#memberships[this.#memberships.length - 1].index;
  }

  membershipAt(index: number): Membership {
    const known = this.#memberships.findLast((change) => change.index <= index);
    return (known ?? this.#memberships[0]).membership;
  }

  termAt(index: number): number | undefined {
    return this.terms[index];
  }

  termStart(index: number): number {
    return this.terms.indexOf(this.terms[index]);
  }

  continuesFrom(index: number): boolean {
    return index >= this.compactedIndex && index <= this.lastIndex;
  }

  entries(from: number): readonly Entry[] {
    return [labEntry(from, this.terms[from])];
  }

  append({ index, term }: Entry): void {
    if (index !== this.lastIndex + 1 || term < this.lastTerm) throw new Error('lab: wrong entry');
    this.terms.push(term);
  }

  appendControl(term: number, membership?: Membership): void {
    this.append(labEntry(this.lastIndex + 1, term));
    if (membership !== undefined) this.#memberships.push({ index: this.lastIndex, membership });
  }

  truncate(index: number): void {
    if (index <= this.compactedIndex) throw new Error('lab: the entry is in the snapshot');
    this.terms.splice(index);
    this.durableIndex = Math.min(this.durableIndex, this.lastIndex);
    this.#memberships = this.#memberships.filter((change) => change.index < index);
  }

  /** Describes a snapshot of the entries up to `index`. */
  baseAt(index: number): LogBase {
    const terms = [...new Set(this.terms.slice(1, index + 1))].map((term) => {
      return { index: this.terms.indexOf(term), term };
    });
    const membership = this.membershipAt(index);
    return { index, term: this.terms[index], offset: 0, membership, terms };
  }

  rebase({ index, term, terms = [] }: LogBase): void {
    this.compactedIndex = index;
    if (this.terms[index] === term) return;
    this.terms = Array.from({ length: index + 1 }, (_, at) => {
      return terms.findLast((start) => start.index <= at)?.term ?? 0;
    });
    this.durableIndex = index;
  }
}
