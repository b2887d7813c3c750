/**
 * Compares the members' data and settings continuously; see docs/decisions/raft.md.
 *
 *   leader: pass ──▶ round ──`compare`──▶ member: applies the log up to the round's index
 *           tally ◀──`compareReply`───────────────┘
 *             └──`diverged`──▶ member: repair
 *
 * This class answers the leader, and connects the other parts to the rest of Raft mode.
 */

import { replyErrors } from '../../../database/engine/reply-error.ts';
import type { StreamRefusal } from '../../replication/replica/stream.ts';
import type { MemberId } from '../core/membership.ts';
import { requirePass } from '../settings/names.ts';
import type { Channel } from '../transport/channel.ts';
import type { MessageOf } from '../transport/messages.ts';
import type { ComparisonHost } from './host.ts';
import { confirmCopy } from './provenance.ts';
import { Repair } from './repair.ts';
import { Requests } from './requests.ts';
import { Rounds } from './rounds.ts';
import { decodeSubjects, encodeSums, type Subject, unknown } from './subject.ts';
import { SubjectSums } from './subject-sums.ts';

interface Question extends Omit<MessageOf<'compare'>, 'subjects'> {
  readonly channel: Channel;
  readonly subjects: readonly Subject[];
}

export class Comparison {
  readonly repair: Repair;
  readonly requests = new Requests();
  /** The differences that this member has found as the leader, or was found to have. */
  differences = 0;
  /** The passes that this member has completed as the leader. */
  passes = 0;
  readonly #raft: ComparisonHost;
  readonly #sums: SubjectSums;
  #leading: { readonly term: number; readonly rounds: Rounds } | undefined;
  #question: Question | undefined;

  constructor(raft: ComparisonHost) {
    this.#raft = raft;
    this.#sums = new SubjectSums(raft.host);
    this.repair = new Repair(raft);
  }

  /** True if this member awaits its repair, or leads and knows of an unresolved difference. */
  get isAlarmed(): boolean {
    return this.repair.obstacle !== undefined || this.#rounds?.isUnresolved === true;
  }

  tick(): void {
    this.repair.tick();
    this.requests.tick(this.#raft, this.#rounds);
    this.applied();
  }

  answered(from: MemberId, reply: MessageOf<'compareReply'>): void {
    if (reply.term === this.#raft.consensus.term) this.#rounds?.answered(from, reply);
  }

  compareAll(channel: Channel, request: number): void {
    this.#rounds?.compareAll((outcome) => {
      channel.send({ type: 'compareAllReply', request, ...outcome });
    });
  }

  condemned(by: MemberId, { report, term }: MessageOf<'diverged'>): void {
    if (term !== this.#raft.consensus.term || by !== this.#raft.consensus.leader) return;
    this.repair.refusedIndex = 0;
    this.#diverged(report.split('\n'), true);
  }

  /** Called when a command of the log fails. It succeeded on the leader, with other data. */
  refused(index: number, { command, text }: StreamRefusal): void {
    if (command === undefined || text === replyErrors.arenaFull) return;
    this.repair.refusedIndex = index;
    this.#diverged([`${command.name} at entry ${index} fails with ${text.split(' ', 1)}`], false);
  }

  #diverged(report: readonly string[], isLasting: boolean): void {
    if (this.repair.obstacle !== undefined) return;
    this.differences++;
    this.repair.begin(report, isLasting);
  }

  // On the leader.

  get #rounds(): Rounds | undefined {
    const { leadership, term } = this.#raft.consensus;
    if (leadership === undefined) this.#leading = undefined;
    else if (this.#leading?.term !== term) {
      this.#leading = { term, rounds: new Rounds(this.#raft, this.#sums, this) };
    }
    return this.#leading?.rounds;
  }

  /** Called at the end of each turn, before its entry is sent. */
  afterFlush(): void {
    const { host, leader } = this.#raft;
    if (leader?.isServing !== true || leader.hasChanges || host.engine.gates.busy !== undefined)
      return;
    if (this.repair.obstacle === undefined) this.#rounds?.advance();
  }

  /** Called for a member that differs from the majority, with the lines of a report. */
  condemn(id: MemberId, report: readonly string[]): void {
    const { consensus, transport } = this.#raft;
    const { term } = consensus;
    if (id === consensus.id) this.repair.begin(report, true);
    else transport.outbound(id)?.send({ type: 'diverged', term, report: report.join('\n') });
  }

  // On the other members.

  asked(channel: Channel, message: MessageOf<'compare'>): void {
    const { leader, term } = this.#raft.consensus;
    const isFromLeader = message.term === term && channel.id === leader;
    const subjects = isFromLeader ? decodeSubjects(message.subjects) : undefined;
    if (isFromLeader) confirmCopy(this.#raft, message.confirmedIndex);
    this.#question = { ...message, channel, subjects: subjects ?? [] };
    this.applied();
  }

  /** Called after each entry that is applied. Answers the leader if its index has been reached. */
  applied(): void {
    const question = this.#question;
    if (question === undefined) return;
    const { applier, log } = this.#raft;
    const { channel, index, round, subjects, term } = question;
    const isLoaded = applier.state === 'ready' && this.repair.obstacle === undefined;
    if (isLoaded && applier.appliedIndex < index && subjects.length > 0) return;
    this.#question = undefined;
    // A former leader may have run another entry with this index, and not yet rolled it back.
    const isThere = isLoaded && applier.appliedIndex === index && log.termAt(index) === term;
    const sums = encodeSums(isThere ? this.#answer(question) : []);
    const source = this.#raft.state.copy?.source ?? '';
    const { refusedIndex } = this.repair;
    channel.send({ type: 'compareReply', term, round, sums, source, refusedIndex });
  }

  #answer({ index, subjects, window }: Question): number[] {
    const { applier, log, settings } = this.#raft;
    const sums = this.#sums;
    // Scripts lag behind the applied entries, and users run ahead of them.
    applier.syncSettings();
    if (applier.state !== 'ready') return [];
    const isAhead = log.configurationEntries.some(
      (entry) => entry.index > index && entry.index <= settings.access.index,
    );
    return sums.round(window, () =>
      subjects.map((one) => (isAhead && isAccess(one) ? unknown.ahead : sums.of(one))),
    );
  }
}

function isAccess({ kind, name }: Subject): boolean {
  return kind === 'setting' && (name === 'users' || name === requirePass);
}
