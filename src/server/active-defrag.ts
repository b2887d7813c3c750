/**
 * Decides when the defragmenter runs and how much CPU time it gets (docs/decisions/arena.md).
 * A cycle starts for one of two reasons:
 *
 *   the arena is fragmented and about to outgrow `maxmemory`   unless `activedefrag no` is explicit
 *   waste exceeds the `active-defrag-*` thresholds             with `activedefrag yes`
 *
 * The automatic limit counts as `maxmemory`.
 *
 * A cycle runs in the scheduler's slices, which a timer requests. Near `maxmemory`, it also gets a
 * slice whenever it has fallen behind the growth of the arena.
 *
 * (1) Waste that a cycle could not free does not start another cycle.
 * (2) Compaction takes at most half of the time unless configured otherwise, or unless memory runs
 *     out (memory-pressure.ts). If that is too little, the arena grows: no key is evicted and no
 *     write is refused for its sake.
 */

import type { Arena } from '../storage/memory/arena.ts';
import type { PageUse } from '../storage/memory/paged-chunks.ts';
import type { Server } from './server.ts';

/** The minimum length of a slice, which also applies if `active-defrag-cycle-us` is 0. */
const sliceUsMin = 50;
/** The maximum length of a slice that catches up with the growth of the arena. */
const pacedUsMax = 25_000;
/** A change in the number of wasted or used bytes is ignored if it is less than this fraction. */
const changeShareMin = 0.05;
/**
 * The *margin* is this share of `maxmemory`. One margin of new holes starts a cycle, which is paced
 * to end before the arena has grown by another.
 */
const marginShare = 0.05;
const marginBytesMin = 2 * 1024 * 1024;
/**
 * Values of many sizes leave about this much in holes, which return after every cycle. The margin
 * covers them, up to this share of the memory that is left besides `maxmemory`.
 */
const usualHoles = { bytes: 16 * 1024 * 1024, headroomShare: 0.1 };
/**
 * Near `maxmemory`, free pages are kept for reuse until the arena is this many margins above it.
 */
const marginsMax = 2.5;
/** Near `maxmemory`, returning a chunk's free pages may copy this many times as many used ones. */
const copyRatioMax = 3;
/** With `activedefrag yes`, the least gain that is worth a walk through the keyspace. */
const freedBytesMin = 64 * 1024;

export class ActiveDefrag {
  /** The share of CPU time that the timer gives the running cycle, in percent; 0 if none runs. */
  cpuPercent = 0;
  readonly #server: Server;
  readonly #arena: Arena;
  #isOn = false;
  #isOff = false;
  #marginBytesMin = marginBytesMin;
  #isScheduled = false;
  /** A catch-up that has just `run` must not request another one at the end of its own event. */
  #catchUpState: 'none' | 'requested' | 'run' = 'none';
  #startedUs = 0;
  #finishedUs = 0;
  #usedAtStart = 0;
  #activeAtStart = 0;
  #roomAtStart = 0;
  #evacuatedAtStart = 0;
  /** What the last cycle could not free: all waste, the holes in slabs, and the free pages. */
  #remainingBytes = 0;
  #remainingHoleBytes = 0;
  #remainingIdleBytes = 0;
  /** Keys were deleted during the last cycle, leaving holes that need another cycle. */
  #isUnfinished = false;
  /**
   * Timers count whole milliseconds, so the delay between slices is rounded down. This is the
   * remainder, which is added to the next delay.
   */
  #owedUs = 0;
  /** When the last slice ended. */
  #slicedUs = 0;
  /** The total duration of the server's events at the last slice, or when none was needed. */
  #eventUsBefore = 0;

  constructor(server: Server) {
    const { config, engine } = server;
    this.#server = server;
    this.#arena = engine.keyspace.arena;
    config.watch(['activedefrag', 'active-defrag-threshold-lower', 'maxmemory'], () => {
      this.#isOn = config.bool('activedefrag');
      this.#isOff = !this.#isOn && config.isGiven('activedefrag');
      const headroomBytes =
        server.platform.host.memoryLimitBytes('known') - config.integer('maxmemory');
      const holeBytes = Math.min(usualHoles.bytes, usualHoles.headroomShare * headroomBytes);
      this.#marginBytesMin = Math.max(marginBytesMin, holeBytes);
      this.#remainingBytes = 0;
      this.#remainingIdleBytes = 0;
      this.#isUnfinished = false;
      this.#arena.compaction.paged.renewals.isIncremental = this.#isOn;
      if (!this.#isOn && !this.#keepsLimit) this.#end();
    });
  }

  get currentMs(): number {
    if (this.cpuPercent === 0) return 0;
    return Math.floor((this.#server.engine.monotonicUs() - this.#startedUs) / 1000);
  }

  get totalMs(): number {
    return Math.floor(this.#finishedUs / 1000) + this.currentMs;
  }

  /** The holes that the last cycle could not close. */
  get stuckBytes(): number {
    return Math.min(this.#remainingHoleBytes, this.#arena.activeBytes - this.#arena.usedBytes);
  }

  resetStats(): void {
    this.#finishedUs = 0;
    this.#startedUs = this.#server.engine.monotonicUs();
  }

  tick(): void {
    if (!(this.#isOn || this.#keepsLimit) || this.#isPaused) return;
    if (this.cpuPercent === 0) {
      if (this.#isOn && this.#exceedsThresholds()) this.#start(freedBytesMin);
      else if (this.#hasPagesToReturn()) this.#start(this.#marginBytes / 2);
      else return;
    }
    this.#adjust();
    if (!this.#isScheduled) this.#schedule(0);
  }

  /** Called after each event while `maxmemory` is set. */
  keepPace(): void {
    const state = this.#catchUpState;
    if (state === 'run') this.#catchUpState = 'none';
    if (!this.#keepsLimit || state !== 'none') return;
    if (this.cpuPercent === 0) {
      const holeBytes = this.#arena.activeBytes - this.#arena.usedBytes;
      if (holeBytes < this.#remainingHoleBytes) this.#remainingHoleBytes = holeBytes;
      if (holeBytes - this.#remainingHoleBytes < this.#marginBytes) return;
      if (!this.#isNearLimit || this.#isPaused) return;
      this.#start(this.#marginBytes / 2);
      this.#adjust();
    }
    if (!this.#isBehind || this.#isPaused || !(this.#isNearLimit || this.#isOvergrown)) {
      this.#eventUsBefore = this.#server.metrics.eventUs;
      return;
    }
    this.#catchUpState = 'requested';
    this.#server.engine.scheduler.addOnce(this.#catchUp);
  }

  /** Continues a running cycle beyond its share of the time, because only `freeBytes` are left. */
  hurry(us: number, freeBytes: number): boolean {
    const isNeeded = this.#isOvergrown || this.#arena.compaction.wastedBytes > freeBytes / 2;
    return this.#keepsLimit && isNeeded && this.#slice(us, () => true);
  }

  /**
   * True if the defragmenter must not run. While a snapshot is active, each move would make it
   * preserve the old contents, and no memory could be returned.
   */
  get #isPaused(): boolean {
    const { gates, isLoading, keyspace, switches } = this.#server.engine;
    if (keyspace.isKept || gates.busy !== undefined) return true;
    if (isLoading && !this.#server.memoryPressure.pacesReplay) return true;
    return switches.pausesCron || (this.cpuPercent === 0 && this.#arena.isLowOnMemory);
  }

  get #keepsLimit(): boolean {
    return !this.#isOff && this.#server.engine.memoryLimit.limitBytes > 0;
  }

  get #marginBytes(): number {
    const { automaticLimit, engine } = this.#server;
    if (engine.memoryLimit.isAutomatic) return automaticLimit.compactionBytes;
    const bytes = Math.max(engine.memoryLimit.limitBytes, this.#arena.usedBytes);
    return Math.max(this.#marginBytesMin, marginShare * bytes);
  }

  /** The arena's part of `maxmemory`, or the size of the data if that is more, as on a replica. */
  get #roomBytes(): number {
    return this.#arena.usedBytes + Math.max(0, -this.#server.engine.memoryLimit.excessBytes);
  }

  get #isNearLimit(): boolean {
    return this.#keepsLimit && this.#arena.activeBytes + this.#marginBytes >= this.#roomBytes;
  }

  get #overgrownBytes(): number {
    const bytes = this.#arena.usedBytes + this.#arena.compaction.wastedBytes;
    return bytes - this.#roomBytes - marginsMax * this.#marginBytes;
  }

  get #isOvergrown(): boolean {
    return this.#keepsLimit && this.#overgrownBytes > 0;
  }

  get #freedBytes(): number {
    return this.#arena.compaction.evacuatedBytes - this.#evacuatedAtStart;
  }

  /** Freed slabs do not offset the growth, or each cycle would end higher than it began. */
  get #isBehind(): boolean {
    const { activeBytes } = this.#arena;
    // Indexes and clients displace keys without using their blocks.
    const displacedBytes = Math.max(0, this.#roomAtStart - this.#roomBytes);
    const grownBytes = Math.max(
      0,
      activeBytes + this.#freedBytes - this.#activeAtStart + displacedBytes,
    );
    return this.#server.engine.keyspace.defragmenter.progress * this.#marginBytes <= grownBytes;
  }

  get #idleBytes(): number {
    const { activeBytes, compaction, usedBytes } = this.#arena;
    return compaction.wastedBytes - (activeBytes - usedBytes);
  }

  get #wastedPercent(): number {
    return (100 * this.#arena.compaction.wastedBytes) / Math.max(1, this.#arena.usedBytes);
  }

  #hasPagesToReturn(): boolean {
    const idleBytes = this.#idleBytes;
    const isOvergrown = this.#isOvergrown;
    this.#remainingIdleBytes = isOvergrown ? Math.min(this.#remainingIdleBytes, idleBytes) : 0;
    return isOvergrown && idleBytes - this.#remainingIdleBytes >= this.#marginBytes;
  }

  #exceedsThresholds(): boolean {
    const { config, engine } = this.#server;
    const { wastedBytes } = this.#arena.compaction;
    this.#remainingBytes = Math.min(this.#remainingBytes, wastedBytes);
    if (this.#wastedPercent < config.integer('active-defrag-threshold-lower')) {
      this.#isUnfinished = false;
      return false;
    }
    const isWorthwhile =
      wastedBytes >= config.integer('active-defrag-ignore-bytes') &&
      wastedBytes > this.#remainingBytes * (1 + changeShareMin);
    return (isWorthwhile || this.#isUnfinished) && engine.keyspace.reclaimer.isIdle;
  }

  #start(gainBytesMin: number): void {
    const { engine } = this.#server;
    this.#usedAtStart = this.#arena.usedBytes;
    this.#roomAtStart = this.#roomBytes;
    this.#activeAtStart = this.#arena.activeBytes;
    this.#evacuatedAtStart = this.#arena.compaction.evacuatedBytes;
    this.#startedUs = engine.monotonicUs();
    this.#noteSlice();
    engine.keyspace.defragmenter.start(gainBytesMin, this.#returnsPages);
  }

  /** Returning a chunk's free pages briefly doubles its used ones (memory/renewals.ts). */
  readonly #returnsPages = ({ idleBytes, takenBytes }: PageUse): boolean => {
    if (this.#isOn && !this.#isNearLimit) return true;
    const copiedBytesMax = Math.min(copyRatioMax * idleBytes, marginsMax * this.#marginBytes);
    return takenBytes <= Math.min(copiedBytesMax, this.#overgrownBytes);
  };

  /** As in Redis, the effort never falls within a cycle. */
  #adjust(): void {
    const { config } = this.#server;
    const percent = this.#wastedPercent;
    const lower = config.integer('active-defrag-threshold-lower');
    const upper = config.integer('active-defrag-threshold-upper');
    const min = config.integer('active-defrag-cycle-min');
    const max = config.integer('active-defrag-cycle-max');
    const wanted =
      percent >= upper ? max : min + ((max - min) * (percent - lower)) / (upper - lower);
    this.cpuPercent = Math.min(max, Math.max(min, this.cpuPercent, Math.floor(wanted) || 0));
  }

  get #sliceUs(): number {
    return Math.max(sliceUsMin, this.#server.config.integer('active-defrag-cycle-us'));
  }

  #schedule(ms: number): void {
    this.#isScheduled = true;
    const { engine, platform } = this.#server;
    platform.clock.after(ms, () => engine.scheduler.addOnce(this.#timerFired));
  }

  readonly #timerFired = (): void => {
    this.#isScheduled = false;
    if (!this.#slice(this.#sliceUs, () => true)) return;
    this.#owedUs += this.#sliceUs * (100 / this.cpuPercent - 1);
    const waitMs = Math.floor(this.#owedUs / 1000);
    this.#owedUs -= 1000 * waitMs;
    this.#schedule(waitMs);
  };

  /** A slice is longer than usual only if the commands before it took as long. */
  readonly #catchUp = (): void => {
    const { config, engine, metrics } = this.#server;
    const isCapped = config.isGiven('active-defrag-cycle-max');
    const percent = isCapped ? config.integer('active-defrag-cycle-max') : 50;
    const earnedUs = ((engine.monotonicUs() - this.#slicedUs) * percent) / (100 - percent);
    const busyUs = Math.min(pacedUsMax, metrics.eventUs - this.#eventUsBefore);
    const us = Math.min(earnedUs, Math.max(this.#sliceUs, busyUs));
    if (us >= sliceUsMin) this.#slice(us, () => this.#isBehind);
    this.#catchUpState = 'run';
  };

  /** Returns true if the cycle can continue. */
  #slice(us: number, isWanted: () => boolean): boolean {
    if (this.cpuPercent === 0 || this.#isPaused) return false;
    const startUs = this.#server.engine.monotonicUs();
    this.#work(us, isWanted);
    this.#noteSlice();
    const { keyspace, latency } = this.#server.engine;
    latency.sample('active-defrag-cycle', this.#slicedUs - startUs, keyspace.nowMs);
    // The running event has not been counted yet.
    this.#eventUsBefore += this.#slicedUs - startUs;
    return this.cpuPercent > 0;
  }

  #noteSlice(): void {
    this.#slicedUs = this.#server.engine.monotonicUs();
    this.#eventUsBefore = this.#server.metrics.eventUs;
  }

  #work(us: number, isWanted: () => boolean): void {
    const { config, engine } = this.#server;
    const { arena, defragmenter } = engine.keyspace;
    const work = config.integer('active-defrag-max-scan-fields');
    const endUs = engine.monotonicUs() + us;
    // Writes may have taken the free blocks that the cycle counted on, so it ends if memory is low.
    let isRunning = !arena.isLowOnMemory;
    // The limit on `steps` ends the slice even if the clock is simulated and does not advance.
    for (let steps = 0; isRunning && steps < us && isWanted(); steps++) {
      isRunning = defragmenter.step(work);
      if (engine.monotonicUs() >= endUs) break;
    }
    if (isRunning) return;
    this.#remainingBytes = arena.compaction.wastedBytes;
    const holeBytesAtStart = this.#activeAtStart - this.#usedAtStart;
    this.#remainingHoleBytes = Math.max(0, holeBytesAtStart - this.#freedBytes);
    this.#remainingIdleBytes = this.#idleBytes;
    this.#isUnfinished = arena.usedBytes < this.#usedAtStart * (1 - changeShareMin);
    this.#end();
  }

  #end(): void {
    if (this.cpuPercent === 0) return;
    const { engine } = this.#server;
    this.#finishedUs += engine.monotonicUs() - this.#startedUs;
    this.cpuPercent = 0;
    engine.keyspace.defragmenter.stop();
  }
}
