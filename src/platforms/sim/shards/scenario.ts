/**
 * The scenarios of a cluster of Raft groups. It begins with one shard. The others are added,
 * drained and kept during the faults, so that slots move for most of the run.
 *
 *   handovers   mainly faults that are aimed at a phase of a move
 *   mixed       those, the common faults, and partitions between whole groups
 *   outages     all faults hit one group, and the others must stay available
 */
import { Prng } from '../../../common/base/prng.ts';
import { drawSteps, type Scenario, type Step } from '../harness/scenario.ts';

export const profiles = ['handovers', 'mixed', 'outages'] as const;

/**
 * The first five are the source's. Then the target has `taken` the slots, it has `committed` that,
 * and the source has `released` them. A source is `resolving` if its move failed with frozen slots.
 */
const phases = [
  ...['asking', 'copying', 'catching-up', 'frozen', 'taking'],
  ...['taken', 'committed', 'released', 'resolving'],
] as const;
export type Phase = (typeof phases)[number];

/**
 * What happens to a leader besides the common stops:
 *
 *   isolate    it is cut off from its group, but not from the other shards
 *   delay      what it has sent to the other side arrives late
 *   strand     the same, while it is paused and replaced
 *   reset      its connection to the other side breaks
 *   transfer   it hands the leadership over
 *   blackout   its whole group loses power
 */
const blows = [
  ...['kill', 'crash', 'pause', 'isolate'],
  ...['delay', 'strand', 'reset', 'transfer', 'blackout'],
] as const;

const sides = ['source', 'target'] as const;

/** The combinations that the rules of the handover exist for. Half of all aims are among them. */
const sharpAims: readonly (readonly [Aim['blow'], Aim['side'], Phase])[] = [
  ['crash', 'source', 'catching-up'],
  ['isolate', 'source', 'frozen'],
  ['strand', 'source', 'taking'],
  ['blackout', 'target', 'taking'],
  ['isolate', 'target', 'taken'],
  ['delay', 'target', 'committed'],
];

/** Waits for the next move that reaches the phase, and then hits the leader of one side. */
export interface Aim {
  readonly is: 'aim';
  readonly phase: Phase;
  readonly side: (typeof sides)[number];
  readonly blow: (typeof blows)[number];
  readonly forMs: number;
}

/** A step that concerns a whole group. `drain` is SHARD REMOVE, and SHARD KEEP after `forMs`. */
export interface GroupStep {
  readonly is: 'add' | 'drain' | 'remove' | 'pauseMoves' | 'sever' | 'loseMajority';
  readonly group: number;
  readonly forMs: number;
}

export interface ShardsScenario extends Scenario<Aim | GroupStep> {
  readonly profile: (typeof profiles)[number];
  /** The number of members in each group. */
  readonly sizes: readonly number[];
  /** The extra latency of each group, which makes some phases longer. */
  readonly lateMs: readonly number[];
  /** How far each group's clocks are ahead at first. */
  readonly aheadMs: readonly number[];
  /** In the profile `outages`, the group that all faults hit. */
  readonly victim: number | undefined;
  /** True if a group is switched off as soon as it has been removed. */
  readonly retires: boolean;
  readonly args: readonly string[];
}

const troubleMs = 8000;

export function drawScenario(
  seed: number,
  profile = profiles[seed % profiles.length],
): ShardsScenario {
  const random = new Prng(seed);
  const sizes = [...random.pick(['331', '331', '313', '133', '3311', '333'])].map(Number);
  const victim = profile === 'outages' ? random.below(sizes.length) : undefined;
  const steps = [...drawOrders(random, sizes.length), ...drawAims(random)];
  const forGroup = (is: GroupStep['is']): Step<GroupStep> => {
    const group = victim ?? random.below(sizes.length);
    return { atMs: random.below(troubleMs), is, group, forMs: 1 + random.below(4000) };
  };
  if (profile !== 'handovers') steps.push(forGroup('sever'), forGroup('loseMajority'));
  if (profile === 'mixed') {
    const members = sizes.reduce((sum, size) => sum + size);
    steps.push(...drawSteps(random, members, troubleMs));
  }
  const settings = {
    'raft-log-size': random.pick([8192, 100_000, 1e6]),
    'rdb-key-save-delay': random.pick([0, 2000, 5000]),
    'cluster-move-rate': random.pick([0, 0, 50_000]),
    'raft-wait-timeout': 1500,
    'cluster-node-timeout': 1000,
  };
  return {
    seed,
    profile,
    sizes,
    lateMs: sizes.map(() => random.pick([0, 0, 1, 4])),
    aheadMs: sizes.map(() => random.pick([0, 0, 350, 2000])),
    victim,
    retires: random.chance(0.5),
    args: Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]),
    steps: steps.sort((a, b) => a.atMs - b.atMs),
    troubleMs,
  };
}

function drawOrders(random: Prng, groups: number): Step<Aim | GroupStep>[] {
  const adds = Array.from({ length: groups - 1 }, (_, i): Step<GroupStep> => {
    return { atMs: random.below(1 + i * 2500), is: 'add', group: i + 1, forMs: 0 };
  });
  const orders = Array.from({ length: 2 + random.below(5) }, (): Step<GroupStep> => {
    const is = random.pick(['drain', 'drain', 'drain', 'remove', 'pauseMoves'] as const);
    const forMs = 1 + random.below(random.pick([100, 1000]));
    return { atMs: 1000 + random.below(troubleMs - 1000), is, group: random.below(groups), forMs };
  });
  return [...adds, ...orders];
}

function drawAims(random: Prng): Step<Aim>[] {
  return Array.from({ length: 3 + random.below(6) }, (): Step<Aim> => {
    const any = [random.pick(blows), random.pick(sides), random.pick(phases)] as const;
    const [blow, side, phase] = random.chance(0.5) ? random.pick(sharpAims) : any;
    const forMs = 1 + random.below(random.pick([300, 3000]));
    return { atMs: random.below(troubleMs / 2), is: 'aim', phase, side, blow, forMs };
  });
}
