/**
 * The AOF as a policy of the commit barrier. The writer normally writes a turn's changes just
 * before the barrier opens, so output is held only if that write was postponed, or if the fsync of
 * `always` runs in the background.
 *
 * (1) A client gets no reply while one of its own writes is not in the file.
 * (2) With `appendfsync always` or a strict writer, that also goes for the writes of other clients.
 */
import {
  type CommitBarrier,
  type CommitPolicy,
  type Hold,
  OffsetHold,
} from '../../engine/clients/commit-barrier.ts';
import type { Session } from '../../engine/session.ts';
import type { AppendOnlyLog } from './log.ts';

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
    if (!this.#awaitsWrite(session) || !writer.isOpen || writer.problem !== undefined) {
      return undefined;
    }
    this.hasHolds = true;
    return new OffsetHold(writer.endAt, this.#safeAt);
  }

  /**
   * Called when the buffered changes cannot be written. They have been applied and may still reach
   * the file, so an error would be as wrong as an acknowledgement. Their clients are disconnected.
   */
  dropReplies(sessions: Iterable<Session>): void {
    for (const session of [...sessions]) {
      const { carrier, heldOutput, reply } = session;
      const hasOutput = reply.length + (heldOutput?.length ?? 0) > 0;
      if (hasOutput && this.#awaitsWrite(session)) carrier.close('now');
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

  readonly #safeAt = (): number => {
    const { writer } = this.#log;
    return writer.isOpen && writer.problem === undefined ? writer.safeAt : Number.POSITIVE_INFINITY;
  };
}
