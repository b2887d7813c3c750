/**
 * Searches for a seed with which a test fails, and replays seeds. A *run* is one execution of the
 * test in the simulator, and the seed determines which faults are injected into it.
 *
 *   measure the test without faults ─▶ check that a seed is repeatable ─▶ one run per seed
 *     ─▶ a summary, or the smallest set of faults that fails the test, with its event log
 */

import {
  aNumber,
  checkNumber,
  checkOptions,
  type OptionTable,
} from '../../../host/options/check.ts';
import type { WithNumericStrings } from '../index.ts';
import { type Faults, faultKinds, type Workload } from './faults.ts';
import { replaceGlobals } from './globals.ts';
import type { ExploreOptions, ExploreSummary, FaultKind, LabTest } from './index.ts';
import { Journal } from './journal.ts';
import { LabWorld } from './lab-world.ts';
import { OutsideError, watchOutside } from './outside.ts';
import { type Failed, Run } from './run.ts';
import { connectPrograms } from './sockets.ts';
import { counted, summaryText, Tally } from './summary.ts';

const seedsDefault = 100;
const limitMsDefault = 120_000;
/** The number of most recent requests and replies that a failure report shows. */
const exchangesMax = 40;
const variable = 'STARLING_SEED';
const noWorkload: Workload = { commands: 0, writes: 0, durationMs: 0 };

interface Outcome {
  readonly failure: Failed | undefined;
  readonly hash: string;
  readonly faults: Faults;
}

/** Everything that determines a run. */
interface Seed {
  readonly seed: number;
  /** The indexes of the seed's faults that are injected. By default all are injected. */
  readonly only?: readonly number[] | undefined;
  readonly workload: Workload;
}

const aFunction = { takes: 'a function', accepts: (value: unknown) => typeof value === 'function' };
const exploreOptions: OptionTable<ExploreOptions> = {
  name: 'explore',
  example: 'lab.explore(test, { seeds: 1000 })',
  rows: {
    seeds: aNumber,
    firstSeed: aNumber,
    limitMs: aNumber,
    trace: aFunction,
    log: {
      takes: "'silent' or a function",
      accepts: (value) => value === 'silent' || typeof value === 'function',
    },
    faults: {
      takes: `false or an array of ${faultKinds.map((kind) => `'${kind}'`).join(', ')}`,
      accepts: (value) =>
        value === false ||
        (Array.isArray(value) && value.every((kind) => faultKinds.includes(kind))),
    },
  },
};

export class Explorer {
  readonly #test: LabTest;
  readonly #options: ExploreOptions;
  readonly #kinds: readonly FaultKind[];

  constructor(test: LabTest, options: WithNumericStrings<ExploreOptions>) {
    // A misspelt option or fault kind would let the test pass without proving anything.
    this.#test = test;
    this.#options = checkOptions(exploreOptions, options);
    this.#kinds = options.faults === false ? [] : (options.faults ?? faultKinds);
  }

  async explore(): Promise<ExploreSummary> {
    const { firstSeed = 1, log = console.log, seeds = seedsDefault } = this.#options;
    checkNumber('seeds', seeds, 1, Number.MAX_SAFE_INTEGER);
    const tally = new Tally(this.#kinds);
    const given = process.env[variable];
    if (given !== undefined && given !== '') {
      tally.add(await this.replay(given));
      return tally.summary;
    }
    // The first run may load modules, so it is not compared with the others.
    await this.#play({ seed: firstSeed, only: [], workload: noWorkload });
    const workload = await this.#measure(true);
    for (let number = firstSeed; number < firstSeed + seeds; number++) {
      const seed = { seed: number, workload };
      const outcome = await this.#play(seed, number === firstSeed ? watched : undefined);
      if (outcome.failure !== undefined) await this.#report(seed, outcome);
      if (number === firstSeed) await this.#compare(seed, outcome);
      tally.add(outcome.faults);
    }
    const { summary } = tally;
    if (log !== 'silent') log(summaryText(summary));
    return summary;
  }

  async replay(name: string): Promise<Faults> {
    const { trace = console.log } = this.#options;
    const { only, seed, workload = await this.#measure(false) } = seedOf(name);
    const { failure, faults, hash } = await this.#play({ seed, only, workload }, (run) => {
      run.journal = new Journal(run.world, (line) => trace(line));
    });
    trace(`The run has ended. Hash of all effects: ${hash}`);
    if (failure !== undefined) throw failure.error;
    return faults;
  }

  /**
   * Measures the test's commands, writes and duration in a run without faults. The measurement
   * always uses seed 1, so that the run of any given seed does not depend on `firstSeed`.
   */
  async #measure(mustPass: boolean): Promise<Workload> {
    if (this.#kinds.length === 0) return noWorkload;
    const seed = { seed: 1, only: [], workload: noWorkload };
    const outcome = await this.#play(seed);
    if (mustPass && outcome.failure !== undefined) await this.#report(seed, outcome);
    return outcome.faults.workload;
  }

  async #play(seed: Seed, prepare: (run: Run) => void = () => {}): Promise<Outcome> {
    const run = new Run(seed.seed, this.#options.limitMs ?? limitMsDefault);
    prepare(run);
    const program = run.addProgram('test');
    const world = new LabWorld(run, { ...seed, kinds: this.#kinds });
    const failure = await run.play(program, async () => this.#test(world));
    return { failure, hash: run.world.hash, faults: world.faults };
  }

  async #compare(seed: Seed, { hash }: Outcome): Promise<void> {
    const again = await this.#play(seed, watched);
    if (again.failure?.error instanceof OutsideError) throw again.failure.error;
    if (again.hash === hash) return;
    const [one, other] = [await this.#effects(seed), await this.#effects(seed)];
    const at = one.findIndex((effect, i) => effect !== other[i]);
    throw new Error(
      [
        `two runs of seed ${seed.seed} are not the same, so failures could not be replayed.`,
        'The application uses something that the seed does not control, or keeps state from one',
        'run to the next. The first difference:',
        `  ${one[at] ?? 'the end'}`,
        `  ${other[at] ?? 'the end'}`,
      ].join('\n'),
    );
  }

  async #effects(seed: Seed): Promise<readonly string[]> {
    const effects: string[] = [];
    await this.#play(seed, (run) => {
      run.world.tracer = (effect) => effects.push(effect);
    });
    return effects;
  }

  async #report(seed: Seed, outcome: Outcome): Promise<never> {
    // An `OutsideError` does not depend on the seed, so it is thrown without replay instructions.
    if (outcome.failure?.error instanceof OutsideError) throw outcome.failure.error;
    await this.#compare(seed, outcome);
    const smallest = await this.#shrink(seed, outcome);
    const lines: { readonly line: string; readonly isExchange: boolean }[] = [];
    const { failure, faults } = await this.#play(smallest, (run) => {
      run.journal = new Journal(run.world, (line, isExchange) => lines.push({ line, isExchange }));
    });
    const first = lines.filter(({ isExchange }) => isExchange).at(-exchangesMax);
    const firstAt = first === undefined ? 0 : lines.indexOf(first);
    const shown = lines.filter(({ isExchange }, i) => !isExchange || i >= firstAt);
    const { error } = failure ?? outcome.failure ?? {};
    const [needed, all] = [faults.injected.length, outcome.faults.injected.length];
    const name = nameOf(smallest);
    const text = [
      `seed ${seed.seed} fails: ${error instanceof Error ? error.message : String(error)}`,
      '',
      ...shown.map(({ line }) => line),
      '',
      needed === 0
        ? 'The failure needs no random fault.'
        : `The failure needs ${needed} of this seed's ${counted(all, 'fault')}.`,
      `To replay it: ${variable}=${name}, or lab.replay(test, '${name}')`,
    ];
    throw new Error(text.join('\n'), { cause: error });
  }

  /**
   * Finds the smallest subset of the faults that causes the same failure. A run has at most four
   * faults, so every subset can be tried, the smallest first.
   */
  async #shrink(seed: Seed, { failure, faults }: Outcome): Promise<Seed> {
    let subsets: number[][] = [[]];
    for (const fault of [...faults.injected].sort()) {
      subsets = subsets.flatMap((subset) => [subset, [...subset, fault]]);
    }
    subsets.sort((one, other) => one.length - other.length);
    for (const only of subsets.slice(0, -1)) {
      const outcome = await this.#play({ ...seed, only });
      if (signatureOf(outcome.failure) === signatureOf(failure)) return { ...seed, only };
    }
    return seed;
  }
}

/** Two failures are the same if the first lines of their messages differ only in numbers. */
function signatureOf(failure: Failed | undefined): string | undefined {
  return failure && String(failure.error).split('\n')[0].replace(/\d+/g, '');
}

function watched(run: Run): void {
  run.onEnd(watchOutside((error) => run.failed(error)));
}

/**
 * Returns the name of a run for `replay`. `17:0,2/12/5/3000` is seed 17 with faults 0 and 2, for a
 * test of 12 commands, 5 writes and 3000 ms. The name includes these three measurements so that a
 * replay need not first run the test to obtain them. In a debugger, that extra run would hit every
 * breakpoint a second time.
 */
function nameOf({ only, seed, workload }: Seed): string {
  const faults = only === undefined ? '' : `:${only.join(',')}`;
  return `${seed}${faults}/${workload.commands}/${workload.writes}/${workload.durationMs}`;
}

function seedOf(name: string): Omit<Seed, 'workload'> & Partial<Seed> {
  const parts = /^(\d{1,15})(?::((?:\d+(?:,\d+)*)?))?(?:\/(\d{1,9})\/(\d{1,9})\/(\d{1,15}))?$/.exec(
    name,
  );
  if (parts === null) {
    throw new TypeError(`invalid seed '${name}'; expected a form such as 17 or 17:0,2/12/5/3000`);
  }
  const [, seed, faults, commands, writes, durationMs] = parts as (string | undefined)[];
  const only = faults?.split(',').filter(Boolean).map(Number);
  if (commands === undefined) return { seed: Number(seed), only };
  const workload = {
    commands: Number(commands),
    writes: Number(writes),
    durationMs: Number(durationMs),
  };
  return { seed: Number(seed), only, workload };
}

let last: Promise<unknown> = Promise.resolve();

/** Explorations run one at a time, because each replaces the clocks and sockets of the process. */
export function alone<Result>(work: () => Promise<Result>): Promise<Result> {
  const done = last.then(async () => {
    const restore = [replaceGlobals(), connectPrograms()];
    try {
      return await work();
    } finally {
      for (const undo of restore) undo();
    }
  });
  last = done.catch(() => {});
  return done;
}
