/**
 * Decides when the defragmenter runs and how much CPU time it gets, according to the
 * `active-defrag-*` directives. A defragmentation cycle runs in short time slices, on a timer of
 * its own. Giving the defragmenter a share of each server tick instead would block clients for up
 * to 25 ms at a time.
 */
import type { Server } from './server.ts';

/** The minimum length of a slice, which also applies if `active-defrag-cycle-us` is 0. */
const sliceUsMin = 50;
/** A change in the number of wasted or used bytes is ignored if it is less than this fraction. */
const changeShareMin = 0.05;

export class ActiveDefrag {
  /** The share of CPU time that the running cycle may take, in percent; 0 if none runs. */
  cpuPercent = 0;
  readonly #server: Server;
  #isOn = false;
  #isScheduled = false;
  #startedUs = 0;
  #finishedUs = 0;
  #usedAtStart = 0;
  /**
   * The wasted bytes that the last cycle could not free. Another cycle could not free them either.
   */
  #remainingBytes = 0;
  /** Keys were deleted during the last cycle, leaving holes that need another cycle. */
  #isUnfinished = false;
  /**
   * Timers count whole milliseconds, so the delay between slices is rounded down. This is the
   * remainder, which is added to the next delay.
   */
  #owedUs = 0;

  constructor(server: Server) {
    this.#server = server;
    const { config, engine } = server;
    config.watch(['activedefrag', 'active-defrag-threshold-lower'], () => {
      this.#isOn = config.bool('activedefrag');
      this.#remainingBytes = 0;
      this.#isUnfinished = false;
      engine.keyspace.arena.compaction.renewals.isIncremental = this.#isOn;
      if (!this.#isOn) this.#end();
    });
  }

  get currentMs(): number {
    if (this.cpuPercent === 0) return 0;
    return Math.floor((this.#server.engine.monotonicUs() - this.#startedUs) / 1000);
  }

  get totalMs(): number {
    return Math.floor(this.#finishedUs / 1000) + this.currentMs;
  }

  resetStats(): void {
    this.#finishedUs = 0;
    this.#startedUs = this.#server.engine.monotonicUs();
  }

  tick(): void {
    if (!this.#isOn || this.#isPaused) return;
    this.#adjust();
    if (this.cpuPercent > 0 && !this.#isScheduled) this.#schedule(0);
  }

  /**
   * True if the defragmenter must not run, for example during a snapshot. While a snapshot is
   * active, each move would cause copy-on-write of two pages, and no memory could be returned.
   */
  get #isPaused(): boolean {
    const { gates, isLoading, keyspace, switches } = this.#server.engine;
    return keyspace.isKept || isLoading || gates.busy !== undefined || switches.pausesCron;
  }

  /** Starts a cycle or raises its effort. As in Redis, the effort never falls within a cycle. */
  #adjust(): void {
    const { config, engine } = this.#server;
    const { arena, defragmenter, reclaimer } = engine.keyspace;
    const { wastedBytes } = arena.compaction;
    const percent = (100 * wastedBytes) / Math.max(1, arena.usedBytes);
    const lower = config.integer('active-defrag-threshold-lower');
    if (this.cpuPercent === 0) {
      this.#remainingBytes = Math.min(this.#remainingBytes, wastedBytes);
      const isWorthwhile =
        wastedBytes >= config.integer('active-defrag-ignore-bytes') &&
        wastedBytes > this.#remainingBytes * (1 + changeShareMin);
      const isWanted = percent >= lower && (isWorthwhile || this.#isUnfinished);
      if (percent < lower) this.#isUnfinished = false;
      if (!isWanted || !reclaimer.isIdle || arena.isLowOnMemory) return;
      this.#usedAtStart = arena.usedBytes;
      this.#startedUs = engine.monotonicUs();
      defragmenter.start(lower / 100);
    }
    const upper = config.integer('active-defrag-threshold-upper');
    const min = config.integer('active-defrag-cycle-min');
    const max = config.integer('active-defrag-cycle-max');
    const wanted =
      percent >= upper ? max : min + ((max - min) * (percent - lower)) / (upper - lower);
    this.cpuPercent = Math.min(max, Math.max(min, this.cpuPercent, Math.floor(wanted) || 0));
  }

  #schedule(ms: number): void {
    const server = this.#server;
    this.#isScheduled = true;
    server.platform.clock.after(ms, () => server.event(this.#slice));
  }

  readonly #slice = (): void => {
    this.#isScheduled = false;
    if (this.cpuPercent === 0 || this.#isPaused) return;
    const { config, engine } = this.#server;
    const { arena, defragmenter } = engine.keyspace;
    const sliceUs = Math.max(sliceUsMin, config.integer('active-defrag-cycle-us'));
    const work = config.integer('active-defrag-max-scan-fields');
    const startUs = engine.monotonicUs();
    // Moving data needs free space in other chunks (the arena's large buffers), so the cycle ends
    // if memory is low.
    let isRunning = !arena.isLowOnMemory;
    let tookUs = 0;
    // The limit on `steps` ends the slice even if the clock is simulated and does not advance.
    for (let steps = 0; isRunning && tookUs < sliceUs && steps < sliceUs; steps++) {
      isRunning = defragmenter.step(work);
      tookUs = engine.monotonicUs() - startUs;
    }
    if (!isRunning) {
      this.#remainingBytes = arena.compaction.wastedBytes;
      this.#isUnfinished = arena.usedBytes < this.#usedAtStart * (1 - changeShareMin);
      this.#end();
      return;
    }
    this.#owedUs += sliceUs * (100 / this.cpuPercent - 1);
    const waitMs = Math.floor(this.#owedUs / 1000);
    this.#owedUs -= 1000 * waitMs;
    this.#schedule(waitMs);
  };

  #end(): void {
    if (this.cpuPercent === 0) return;
    const { engine } = this.#server;
    this.#finishedUs += engine.monotonicUs() - this.#startedUs;
    this.cpuPercent = 0;
    engine.keyspace.defragmenter.stop();
  }
}
