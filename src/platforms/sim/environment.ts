/**
 * The properties of the platform and of the workload that differ between real deployments, and that
 * last for a whole run. The harness draws them for every topology.
 *
 * (1) They have their own random number generator, so a seed has the same settings and faults with
 *     and without them.
 * (2) A plain value draws no random number during the run. A seed that was recorded in the plain
 *     environment therefore repeats the same run after a property has been added.
 */
import { Prng } from '../../common/base/prng.ts';
import type { Conditions } from './conditions/conditions.ts';
import type { CrashResidue } from './platform/inode.ts';

export interface Environment {
  /** The duration of one event loop iteration. It is long on a busy server. */
  readonly turnUs: number;
  /** If true, the servers interrupt their commands as often as possible. */
  readonly hasTinySlices: boolean;
  /** The longest delay between two steps of a background job, such as a save. */
  readonly jobStepUsMax: number;
  /** With four or more, a server starts I/O threads at some point of its run. */
  readonly processors: number;
  /** Without them, links have no bandwidth limit, and lookups and blocking calls take no time. */
  readonly conditions: Conditions | undefined;
  /** Each machine receives its traffic with an extra latency of up to this time. */
  readonly lateMsMax: number;
  /** Each machine's wall clock is ahead by up to this time. */
  readonly aheadMsMax: number;
  /** What a power failure can leave in place of a file's unsynced data. */
  readonly remains: readonly CrashResidue[];
  /** The AOF of those servers for which the topology does not choose one. */
  readonly appendfsync: 'always' | 'everysec' | undefined;
  /** Whether servers save a second after a write, unless the topology draws their save points. */
  readonly savesOften: boolean;
  /** How long a replica waits for a diskless sync, unless the topology chooses that. */
  readonly syncDelaySeconds: number;
  /** Whether clients also change keys through scripts that do not declare them, and with BLMOVE. */
  readonly hasIndirectWrites: boolean;
  /** Whether slots migrate all the time, in the cluster profiles that allow migrations. */
  readonly keepsResharding: boolean;
  /** How many keys each MIGRATE of a slot migration transfers. */
  readonly migrateKeysMax: number;
  /** The target of a MIGRATE receives nothing from the source for up to this time. */
  readonly migrateStallMsMax: number;
  /** Whether servers write restart images of their small data sets. */
  readonly keepsImages: boolean;
}

/** Idle servers on fast, identical machines. */
export const plainEnvironment: Environment = {
  turnUs: 1,
  hasTinySlices: false,
  jobStepUsMax: 400,
  processors: 2,
  conditions: undefined,
  lateMsMax: 0,
  aheadMsMax: 0,
  remains: ['nothing'],
  appendfsync: undefined,
  savesOften: false,
  syncDelaySeconds: 0,
  hasIndirectWrites: false,
  keepsResharding: false,
  migrateKeysMax: 10,
  migrateStallMsMax: 0,
  keepsImages: false,
};

/** Separates the environment's random numbers from those of the scenario (1). */
const seedOffset = 2e12;
const turnUsMax = 20_000;

export function drawEnvironment(seed: number): Environment {
  const random = new Prng(seed + seedOffset);
  // These suit the short timeouts of most topologies. `--conditions` draws much worse ones.
  const conditions: Conditions = {
    roundTripMs: 1 + random.below(10),
    megabitsPerSecond: random.pick([100, 1000]),
    syncMs: 1 + random.below(20),
    lookupMs: 1 + random.below(20),
    lookupFailureShare: 0,
  };
  return {
    turnUs: random.pick([1, 1 + random.below(1000), 1 + random.below(turnUsMax), turnUsMax]),
    hasTinySlices: random.chance(1 / 3),
    jobStepUsMax: random.pick([400, 400, 4000]),
    processors: random.pick([2, 2, 4]),
    conditions: random.chance(1 / 3) ? conditions : undefined,
    lateMsMax: random.pick([0, 0, 4]),
    aheadMsMax: random.pick([0, 350, 2000]),
    remains: random.chance(0.5) ? ['nothing', 'zeros', 'later'] : ['nothing'],
    appendfsync: random.pick([undefined, undefined, 'always', 'everysec']),
    savesOften: random.chance(0.5),
    syncDelaySeconds: random.pick([0, 0, 2]),
    hasIndirectWrites: random.chance(2 / 3),
    keepsResharding: random.chance(2 / 3),
    migrateKeysMax: random.pick([1, 1, 1, 10]),
    migrateStallMsMax: random.pick([10, 100, 200]),
    keepsImages: random.chance(0.5),
  };
}

/** Returns variants in each of which one more property is plain, for the shrinker. */
export function plainerThan(environment: Environment): Environment[] {
  const names = Object.keys(plainEnvironment) as (keyof Environment)[];
  return names
    .filter((name) => String(environment[name]) !== String(plainEnvironment[name]))
    .map((name) => ({ ...environment, [name]: plainEnvironment[name] }));
}

/** The directives that the environment gives a server. A topology's own may follow them. */
export function environmentDirectives(environment: Environment): string[][] {
  const { appendfsync, savesOften, syncDelaySeconds } = environment;
  const directives: string[][] = [];
  if (appendfsync) directives.push(['appendonly', 'yes'], ['appendfsync', appendfsync]);
  if (environment.keepsImages) directives.push(['restart-image-min-size', '0']);
  if (savesOften) directives.push(['save', '1 1']);
  if (syncDelaySeconds > 0) directives.push(['repl-diskless-sync-delay', `${syncDelaySeconds}`]);
  return directives;
}

export function environmentArgs(environment: Environment): string[] {
  return environmentDirectives(environment).flatMap(([name, value]) => [`--${name}`, value]);
}
