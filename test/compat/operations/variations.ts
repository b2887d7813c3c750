/**
 * Adds what only real hosts have to a sequence of the simulator: host names, tools that copy files,
 * a missing quorum and a busy client. Each addition is drawn independently, wherever it is
 * possible.
 */
import { Prng } from '../../../src/common/base/prng.ts';
import {
  type Action,
  drawSequence,
  type Settings,
} from '../../../src/platforms/sim/operations/sequence.ts';
import { copyTools, directoryTools, type FileKind, relocationTools, touchTools } from './files.ts';
import type { DnsState } from './name-server.ts';

export type Step =
  | Action
  | Readonly<
      | { is: 'nosave'; rank: number }
      | { is: 'touch'; rank: number; tool: keyof typeof touchTools }
      /** Moves a stopped server's directory, which must not change the data that is served. */
      | { is: 'relocate'; rank: number; tool: keyof typeof relocationTools }
      /** Copies the primary's files elsewhere, with their times. */
      | { is: 'copy-out' }
      | {
          is: 'copy-back';
          rank: number;
          file: FileKind;
          tool: keyof typeof copyTools;
        }
      /** The same for the primary's whole directory. */
      | { is: 'copy-directory-out' }
      | { is: 'copy-directory-back'; tool: keyof typeof directoryTools }
      /** A stopped server's name gets a new address, and an empty server gets the old one. */
      | { is: 'move'; rank: number; dns: DnsState }
      /** Sends a key to a name, before and after the name moves to another server. */
      | { is: 'migrate'; dns: DnsState }
      | { is: 'lose-quorum' }
      | { is: 'regain-quorum' }
    >;

export interface Plan {
  readonly settings: Settings;
  readonly steps: readonly Step[];
  readonly hasTraffic: boolean;
}

/** Lower seeds mean the same as in the simulator. */
const variedSeedMin = 100_000;
/** Lower seeds restore no whole directory. */
const directorySeedMin = 200_000;
/** Lower seeds move no directory. */
export const relocationSeedMin = 400_000;
const dnsStates = ['healthy', 'slow', 'failing'] as const;

export function drawPlan(seed: number): Plan {
  const plain = drawSequence(seed);
  if (seed < variedSeedMin) return { ...plain, steps: plain.actions, hasTraffic: false };
  const random = new Prng(seed).fork();
  const { layout, release } = plain.settings;
  const settings: Settings = {
    ...plain.settings,
    usesNames: layout !== 'sentinel' && layout !== 'cluster' && random.chance(0.5),
  };
  // Short sequences try more deployments in the same CPU time.
  const actions = [...drawSequence(seed, undefined, layout === 'single' ? 2 : 1).actions];
  // Most additions concern a restart of the primary, so each sequence has one, first or last.
  actions.splice(
    release === 'current' && random.chance(0.5) ? 1 : -1,
    0,
    { is: random.pick(['stop', 'kill'] as const), rank: 0, isAhead: false },
    { is: 'start', rank: 0, isRepointed: true },
  );
  const steps = actions.flatMap((action) => vary(action, settings, random));
  const plan = { settings, steps, hasTraffic: random.chance(0.5) };
  if (seed < directorySeedMin) return plan;
  const varied = withDirectoryRestore(plan, random);
  return seed < relocationSeedMin ? varied : withRelocations(varied, random);
}

/**
 * `cp -r` hides a `touch` until the next start. That is all that marks a file which is copied back
 * beside the other one, whereas the manual moves the other one away.
 */
function withRelocations(plan: Plan, random: Prng): Plan {
  const tools = Object.keys(relocationTools) as (keyof typeof relocationTools)[];
  const steps = plan.steps.flatMap((step, i): Step[] => {
    const stops = step.is === 'stop' || step.is === 'kill' || step.is === 'nosave';
    if (!stops || !random.chance(0.6)) return [step];
    const { rank } = step;
    const next = plan.steps
      .slice(i)
      .find((it) => (it.is === 'start' || it.is === 'copy-back') && it.rank === rank);
    const drawn = random.pick(tools);
    const tool = drawn === 'cp-r' && next?.is === 'copy-back' ? 'cp-a' : drawn;
    return [step, { is: 'relocate', rank, tool }];
  });
  return { ...plan, steps };
}

/** Also draws the file system. */
function withDirectoryRestore(plan: Plan, random: Prng): Plan {
  const { volume } = plan.settings;
  // A ramfs has no size limit.
  const hasRoom = volume === undefined;
  const settings: Settings = {
    ...plan.settings,
    lacksBirthTimes: hasRoom && random.chance(0.4),
  };
  const tools = Object.keys(directoryTools) as (keyof typeof directoryTools)[];
  const restore: Step[] = [
    { is: 'copy-directory-out' },
    { is: random.pick(['write', 'delete', 'delete-all'] as const) },
    ...(random.chance(0.6) ? [{ is: 'save', rank: 0 } as const] : []),
    { is: random.pick(['stop', 'kill', 'kill', 'nosave'] as const), rank: 0, isAhead: false },
    { is: 'copy-directory-back', tool: random.pick(tools) },
    { is: 'start', rank: 0, isRepointed: true },
    { is: 'write' },
  ];
  const steps = hasRoom && random.chance(0.7) ? [...plan.steps, ...restore] : plan.steps;
  return { ...plan, settings, steps };
}

function vary(action: Action, settings: Settings, random: Prng): Step[] {
  const { hasAof, sentinels, servers, usesNames, volume } = settings;
  const maybe = (chance: number, ...steps: Step[]): Step[] => (random.chance(chance) ? steps : []);
  const keyOf = <T extends object>(table: T) => random.pick(Object.keys(table)) as keyof T;
  const hasRoom = volume === undefined;
  if (!('rank' in action)) return [action];
  const { rank } = action;
  const write = { is: 'write' } as const;
  const switchAof = { is: 'switch-aof', rank, isKept: false } as const;
  switch (action.is) {
    case 'upgrade': {
      const chance = hasRoom ? 0.6 / servers : 0;
      return [...maybe(chance, switchAof, write), action];
    }
    case 'stop':
    case 'kill':
      return [
        ...(hasAof && hasRoom && servers === 1 ? maybe(0.4, switchAof, write) : []),
        ...maybe(usesNames ? 0.6 : 0, { is: 'migrate', dns: random.pick(dnsStates) }),
        ...maybe(0.7, { is: 'copy-out' }),
        ...maybe(0.8, write),
        action.is === 'stop' && random.chance(0.6) ? { is: 'nosave', rank } : action,
      ];
    case 'start': {
      const file = random.pick(['rdb', 'aof'] as const);
      const lacksQuorum = sentinels > 0 && rank === 0 && random.chance(0.3);
      return [
        ...maybe(hasRoom && servers === 1 ? 0.3 : 0, { is: 'edit-aof', rank }),
        ...maybe(hasRoom ? 0.4 : 0, { is: 'copy-back', rank, file, tool: keyOf(copyTools) }),
        ...maybe(0.4, { is: 'touch', rank, tool: keyOf(touchTools) }),
        ...maybe(usesNames && servers > 1 ? 0.6 : 0, {
          is: 'move',
          rank,
          dns: random.pick(dnsStates),
        }),
        ...(lacksQuorum
          ? ([{ is: 'lose-quorum' }, action, { is: 'regain-quorum' }] as const)
          : [action]),
      ];
    }
    default:
      return [action];
  }
}
