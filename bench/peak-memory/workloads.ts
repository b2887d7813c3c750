/**
 * The workloads that test the sizing rule: generated ones, typical ones, and those that once broke
 * it.
 */
import { Prng } from '../../src/common/base/prng.ts';
import { requiredBytes } from '../../src/storage/memory/sizing-rule.ts';

export const kinds = ['string', 'hash', 'list', 'set', 'zset', 'stream', 'json', 'text'] as const;

/** A period of uniform traffic. */
export interface Phase {
  /** `text` is a hash in a search index. */
  readonly kind: (typeof kinds)[number];
  /** Value sizes are distributed evenly on a logarithmic scale. */
  readonly bytes: readonly [min: number, max: number];
  readonly clients: number;
  /** How much is written, as a multiple of `maxmemory`. */
  readonly volume: number;
  /** The probabilities that a write is followed by a read, and by the deletion of an older key. */
  readonly reads?: number;
  readonly deletions?: number;
  /** Is repeated while the phase lasts, and once more after it. */
  readonly job?: 'save' | 'rewrite' | 'sync' | undefined;
}

export interface Workload {
  readonly seed: number;
  readonly policy: string;
  readonly jobPauseMs?: number;
  readonly phases: readonly Phase[];
}

const KB = 1024;
const MB = KB * KB;
/** About what the server needs for a key, besides its value. */
export const keyBytes = 50;
const valueBytesMax = 10 * MB;
/** Bounds the number of clients that use large values at once. */
const inFlightBytesMax = 160 * MB;

function strings(min: number, max: number, more: Partial<Phase> = {}): Phase {
  return { kind: 'string', bytes: [min, max], clients: 1, volume: 1.2, ...more };
}

export const namedWorkloads: Readonly<Record<string, readonly Phase[]>> = {
  'large-save': [strings(6 * MB, 6 * MB), strings(10, 10, { volume: 0, job: 'save' })],
  'large-sync': [strings(6 * MB, 6 * MB), strings(10, 10, { volume: 0, job: 'sync' })],
  steady: [strings(33 * KB, MB), strings(33 * KB, MB, { volume: 10, job: 'save' })],
  growth: [50, 150, 500].map((size) => strings(size * KB, size * KB, { volume: 1.5 })),
  index: [strings(2 * KB, 4 * KB, { kind: 'text', volume: 0.3 }), strings(KB, KB, { volume: 3 })],
  documents: [
    strings(KB, 40 * KB),
    strings(350 * KB, 350 * KB, { kind: 'json', clients: 50, job: 'save' }),
  ],
  ...Object.fromEntries(
    (['save', 'rewrite', 'sync'] as const).map((job) => [
      `typical-${job}`,
      [strings(100, 4 * KB, { clients: 200, reads: 1, volume: 4, job })],
    ]),
  ),
  crowd: [
    strings(30 * KB, 30 * KB),
    strings(30 * KB, 30 * KB, { clients: 5000, reads: 1, volume: 2 }),
  ],
};

/** `name` is a key of `namedWorkloads`, or a seed. */
export function workloadOf(name: string): Workload {
  if (Object.hasOwn(namedWorkloads, name)) {
    return { seed: 0, policy: 'allkeys-lru', phases: namedWorkloads[name] };
  }
  if (!/^\d+$/.test(name)) throw new Error(`unknown workload: ${name}`);
  const seed = Number(name);
  const random = new Prng(seed);
  const policy = random.pick(['allkeys-lru', 'allkeys-lfu', 'allkeys-random']);
  const phases = Array.from({ length: 2 + random.below(2) }, () => drawPhase(random));
  return { seed, policy, phases };
}

function drawPhase(random: Prng): Phase {
  const kind = random.chance(0.3) ? 'string' : random.pick(kinds);
  const top = kind === 'text' ? 64 * KB : valueBytesMax;
  const min = drawSize(random, [10, top]);
  const max = Math.min(top, min * random.pick([1, 2, 30, 1000]));
  const clients = Math.min(random.pick([1, 4, 50, 500, 5000]), Math.floor(inFlightBytesMax / max));
  return {
    kind,
    bytes: [min, max],
    clients,
    volume: kind === 'text' ? 0.4 : random.pick([1.3, 2]),
    reads: random.pick([0, 0.2, 1]),
    deletions: random.pick([0, 0, 0.2]),
    job: random.pick([undefined, 'save', 'save', 'rewrite', 'sync']),
  };
}

export function drawSize(random: Prng, [min, max]: Phase['bytes']): number {
  return Math.round(min * (max / min) ** random.float());
}

export function describe({ phases, policy }: Workload): string {
  const texts = phases.map(({ bytes, clients, job, kind }) =>
    [kind, `${bytes.join('-')} B`, `${clients} clients`, job].filter(Boolean).join(', '),
  );
  return [policy, ...texts].join('; ');
}

/** Returns the memory that the manual asks for (docs/operations/running.md). */
export function limitFor({ phases }: Workload, maxmemory: number, hasFfi = true): number {
  const hasJob = phases.some(({ job }) => job !== undefined);
  const jobBytes = hasJob ? Math.max(...phases.map(({ bytes }) => bytes[1])) : 0;
  return requiredBytes(maxmemory, {
    hasStream: phases.some(({ job }) => job === 'rewrite' || job === 'sync'),
    hasIndex: phases.some(({ kind }) => kind === 'text'),
    clients: Math.max(...phases.map(({ clients }) => clients)),
    transitBytes: jobBytes + Math.max(...phases.map(({ bytes, clients }) => clients * bytes[1])),
    copiesChunks: !hasFfi,
  });
}
