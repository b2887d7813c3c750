/**
 * Derives from the readings of Redis what Starling must report, and finds where it does not. No
 * rule names a field.
 *
 * (1) A figure that Redis has in a state must exist.
 * (2) If a figure moves by more than a quarter on Redis from one state to the next, it must move in
 *     the same direction. A text must change.
 *     A size must also move by a mebibyte, because the servers' own overheads differ.
 * (3) If a field moves at all on Redis, it must not be the same in all readings.
 * (4) Only what all runs of Redis agree on is expected. The runs differ in pace, so what moves with
 *     time and not with the state is not expected in a particular state.
 */
import type { Figure, Reading } from './reading.ts';

/** The reading of one server in one state, and its reading in the state before. */
export interface Step {
  readonly before: Reading | undefined;
  readonly now: Reading;
}

/** The steps of a scenario, by the name of the state and the server. */
export type Run = ReadonlyMap<string, Step>;

export interface Finding {
  readonly field: string;
  readonly kind: 'missing' | 'direction' | 'constant';
  /** The same text in each run that has this finding. */
  readonly summary: string;
  readonly values: string;
  /** What Redis has reported. */
  readonly expected: Figure['value'] | undefined;
}

type Move = 'rises' | 'falls' | 'changes' | undefined;

const shareMin = 0.25;
const bytesMin = 1024 * 1024;
/** The reports have no units, so a size is recognized by the words in its name. */
const sizes = /mem|MEMORY STATS (?!keys.count)|buf(?!fer_limit)|cow_|obl/;

/** Applies (1) and (2) to one step. */
export function differences(state: string, redis: readonly Step[], ours: Step): Finding[] {
  const findings: Finding[] = [];
  for (const [key, { field, value }] of redis[0].now) {
    if (!redis.every(({ now }) => now.has(key))) continue;
    const shown = ({ before, now }: Step): string =>
      `${before?.get(key)?.value} to ${now.get(key)?.value}`;
    const add = (kind: Finding['kind'], what: string): void => {
      const values = `Redis ${shown(redis[0])}, Starling ${shown(ours)}`;
      findings.push({ field, kind, summary: `${key} ${what}: ${state}`, values, expected: value });
    };
    const [move, ...others] = redis.map((step) =>
      isLarge(step, key) ? moveOf(step, key) : undefined,
    );
    const isExpected = move !== undefined && others.every((other) => other === move);
    if (!ours.now.has(key)) add('missing', 'is missing');
    else if (isExpected && ours.before?.has(key) && moveOf(ours, key) !== move) {
      add('direction', `${move} only on Redis`);
    }
  }
  return findings;
}

/** Applies (3). `ours` can include the runs of other scenarios. */
export function constants(redis: readonly Run[], ours: readonly Run[]): Finding[] {
  const [first, ...others] = redis.map(movingFields);
  const values = valuesOf(ours);
  return [...first]
    .filter((field) => others.every((fields) => fields.has(field)))
    .filter((field) => values.get(field)?.size === 1)
    .map((field) => ({
      field,
      kind: 'constant',
      summary: `${field} is constant`,
      values: `Starling ${[...(values.get(field) ?? [])]}`,
      expected: undefined,
    }));
}

/** Returns all values that each field has had. */
export function valuesOf(runs: readonly Run[]): Map<string, Set<Figure['value']>> {
  const values = new Map<string, Set<Figure['value']>>();
  for (const { now } of runs.flatMap((run) => [...run.values()])) {
    for (const { field, value } of now.values()) {
      values.getOrInsert(field, new Set()).add(value);
    }
  }
  return values;
}

function movingFields(run: Run): Set<string> {
  const fields = new Set<string>();
  for (const step of run.values()) {
    for (const [key, { field }] of step.now) if (moveOf(step, key)) fields.add(field);
  }
  return fields;
}

function moveOf({ before, now }: Step, key: string): Move {
  const [from, to] = [before?.get(key)?.value, now.get(key)?.value];
  if (from === undefined || to === undefined || from === to) return undefined;
  if (typeof from === 'string' || typeof to === 'string') return 'changes';
  return to > from ? 'rises' : 'falls';
}

function isLarge({ before, now }: Step, key: string): boolean {
  const [from, to] = [before?.get(key)?.value, now.get(key)?.value];
  if (typeof from !== 'number' || typeof to !== 'number') return true;
  const distance = Math.abs(to - from);
  if (sizes.test(key) && distance < bytesMin) return false;
  return distance > shareMin * Math.max(Math.abs(from), Math.abs(to));
}
