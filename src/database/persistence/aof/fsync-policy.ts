/**
 * `appendfsync always` as a policy of the commit barrier: no output leaves while the AOF has
 * changes that are not on disk. The writer normally writes and fsyncs them just before the barrier
 * opens, so output is held only if that write was postponed or the fsync runs in the background.
 * With `holdAlways`, output also waits for a postponed write under the other settings.
 */
import {
  type CommitBarrier,
  type CommitPolicy,
  type Hold,
  OffsetHold,
} from '../../engine/clients/commit-barrier.ts';
import type { Config } from '../../engine/config/config.ts';
import type { AppendOnlyLog } from './log.ts';

export class FsyncPolicy implements CommitPolicy {
  /** True if `advance` may have output to release. */
  hasHolds = false;
  readonly #log: AppendOnlyLog;
  readonly #barrier: CommitBarrier;
  #isPermanent = false;

  constructor(log: AppendOnlyLog, barrier: CommitBarrier, config: Config) {
    this.#log = log;
    this.#barrier = barrier;
    config.watch(['appendfsync'], () => {
      const isOn = this.#isPermanent || config.enumeration('appendfsync') === 'always';
      barrier.use(this, isOn ? 'first' : 'off');
    });
  }

  holdAlways(): void {
    this.#isPermanent = true;
    this.#barrier.use(this, 'first');
  }

  holdFor(): Hold | undefined {
    const { writer } = this.#log;
    if (writer.endAt <= this.#safeAt()) return undefined;
    this.hasHolds = true;
    return new OffsetHold(writer.endAt, this.#safeAt);
  }

  /** Call after the writer has had a chance to write. */
  advance(): void {
    if (!this.hasHolds) return;
    this.hasHolds = this.#log.writer.endAt > this.#log.writer.safeAt && this.#log.writer.isOpen;
    this.#barrier.advance();
  }

  readonly #safeAt = (): number => {
    const { writer } = this.#log;
    return writer.isOpen && writer.problem === undefined ? writer.safeAt : Number.POSITIVE_INFINITY;
  };
}
