/**
 * Measures the memory limit that the kernel enforces, and the usage that counts against it. The
 * limit can change at run time, and other processes may share it.
 *
 * (1) The statistics of a cgroup are costly to read, and the size of this process is not. Usage is
 *     therefore a recent size of the process plus an older sample of everything else.
 * (2) A measurement that fails, as it does without free file descriptors, changes nothing.
 * (3) Swap space counts once. Other processes are assumed to move there first, so they do not count
 *     as usage. Only the rest is reported as swap space.
 */
import type { TextOf } from './kernel-text.ts';
import { cgroups } from './quota.ts';

const limitPeriodMs = 1000;
const othersPeriodMs = 100;
const ownPeriodMs = 5;

/**
 * The fields of `memory.stat` that the kernel cannot reclaim. It can write out dirty page cache.
 */
const unreclaimable = {
  v1: ['total_rss', 'total_shmem'],
  v2: ['anon', 'shmem', 'sock', 'slab_unreclaimable', 'kernel_stack', 'pagetables'],
};

export interface GaugeSources {
  /** Throws if the file cannot be read at the moment. */
  readonly textOf: TextOf;
  readonly nowMs: () => number;
  readonly physicalBytes: () => number;
  /** Used on systems without /proc. */
  readonly residentBytes: () => number;
}

interface LimitedGroup {
  readonly read: TextOf;
  readonly limitBytes: number;
}

export class MemoryGauge {
  readonly #sources: GaugeSources;
  #groups: readonly LimitedGroup[] = [];
  readonly #ownBytes: () => number;
  readonly #otherBytes: () => number;
  readonly #swapBytes: () => number;
  readonly limitBytes: (age?: 'known') => number;
  /** See (3). */
  readonly swapBytes = (): number => Math.max(0, this.#swapBytes() - this.#otherBytes());
  readonly usedBytes = (): number =>
    Math.max(0, this.#otherBytes() - this.#swapBytes()) + this.#ownBytes();

  constructor(sources: GaugeSources) {
    this.#sources = sources;
    this.limitBytes = this.#sampled(limitPeriodMs, sources.physicalBytes(), () => this.#limit());
    this.#swapBytes = this.#sampled(othersPeriodMs, 0, () => this.#swap());
    this.#otherBytes = this.#sampled(othersPeriodMs, 0, () => this.#others());
    this.#ownBytes = this.#sampled(ownPeriodMs, 0, () => this.#own());
  }

  #sampled(periodMs: number, initial: number, measure: () => number): (age?: 'known') => number {
    let value = initial;
    let dueMs = Number.NEGATIVE_INFINITY;
    return (age) => {
      const nowMs = this.#sources.nowMs();
      if (nowMs < dueMs || (age === 'known' && Number.isFinite(dueMs))) return value;
      dueMs = nowMs + periodMs;
      try {
        value = measure();
      } catch {
        // See (2).
      }
      return value;
    };
  }

  #limit(): number {
    const physical = this.#sources.physicalBytes() || Number.MAX_SAFE_INTEGER;
    const groups: LimitedGroup[] = [];
    let innermostV1: TextOf | undefined;
    for (const read of cgroups(this.#sources.textOf, 'memory')) {
      const max = read('memory.max');
      const texts =
        max === undefined ? [read('memory.limit_in_bytes')] : [max, read('memory.high')];
      if (max === undefined && texts[0] !== undefined) innermostV1 = read;
      groups.push({ read, limitBytes: Math.min(...texts.map(Number).filter((n) => n > 0)) });
    }
    if (innermostV1 !== undefined) {
      // This covers the ancestors that a container cannot see.
      const inherited = field(innermostV1('memory.stat'), 'hierarchical_memory_limit') ?? 0;
      if (inherited > 0 && groups.every(({ limitBytes }) => inherited < limitBytes)) {
        groups.push({ read: innermostV1, limitBytes: inherited });
      }
    }
    this.#groups = groups.filter(({ limitBytes }) => limitBytes < physical);
    return Math.min(physical, ...this.#groups.map(({ limitBytes }) => limitBytes));
  }

  #own(): number {
    const kibibytes = field(this.#sources.textOf('/proc/self/status'), 'RssAnon:');
    return kibibytes === undefined ? this.#sources.residentBytes() : kibibytes * 1024;
  }

  #swap(): number {
    const { textOf } = this.#sources;
    const bytes = 1024 * (field(textOf('/proc/meminfo'), 'SwapFree:') ?? 0);
    if (bytes === 0) return 0;
    this.limitBytes();
    // With a swappiness of 0, a full machine still swaps, but a full cgroup does not.
    const neverSwaps = ({ read }: LimitedGroup): boolean =>
      Number(read('memory.swappiness') ?? textOf('/proc/sys/vm/swappiness')) === 0;
    if (this.#groups.some(neverSwaps)) return 0;
    return Math.max(0, Math.min(bytes, ...cgroups(textOf, 'memory').map(swapInGroup)));
  }

  /** An ancestor with a higher limit can have less room, if other processes fill it. */
  #others(): number {
    const limit = this.limitBytes();
    const free =
      this.#groups.length === 0
        ? freeInMachine(this.#sources.textOf)
        : Math.min(...this.#groups.map(freeInGroup));
    return Math.max(0, limit - free - this.#own());
  }
}

function freeInGroup({ limitBytes, read }: LimitedGroup): number {
  const text = read('memory.stat');
  const names = unreclaimable[field(text, 'anon') === undefined ? 'v1' : 'v2'];
  return names.reduce((free, name) => free - (field(text, name) ?? 0), limitBytes);
}

/** Cgroup v1 limits the sum of memory and swap space. */
function swapInGroup(read: TextOf): number {
  const max = read('memory.swap.max');
  if (max !== undefined) {
    const bytes = Number(max) - Number(read('memory.swap.current') ?? 0);
    return Number.isNaN(bytes) ? Number.POSITIVE_INFINITY : bytes;
  }
  const text = read('memory.stat');
  const sum = field(text, 'hierarchical_memsw_limit') ?? Number.POSITIVE_INFINITY;
  if (sum > Number.MAX_SAFE_INTEGER) return Number.POSITIVE_INFINITY;
  return sum - (field(text, 'hierarchical_memory_limit') ?? sum) - (field(text, 'total_swap') ?? 0);
}

/** ZFS shrinks its cache, which Linux counts as in use. */
function freeInMachine(textOf: TextOf): number {
  const text = textOf('/proc/meminfo');
  const available = field(text, 'MemAvailable:') ?? Number.POSITIVE_INFINITY;
  const zfsBytes = field(textOf('/proc/spl/kstat/zfs/arcstats'), 'size +4') ?? 0;
  return available * 1024 + zfsBytes;
}

function field(text: string | undefined, name: string): number | undefined {
  const found = new RegExp(`^${name}\\s+(\\d+)`, 'm').exec(text ?? '');
  return found === null ? undefined : Number(found[1]);
}
