/**
 * A scenario is a schedule of faults, with the settings that a topology adds. It is plain data that
 * is generated from a seed before the run, so that it can be printed and shrunk.
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Environment } from '../environment.ts';

/** `kill` is SIGKILL, `crash` is a power failure that loses unsynced data, `pause` is SIGSTOP. */
export type Stop = 'kill' | 'crash' | 'pause';

/** The faults of every topology. Members are numbered from 0, and `forMs` is the duration. */
export type Fault =
  /** A one-way partition from `member` to `to`. */
  | { is: 'cut'; member: number; to: number; forMs: number }
  /** Partitions these members from the other members. With `isOneWay`, they still receive. */
  | { is: 'split'; members: readonly number[]; isOneWay: boolean; forMs: number }
  /** Resets a connection after `bytes` more bytes. */
  | { is: 'snip'; member: number; to: number; bytes: number }
  | { is: Stop; member: number; forMs: number }
  /** All members lose power, and each restarts after its own delay. */
  | { is: 'blackout'; forMs: readonly number[] }
  /** The member's wall clock jumps. */
  | { is: 'skew'; member: number; ms: number };

/** `Own` is a topology's own faults and operator actions. */
export type Step<Own = never> = { readonly atMs: number } & Readonly<Fault | Own>;

export interface Scenario<Own = unknown> {
  readonly seed: number;
  /** Names the kind of scenario, which mainly selects the kinds of fault. */
  readonly profile: string;
  readonly steps: readonly Step<Own>[];
  /** After this time all faults are healed. */
  readonly troubleMs: number;
  /** Added by the harness. A scenario without one runs in the plain environment. */
  readonly environment?: Environment;
}

const stepsMax = 10;

/** Enables a random half of the common faults, so that runs differ, and schedules some of them. */
export function drawSteps(random: Prng, count: number, troubleMs: number): Step[] {
  const all = Array.from({ length: count }, (_, i) => i);
  const kinds = ['cut', 'split', 'snip', 'kill', 'crash', 'pause', 'blackout', 'skew'] as const;
  const enabled = kinds.filter(() => random.chance(0.5));
  const draw = (is: Fault['is'], member: number, forMs: number): Fault => {
    const to = random.pick(all.filter((other) => other !== member || count === 1));
    if (is === 'cut') return { is, member, to, forMs };
    if (is === 'snip') return { is, member, to, bytes: 1 + random.below(5000) };
    if (is === 'blackout') return { is, forMs: all.map(() => random.below(forMs)) };
    if (is === 'skew') return { is, member, ms: random.below(20_000) - 10_000 };
    if (is !== 'split') return { is, member, forMs };
    const members = all.filter((other) => other === member || random.chance(0.2));
    return { is, members, isOneWay: random.chance(0.3), forMs };
  };
  const steps = Array.from({ length: 1 + random.below(stepsMax) }, (): Step => {
    const kind = random.pick(enabled.length > 0 ? enabled : kinds);
    const forMs = 1 + random.below(random.pick([500, 5000]));
    return { atMs: random.below(troubleMs), ...draw(kind, random.pick(all), forMs) };
  });
  return steps.sort((a, b) => a.atMs - b.atMs);
}
