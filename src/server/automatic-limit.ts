/**
 * Limits the data of a server whose `maxmemory` is not stated (docs/decisions/memory.md). The limit
 * is the size at which only a reserve would be left of the container's or machine's memory.
 *
 * (1) `MemoryLimit` gets the limit only while the data is near it. Until then no gate is on, and
 *     the memory is measured only after the data has changed by several megabytes.
 * (2) When others take memory, the limit stays a little above the size of the data. Writes are thus
 *     refused only if the data keeps growing, and the policy evicts no key for a neighbor. Data
 *     from a file or a primary stays too, but cannot grow, or each restart would take more of the
 *     reserve.
 * (3) Gaps in the arena count as free, unless compaction has failed to close them. Otherwise
 *     deleting keys would make no room.
 * (4) The reserve exists for snapshots, so the memory of a running one counts as free.
 * (5) Evicting a cache key costs little, so their limit is more cautious. It leaves more memory,
 *     ignores swap space, falls at once, and rises slowly. It is also measured on an idle server.
 */
import { freeMemory, marginBaseBytes } from '../common/platform/free-memory.ts';
import type { Server } from './server.ts';

const mebibyte = 1024 * 1024;
const reserve = { share: 1 / 16, bytesMin: 64 * mebibyte, limitShareMax: 1 / 4 };
/** See (2). It is a share of the reserve, and also the lowest limit. */
const graceShare = 1 / 8;
/** See (5). The first is a share of the reserve, and the others are times. */
const cache = { extraShare: 1 / 8, riseUs: 10_000_000, periodUsMax: 5_000_000 };
/** How fast other users of the memory are assumed to grow. */
const growthBytesPerUs = 1000;
/** Compaction needs up to 2.5 margins, which are this share of the reserve. */
const compactionShare = 1 / 16;
/** The change of the data that causes a measurement. The share is of the distance to the limit. */
const step = { share: 1 / 16, bytesMin: mebibyte, bytesMax: 16 * mebibyte };
/** About what the thread and the buffers of a snapshot take. */
const jobBytes = 32 * mebibyte;
/** The pause after a collection of the application's heap. The factor is of its duration. */
const pause = { factor: 20, usMin: 1_000_000 };

export class AutomaticLimit {
  /** The size above which writes are refused. It is 0 with `maxmemory`, or if nothing is known. */
  limitBytes = 0;
  /** The margin for `ActiveDefrag`. */
  compactionBytes = 0;
  /** Called when writes are first refused. It is not repeated until memory has been ample. */
  reached: (problem: string) => void = () => {};
  readonly #server: Server;
  #isOn = false;
  #measuredBytes = 0;
  #stepBytes = 0;
  /** The size that fitted when no snapshot was running. */
  #fittedBytes = Number.POSITIVE_INFINITY;
  #cacheLimitBytes = Number.POSITIVE_INFINITY;
  #measuredUs = 0;
  #idleDueUs = 0;
  #collectionDueUs = 0;
  #commandsAtCollection = 0;
  #isReported = false;

  constructor(server: Server) {
    const { config, engine, loading } = server;
    this.#server = server;
    // A Raft group shares only the number, which is 0 by default too.
    const isOffInRaft = config.isGiven('maxmemory') && config.integer('maxmemory') === 0;
    config.watch(['maxmemory'], () => {
      const isOff = engine.mode.isRaft ? isOffInRaft : config.isGiven('maxmemory');
      this.#isOn = !isOff && config.integer('maxmemory') === 0;
      this.limitBytes = 0;
      this.#stepBytes = this.#isOn ? 0 : Number.POSITIVE_INFINITY;
    });
    engine.memoryLimit.isExhausted = () => this.#report();
    loading.ended = () => {
      if (this.#isOn) this.#measure(true);
    };
  }

  /** Called after each event. */
  keepPace(): void {
    if (Math.abs(this.#storageBytes - this.#measuredBytes) >= this.#stepBytes) this.#measure();
  }

  tick(): void {
    const { keyspace, memoryLimit, monotonicUs } = this.#server.engine;
    const watchesCache = this.#isOn && keyspace.eviction.hasCacheKeys;
    if (memoryLimit.isAutomatic || (watchesCache && monotonicUs() >= this.#idleDueUs)) {
      this.#measure();
    }
  }

  get #storageBytes(): number {
    const { arena, auxiliary } = this.#server.engine.keyspace;
    return arena.activeBytes + auxiliary.heapBytes;
  }

  /** `isGiven` is true if the server had no choice but to take its data; see (2). */
  #measure(isGiven = this.#server.engine.memoryLimit.isFollowing): void {
    const { activeDefrag, engine, platform, snapshots } = this.#server;
    const { account, keyspace, memoryLimit } = engine;
    const { arena } = keyspace;
    const free = freeMemory(platform.host);
    this.#measuredBytes = this.#storageBytes;
    this.#stepBytes = step.bytesMax;
    if (!Number.isFinite(free.limitBytes)) return;
    const usedBytes = account.dataBytes + account.limitedBytes;
    const reserveBytes = reserveFor(free.limitBytes, usedBytes);
    const graceBytes = graceShare * reserveBytes;
    const { wastedBytes } = arena.compaction;
    const spareBytes = free.bytes + free.swapBytes - reserveBytes;
    // See (3) and (4).
    const presentBytes = usedBytes + wastedBytes - activeDefrag.stuckBytes + spareBytes;
    if (!arena.hasSnapshot) this.#fittedBytes = presentBytes;
    const fittingBytes = Math.max(
      presentBytes,
      Math.min(this.#fittedBytes, presentBytes + snapshots.copiedBytes + jobBytes),
    );
    // A write is admitted at the limit itself, and only a policy would make up for it.
    const givenBytes = account.dataBytes - (keyspace.eviction.policy === undefined ? 1 : 0);
    const keptBytes = Math.max(
      Math.min(this.limitBytes, usedBytes + graceBytes),
      isGiven ? givenBytes : 0,
    );
    this.limitBytes = Math.floor(Math.max(fittingBytes, keptBytes, graceBytes));
    this.compactionBytes = compactionShare * reserveBytes;
    const roomBytes = this.limitBytes - usedBytes;
    this.#stepBytes = Math.min(Math.max(step.share * roomBytes, step.bytesMin), step.bytesMax);
    // Data that has been swapped out is not charged, and must not make room for more.
    const residentBytes = Math.min(fittingBytes - free.swapBytes, free.limitBytes - reserveBytes);
    this.#follow(Math.max(residentBytes - cache.extraShare * reserveBytes, graceBytes), usedBytes);
    const isNear =
      spareBytes < reserveBytes ||
      (keyspace.eviction.hasCacheKeys &&
        usedBytes + wastedBytes + reserveBytes > this.#cacheLimitBytes);
    memoryLimit.setAutomatic(isNear ? this.limitBytes : 0, Math.floor(this.#cacheLimitBytes));
    if (roomBytes > 2 * reserveBytes) this.#isReported = false;
    if (roomBytes < graceBytes / 2) this.#collectSharedHeap();
  }

  /** Moves the limit for cache keys toward `bytes`; see (5). */
  #follow(bytes: number, usedBytes: number): void {
    const nowUs = this.#server.engine.monotonicUs();
    const share = Math.min(1, (nowUs - this.#measuredUs) / cache.riseUs);
    const before = Math.min(this.#cacheLimitBytes, bytes);
    this.#cacheLimitBytes = before + share * (bytes - before);
    this.#measuredUs = nowUs;
    this.#idleDueUs = nowUs + Math.min((bytes - usedBytes) / growthBytesPerUs, cache.periodUsMax);
  }

  /** `MemoryPressure` leaves an application's heap alone, but its garbage must cause no refusal. */
  #collectSharedHeap(): void {
    const { engine, platform } = this.#server;
    const { commandsRun } = engine.stats;
    if (platform.host.sharing !== 'heap' || commandsRun === this.#commandsAtCollection) return;
    const startUs = engine.monotonicUs();
    if (startUs < this.#collectionDueUs) return;
    platform.host.releaseMemory(true);
    const tookUs = engine.monotonicUs() - startUs;
    this.#collectionDueUs = startUs + Math.max(pause.usMin, pause.factor * tookUs);
    this.#commandsAtCollection = commandsRun;
    this.#measure();
  }

  #report(): void {
    if (this.#isReported) return;
    this.#isReported = true;
    const { engine, log, platform } = this.#server;
    const { host } = platform;
    const limitBytes = host.memoryLimitBytes();
    const owner = limitBytes < host.systemMemoryBytes ? 'container' : 'machine';
    const [data, used, limit] = [
      engine.account.dataBytes,
      host.memoryChargedBytes(),
      limitBytes,
    ].map((bytes) => Math.round(bytes / mebibyte));
    const option = host.sharing === undefined ? 'cache-prefixes' : 'the cache option of open()';
    const problem =
      `Writes that add data are refused, because the ${owner} is running out of memory. ` +
      `${used} of ${limit} MB are in use, ${data} MB for the data. Delete keys, or add memory. ` +
      `If some keys are a cache, name their prefixes in ${option}`;
    log.write('warning', problem);
    this.reached(problem);
  }
}

/** Returns the memory that the automatic limit leaves free. */
export function reserveFor(limitBytes: number, usedBytes: number): number {
  const bytes = Math.max(reserve.bytesMin, reserve.share * marginBaseBytes(limitBytes, usedBytes));
  return Math.min(bytes, reserve.limitShareMax * limitBytes);
}
