/**
 * The clock that timestamps changes for backups. A change gets the same timestamp on all servers,
 * no matter how far a replica lags. For this, the primary sends its time (a time mark) in the
 * replication stream before the first change of each second:
 *
 *   PING "starling:at 1782050405000" ∙ SET a 1 ∙ SET b 2 ∙ PING "starling:at 1782050406000" ∙ …
 *
 * (1) When a time mark arrives, every change that was made before that time has already arrived.
 * (2) Redis and Valkey send no time marks, so their replicas use their own clocks.
 */
import type { StreamClock } from '../../../../database/engine/feed.ts';
import { appliesStream, type BackupHost } from '../host.ts';

/**
 * If changes arrive this long after the last time mark, the primary is assumed not to send time
 * marks.
 */
const silentUsMax = 5_000_000;

export class StreamTime implements StreamClock {
  readonly #server: BackupHost;
  #markedMs: number | undefined;
  #markedUs = 0;

  constructor(server: BackupHost) {
    this.#server = server;
  }

  /** True if this server is a replica whose primary sends time marks. */
  get hasMark(): boolean {
    return this.#markedMs !== undefined && appliesStream(this.#server);
  }

  get nowMs(): number {
    const markedMs = appliesStream(this.#server) ? this.#markedMs : undefined;
    return markedMs ?? this.#server.engine.keyspace.nowMs;
  }

  /**
   * The time for a snapshot. Unlike `nowMs`, it advances between time marks, which are a minute
   * apart while the primary is idle. It is never earlier than the changes that have been applied.
   */
  get snapshotMs(): number {
    const sinceMarkUs = this.hasMark ? this.#server.engine.monotonicUs() - this.#markedUs : 0;
    return this.nowMs + Math.floor(sinceMarkUs / 1000);
  }

  /** Called when the data set is replaced. The last time mark says nothing about the new data. */
  forgetMark(): void {
    this.#markedMs = undefined;
  }

  /** Handles a time mark from the primary. */
  applyMark(text: string): void {
    const { engine } = this.#server;
    if (!appliesStream(this.#server) || !/^\d{12,14}$/.test(text)) return;
    this.#markedMs = Number(text);
    this.#markedUs = engine.monotonicUs();
  }

  /** `hasChanged` is true if the data has changed since the last tick. */
  tick(hasChanged: boolean): void {
    const { engine } = this.#server;
    const nowUs = engine.monotonicUs();
    if (!appliesStream(this.#server)) {
      // If this server becomes a replica, it has all changes up to this time.
      this.#markedMs = engine.keyspace.nowMs;
      this.#markedUs = nowUs;
    } else if (hasChanged && nowUs - this.#markedUs > silentUsMax) this.#markedMs = undefined;
  }
}
