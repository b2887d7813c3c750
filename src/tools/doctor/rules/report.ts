/** The doctor's result, which is also its JSON output. The manual describes each rule. */
import { counted } from '../../../common/replies/units.ts';
import type { Finding } from './health-findings.ts';

export const rules = [
  ...(['writes', 'health', 'address', 'sentinel'] as const),
  ...(['no-replica', 'placement', 'quorum', 'min-replicas'] as const),
  ...(['replication-login', 'users', 'maxmemory', 'settings', 'backlog'] as const),
  ...(['unsaved-config', 'persistence', 'save-memory', 'backups', 'certificate'] as const),
  'migration',
  'sizing',
  ...(['version', 'disk-space', 'output-buffer'] as const),
  'modules',
  'queue',
] as const;
export type Rule = (typeof rules)[number];

export interface Risk extends Pick<Finding, 'level' | 'text'> {
  readonly rule: Rule;
  /** The addresses of the nodes that the text is about, or that need the fix. */
  readonly nodes: readonly string[];
  readonly fix: string;
}

export interface Unchecked {
  /**
   * The server reports too little, and nothing suggests a present problem. It does not change the
   * exit code.
   */
  readonly isOptional?: boolean;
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

export interface Present {
  readonly status: 'working' | 'degraded' | 'failing' | 'unknown';
  readonly text: string;
}

export interface Report {
  readonly now: Present;
  readonly summary: string;
  readonly predictions: readonly Prediction[];
  readonly findings: readonly Risk[];
  readonly notChecked: readonly Unchecked[];
}

export const eventTitles = {
  failure: 'If one of these fails now',
  restart: 'If one of these restarts now',
} as const;

export function conclusionOf({ findings, notChecked }: Report): string {
  const problems = findings.filter(({ level }) => level === 'bad').length;
  return findings.length > 0
    ? `${counted(problems, 'problem')}, ${counted(findings.length - problems, 'warning')}.`
    : `No problems found${notChecked.length > 0 ? ', but not everything was checked' : ''}.`;
}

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
