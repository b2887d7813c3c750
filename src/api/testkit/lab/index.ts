/**
 * Runs an application and its servers in a simulation in which a seed determines the order of
 * events. `lab.explore` searches for a seed that makes a test fail, and `lab.replay` replays it.
 *
 *   import { lab } from 'starling/lab';
 *   await lab.explore(async ({ startSentinel }) => {
 *     const group = await startSentinel({ replicas: 2 });
 *     const redis = new Redis(group.ioredis);
 *     ...
 *   }, { seeds: 1000 });
 *
 * docs/testing/exploring.md lists the requirements for the code under test.
 */
import type {
  RunningCluster,
  RunningRaftCluster,
  RunningRaftGroup,
  RunningReplicas,
  RunningSentinelGroup,
  RunningServer,
  StartClusterOptions,
  StartRaftClusterOptions,
  StartRaftOptions,
  StartReplicasOptions,
  StartSentinelOptions,
  StartServerOptions,
  WithNumericStrings,
} from '../index.ts';
import { alone, Explorer } from './explore.ts';
import { runReal } from './real.ts';

/**
 * The argument that a lab test receives. Its `start` functions match those of the `starling` module
 * but start simulated servers. A test that uses only these functions therefore works with both real
 * and simulated servers.
 */
export interface Lab {
  startServer(options?: WithNumericStrings<LabServerOptions>): Promise<RunningServer>;
  startReplicas(options?: WithNumericStrings<StartReplicasOptions>): Promise<RunningReplicas>;
  startSentinel(options?: WithNumericStrings<StartSentinelOptions>): Promise<RunningSentinelGroup>;
  startRaft(options: WithNumericStrings<StartRaftClusterOptions>): Promise<RunningRaftCluster>;
  startRaft(options?: WithNumericStrings<StartRaftOptions>): Promise<RunningRaftGroup>;
  startCluster(options?: WithNumericStrings<StartClusterOptions>): Promise<RunningCluster>;
  /**
   * Runs part of the application as a separate program on its own simulated machine. Faults can
   * pause or partition that program while the other programs continue.
   */
  spawn<Result>(work: () => Promise<Result>, name?: string): Promise<Result>;
  /** Random numbers derived from the seed. `Math.random` is also seeded. */
  readonly random: LabRandom;
  /** Writes a line to the event log of the run. */
  note(text: string): void;
  /**
   * Ends the random faults that are in effect and cancels those that have not started. Call this
   * before the test checks its results. Nodes may still need time to recover.
   */
  stopFaults(): void;
}

export interface LabRandom {
  /** Returns an integer from 0 to `limit - 1`. */
  below(limit: number): number;
  /** Returns true with the given probability. */
  chance(probability: number): boolean;
  pick<Item>(items: readonly Item[]): Item;
}

/** A simulated server cannot run on its own thread. */
export type LabServerOptions = StartServerOptions & { readonly thread?: false };

/** The kinds of random faults; docs/testing/exploring.md describes each. */
export type FaultKind =
  'kill' | 'pause' | 'cut' | 'split' | 'drop' | 'clock' | 'lost-reply' | 'lag' | 'failover';

export type LabTest = (lab: Lab) => Promise<unknown>;

export interface ExploreOptions {
  /** The number of seeds to try. Default: 100. */
  readonly seeds?: number;
  /** The first seed. Default: 1. */
  readonly firstSeed?: number;
  /** The kinds of random faults to inject, or `false` for none. Default: all. */
  readonly faults?: readonly FaultKind[] | false;
  /** The limit on a test's simulated time, in milliseconds. Default: 2 minutes. */
  readonly limitMs?: number;
  /** Receives each line of the event log during a replay. Default: `console.log`. */
  readonly trace?: (line: string) => void;
  /** Receives the summary when all seeds pass. Default: `console.log`. */
  readonly log?: 'silent' | ((text: string) => void);
}

/**
 * Statistics of a call to `lab.explore`. A fault is counted only if the application ran a command
 * after the fault.
 */
export interface ExploreSummary {
  readonly seeds: number;
  readonly seedsWithFaults: number;
  /** The number of commands that the application ran before `stopFaults`, summed over all seeds. */
  readonly commands: number;
  readonly faults: Readonly<Record<FaultKind, number>>;
  readonly failovers: number;
  /** Reasons why the exploration may have tested too little. Empty if there are none. */
  readonly warnings: readonly string[];
}

// biome-ignore lint/suspicious/noConfusingVoidType: `test('…', () => lab.explore(…))` must compile
export type ExploreResult = ExploreSummary & void;

export const lab = {
  /**
   * Runs the test once with real sockets and real time, then closes the servers that it started.
   */
  run: (test: LabTest): Promise<void> => runReal(test),

  /**
   * Runs the test once for each seed, then prints and returns a summary. Rejects at the first seed
   * that fails. The error contains the event log and the string to pass to `replay`. If
   * `STARLING_SEED` is set, only that seed runs.
   */
  explore: (
    test: LabTest,
    options: WithNumericStrings<ExploreOptions> = {},
  ): Promise<ExploreResult> =>
    alone(() => new Explorer(test, options).explore()) as Promise<ExploreResult>,

  /** Runs one seed and prints its event log. Rejects with the test's error. */
  replay: (
    test: LabTest,
    seed: number | string,
    options: WithNumericStrings<ExploreOptions> = {},
  ): Promise<void> =>
    alone(async () => {
      await new Explorer(test, options).replay(String(seed));
    }),
};
