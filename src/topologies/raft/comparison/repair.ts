/**
 * What a member does when its data differs from the majority's.
 *
 *   sound ──▶ marked ──it does not lead──▶ saving the evidence ──▶ waiting ──a snapshot──▶ sound
 *
 * (1) The mark is a file, because the member's own snapshot may hold the difference. A restart
 *     therefore resumes the repair.
 * (2) A marked member neither leads nor sends a snapshot. Its log is not in doubt, so it still
 *     votes and stores entries.
 * (3) A difference that a snapshot does not cure must not keep the leader taking snapshots, so
 *     repeated repairs are delayed.
 * (4) A command that fails shows only that this member and the leader differ. The member asks for
 *     no snapshot until a majority is known to have run the command.
 */
import { isoText } from '../../../common/base/calendar.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { divergenceName } from '../../../database/persistence/directory/names.ts';
import type { ComparisonHost } from './host.ts';

const markFile = 'diverged';
const reportFile = 'divergence.txt';
/** A leader resigns if no member takes over within this many election timeouts. */
const transferTimeouts = 5;
const delayMsMin = 1000;
const delayMsMax = 300_000;
const reason = "its data differs from the majority's";

export class Repair {
  /** The number of times that this member was repaired. */
  completed = 0;
  /** The entry that this member could not run, until the verdict; see (4). Otherwise 0. */
  refusedIndex = 0;
  readonly #raft: ComparisonHost;
  #state: 'sound' | 'marked' | 'saving' | 'waiting';
  #sinceMs = 0;
  #delayMs = 0;
  #endedMs = Number.NEGATIVE_INFINITY;

  constructor(raft: ComparisonHost) {
    this.#raft = raft;
    const isMarked = !(raft.host.platform.disk.statNow(this.#pathOf(markFile)) instanceof Failure);
    this.#state = isMarked ? 'waiting' : 'sound';
    if (isMarked) raft.host.log.write('warning', `This member awaits its repair: ${reason}`);
  }

  /** Why this member must not lead, or undefined. */
  get obstacle(): string | undefined {
    return this.#state === 'sound' ? undefined : reason;
  }

  /** True while the member must not ask for the snapshot that replaces its data. */
  get isDelayed(): boolean {
    if (this.refusedIndex > 0) return true;
    const isResting = this.#raft.consensus.nowMs < this.#sinceMs + this.#delayMs;
    return this.#state === 'saving' || (this.#state === 'waiting' && isResting);
  }

  /** `report` says what differs. Without `isLasting`, a restart may try the member's data again. */
  begin(report: readonly string[], isLasting: boolean): void {
    const { consensus, host, journal } = this.#raft;
    const { disk } = host.platform;
    const { nowMs } = consensus;
    if (this.#state !== 'sound') return;
    const isRepeated = nowMs - this.#endedMs < 2 * delayMsMax;
    this.#delayMs = isRepeated ? Math.min(delayMsMax, 2 * this.#delayMs || delayMsMin) : 0;
    this.#state = 'marked';
    this.#sinceMs = nowMs;
    host.log.write('warning', `This member's data differs from the Raft group's: ${report[0]}`);
    journal.add('member-diverged', this.#raft.nameOf(consensus.id), report[0]);
    const heading = `${isoText(host.engine.keyspace.nowMs)} member ${consensus.id} differs in:`;
    const text = `${[heading, ...report].join('\n')}\n`;
    const unmarked = isLasting ? disk.replaceTextNow(this.#pathOf(markFile), '') : undefined;
    const failed = unmarked ?? disk.replaceTextNow(this.#pathOf(reportFile), text);
    if (failed !== undefined) this.#cannotKeep(failed.message);
    // The data of an earlier divergence would not match the report.
    disk.unlink(this.#pathOf(divergenceName), () => {});
    this.tick();
  }

  tick(): void {
    const { applier, consensus, host } = this.#raft;
    if (this.#state === 'sound') return;
    if (consensus.leadership !== undefined) {
      const leftMs =
        this.#sinceMs + transferTimeouts * consensus.electionTimeoutMs - consensus.nowMs;
      if (leftMs < 0) this.#raft.failLeader(reason);
      return;
    }
    // A rollback or a restart has replaced the data in which the difference was found.
    if (this.#state === 'marked' && applier.state === 'loading') this.#state = 'waiting';
    if (applier.state !== 'broken') applier.giveUp(consensus.commitIndex);
    if (this.#state !== 'marked' || host.snapshots.running !== undefined) return;
    this.#state = 'saving';
    this.#saveData();
  }

  #saveData(): void {
    const { applier, host, snapshots } = this.#raft;
    const store = this.#raft.storage.snapshots;
    const path = this.#pathOf(divergenceName);
    snapshots.write({ ...store.current!, index: applier.appliedIndex }, (result) => {
      if (this.#state === 'saving') this.#state = 'waiting';
      if (typeof result !== 'object') {
        this.#cannotKeep(result ?? 'the data set was replaced');
        return;
      }
      const failed = host.directory.keep(store.pathOf(result.name), path);
      if (failed === undefined) host.log.write('notice', `Saved the differing data as ${path}`);
      else this.#cannotKeep(failed.message);
    });
  }

  /** Called when a snapshot from the leader has become current. */
  received(): void {
    const { consensus, host, journal } = this.#raft;
    this.refusedIndex = 0;
    if (this.#state === 'sound') return;
    host.platform.disk.unlinkNow(this.#pathOf(markFile));
    this.#state = 'sound';
    this.#endedMs = consensus.nowMs;
    this.completed++;
    host.log.write('notice', "This member's data was replaced with the leader's");
    journal.add('member-repaired', this.#raft.nameOf(consensus.id));
  }

  #cannotKeep(why: string): void {
    this.#raft.host.log.write('warning', `Can't keep the evidence of the difference: ${why}`);
  }

  #pathOf(name: string): string {
    return this.#raft.storage.snapshots.pathOf(name);
  }
}
