/**
 * Enforces `maxmemory`, or else the automatic limit (`server/automatic-limit.ts`). Before a command
 * that might allocate, keys are evicted until usage is within the limit or the time budget runs
 * out. The scheduler then continues any remaining eviction.
 *
 * Usage comes from the memory account (`stats/memory-account.ts`).
 *
 * (1) Some memory is freed later than its key: large values that are freed lazily, and the postings
 *     and vectors of deleted documents. That memory is reclaimed before another key is evicted.
 *     Otherwise eviction would see no progress and empty the server.
 * (2) Cache keys go first. The automatic limit is lower for them, and usage between the two limits
 *     neither evicts another key nor refuses a write.
 */
import type { EvictionPolicy } from '../../storage/keyspace/eviction.ts';
import type { Config } from './config/config.ts';
import type { Engine } from './engine.ts';
import { LargeWrites } from './scheduling/large-writes.ts';

type MemoryLimitEngine = Pick<
  Engine,
  | 'account'
  | 'config'
  | 'gates'
  | 'isLoading'
  | 'keyspace'
  | 'latency'
  | 'memoryLimit'
  | 'monotonicUs'
  | 'waits'
>;

/**
 * `runs`: usage is over the limit, and eviction is in progress. `full`: usage is over the limit,
 * and nothing can be evicted.
 */
export type MemoryState = 'fits' | 'runs' | 'full';

/** The number of evictions or reclaiming steps between checks of the clock. */
const stepsPerClockCheck = 16;
/** The number of blocks that one step frees of the values that are queued for lazy freeing. */
const blocksPerStep = 64;

const policies: Readonly<Record<string, EvictionPolicy | undefined>> = {
  'volatile-lru': { order: 'lru', isVolatile: true },
  'volatile-lfu': { order: 'lfu', isVolatile: true },
  'volatile-lrm': { order: 'lru', isVolatile: true },
  'volatile-random': { order: 'random', isVolatile: true },
  'volatile-ttl': { order: 'ttl', isVolatile: true },
  'allkeys-lru': { order: 'lru', isVolatile: false },
  'allkeys-lfu': { order: 'lfu', isVolatile: false },
  'allkeys-lrm': { order: 'lru', isVolatile: false },
  'allkeys-random': { order: 'random', isVolatile: false },
  noeviction: undefined,
};

export class MemoryLimit {
  readonly largeWrites: LargeWrites;
  readonly #engine: MemoryLimitEngine;
  /** 0 means no limit. */
  limitBytes = 0;
  /** True if `limitBytes` is the automatic limit. */
  isAutomatic = false;
  /** Called whenever usage is over the automatic limit, and nothing can be freed. */
  isExhausted: (() => void) | undefined;
  /** What the last eviction cycle has freed. */
  freedBytes = 0;
  /** The least size of the data since eviction fell behind. */
  #floorBytes = Number.POSITIVE_INFINITY;
  /** How far usage may exceed `limitBytes` once no cache key is left; see (2). */
  #toleratedBytes = 0;
  #timeUsMax = 0;
  #ignoredByReplicas = true;
  /** Called when eviction must continue later. */
  hasMore: (() => void) | undefined;
  #exceededSinceUs = -1;
  #exceededUs = 0;

  constructor(engine: MemoryLimitEngine, config: Config) {
    this.#engine = engine;
    this.largeWrites = new LargeWrites(engine);
    const { eviction } = engine.keyspace;
    config.watch(['maxmemory'], () => {
      this.limitBytes = config.integer('maxmemory');
      this.isAutomatic = false;
      this.#toleratedBytes = 0;
      engine.gates.set('memory', this.limitBytes > 0);
      engine.gates.set('memoryQueue', this.limitBytes > 0);
      if (this.limitBytes > 0) this.hasMore?.();
    });
    config.watch(['maxmemory-policy'], () => {
      eviction.policy = policies[config.enumeration('maxmemory-policy')];
    });
    config.watch(['cache-prefixes'], () => {
      eviction.setCachePrefixes(config.text('cache-prefixes'));
    });
    config.watch(['maxmemory-samples', 'maxmemory-eviction-tenacity'], () => {
      eviction.samples = config.integer('maxmemory-samples');
      this.#timeUsMax = timeOf(config.integer('maxmemory-eviction-tenacity'));
    });
    config.watch(['replica-ignore-maxmemory'], () => {
      this.#ignoredByReplicas = config.bool('replica-ignore-maxmemory');
    });
  }

  /** 0 lifts the limit. Unlike `maxmemory`, it admits transactions that only read or delete. */
  setAutomatic(limitBytes: number, cacheLimitBytes: number): void {
    const { hasCacheKeys } = this.#engine.keyspace.eviction;
    this.limitBytes = hasCacheKeys ? Math.min(limitBytes, cacheLimitBytes) : limitBytes;
    this.#toleratedBytes = limitBytes - this.limitBytes;
    this.isAutomatic = limitBytes > 0;
    this.#engine.gates.set('memory', this.isAutomatic);
  }

  /** Bytes over the limit; 0 or negative if usage is within it. */
  get excessBytes(): number {
    const { account } = this.#engine;
    return account.dataBytes + account.limitedBytes - this.limitBytes;
  }

  /** How much must be freed before `bytes` more refuse no write; 0 or negative if nothing. */
  missingBytes(bytes: number): number {
    return this.excessBytes + bytes - this.#toleratedBytes;
  }

  /**
   * The part of the excess by which the data has outgrown eviction. The rest comes from buffers,
   * from a lower limit, or from a time in which nothing could be evicted.
   */
  get addedExcessBytes(): number {
    return Math.min(this.excessBytes, this.#engine.account.dataBytes - this.#floorBytes);
  }

  /** True if eviction is currently suspended, regardless of usage. */
  get #isLeft(): boolean {
    const { config, gates, isLoading, keyspace } = this.#engine;
    if (isLoading || gates.busy !== undefined || !keyspace.deletesExpired) return true;
    if (config.replicaOf() !== undefined) return this.#ignoredByReplicas || this.isAutomatic;
    return this.isFollowing;
  }

  /**
   * True if the server waits for another server's deletions, as a replica or Raft follower does.
   */
  get isFollowing(): boolean {
    const { config, keyspace } = this.#engine;
    const { expiry, imports } = keyspace.settings;
    return config.replicaOf() !== undefined || imports || expiry === 'hide';
  }

  /** True if usage can fall without a client's command. */
  get canFree(): boolean {
    const { eviction, reclaimer } = this.#engine.keyspace;
    return !reclaimer.isIdle || (!this.#isLeft && eviction.hasCandidates);
  }

  /** True if usage is over the limit, and stays there until a client deletes data. */
  get isStuck(): boolean {
    return this.limitBytes > 0 && !this.#isTolerated && !this.#isLeft && !this.canFree;
  }

  get #isTolerated(): boolean {
    return this.missingBytes(0) <= 0;
  }

  /** Evicts keys until usage is within the limit or the time budget runs out. */
  keep(): MemoryState {
    if (this.limitBytes === 0 || this.excessBytes <= 0 || this.#isLeft) return this.#is('fits');
    const { account, keyspace, latency, monotonicUs } = this.#engine;
    const wanted = this.limitBytes - account.limitedBytes;
    const startUs = monotonicUs();
    const startBytes = account.dataBytes;
    let state: MemoryState = 'fits';
    for (let steps = 1; account.dataBytes > wanted && state === 'fits'; steps++) {
      if (!this.#freeSome()) {
        if (this.#isTolerated) break;
        state = 'full';
      } else if (steps % stepsPerClockCheck === 0 && monotonicUs() - startUs > this.#timeUsMax) {
        state = 'runs';
      }
    }
    this.freedBytes = Math.max(0, startBytes - account.dataBytes);
    latency.sample('eviction-cycle', monotonicUs() - startUs, keyspace.nowMs);
    if (state === 'full' && this.isAutomatic) this.isExhausted?.();
    if (state !== 'runs') return this.#is(state);
    this.hasMore?.();
    // Reclaiming alone may never reach the limit, so it does not admit more writes.
    return this.#is(keyspace.eviction.hasCandidates || this.#isTolerated ? 'runs' : 'full');
  }

  /**
   * Like `keep`, if no write needs the room. Returns true if it can continue. A snapshot copies
   * what is evicted, so this waits for the snapshot whenever the writers do.
   */
  evictSome(): boolean {
    return !this.#engine.gates.isOn('snapshot') && this.keep() === 'runs';
  }

  /** Like `keep`, but does not give up while memory is about to be freed. */
  isFull(): boolean {
    while (this.keep() === 'full') if (this.#engine.keyspace.reclaimer.isIdle) return true;
    return false;
  }

  /**
   * Reclaims some memory of deleted keys, or else evicts a key. Returns false if it can do neither.
   */
  #freeSome(): boolean {
    const { auxiliary, eviction, observers, reclaimer } = this.#engine.keyspace;
    if (!reclaimer.isIdle) {
      reclaimer.slice(blocksPerStep);
      return true;
    }
    if (auxiliary.reclaim()) return true;
    if (!eviction.evictCached() && (this.#isTolerated || !eviction.evict())) return false;
    if (observers.isOn) observers.settle();
    return true;
  }

  #is(state: MemoryState): MemoryState {
    const { dataBytes } = this.#engine.account;
    if (state !== 'runs' || dataBytes < this.#floorBytes) this.#floorBytes = dataBytes;
    const isExceeded = state !== 'fits';
    if (isExceeded === this.#exceededSinceUs >= 0) return state;
    const nowUs = this.#engine.monotonicUs();
    if (!isExceeded) this.#exceededUs += nowUs - this.#exceededSinceUs;
    this.#exceededSinceUs = isExceeded ? nowUs : -1;
    return state;
  }

  /** Microseconds spent over the limit: in total, and since usage last rose above the limit. */
  get exceeded(): { readonly totalUs: number; readonly currentUs: number } {
    const since = this.#exceededSinceUs;
    const currentUs = since < 0 ? 0 : this.#engine.monotonicUs() - since;
    return { totalUs: this.#exceededUs + currentUs, currentUs };
  }

  resetStats(): void {
    this.#exceededUs = 0;
    if (this.#exceededSinceUs >= 0) this.#exceededSinceUs = this.#engine.monotonicUs();
  }
}

/** Returns the time budget of one eviction cycle in microseconds, for a tenacity of 0 to 100. */
function timeOf(tenacity: number): number {
  if (tenacity <= 10) return 50 * tenacity;
  return tenacity < 100 ? 500 * 1.15 ** (tenacity - 10) : Number.POSITIVE_INFINITY;
}
