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
}

export interface Outcome {
  readonly input: string;
  readonly findings: readonly Finding[];
}

export async function* sweepHeap(
  options: ServerOptions,
  family: Family,
  { inputs = /^/, variants = /^/ }: Selection = {},
): AsyncGenerator<Outcome> {
  const filler = new Filler(options, (name) => variants.test(name));
  try {
    for (const input of inputsOf(family).filter((line) => inputs.test(line))) {
      const findings: Finding[] = [];
      for await (const finding of filler.run(family, input)) findings.push(finding);
      yield { input, findings };
    }
  } finally {
    await filler.stop();
  }
}
