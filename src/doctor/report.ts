/** The doctor's result, which is also its JSON output. The manual describes each rule. */
import type { Finding } from './health-findings.ts';

export const rules = [
  ...(['health', 'address', 'no-replica', 'placement', 'quorum', 'min-replicas'] as const),
  ...(['replication-login', 'users', 'maxmemory', 'settings', 'backlog'] as const),
  ...(['unsaved-config', 'persistence', 'save-memory', 'backups', 'certificate'] as const),
  'migration',
] as const;
export type Rule = (typeof rules)[number];

export interface Risk extends Pick<Finding, 'level' | 'text'> {
  readonly rule: Rule;
  /** The addresses of the nodes that the text is about, or that need the fix. */
  readonly nodes: readonly string[];
  readonly fix: string;
}

export interface Unchecked {
  /** Empty if no rule could be checked. */
  readonly rules: readonly Rule[];
  readonly nodes: readonly string[];
  readonly reason: string;
}

export interface Prediction {
  readonly event: 'failure' | 'restart';
  /** Each is a node's address, `machine IP` or `zone NAME`. The event affects one at a time. */
  readonly subjects: readonly string[];
  readonly text: string;
}

export interface Report {
  readonly summary: string;
  readonly predictions: readonly Prediction[];
  readonly findings: readonly Risk[];
  readonly notChecked: readonly Unchecked[];
}

export const eventTitles = {
  failure: 'If one of these fails now',
  restart: 'If one of these restarts now',
} as const;

/** Merges the items that differ only in the list `field`. */
export function merged<Field extends string, Item extends Record<Field, readonly string[]>>(
  items: readonly Item[],
  field: Field,
): Item[] {
  const found = new Map<string, Item>();
  for (const item of items) {
    const key = JSON.stringify({ ...item, [field]: [] });
    const names = new Set([...(found.get(key)?.[field] ?? []), ...item[field]]);
    found.set(key, { ...item, [field]: [...names] });
  }
  return [...found.values()];
}
