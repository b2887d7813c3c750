/**
 * A command family is a list of request templates (`template.ts`) for related commands. The reply
 * to a plain template is compared exactly. A template can instead be paired with a check, which
 * names another way to compare the replies (`checks.ts`).
 */
import type { Check } from '../checks.ts';

/** A command that returns random elements. `facts` is the command that lists all candidates. */
export interface Sampled {
  readonly template: string;
  readonly facts: 'SMEMBERS' | 'HGETALL' | 'ZRANGE' | 'KEYS';
}

export type Row = string | readonly [template: string, check: Check] | Sampled;

export interface Family {
  readonly family: string;
  /** The relative frequency of the family. */
  readonly weight: number;
  readonly commands: readonly Row[];
}

export function sampled(template: string, facts: Sampled['facts']): Sampled {
  return { template, facts };
}
