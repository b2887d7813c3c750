/** Runs the inputs of the heap sweep, one server at a time. */
import { families } from '../families.ts';
import type { ServerOptions } from '../server.ts';
import { type Family, inputsOf } from '../template.ts';
import { Filler, type Finding } from './filler.ts';

/** The families of the command sweep that need only one server. */
export const commandFamilies: Readonly<Record<string, Family>> = Object.fromEntries(
  Object.entries(families).filter(([name, { mode }]) => !mode && name !== 'replica'),
);

export interface Selection {
  readonly inputs?: RegExp;
  readonly variants?: RegExp;
  /** Takes one input in `period`, from a position that `seed` determines. */
  readonly sample?: { readonly period: number; readonly seed: number };
}

export interface Outcome {
  readonly input: string;
  readonly findings: readonly Finding[];
}

export async function* sweepHeap(
  options: ServerOptions,
  family: Family,
  { inputs = /^/, variants = /^/, sample = { period: 1, seed: 0 } }: Selection = {},
): AsyncGenerator<Outcome> {
  const filler = new Filler(options, (name) => variants.test(name));
  const matching = inputsOf(family).filter((line) => inputs.test(line));
  const first = sample.seed % Math.min(sample.period, matching.length);
  try {
    for (const input of matching.filter((_, i) => i % sample.period === first)) {
      const findings: Finding[] = [];
      for await (const finding of filler.run(family, input)) findings.push(finding);
      yield { input, findings };
    }
  } finally {
    await filler.stop();
  }
}
