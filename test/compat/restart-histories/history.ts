/**
 * Generates a deployment and a history of saves, crashes, shutdowns, AOF switches and restores from
 * a seed. Unlike the sequences in `src/platforms/sim/operations/`, a history need not be sensible:
 * it only has to reach many states of a data directory.
 */
import { Prng } from '../../../src/common/base/prng.ts';
import type { Action, Settings } from '../../../src/platforms/sim/operations/sequence.ts';

const fileSets = ['rdb', 'aof', 'directory'] as const;
const copyTools = ['cp', 'cp -p', 'mv', 'cp -p, touch'] as const;
const mishaps = [
  ...['chown', 'touch-rdb', 'touch-aof', 'shorten-aof', 'empty-old-aof', 'clock-back'],
  ...['tear-records', 'old-records'],
] as const;

export type FileSet = (typeof fileSets)[number];
export type CopyTool = (typeof copyTools)[number];
export type Mishap = (typeof mishaps)[number];

export type Step =
  | Action
  | Readonly<
      | { is: 'wait'; ms: number }
      | { is: 'command'; rank: number; words: readonly string[] }
      | { is: 'power-cut' | 'copy-out'; rank: number }
      | { is: 'shutdown'; rank: number; words: readonly string[]; isDiskFull: boolean }
      | { is: 'copy-back'; rank: number; files: FileSet; tool: CopyTool }
      | { is: 'mishap'; rank: number; mishap: Mishap }
    >;

export interface History {
  readonly settings: Settings;
  readonly steps: readonly Step[];
}

const restarts = 6;

export function drawHistory(seed: number): History {
  const random = new Prng(seed);
  const layout = random.pick(['single', 'replicas', 'sentinel', 'sentinel', 'cluster'] as const);
  const settings: Settings = {
    layout,
    servers: layout === 'single' ? 1 : 2,
    sentinels: layout === 'sentinel' ? 1 : 0,
    hasSavePoints: random.chance(0.6),
    hasAof: random.chance(0.45),
    appendfsync: random.pick(['always', 'everysec'] as const),
    disklessLoad: random.chance(0.2) ? 'swapdb' : 'disabled',
    isSemiSync: layout !== 'single' && random.chance(0.1),
    login: 'none',
    release: 'current',
    lacksBirthTimes: random.chance(0.3),
  };
  const steps: Step[] = [{ is: 'wait', ms: 3000 }, { is: 'write' }];
  for (let i = 0; i < restarts; i++) {
    const rank = random.chance(0.8) ? 0 : settings.servers - 1;
    for (let n = random.below(7); n > 0; n--) steps.push(...whileRunning(random, rank));
    steps.push(...(random.chance(0.15) ? restoreInPlace(random, rank) : [stop(random, rank)]));
    for (let n = random.below(3); n > 0; n--) steps.push(whileStopped(random, rank));
    steps.push({ is: 'start', rank, isRepointed: true });
    // The next stop may come before the replica has judged the files.
    steps.push({ is: 'wait', ms: random.pick([30, 1500, 4000, 4000]) });
  }
  return { settings, steps };
}

function whileRunning(random: Prng, rank: number): Step[] {
  const [write, save] = [{ is: 'write' } as const, { is: 'save', rank } as const];
  const switchAof = { is: 'switch-aof', rank, isKept: random.chance(0.3) } as const;
  const wait = { is: 'wait', ms: 1200 } as const;
  const rename = ['CONFIG', 'SET', 'dbfilename', random.chance(0.3) ? 'other.rdb' : 'dump.rdb'];
  return random.pick<Step[]>([
    [write],
    [write, wait],
    [save],
    [save, write],
    [save, { is: 'copy-out', rank }, write],
    [{ is: 'copy-out', rank }, write, save],
    [switchAof],
    [switchAof, wait, write],
    [{ is: 'rewrite', rank }, wait],
    [{ is: random.pick(['flush', 'delete-all'] as const) }],
    [{ is: 'command', rank, words: random.pick([rename, ['BGSAVE']]) }],
  ]);
}

/** Only a replica can reveal this restore, and independent draws would rarely reach it. */
function restoreInPlace(random: Prng, rank: number): Step[] {
  const save = { is: 'save', rank } as const;
  return [
    ...[save, { is: 'copy-out', rank } as const, { is: 'write' } as const],
    random.pick<Step>([save, { is: 'wait', ms: 2500 }]),
    { is: 'kill', rank, isAhead: false },
    { is: 'copy-back', rank, files: 'directory', tool: 'cp -p' },
  ];
}

function stop(random: Prng, rank: number): Step {
  if (random.chance(0.45)) return { is: random.pick(['kill', 'power-cut']), rank, isAhead: false };
  if (random.chance(0.3)) return { is: 'stop', rank, isAhead: false };
  const words = random.pick([['SAVE'], ['NOSAVE'], []]);
  return { is: 'shutdown', rank, words, isDiskFull: random.chance(0.25) };
}

function whileStopped(random: Prng, rank: number): Step {
  if (random.chance(0.4)) {
    const files = random.pick([...fileSets, 'directory'] as const);
    return { is: 'copy-back', rank, files, tool: random.pick(copyTools) };
  }
  if (random.chance(0.5)) return { is: 'mishap', rank, mishap: random.pick(mishaps) };
  return { is: random.pick(['edit-aof', 'edit-aof', 'edit-aof', 'wipe', 'copy-out']), rank };
}
