/**
 * Releases spare memory near the limit (docs/decisions/memory.md). Pools, free pages and
 * garbage are normally kept for a while, because that saves time. When little is left of the memory
 * limit, each is released as soon as it is large compared with what is left.
 *
 * (1) A measurement reads files of the kernel. The next one is therefore due only when the fastest
 *     clients could have used up the free memory, and an idle server takes none.
 * (2) Nothing is done without something to gain. Small collections take a limited share of the
 *     time, and less if they free nothing.
 * (3) Eviction and compaction normally give way to clients, so fast writers can outrun them. After
 *     each few megabytes of input, they get more time as less memory is left. That begins earlier
 *     while an arena with gaps grows, because no gap can be closed once a snapshot has begun.
 * (4) Only the server's own memory counts as garbage. Inside an application, the growth of the
 *     process is not the server's. With a shared heap, neither is that of the thread's buffers.
 * (5) Replaying an AOF leaves the same gaps and garbage as its writes did, but much faster. Under
 *     pressure, each of its slices therefore counts as input in (3).
 */
import { freeMemory, marginBaseBytes } from '../common/platform/free-memory.ts';
import { inputFactor } from '../database/engine/scheduling/large-writes.ts';
import type { Server } from './server.ts';

const mebibyte = 1024 * 1024;
/** There is pressure with less free memory than this. It leaves room to copy a chunk. */
const threshold = { share: 1 / 16, bytesMin: 96 * mebibyte };
const gainBytesMin = 8 * mebibyte;
const renewalsMax = 4;
/** A copy of a chunk leaves this much free. */
const copyReserveBytes = 16 * mebibyte;
/** See (1). */
const growthBytesPerMs = mebibyte;
const periodMs = { min: 10, max: 5000 };
const activityBytesMin = mebibyte;
/** The pause after a collection, as a multiple of its duration; see (2). */
const pauseFactors = { useful: 4, useless: 20 };
const uselessPauseUsMin = 500_000;
/** The pause ends when the garbage equals the free memory, within these bounds. */
const urgent = { bytesMin: 12 * mebibyte, bytesMax: 32 * mebibyte };
/** The longest that (3) pauses the clients, when no memory is left. */
const catchUpUsMax = 250_000;
/** In (3), the threshold rises by this multiple of the gaps. */
const gapFactor = 2;
/** Collecting a larger heap would take too long. */
const heapBytesMax = 256 * mebibyte;

export class MemoryPressure {
  /** The total duration of the responses. */
  spentUs = 0;
  readonly #server: Server;
  #isScheduled = false;
  #checkedActivity = 0;
  #dueBytesIn = 0;
  /** The size of the arena after the previous input. */
  #arenaBytes = 0;
  #collectionDueUs = 0;
  /** The lowest values since the last collection. What exceeds them may be garbage. */
  #bufferFloorBytes = 0;
  #unexplainedFloorBytes = 0;

  constructor(server: Server) {
    this.#server = server;
    const { renewals } = server.engine.keyspace.arena.compaction.paged;
    renewals.discard = server.platform.host.discardPages;
    renewals.roomBytes = () => this.#freeBytes - copyReserveBytes;
  }

  tick(): void {
    if (this.#isScheduled) return;
    const isActive = Math.abs(this.#activity - this.#checkedActivity) >= activityBytesMin;
    if (!isActive && !this.#server.writePace.isNearLimit) return;
    const spareBytes = this.#check(false);
    const ms = Math.min(Math.max(spareBytes / growthBytesPerMs, periodMs.min), periodMs.max);
    this.#isScheduled = true;
    this.#server.platform.clock.after(Math.round(ms), this.#timerFired);
  }

  /** Called after each event. With many clients, one iteration of the event loop outlasts (1). */
  keepPace(): void {
    const { gates, running, stats, switches } = this.#server.engine;
    const isDue = stats.bytesIn >= this.#dueBytesIn || this.#server.loading.isReplaying;
    if (!isDue || running !== undefined) return;
    if (gates.busy === undefined && !switches.pausesCron) this.#check(true);
  }

  /** See (5). */
  get pacesReplay(): boolean {
    const { engine, loading } = this.#server;
    return loading.isReplaying && engine.memoryLimit.largeWrites.spareBytes < 0;
  }

  /** Has the end of this event check the memory, before any waiting command resumes. */
  checkSoon(): void {
    this.#dueBytesIn = 0;
  }

  /** Returns how much memory may be used before there is pressure. */
  #check(hasInput: boolean): number {
    this.#checkedActivity = this.#activity;
    const freeBytes = this.#freeBytes;
    const spareBytes = freeBytes - this.#thresholdBytes;
    const { memoryLimit, stats } = this.#server.engine;
    memoryLimit.largeWrites.freeBytes = freeBytes;
    memoryLimit.largeWrites.spareBytes = spareBytes;
    this.#dueBytesIn = stats.bytesIn + Math.max(spareBytes, gainBytesMin) / inputFactor;
    if (hasInput) this.#catchUp(spareBytes);
    // More may be left to release, even if the clients stop now.
    if (spareBytes < 0 && this.#respond()) this.#checkedActivity = Number.NEGATIVE_INFINITY;
    return spareBytes;
  }

  readonly #timerFired = (): void => {
    this.#isScheduled = false;
    const { gates, switches } = this.#server.engine;
    if (gates.busy === undefined && !switches.pausesCron) this.#server.event(() => this.tick());
  };

  /** A number of bytes that changes whenever the server may have taken more memory. */
  get #activity(): number {
    const { engine, replication } = this.#server;
    const { account, keyspace, stats } = engine;
    const trafficBytes = stats.bytesIn + stats.bytesOut + replication.offset;
    return trafficBytes + account.dataBytes + keyspace.arena.residentBytes;
  }

  get #freeBytes(): number {
    return freeMemory(this.#server.platform.host).bytes;
  }

  get #thresholdBytes(): number {
    const { engine, platform } = this.#server;
    const baseBytes = marginBaseBytes(platform.host.memoryLimitBytes(), engine.account.dataBytes);
    return Math.max(threshold.bytesMin, threshold.share * baseBytes);
  }

  /** Returns true if it has released pages of the arena. */
  #respond(): boolean {
    const { engine, idleQueries, platform, replyBuffers } = this.#server;
    const { arena } = engine.keyspace;
    const { paged } = arena.compaction;
    const startUs = engine.monotonicUs();
    const gainBytes = Math.max(gainBytesMin, this.#freeBytes / 2);
    const { droppedBytes } = arena;
    // Discarding is cheap, and is no longer possible once a snapshot has begun.
    const idleBytesMax = paged.renewals.discard ? Math.max(gainBytesMin, gainBytes / 2) : gainBytes;
    const hasPages = (): boolean => paged.residentBytes - paged.activeBytes >= idleBytesMax;
    let renewals = 0;
    // After a copy, the old memory must be collected before there is room for another.
    while (renewals < renewalsMax && arena.droppedBytes === droppedBytes && hasPages()) {
      if (!paged.renewals.renewSparsest()) break;
      renewals++;
    }
    const hasRenewed = renewals > 0;
    const isPaused = startUs < this.#collectionDueUs;
    const urgentBytes = Math.min(Math.max(this.#freeBytes, urgent.bytesMin), urgent.bytesMax);
    const dueBytes = Math.max(gainBytes, isPaused ? urgentBytes : 0);
    const isDue = arena.droppedBytes > droppedBytes || this.#garbageBytes() >= dueBytes;
    const { host } = platform;
    if (isDue && (host.sharing === 'heap' || host.memory().heapUsedBytes < heapBytesMax)) {
      idleQueries.release();
      replyBuffers.decay();
      this.#collect();
    }
    if (isDue || hasRenewed) this.spentUs += engine.monotonicUs() - startUs;
    return hasRenewed;
  }

  /** See (3). */
  #catchUp(spareBytes: number): void {
    const { activeDefrag, engine } = this.#server;
    const { keyspace, memoryLimit, monotonicUs } = engine;
    const { activeBytes, residentBytes, usedBytes } = keyspace.arena;
    const gapBytes = residentBytes > this.#arenaBytes ? activeBytes - usedBytes : 0;
    this.#arenaBytes = residentBytes;
    const urgency = Math.min(1, (gapFactor * gapBytes - spareBytes) / this.#thresholdBytes);
    if (urgency <= 0) return;
    const startUs = monotonicUs();
    const endUs = startUs + urgency * catchUpUsMax;
    if (this.pacesReplay) keyspace.reclaimer.freeUntil(() => monotonicUs() >= endUs);
    let evicts = false;
    while (memoryLimit.excessBytes > gainBytesMin && monotonicUs() < endUs) {
      if (!memoryLimit.evictSome()) break;
      evicts = true;
    }
    const compacts = activeDefrag.hurry(endUs - monotonicUs(), this.#freeBytes);
    if (evicts || compacts) this.spentUs += monotonicUs() - startUs;
  }

  /** See (4). */
  #garbageBytes(): number {
    const { engine, platform, snapshots } = this.#server;
    const { host } = platform;
    const { arena } = engine.keyspace;
    if (host.sharing === 'heap') return arena.droppedBytes;
    const { bufferBytes = 0, heapUsedBytes } = host.memory();
    const copiedBytes = arena.hasSnapshot ? snapshots.copiedBytes : 0;
    const knownBytes = engine.account.dataBytes + arena.compaction.wastedBytes + copiedBytes;
    const unexplainedBytes =
      host.sharing === 'process' ? heapUsedBytes : host.memoryChargedBytes() - knownBytes;
    this.#bufferFloorBytes = Math.min(this.#bufferFloorBytes, bufferBytes);
    this.#unexplainedFloorBytes = Math.min(this.#unexplainedFloorBytes, unexplainedBytes);
    return Math.max(
      bufferBytes - this.#bufferFloorBytes + arena.droppedBytes,
      unexplainedBytes - this.#unexplainedFloorBytes,
    );
  }

  #collect(): void {
    const { engine, memoryReturn } = this.#server;
    const startUs = engine.monotonicUs();
    const garbageBytes = this.#garbageBytes();
    this.#server.forgetRequests();
    memoryReturn.collectUrgently();
    const isUseful = garbageBytes - this.#garbageBytes() >= gainBytesMin / 2;
    const tookUs = engine.monotonicUs() - startUs;
    const pauseUs = isUseful
      ? pauseFactors.useful * tookUs
      : Math.max(pauseFactors.useless * tookUs, uselessPauseUsMin);
    this.#collectionDueUs = startUs + pauseUs;
    this.#bufferFloorBytes = Number.POSITIVE_INFINITY;
    this.#unexplainedFloorBytes = Number.POSITIVE_INFINITY;
    this.#garbageBytes();
  }
}
