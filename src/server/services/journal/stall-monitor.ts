/**
 * Adds events that produce no log line to the event journal: evictions, pauses, stalls of the whole
 * server, and CONFIG SET changes.
 *
 * (1) `check` is called about 10 times a second. If a call is at least `stallMsMin` late, the
 *     server was stalled by a long command, garbage collection or the system.
 */
import type { JournalHost } from './host.ts';

const periodMs = 100;
const stallMsMin = 100;

export class StallMonitor {
  /** The number of stalls and their total duration. */
  stalls = 0;
  stalledMs = 0;
  readonly #host: JournalHost;
  #evicted = 0;
  #isPaused = false;
  #checkedUs = 0;

  constructor(host: JournalHost) {
    this.#host = host;
    const { config, engine, log } = host;
    config.wasSet = (name, value) => {
      const shown = config.isSensitive(name) ? '(redacted)' : value;
      log.notes.add('config', engine.keyspace.nowMs, `CONFIG SET ${name} ${shown}`);
    };
  }

  check(nowUs: number): void {
    const { engine, log } = this.#host;
    const { keyspace, pause } = engine;
    const { nowMs } = keyspace;
    const { evictedKeys } = keyspace.eviction;
    if (evictedKeys > this.#evicted) {
      log.notes.count('evicted', nowMs, evictedKeys - this.#evicted);
    }
    this.#evicted = evictedKeys;
    const isPaused = pause.isActive(nowMs);
    if (isPaused && !this.#isPaused) {
      const untilMs = Math.min(pause.untilMs, nowMs + 1e12) - nowMs;
      log.notes.add('paused', nowMs, '', Math.round(untilMs));
    }
    this.#isPaused = isPaused;
    const lateMs = this.#checkedUs === 0 ? 0 : (nowUs - this.#checkedUs) / 1000 - periodMs;
    this.#checkedUs = nowUs;
    if (lateMs < stallMsMin) return;
    this.stalls++;
    this.stalledMs += lateMs;
    log.notes.add('stalled', nowMs, '', Math.round(lateMs));
  }
}
