/**
 * The settings of a series, which are set by TS.CREATE, changed by TS.ALTER and reported by
 * TS.INFO.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import type { View } from '../../../storage/memory/view.ts';
import { type Label, labelsOf, setLabels } from './labels.ts';
import { rootBytes, rootDoubles, rootWords } from './layout.ts';
import type { Resolver } from './series.ts';
import { setTimeAt, type Time, timeAt } from './time.ts';

/**
 * The duplicate policies, indexed by their numbers in RDB files. A series without a policy follows
 * `ts-duplicate-policy`.
 */
export const policyNames = [undefined, 'block', 'last', 'first', 'min', 'max', 'sum'] as const;
export type Policy = NonNullable<(typeof policyNames)[number]>;

export interface Settings {
  readonly retention: Time;
  readonly isCompressed: boolean;
  readonly chunkBytes: number;
  readonly policy: Policy | undefined;
  readonly ignoredTime: Time;
  readonly ignoredValue: number;
  readonly labels: readonly Label[];
}

/**
 * Implements a duplicate policy that combines the old and the new value. The write is rejected if
 * exactly one of the two values is NaN.
 */
function combining(combine: (old: number, value: number) => number): Resolver {
  return (old, value) =>
    Number.isNaN(old) === Number.isNaN(value) ? combine(old, value) : undefined;
}

export const resolvers: Readonly<Record<Policy, Resolver>> = {
  block: () => undefined,
  last: (old, value) => (Number.isNaN(value) ? old : value),
  first: (old, value) => (Number.isNaN(old) ? value : old),
  min: combining(Math.min),
  max: combining(Math.max),
  sum: combining((old, value) => old + value),
};

export function policyNamed(word: string): Policy | undefined {
  return policyNames.find((name) => name === word);
}

/** Allocates the root of an empty series: the block of memory that holds its settings. */
export function createRoot(arena: Arena, settings: Settings): number {
  const root = arena.alloc(rootBytes);
  arena.fill(root, 0, rootBytes, 0);
  applySettings(arena, root, settings);
  return root;
}

export function applySettings(arena: Arena, root: number, settings: Settings): void {
  setTimeAt(arena, root, rootWords.retention, settings.retention);
  arena.setI32(root, rootWords.isCompressed, settings.isCompressed ? 1 : 0);
  arena.setI32(root, rootWords.chunkBytes, settings.chunkBytes);
  arena.setI32(root, rootWords.policy, policyNames.indexOf(settings.policy));
  setTimeAt(arena, root, rootWords.ignoredTime, settings.ignoredTime);
  arena.setF64(root, rootDoubles.ignoredValue, settings.ignoredValue);
  setLabels(arena, root, settings.labels);
}

export function settingsOf(view: View, root: number): Settings {
  return {
    retention: timeAt(view, root, rootWords.retention),
    isCompressed: view.i32(root, rootWords.isCompressed) !== 0,
    chunkBytes: view.i32(root, rootWords.chunkBytes),
    policy: policyNames[view.i32(root, rootWords.policy)],
    ignoredTime: timeAt(view, root, rootWords.ignoredTime),
    ignoredValue: view.f64(root, rootDoubles.ignoredValue),
    labels: labelsOf(view, root),
  };
}
