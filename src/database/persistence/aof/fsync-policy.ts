/**
 * The AOF as a policy of the commit barrier. The writer normally writes a turn's changes just
 * before the barrier opens, so output is held only if that write was postponed or has failed, or
 * if the fsync of `always` runs in the background.
 *
 * (1) A client gets no reply while one of its own writes is not in the file.
 * (2) With `appendfsync always` or a strict writer, that also goes for the writes of other clients.
 * (3) A write that the disk has refused has been applied, and reaches the file when the disk
 *     recovers, so its reply waits for that. A client that was disconnected would send it again,
 *     and get an error for a write that has taken effect. Meanwhile, (2) is suspended, so that the
 *     other clients can still read.
 * (4) Replies are sent in order, so an application with one connection cannot read during that
 *     wait. After `outageUsMax`, a connection with further replies is therefore closed after all.
 */
import {
  type CommitBarrier,
  type CommitPolicy,
  type Hold,
  OffsetHold,
} from '../../engine/clients/commit-barrier.ts';
import type { Session } from '../../engine/session.ts';
import type { AppendOnlyLog } from './log.ts';

export const outageUsMax = 10_000_000;

export class FsyncPolicy implements CommitPolicy {
  /** True if `advance` may have output to release. */
  hasHolds = false;
  readonly #log: AppendOnlyLog;
  readonly #barrier: CommitBarrier;

  constructor(log: AppendOnlyLog, barrier: CommitBarrier) {
    this.#log = log;
    this.#barrier = barrier;
    barrier.use(this, 'first');
  }

  holdFor(session: Session): Hold | undefined {
    const { writer } = this.#log;
    if (!this.#awaitsWrite(session) || !writer.isOpen) return undefined;
    const { loggedAt } = session;
    if (writer.problem !== undefined && loggedAt <= writer.safeAt) return undefined;
    this.hasHolds = true;
    return new OffsetHold(writer.endAt, () => this.#safeAt(loggedAt));
  }

  /**
   * Called when the buffered changes cannot be written. An error would be as wrong as an
   * acknowledgement, so the clients are disconnected if the file is gone for good; see (3).
   */
  dropReplies(sessions: Iterable<Session>): void {
    if (this.#log.writer.isOpen) return;
    for (const session of [...sessions]) {
      const { carrier, heldOutput, reply } = session;
      const hasOutput = reply.length + (heldOutput?.length ?? 0) > 0;
      if (hasOutput && this.#awaitsWrite(session)) carrier.close('now');
    }
  }

  /** Called regularly once the disk has refused writes for `outageUsMax`; see (4). */
  freeReaders(sessions: Iterable<Session>): void {
    if (!this.hasHolds) return;
    for (const { carrier, heldOutput, loggedAt } of [...sessions]) {
      if (loggedAt <= this.#log.writer.safeAt) continue;
      const turns = heldOutput?.holds.filter(({ length }) => length > 0).length ?? 0;
      if (turns > 1) carrier.close('now');
    }
  }

  /** Call after the writer has had a chance to write. */
  advance(): void {
    if (!this.hasHolds) return;
    this.hasHolds = this.#log.writer.endAt > this.#log.writer.safeAt && this.#log.writer.isOpen;
    this.#barrier.advance();
  }

  #awaitsWrite({ loggedAt }: Session): boolean {
    const { endAt, isStrict, safeAt, syncsAlways } = this.#log.writer;
    return endAt > safeAt && (loggedAt > safeAt || syncsAlways || isStrict);
  }

  /** `loggedAt` is the end of the client's own writes. */
  #safeAt(loggedAt: number): number {
    const { isOpen, problem, safeAt } = this.#log.writer;
    const waits = isOpen && (problem === undefined || loggedAt > safeAt);
    return waits ? safeAt : Number.POSITIVE_INFINITY;
  }
}
