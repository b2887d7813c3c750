/**
 * A Sentinel scenario: the topology, the settings and the schedule of faults.
 *
 * (1) Each seed first chooses which kinds of fault are enabled.
 * (2) After `troubleMs` all faults are healed, and the group must converge.
 */
import { Prng } from '../../../common/base/prng.ts';
import type { Fault, Scenario, Step, Stop } from '../harness/scenario.ts';
import type { WatchPlan } from './group.ts';

/** Members are numbered from 0: first the servers of all shards, then the Sentinels. */
type OwnFault =
  /** Splits the group in two. Bit n of `sides` gives the side of member n. */
  | { is: 'divide'; sides: number; forMs: number }
  /** Kills, crashes or pauses the current primary of a shard, or of all shards if `shard` is -1. */
  | { is: 'lose'; shard: number; how: Stop; forMs: number }
  /**
   * Partitions a primary from the Sentinels, and with `isAlone` also from its replicas. Clients can
   * still reach the primary.
   */
  | { is: 'hide'; shard: number; isAlone: boolean; forMs: number }
  /** A Sentinel restarts without its saved state, as a new Sentinel at the same address. */
  | { is: 'renew'; sentinel: number; forMs: number }
  /** A Sentinel's disk is full, so the Sentinel cannot write its configuration file. */
  | { is: 'fill'; sentinel: number; forMs: number }
  /** The first shard's primary saves an RDB file, from which it will restart. */
  | { is: 'save' }
  /** An operator asks a Sentinel for a failover. */
  | { is: 'failover'; sentinel: number; shard: number }
  /**
   * An operator sends REPLICAOF to `server`. `whom` is the server to replicate from, which is in
   * the same shard, or -1 for NO ONE.
   */
  | { is: 'follow'; server: number; whom: number }
  | ({ is: 'rush' } & Rush);

/**
 * A rush is a set of nearly simultaneous SENTINEL FAILOVER requests, during which some servers or
 * Sentinels hang.
 */
export interface Rush {
  readonly shard: number;
  readonly asks: readonly { readonly sentinel: number; readonly afterUs: number }[];
  readonly hangs: readonly Hang[];
}

export interface Hang {
  /** The member that hangs. If undefined, the shard's current primary hangs. */
  readonly member: number | undefined;
  readonly afterUs: number;
  readonly forMs: number;
}

export type SentinelStep = Step<OwnFault>;

export interface SentinelScenario extends Scenario<OwnFault> {
  readonly profile: GroupProfile;
  /** How many servers each shard has. */
  readonly shards: readonly number[];
  readonly sentinels: number;
  readonly usesNames: boolean;
  /** Indexed by Sentinel, then by shard. */
  readonly plans: readonly (readonly WatchPlan[])[];
  /** `replica-priority` of each server. */
  readonly priorities: readonly number[];
  /**
   * `confirmed` if the clients' writes are semi-synchronous, `plain` if they are asynchronous, and
   * undefined if there are no clients. `history` runs the history checker's workload instead.
   */
  readonly writes: 'confirmed' | 'plain' | 'history' | undefined;
  /** How many replicas must acknowledge each write. */
  readonly syncReplicas: number;
}

const kinds = [
  ...(['cut', 'isolate', 'divide', 'kill', 'crash', 'pause', 'skew', 'lose', 'lose'] as const),
  ...(['blackout', 'renew', 'fill', 'failover', 'follow'] as const),
];
const second = 1000;
const stepsMax = 10;
const rushesMax = 4;
/**
 * The minimum downtime of a Sentinel that loses its state. The downtime outlasts any election in
 * progress, so that the Sentinel cannot vote twice in one epoch.
 */
const renewalMsMin = 11 * second;

/**
 * Added to the seed for a second random generator. That generator chooses the profile (the kind of
 * scenario) and generates the `rushes` and `confirmed` scenarios. A seed's `accidents` scenario
 * uses only the first generator, so the second generator's draws do not change it.
 */
const lateSeed = 1e12;

/** The kinds of scenario. A seed never chooses the last two, which must be requested by name. */
export const groupProfiles = ['accidents', 'rushes', 'confirmed', 'rollbacks'] as const;
export type GroupProfile = (typeof groupProfiles)[number];

/** Generates the scenario for a seed. If `profile` is undefined, the seed chooses the profile. */
export function scenarioOf(seed: number, profile?: GroupProfile): SentinelScenario {
  const late = new Prng(seed + lateSeed);
  if (profile === 'confirmed') return confirmedOf(late, seed);
  if (profile === 'rollbacks') return rollbacksOf(late, seed);
  const own = late.chance(0.5) ? 'rushes' : 'accidents';
  return (profile ?? own) === 'rushes'
    ? rushesOf(late, seed)
    : faultScenarioOf(new Prng(seed), seed);
}

/** Generates a scenario with all kinds of fault. */
function faultScenarioOf(random: Prng, seed: number): SentinelScenario {
  const sentinels = random.pick([3, 3, 5]);
  const shards = random.pick([[2], [3], [3], [4], [2, 3], [3, 2], [2, 2, 2]]);
  const troubleMs = (12 + random.below(30)) * second;
  const armed = kinds.filter(() => random.chance(0.4));
  let atMs = 0;
  const steps = Array.from({ length: armed.length === 0 ? 0 : 1 + random.below(stepsMax) }, () => {
    const fault = faultOf(random, random.pick(armed), { shards, sentinels });
    // Some faults follow each other closely, so that they hit a failover in progress.
    const follows = atMs !== 0 && random.chance(0.4);
    atMs = follows
      ? atMs + random.below(3 * second)
      : 3 * second + random.below(troubleMs - 3 * second);
    return { atMs, ...fault };
  });
  const plan = (): WatchPlan => ({
    quorum: 1 + random.below(sentinels),
    downAfterMs: random.pick([500, 1000, 2000]),
    failoverTimeoutMs: random.pick([2000, 5000, 10_000]),
    parallelSyncs: random.pick([1, 1, 2]),
  });
  const common = shards.map(plan);
  const differ = random.chance(0.3);
  return {
    seed,
    profile: 'accidents',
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

/**
 * Generates planned failovers under write load. No server is killed, so every write can be
 * accounted for.
 */
function rushesOf(random: Prng, seed: number): SentinelScenario {
  const sentinels = random.pick([1, 2, 3, 3, 3]);
  const servers = random.pick([2, 3, 3, 4]);
  const hangsAtAll = random.chance(0.7);
  let atMs = 4 * second;
  const steps = Array.from({ length: 1 + random.below(rushesMax) }, (): SentinelStep => {
    // Some rushes start during or just after the previous rush.
    atMs += random.below(random.pick([100, 4 * second, 20 * second]));
    return { atMs, is: 'rush', ...rushOf(random, { sentinels, servers, hangsAtAll }) };
  });
  const plan: WatchPlan = {
    quorum: 1 + random.below(sentinels),
    downAfterMs: random.pick([500, 1000, 2000, 5000]),
    failoverTimeoutMs: random.pick([2000, 10_000, 60_000]),
    parallelSyncs: random.pick([1, 1, 2]),
  };
  const usesNames = random.chance(0.2);
  const priorities = prioritiesOf(random, servers);
  const writes = random.pick(['confirmed', 'plain']);
  const fewer = random.chance(0.5) ? 1 + random.below(servers - 1) : servers - 1;
  return {
    seed,
    profile: 'rushes',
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
 * Generates a scenario with semi-synchronous writes and partitions. If all replicas must
 * acknowledge each write, any partition is allowed. Otherwise one server at a time is partitioned,
 * either from all members or only from the Sentinels.
 */
function confirmedOf(random: Prng, seed: number): SentinelScenario {
  const profile = 'confirmed';
  const group = rushesOf(random, seed);
  const [servers] = group.shards;
  const syncReplicas = random.chance(0.5) ? 1 + random.below(servers - 1) : servers - 1;
  const kinds = ['cut', 'isolate', 'divide', 'pause', 'failover'] as const;
  let endMs = 4 * second;
  const steps = Array.from({ length: 1 + random.below(rushesMax) }, (): SentinelStep => {
    const atMs = endMs + random.below(3 * second);
    const forMs = random.below(12 * second);
    if (syncReplicas === servers - 1) {
      endMs = atMs;
      return { atMs, ...faultOf(random, random.pick(kinds), group) };
    }
    endMs = atMs + forMs + 3 * second;
    return { atMs, is: 'hide', shard: 0, isAlone: random.chance(0.3), forMs };
  });
  const priorities = group.priorities.map((priority) => priority || 100);
  const troubleMs = endMs + (syncReplicas === servers - 1 ? random.below(12 * second) : 0);
  return { ...group, profile, priorities, steps, syncReplicas, troubleMs, writes: profile };
}

/**
 * Generates restarts of the primary under semi-synchronous writes, most of them too quick for
 * failure detection. The primary comes back empty or from an older file.
 */
function rollbacksOf(random: Prng, seed: number): SentinelScenario {
  const group = confirmedOf(random, seed);
  const steps: SentinelStep[] = [];
  let atMs = 0;
  for (let left = 1 + random.below(3); left > 0; left--) {
    // By then the Sentinels know all replicas, and the previous primary has rejoined.
    atMs += 25 * second + random.below(5 * second);
    if (random.chance(0.5)) steps.push({ atMs: atMs - second - random.below(second), is: 'save' });
    const forMs = random.below(random.pick([20, 500, 3 * second]));
    steps.push({ atMs, is: 'lose', shard: 0, how: random.pick(['kill', 'crash']), forMs });
  }
  return { ...group, profile: 'rollbacks', steps, troubleMs: atMs + 5 * second };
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

/** At most one server per shard gets priority 0, so that a promotable replica remains. */
function prioritiesOf(random: Prng, size: number): number[] {
  const unwilling = size > 2 && random.chance(0.3) ? random.below(size) : -1;
  return Array.from({ length: size }, (_, i) => {
    const priority = random.chance(0.2) ? 50 : 100;
    return i === unwilling ? 0 : priority;
  });
}

type Size = Pick<SentinelScenario, 'shards' | 'sentinels'>;

function faultOf(
  random: Prng,
  is: (typeof kinds)[number],
  { sentinels, shards }: Size,
): Fault | OwnFault {
  const servers = shards.reduce((sum, size) => sum + size, 0);
  const members = servers + sentinels;
  const member = random.below(members);
  const other = (member + 1 + random.below(members - 1)) % members;
  const shard = random.below(shards.length);
  const forMs = random.below(random.chance(0.5) ? 3 * second : 20 * second);
  switch (is) {
    case 'cut':
      return { is, member, to: other, forMs };
    case 'isolate':
      return { is: 'divide', sides: 1 << member, forMs };
    case 'divide':
      return { is, sides: random.below(2 ** members), forMs };
    case 'kill':
    case 'crash':
    case 'pause':
      return { is, member, forMs };
    case 'skew':
      return { is, member, ms: random.below(20 * second) - 10 * second };
    case 'lose': {
      const how = random.pick(['kill', 'crash', 'pause']);
      return { is, shard: random.chance(0.3) ? -1 : shard, how, forMs };
    }
    case 'blackout':
      return { is, forMs: Array.from({ length: members }, () => random.below(forMs + 1)) };
    case 'renew':
      // Spare one Sentinel. If all lost their state, none would know which server was promoted.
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
