/**
 * A cluster scenario: the topology, the clients and the schedule of faults.
 *
 * (1) After `troubleMs` all faults are healed, and the cluster must converge without help.
 */
import { Prng } from '../../../common/base/prng.ts';
import type { JobState } from '../../../topologies/cluster/slot-migration/job.ts';
import type { Fault, Scenario, Step } from '../harness/scenario.ts';
import { drawZones, type ZoneFault } from './zones.ts';

export const clusterProfiles = ['all', 'moves', 'partitions', 'restarts', 'failovers'] as const;
/**
 * Profiles that must be requested by name:
 * - `handovers`: atomic slot migrations, with a fault on the source or the target at some step.
 * - `rushes`: several replicas get CLUSTER FAILOVER at once, and their primary may hang.
 * - `losses`: nodes that have accepted writes are partitioned while their slots are reassigned. No
 *   node restarts.
 * - `confirmed`: writes are persisted and replicated semi-synchronously. In scenarios where only
 *   some replicas must acknowledge a write, only one node fails at a time.
 * - `rollbacks`: nodes restart quickly with less data, and no confirmed write may be lost.
 * - `addresses`: nodes restart at new or reused addresses.
 * - `zones`: a cluster of up to some dozens of shards loses an availability zone (zones.ts).
 *
 * The last two are also chosen for some seeds if no profile is requested.
 */
export const namedProfiles = [
  'handovers',
  'rushes',
  'losses',
  'confirmed',
  'rollbacks',
  'addresses',
  'zones',
] as const;
export type ClusterProfile = (typeof clusterProfiles | typeof namedProfiles)[number];

type OwnFault =
  | ZoneFault
  /**
   * Partitions the primary of `member`'s shard from all other shards. The primary also loses
   * contact with some of its own replicas; `mates` is their number. The remaining replicas still
   * receive its writes.
   */
  | { is: 'apart'; member: number; mates: number; isOneWay: boolean; forMs: number }
  /**
   * Restarts these nodes at new addresses. With `reusesAddresses`, they get addresses that other
   * nodes have released.
   */
  | {
      is: 'readdress';
      members: readonly number[];
      how: 'kill' | 'crash';
      reusesAddresses: boolean;
      forMs: number;
    }
  | { is: 'failover'; member: number; form: 'plain' | 'force' | 'takeover' }
  /** Sends CLUSTER FAILOVER to all replicas in `member`'s shard, and may pause their primary. */
  | {
      is: 'rush';
      member: number;
      /** Delay of each replica's request. */
      afterUs: readonly number[];
      hangAfterUs: number;
      /** Length of the primary's pause, or 0 for no pause. */
      forMs: number;
    }
  /**
   * Injects a fault once, when the importing or exporting node of a migration reaches state `at`.
   */
  | { is: 'strike'; end: 'import' | 'export'; at: JobState; how: StrikeKind; forMs: number }
  /**
   * Reassigns non-empty slots to node `to` without moving their keys. `slots` is the number of
   * slots, and 0 means all slots of one node.
   */
  | { is: 'assign'; slots: number; to: number }
  /** Migrates some non-empty slots to another shard. */
  | { is: 'move'; slots: number; to: number };

export type ClusterStep = Step<OwnFault>;

export interface ClusterScenario extends Scenario<OwnFault> {
  readonly profile: ClusterProfile;
  readonly shards: number;
  readonly replicasEach: number;
  /** Number of primaries without slots. */
  readonly idlers: number;
  readonly nodeTimeoutMs: number;
  readonly appendsAlways: boolean;
  /** How many replicas must acknowledge each write: none, some or all. */
  readonly syncReplicas: number;
  readonly callers: number;
  /** Whether clients also write hashes, lists, sorted sets and streams. */
  readonly hasAllKinds: boolean;
  /** The duration of one event loop iteration, if the scenario has no environment. */
  readonly turnUs: number;
  /** `givesSlot`, `handover` and `loses` select the final checks (recovery-checks.ts). */
  readonly givesSlot: boolean;
  /** Whether slots migrate atomically instead of key by key. */
  readonly movesWhole: boolean;
  readonly handover: 'none' | 'plain' | 'struck' | 'rivals' | 'seized';
  readonly loses: 'nobody' | 'one' | 'unheard' | 'joined';
}

type FaultKind = Exclude<ClusterStep['is'], 'apart' | 'blackout' | ZoneFault['is']>;

const second = 1000;
const strikeKinds = [
  'crash',
  'kill',
  'pause',
  'cut',
  'snip',
  'failover',
  'flush',
  'cancel',
] as const;
export type StrikeKind = (typeof strikeKinds)[number];
/** The migration states in which a fault can be injected, in order. */
const struckStates = {
  export: [
    'connecting',
    'reading-establish-response',
    'snapshotting',
    'replicating',
    'failover-paused',
    'failover-granted',
    'success',
  ],
  import: [
    'waiting-for-ack',
    'receiving-snapshot',
    'waiting-for-paused',
    'failover-requested',
    'success',
  ],
} as const satisfies Record<string, readonly JobState[]>;
const stepsMax = 12;
/** Faults start within this fraction of `troubleMs`. */
const lateMost = 0.6;
const handovers = ['none', 'plain', 'struck', 'rivals', 'seized'] as const;
const losses = ['nobody', 'one', 'unheard', 'joined'] as const;
/**
 * A second random number generator is seeded with the scenario's seed plus this number. Some
 * options are drawn from that generator, so that drawing them does not change the steps that a seed
 * produces.
 */
const lateSeed = 1e12;

const faultsOf: Record<ClusterProfile, readonly FaultKind[]> = {
  all: ['cut', 'split', 'snip', 'pause', 'kill', 'crash', 'skew', 'failover', 'move'],
  moves: ['move', 'failover', 'snip'],
  partitions: ['cut', 'split', 'snip', 'pause'],
  restarts: ['kill', 'crash', 'pause', 'skew'],
  failovers: ['failover', 'kill', 'split'],
  handovers: ['move', 'strike'],
  rushes: ['rush'],
  losses: ['cut', 'split', 'split', 'pause', 'failover', 'move', 'assign'],
  confirmed: ['cut', 'split', 'snip', 'pause', 'kill', 'crash', 'failover', 'rush', 'move'],
  rollbacks: [],
  addresses: ['readdress', 'readdress', 'readdress', 'kill', 'pause', 'cut'],
  zones: [],
};

export function allowsMoves(profile: ClusterProfile): boolean {
  return faultsOf[profile].includes('move');
}

/**
 * Every seed that is a multiple of one of these numbers uses that profile. Adding a profile to the
 * randomly chosen ones would change the scenarios of the other seeds.
 */
const seedPeriods = [
  ['addresses', 7],
  ['zones', 23],
] as const;

export function drawCluster(seed: number, requested?: ClusterProfile): ClusterScenario {
  const random = new Prng(seed);
  const drawn = random.pick(clusterProfiles);
  const profile = requested ?? seedPeriods.find(([, period]) => seed % period === 0)?.[0] ?? drawn;
  // Prefer small clusters. They are cheaper to simulate, since every node pings every other, and
  // their faults overlap more often.
  const nodesMax = random.chance(0.15) ? 12 : 9;
  const shards = random.chance(0.7) ? 3 : 3 + random.below(3);
  const replicasEach = 1 + random.below(Math.max(1, Math.floor(nodesMax / shards) - 1));
  const troubleMs = (7 + random.below(14)) * second;
  const nodes = shards * (1 + replicasEach);
  const isConfirmed = profile === 'confirmed';
  const hasSome = profile === 'all' || isConfirmed;
  const armed = faultsOf[profile].filter(() => !hasSome || random.chance(0.5));
  const count = armed.length === 0 ? 0 : 1 + random.below(stepsMax);
  const steps = Array.from({ length: count }, (): ClusterStep => {
    const kind = random.pick(armed);
    const fault = faultOf(random, kind, nodes, profile);
    // Leave the last faults some time to take effect before everything heals.
    return { atMs: random.below(troubleMs * lateMost), ...fault };
  });
  const late = new Prng(seed + lateSeed);
  const scenario: ClusterScenario = {
    seed,
    profile,
    shards,
    replicasEach,
    idlers: late.chance(0.3) ? 1 + late.below(2) : 0,
    nodeTimeoutMs: random.chance(0.7) ? 2000 : 500 + random.below(3000),
    appendsAlways: random.chance(0.5) || isConfirmed,
    syncReplicas: isConfirmed ? replicasEach : 0,
    callers: 1 + random.below(4),
    hasAllKinds: profile === 'handovers' || profile === 'moves',
    steps: steps.sort((one, other) => one.atMs - other.atMs),
    troubleMs,
    turnUs: random.chance(0.5) ? 1 : 1 + random.below(10_000),
    handover: late.pick(handovers),
    loses: late.pick(losses),
    givesSlot: late.chance(0.3),
    movesWhole: profile === 'handovers' || seed % 2 === 1,
  };
  // The time limits of the recovery checks assume short timeouts.
  const unchecked = { givesSlot: false, handover: 'none', loses: 'nobody' } as const;
  if (profile === 'zones') return { ...scenario, ...unchecked, ...drawZones(late) };
  if (profile === 'rollbacks') return withRollbacks(late, scenario);
  if (!isConfirmed || replicasEach === 1) return scenario;
  if (late.chance(0.6)) return withFewer(late, scenario);
  return late.chance(0.5) ? withApart(late, { ...scenario, ...unchecked }) : scenario;
}

/**
 * Builds a scenario with semi-synchronous writes, in which one node at a time restarts quickly. It
 * comes back empty, or with the RDB file of its last full sync.
 */
function withRollbacks(random: Prng, scenario: ClusterScenario): ClusterScenario {
  const { nodeTimeoutMs, replicasEach, shards } = scenario;
  const periodMs = 3 * nodeTimeoutMs + 5 * second;
  const shard = random.below(shards);
  const steps = Array.from(
    { length: 1 + random.below(3) },
    (_, i): ClusterStep => ({
      atMs: i * periodMs + second + random.below(second),
      is: random.pick(['kill', 'crash']),
      member: shard + shards * (i % (1 + replicasEach)),
      forMs: random.below(random.pick([20, nodeTimeoutMs])),
    }),
  );
  const troubleMs = steps.length * periodMs;
  return { ...scenario, appendsAlways: false, syncReplicas: 1, steps, troubleMs };
}

/**
 * Builds a scenario in which one replica keeps acknowledging the writes of a primary that is
 * partitioned from the other shards. It uses the default node timeout of 15 s. With a short
 * timeout, the primary would stop accepting writes before the election ends.
 */
function withApart(random: Prng, scenario: ClusterScenario): ClusterScenario {
  const nodeTimeoutMs = 15 * second;
  const step: ClusterStep = {
    atMs: random.below(nodeTimeoutMs / 2),
    is: 'apart',
    member: random.below(scenario.shards),
    mates: random.below(2),
    isOneWay: random.chance(0.5),
    forMs: 1.5 * nodeTimeoutMs + random.below(4 * second),
  };
  return {
    ...scenario,
    callers: 4,
    nodeTimeoutMs,
    syncReplicas: 1,
    steps: [step],
    troubleMs: step.atMs + step.forMs,
  };
}

/**
 * Builds a scenario in which only one replica must acknowledge each write. Its faults do not
 * overlap, and mostly hit primaries.
 */
function withFewer(random: Prng, scenario: ClusterScenario): ClusterScenario {
  const { profile, replicasEach, shards } = scenario;
  const kinds = ['pause', 'kill', 'crash', 'split', 'rush'] as const;
  let endMs = second;
  const steps = Array.from({ length: 1 + random.below(3) }, (): ClusterStep => {
    const nodes = random.chance(0.7) ? shards : shards * (1 + replicasEach);
    const drawn = faultOf(random, random.pick(kinds), nodes, profile);
    const fault = drawn.is === 'split' ? { ...drawn, members: [random.below(nodes)] } : drawn;
    const atMs = endMs + random.below(second);
    endMs = atMs + ('forMs' in fault ? fault.forMs : 0) + 2 * second;
    return { atMs, ...fault };
  });
  return { ...scenario, steps, syncReplicas: 1, troubleMs: endMs };
}

function faultOf(
  random: Prng,
  is: FaultKind,
  nodes: number,
  profile: ClusterProfile,
): Exclude<Fault, { is: 'blackout' }> | OwnFault {
  const member = random.below(nodes);
  const to = (member + 1 + random.below(nodes - 1)) % nodes;
  // Most faults last long enough to be detected, and many long enough for a failover.
  const forMs = random.chance(0.3) ? 1 + random.below(second) : second + random.below(9 * second);
  switch (is) {
    case 'cut':
      return { is, member, to, forMs };
    case 'split': {
      const some = Array.from({ length: nodes }, (_, i) => i).filter(() => random.chance(0.4));
      return { is, members: some, isOneWay: random.chance(0.3), forMs };
    }
    case 'snip':
      return { is, member, to, bytes: 1 + random.below(20_000) };
    case 'pause':
    case 'kill':
    case 'crash':
      return { is, member, forMs };
    case 'readdress': {
      // The last node keeps its address, because the nodes would need CLUSTER MEET to find each
      // other if all addresses changed at once.
      const others = Array.from({ length: nodes - 1 }, (_, i) => i);
      const share = random.chance(0.3) ? 0.8 : 0.25;
      const moving = others.filter((i) => i === member || random.chance(share));
      const how = random.chance(0.5) ? 'kill' : 'crash';
      return { is, members: moving, how, reusesAddresses: random.chance(0.5), forMs };
    }
    case 'skew':
      return { is, member, ms: random.below(7200 * second) - 3600 * second };
    case 'failover': {
      const forms =
        profile === 'moves' ? (['plain'] as const) : (['plain', 'force', 'takeover'] as const);
      return { is, member, form: random.pick(forms) };
    }
    case 'rush': {
      const spreadUs = random.chance(0.5) ? 1000 : 500_000;
      return {
        is,
        member,
        afterUs: [0, 1, 2].map(() => random.below(spreadUs)),
        hangAfterUs: random.below(random.chance(0.7) ? 20_000 : second * 1000),
        forMs: random.chance(0.5) ? forMs : 0,
      };
    }
    case 'strike': {
      const end = random.chance(0.5) ? 'import' : 'export';
      const at = random.pick(struckStates[end]);
      return { is, end, at, how: random.pick(strikeKinds), forMs };
    }
    case 'assign':
      return { is, slots: random.below(6), to };
    case 'move':
      return { is, slots: 1 + random.below(6), to };
  }
}
