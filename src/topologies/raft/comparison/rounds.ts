/**
 * The leader's side of the comparison, for one term. In a *round*, it computes the checksums of the
 * next subjects of a pass, and asks the other members for theirs at the same log index.
 *
 * (1) The request is sent before any later entry, so a member has not passed that index yet.
 * (2) Rounds take at most 1% of the time, except during RAFT COMPARE. They take far less while
 *     nothing has been written since a pass that found all members equal, except those that are
 *     still down.
 * (3) Subjects that differ are part of every round until all their parties agree on them.
 * (4) A member that has missed a round's deadline is not asked again until it has stored that
 *     round's entry. Otherwise, one with a full disk would delay every round until its deadline.
 * (5) A member that could not run a command is wrong only if a majority has run it. Until then the
 *     leader, which alone may have the acknowledged result, keeps serving and replaces no data.
 */

import { assert } from '../../../common/base/assert.ts';
import { type MemberId, memberOf, votersOf } from '../core/membership.ts';
import { RecentMap } from '../membership/recent-map.ts';
import type { MessageOf } from '../transport/messages.ts';
import type { Comparison } from './comparison.ts';
import { wholeElements } from './element-sum.ts';
import type { ComparisonHost } from './host.ts';
import { pass } from './pass.ts';
import { confirmCopy } from './provenance.ts';
import {
  decodeSums,
  describe,
  encodeSubjects,
  type Subject,
  subjectOf,
  unknown,
} from './subject.ts';
import type { SubjectSums } from './subject-sums.ts';
import { type Difference, decides, tally } from './tally.ts';

/** The work of one round, in bytes; see `ElementSum.cost`. It covers about 400 short keys. */
const roundCost = 256 * 1024;
const thoroughRoundCost = 4 * roundCost;
const roundRestMs = 100;
const passRestMs = 1000;
const restPerWork = 100;
const idleRestPerWork = 2000;
const idleRestMsMax = 5000;
const disputedMax = 16;

/** The result of RAFT COMPARE. `problem` is empty if all members are the same. */
export interface Outcome {
  readonly keys: number;
  readonly problem: string;
}

interface Pass {
  readonly subjects: Generator<Subject, void>;
  next: Subject | undefined;
  readonly firstIndex: number;
  /** The log's count of changes when the pass began. */
  readonly changes: number;
  hasDifference: boolean;
  keys: number;
  /** The members that have not given a checksum for every subject. */
  readonly absent: Set<MemberId>;
  /** Empty unless the pass is for RAFT COMPARE. */
  readonly waiters: readonly ((outcome: Outcome) => void)[];
}

interface Round {
  readonly number: number;
  readonly index: number;
  readonly pass: Pass;
  readonly subjects: readonly Subject[];
  readonly answers: Map<MemberId, readonly number[]>;
  /** For the members that have copied another one's data, that member. */
  readonly sources: Map<MemberId, MemberId>;
  readonly awaited: Set<MemberId>;
  /** For the members that could not run a command, its entry. */
  readonly refusals: Map<MemberId, number>;
  readonly deadlineMs: number;
}

export class Rounds {
  /** The members among which a difference is not resolved; see (3). */
  readonly #parties = new Set<MemberId>();
  readonly #raft: ComparisonHost;
  readonly #sums: SubjectSums;
  readonly #owner: Comparison;
  /** The index of the last round whose deadline each member has missed; see (4). */
  readonly #missed = new RecentMap<MemberId, number>();
  #disputed: readonly Subject[] = [];
  #pass: Pass | undefined;
  #round: Round | undefined;
  #rounds = 0;
  /** True while members that could not run a command have no verdict; see (5). */
  #isContested = false;
  #confirmedIndex = 0;
  /** The latest complete pass, if it found no difference. */
  #cleanPass: Pass | undefined;
  #restUntilMs: number;
  #idleRestUntilMs = 0;
  readonly #waiters: ((outcome: Outcome) => void)[] = [];

  constructor(raft: ComparisonHost, sums: SubjectSums, owner: Comparison) {
    this.#raft = raft;
    this.#sums = sums;
    this.#owner = owner;
    // The clients that have waited for this leader come first.
    this.#restUntilMs = raft.consensus.nowMs + roundRestMs;
  }

  get isUnresolved(): boolean {
    return this.#parties.size > 0 || this.#isContested;
  }

  /** Calls `done` after a thorough pass that begins after this call. */
  compareAll(done: (outcome: Outcome) => void): void {
    this.#waiters.push(done);
  }

  /** Must be called between turns, when the data set is exactly what the log describes. */
  advance(): void {
    if (this.#round !== undefined) this.#endIfDue(this.#round);
    if (this.#round !== undefined) return;
    const isThorough = (this.#pass?.waiters.length ?? 0) > 0;
    if (this.#waiters.length > 0 && !isThorough) this.#pass = this.#newPass();
    else if (!isThorough && this.#isResting) return;
    this.#pass ??= this.#newPass();
    this.#begin(this.#pass);
  }

  /** See (2). */
  get #isResting(): boolean {
    const { consensus, log, transport } = this.#raft;
    const clean = this.#cleanPass;
    if (consensus.nowMs < this.#restUntilMs) return true;
    if (clean?.changes !== log.changes || this.isUnresolved) return false;
    for (const id of consensus.leadership?.peers.keys() ?? []) {
      if (!transport.isResponsive(id)) clean.absent.add(id);
      else if (clean.absent.has(id)) return false;
    }
    return consensus.nowMs < this.#idleRestUntilMs;
  }

  #newPass(): Pass {
    const { host, log, settings } = this.#raft;
    const waiters = this.#waiters.splice(0);
    const subjects = pass({
      keyspace: host.engine.keyspace,
      values: this.#sums.values,
      settings: settings.all.map(([name]) => name),
      isThorough: waiters.length > 0,
    });
    return {
      subjects,
      next: subjects.next().value ?? undefined,
      firstIndex: log.lastIndex,
      changes: log.changes,
      hasDifference: false,
      keys: 0,
      absent: new Set(),
      waiters,
    };
  }

  #begin(current: Pass): void {
    const { consensus, host, log, transport } = this.#raft;
    const { config, engine } = host;
    const { id, leadership, nowMs, term } = consensus;
    const isThorough = current.waiters.length > 0;
    const asked = [...(leadership?.peers ?? [])]
      .filter(
        ([one, { durableIndex }]) =>
          transport.isResponsive(one) && durableIndex >= (this.#missed.get(one) ?? 0),
      )
      .map(([one]) => one);
    this.#restUntilMs = nowMs + roundRestMs;
    if (asked.length === 0 && !isThorough) return;
    assert(host.replication.offset === log.lastOffset, 'raft: a round compares logged data');
    const window = isThorough ? wholeElements : 1 + (host.platform.random.next32() >>> 2);
    const startUs = engine.monotonicUs();
    const subjects = [subjectOf('sizes'), ...this.#disputed];
    const own = this.#sums.round(window, () => this.#gather(current, subjects));
    const index = log.lastIndex;
    const number = ++this.#rounds;
    const request = { term, round: number, index, window, subjects: encodeSubjects(subjects) };
    const confirmedIndex = this.#confirmedIndex;
    for (const one of asked)
      transport.outbound(one)?.send({ type: 'compare', ...request, confirmedIndex });
    const workMs = (engine.monotonicUs() - startUs) / 1000;
    const restMs = restPerWork * workMs;
    this.#idleRestUntilMs = nowMs + Math.min(idleRestPerWork * workMs, idleRestMsMax);
    this.#restUntilMs = nowMs + Math.max(restMs, current.next ? roundRestMs : passRestMs);
    this.#round = {
      number,
      index,
      pass: current,
      subjects,
      answers: new Map([[id, own]]),
      sources: new Map([[id, this.#raft.state.copy?.source ?? '']]),
      awaited: new Set(asked),
      refusals: new Map(),
      deadlineMs: nowMs + config.integer('raft-wait-timeout'),
    };
  }

  /** Adds subjects of the pass to the given ones. Returns the checksums of all. */
  #gather(current: Pass, subjects: Subject[]): number[] {
    const sums = this.#sums;
    const own = subjects.map((subject) => sums.of(subject));
    const costMax = sums.cost + (current.waiters.length > 0 ? thoroughRoundCost : roundCost);
    while (current.next !== undefined && sums.cost < costMax) {
      if (current.next.kind === 'key') current.keys++;
      subjects.push(current.next);
      own.push(sums.of(current.next));
      current.next = current.subjects.next().value ?? undefined;
    }
    return own;
  }

  answered(from: MemberId, reply: MessageOf<'compareReply'>): void {
    const { refusedIndex, round: number, source, sums } = reply;
    const round = this.#round;
    if (round?.number !== number || !round.awaited.delete(from)) return;
    const answer = decodeSums(sums);
    if (answer.length === round.subjects.length) round.answers.set(from, answer);
    round.sources.set(from, source);
    if (refusedIndex > 0 && refusedIndex <= round.index) round.refusals.set(from, refusedIndex);
  }

  #endIfDue(round: Round): void {
    const { consensus, log, transport } = this.#raft;
    const { answers, awaited, pass: current } = round;
    for (const id of awaited) if (!transport.isResponsive(id)) awaited.delete(id);
    if (awaited.size > 0 && consensus.nowMs < round.deadlineMs) return;
    for (const id of awaited) this.#missed.set(id, round.index);
    this.#round = undefined;
    for (const { id } of log.membership.members) {
      if (answers.get(id)?.includes(unknown.building) !== false) current.absent.add(id);
    }
    const voters = votersOf(log.membership).map(({ id }) => id);
    const differences = tally(answers, voters, round.sources);
    current.hasDifference ||= differences.length > 0;
    const contest = this.#judgeRefusals(round, voters);
    const problem = differences.length > 0 ? this.#problemOf(round, differences) : contest;
    const isThorough = current.waiters.length > 0;
    if (current.next === undefined || (isThorough && problem !== ''))
      this.#endPass(current, problem);
    this.#judge(round, differences, problem);
  }

  /** See (5). Returns the problem that remains, or an empty string. */
  #judgeRefusals({ answers, index, refusals, sources }: Round, voters: MemberId[]): string {
    const wasContested = this.#isContested;
    this.#isContested = refusals.size > 0 && !decides([...answers.keys()], voters, sources);
    if (!this.#isContested) {
      for (const [id, at] of refusals) this.#owner.condemn(id, [`a majority has run entry ${at}`]);
      return '';
    }
    const names = [...refusals.keys()].map((id) => this.#raft.nameOf(id)).join(', ');
    const where = `Raft members differ at entry ${Math.min(...refusals.values())}`;
    const problem = `${where}, which fails on ${names}; no majority decides, so no data is replaced`;
    if (wasContested) return problem;
    this.#found(problem);
    // After a restart, the command might fail here too, and its result would be gone.
    this.#raft.snapshots.want(index);
    return problem;
  }

  #found(problem: string): void {
    this.#raft.host.log.write('warning', problem);
    this.#raft.journal.add('members-differ', this.#raft.nameOf(this.#raft.state.id), problem);
    this.#owner.differences++;
  }

  #endPass(ended: Pass, difference: string): void {
    const { absent, firstIndex, hasDifference, keys, next, waiters } = ended;
    const { log } = this.#raft;
    const names = [...absent].map((id) => this.#raft.nameOf(id)).join(', ');
    const absence =
      absent.size === 0 ? '' : `Can't compare all data of ${names}: down, loading or behind`;
    this.#pass = undefined;
    this.#cleanPass = next === undefined && !hasDifference ? ended : undefined;
    if (next === undefined && absent.size + 1 < log.membership.members.length) this.#owner.passes++;
    if (next === undefined && absent.size === 0 && !hasDifference) {
      this.#confirmedIndex = firstIndex;
      confirmCopy(this.#raft, firstIndex);
    }
    for (const done of waiters) done({ keys, problem: difference || absence });
  }

  #problemOf({ index, subjects }: Round, differences: readonly Difference[]): string {
    // The first subject is the number of keys, which says less than any other.
    const { at, parties, wrong } = differences.find((one) => one.at > 0) ?? differences[0];
    const names = (wrong.length > 0 ? wrong : parties)
      .map((id) => this.#raft.nameOf(id))
      .join(', ');
    const who = wrong.length > 0 ? `${names} from the majority` : `${names}; no majority decides`;
    return `Raft members differ at entry ${index} in ${describe(subjects[at])} (${who})`;
  }

  #judge(round: Round, differences: readonly Difference[], problem: string): void {
    const { consensus, host, journal, log } = this.#raft;
    const { answers, subjects } = round;
    const parties = this.#parties;
    for (const id of parties) if (memberOf(log.membership, id) === undefined) parties.delete(id);
    if (differences.length === 0) {
      const hasAnswered = (id: MemberId): boolean =>
        answers
          .get(id)
          ?.slice(0, 1 + this.#disputed.length)
          .includes(unknown.building) === false;
      if (this.#disputed.length === 0 || ![...parties].every(hasAnswered)) return;
      host.log.write('notice', 'The Raft members agree again');
      journal.add('members-agree', this.#raft.nameOf(consensus.id));
      this.#disputed = [];
      parties.clear();
      return;
    }
    if (this.#disputed.length === 0) this.#found(problem);
    this.#disputed = differences.map(({ at }) => subjects[at]).slice(-disputedMax);
    for (const id of differences.flatMap((one) => one.parties)) parties.add(id);
    for (const id of new Set(differences.flatMap(({ wrong }) => wrong))) {
      const own = differences.filter(({ wrong }) => wrong.includes(id));
      this.#owner.condemn(id, this.#reportOf(round, own));
    }
  }

  #reportOf({ answers, index, subjects }: Round, differences: readonly Difference[]): string[] {
    return differences
      .slice(-disputedMax)
      .toReversed()
      .map(({ at, parties }) => {
        const sums = parties.map(
          (id) => `${this.#raft.nameOf(id)} ${answers.get(id)?.[at].toString(16)}`,
        );
        return `${describe(subjects[at])} at entry ${index} (checksums: ${sums.join(', ')})`;
      });
  }
}
