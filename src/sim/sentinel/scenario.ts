/**
 * A scenario: how large the group is, how it watches, and what goes wrong when. It is data, drawn
 * from a seed before anything runs.
 *
 * (1) Seeds have personalities: which faults there are at all is drawn first.
 * (2) After `troubleMs` everything heals, and the group has to agree.
 */
import { Prng } from '../../base/prng.ts';
import type { WatchPlan } from './group.ts';

/** Members are counted from 0: first the servers of all shards, then the Sentinels. */
export type Deed =
  /** No byte gets from one to the other. */
  | { readonly is: 'cut'; readonly from: number; readonly to: number; readonly forMs: number }
  /** Nobody hears it, and it hears nobody. */
  | { readonly is: 'isolate'; readonly member: number; readonly forMs: number }
  /** The group falls into two: bit n tells where member n is. */
  | { readonly is: 'split'; readonly sides: number; readonly forMs: number }
  | { readonly is: 'kill' | 'crash' | 'pause'; readonly member: number; readonly forMs: number }
  /** The wall clock of a machine jumps. */
  | { readonly is: 'skew'; readonly member: number; readonly ms: number }
  /** What happens to the primary of a shard, whoever that is then, or to all at once (-1). */
  | {
      readonly is: 'lose';
      readonly shard: number;
      readonly how: 'kill' | 'crash' | 'pause';
      readonly forMs: number;
    }
  /** No Sentinel reaches the primary of a shard; `isAlone`: nor does a replica. Applications do. */
  | {
      readonly is: 'hide';
      readonly shard: number;
      readonly isAlone: boolean;
      readonly forMs: number;
    }
  /** All lose their power, and come back one after the other. */
  | { readonly is: 'blackout'; readonly forMs: readonly number[] }
  /** A Sentinel dies and comes back without its file, as another one at the same address. */
  | { readonly is: 'renew'; readonly sentinel: number; readonly forMs: number }
  /** A Sentinel cannot write its file. */
  | { readonly is: 'fill'; readonly sentinel: number; readonly forMs: number }
  /** An operator asks a Sentinel for a failover. */
  | { readonly is: 'failover'; readonly sentinel: number; readonly shard: number }
  /** ... or makes a server follow another one of its shard, or nobody (-1). */
  | { readonly is: 'follow'; readonly server: number; readonly whom: number }
  | ({ readonly is: 'rush' } & Rush);

/** Operators ask Sentinels for a failover at almost the same time, and somebody hangs during it. */
export interface Rush {
  readonly shard: number;
  readonly asks: readonly { readonly sentinel: number; readonly afterUs: number }[];
  readonly hangs: readonly Hang[];
}

export interface Hang {
  /** Undefined: the primary of the shard, whoever that is then. */
  readonly member: number | undefined;
  readonly afterUs: number;
  readonly forMs: number;
}

export type Step = { readonly atMs: number } & Deed;

export interface Scenario {
  readonly seed: number;
  /** How many servers each shard has. */
  readonly shards: readonly number[];
  readonly sentinels: number;
  readonly usesNames: boolean;
  /** By Sentinel, then by shard. */
  readonly plans: readonly (readonly WatchPlan[])[];
  /** `replica-priority` of each server. */
  readonly priorities: readonly number[];
  readonly steps: readonly Step[];
  readonly troubleMs: number;
  /** What applications are promised; undefined: none write. */
  readonly writes: 'confirmed' | 'plain' | undefined;
  /** How many replicas have what is answered with OK: all, or fewer. */
  readonly syncReplicas: number;
}

type Kind = Exclude<Deed['is'], 'rush' | 'hide'>;

const kinds: readonly Kind[] = [
  'cut',
  'isolate',
  'split',
  'kill',
  'crash',
  'pause',
  'skew',
  'lose',
  'lose',
  'blackout',
  'renew',
  'fill',
  'failover',
  'follow',
];
const second = 1000;
const stepsMax = 10;
const rushesMax = 4;
/** An election is over by then: the new one could vote once more in its epoch. */
const renewalMsMin = 11 * second;

/** What was added to scenarios is drawn apart, so that the steps of a seed stay what they were. */
const lateSeed = 1e12;

/** `confirmed` is played by name only. */
export const groupProfiles = ['accidents', 'rushes', 'confirmed'] as const;
export type GroupProfile = (typeof groupProfiles)[number];

/** `profile`: undefined lets the seed choose. */
export function scenarioOf(seed: number, profile?: GroupProfile): Scenario {
  const late = new Prng(seed + lateSeed);
  if (profile === 'confirmed') return confirmedOf(late, seed);
  const own = late.chance(0.5) ? 'rushes' : 'accidents';
  return (profile ?? own) === 'rushes' ? rushesOf(late, seed) : accidentsOf(new Prng(seed), seed);
}

/** Whatever can go wrong. */
function accidentsOf(random: Prng, seed: number): Scenario {
  const pick = <T>(...values: readonly T[]): T => values[random.below(values.length)];
  const sentinels = pick(3, 3, 5);
  const shards = pick([2], [3], [3], [4], [2, 3], [3, 2], [2, 2, 2]);
  const troubleMs = (12 + random.below(30)) * second;
  const armed = kinds.filter(() => random.chance(0.4));
  let atMs = 0;
  const steps = Array.from({ length: armed.length === 0 ? 0 : 1 + random.below(stepsMax) }, () => {
    const deed = deedOf(random, armed[random.below(armed.length)], { shards, sentinels });
    // Some follow each other closely: they meet a failover that is half done.
    const follows = atMs !== 0 && random.chance(0.4);
    atMs = follows
      ? atMs + random.below(3 * second)
      : 3 * second + random.below(troubleMs - 3 * second);
    return { atMs, ...deed };
  });
  const plan = (): WatchPlan => ({
    quorum: 1 + random.below(sentinels),
    downAfterMs: pick(500, 1000, 2000),
    failoverTimeoutMs: pick(2000, 5000, 10_000),
    parallelSyncs: pick(1, 1, 2),
  });
  const common = shards.map(plan);
  const differ = random.chance(0.3);
  return {
    seed,
    shards,
    sentinels,
    usesNames: random.chance(0.3),
    plans: Array.from({ length: sentinels }, () => (differ ? shards.map(plan) : common)),
    priorities: shards.flatMap((size) => prioritiesOf(random, size)),
    steps: steps.sort((a, b) => a.atMs - b.atMs),
    troubleMs,
    writes: undefined,
    syncReplicas: 0,
  };
}

/** Planned failovers while applications write. Nobody dies, so every write can be accounted for. */
function rushesOf(random: Prng, seed: number): Scenario {
  const pick = <T>(...values: readonly T[]): T => values[random.below(values.length)];
  const sentinels = pick(1, 2, 3, 3, 3);
  const servers = pick(2, 3, 3, 4);
  const hangsAtAll = random.chance(0.7);
  let atMs = 4 * second;
  const steps = Array.from({ length: 1 + random.below(rushesMax) }, (): Step => {
    // Some come while the one before is not over, or just after it.
    atMs += random.below(pick(100, 4 * second, 20 * second));
    return { atMs, is: 'rush', ...rushOf(random, { sentinels, servers, hangsAtAll }) };
  });
  const plan: WatchPlan = {
    quorum: 1 + random.below(sentinels),
    downAfterMs: pick(500, 1000, 2000, 5000),
    failoverTimeoutMs: pick(2000, 10_000, 60_000),
    parallelSyncs: pick(1, 1, 2),
  };
  const usesNames = random.chance(0.2);
  const priorities = prioritiesOf(random, servers);
  const writes = pick('confirmed', 'plain');
  const fewer = random.chance(0.5) ? 1 + random.below(servers - 1) : servers - 1;
  return {
    seed,
    shards: [servers],
    sentinels,
    usesNames,
    plans: Array.from({ length: sentinels }, () => [plan]),
    priorities,
    steps,
    troubleMs: atMs + 2 * second,
    writes,
    syncReplicas: writes === 'confirmed' ? fewer : 0,
  };
}

/**
 * Semi-synchronous writes while ways are cut. Where all replicas confirm, any ways; where fewer do,
 * those of one server at a time: it loses everybody, or the Sentinels only.
 */
function confirmedOf(random: Prng, seed: number): Scenario {
  const group = rushesOf(random, seed);
  const [servers] = group.shards;
  const syncReplicas = random.chance(0.5) ? 1 + random.below(servers - 1) : servers - 1;
  const kinds = ['cut', 'isolate', 'split', 'pause', 'failover'] as const;
  let endMs = 4 * second;
  const steps = Array.from({ length: 1 + random.below(rushesMax) }, (): Step => {
    const atMs = endMs + random.below(3 * second);
    const forMs = random.below(12 * second);
    if (syncReplicas === servers - 1) {
      endMs = atMs;
      return { atMs, ...deedOf(random, kinds[random.below(kinds.length)], group) };
    }
    endMs = atMs + forMs + 3 * second;
    return { atMs, is: 'hide', shard: 0, isAlone: random.chance(0.3), forMs };
  });
  const priorities = group.priorities.map((priority) => priority || 100);
  const troubleMs = endMs + (syncReplicas === servers - 1 ? random.below(12 * second) : 0);
  return { ...group, priorities, steps, syncReplicas, troubleMs, writes: 'confirmed' };
}

interface RushSize {
  readonly sentinels: number;
  readonly servers: number;
  readonly hangsAtAll: boolean;
}

function rushOf(random: Prng, { hangsAtAll, sentinels, servers }: RushSize): Rush {
  const askers = Array.from({ length: sentinels }, (_, i) => i).filter(() => random.chance(0.6));
  const spreadUs = random.chance(0.5) ? 1000 : 50_000;
  const hangs = hangsAtAll && random.chance(0.7) ? 1 + random.below(2) : 0;
  return {
    shard: 0,
    asks: askers.map((sentinel) => ({ sentinel, afterUs: random.below(spreadUs) })),
    hangs: Array.from({ length: hangs }, () => ({
      member: random.chance(0.6) ? undefined : random.below(servers + sentinels),
      afterUs: random.below(random.chance(0.7) ? 30_000 : 2_000_000),
      forMs: random.below(random.chance(0.5) ? 3 * second : 30 * second),
    })),
  };
}

/** One server of a shard may be unwilling: with more, nobody might be left to take over. */
function prioritiesOf(random: Prng, size: number): number[] {
  const unwilling = size > 2 && random.chance(0.3) ? random.below(size) : -1;
  return Array.from({ length: size }, (_, i) => {
    const priority = random.chance(0.2) ? 50 : 100;
    return i === unwilling ? 0 : priority;
  });
}

interface Size {
  readonly shards: readonly number[];
  readonly sentinels: number;
}

function deedOf(random: Prng, is: Kind, { sentinels, shards }: Size): Deed {
  const servers = shards.reduce((sum, size) => sum + size, 0);
  const members = servers + sentinels;
  const member = random.below(members);
  const other = (member + 1 + random.below(members - 1)) % members;
  const shard = random.below(shards.length);
  const forMs = random.below(random.chance(0.5) ? 3 * second : 20 * second);
  switch (is) {
    case 'cut':
      return { is, from: member, to: other, forMs };
    case 'isolate':
      return { is, member, forMs };
    case 'split':
      return { is, sides: random.below(2 ** members), forMs };
    case 'kill':
    case 'crash':
    case 'pause':
      return { is, member, forMs };
    case 'skew':
      return { is, member, ms: random.below(20 * second) - 10 * second };
    case 'lose': {
      const ways = ['kill', 'crash', 'pause'] as const;
      const how = ways[random.below(ways.length)];
      return { is, shard: random.chance(0.3) ? -1 : shard, how, forMs };
    }
    case 'blackout':
      return { is, forMs: Array.from({ length: members }, () => random.below(forMs + 1)) };
    case 'renew':
      // Where all forget, nobody can know any more which server was promoted.
      return { is, sentinel: random.below(sentinels - 1), forMs: renewalMsMin + forMs };
    case 'fill':
      return { is, sentinel: random.below(sentinels), forMs };
    case 'failover':
      return { is, sentinel: random.below(sentinels), shard };
    case 'follow': {
      const first = shards.slice(0, shard).reduce((sum, size) => sum + size, 0);
      const whom = random.below(shards[shard] + 1) - 1;
      const server = first + random.below(shards[shard]);
      return { is, server, whom: whom < 0 ? whom : first + whom };
    }
  }
}
