/**
 * Runs the heap sweep, or a part of it:
 *
 *     main.js [--heap MB] [--server PROGRAM] [--match REGEXP] [--variant REGEXP] [FAMILY...]
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { dimensions } from './dimensions.ts';
import { commandFamilies, sweepHeap } from './sweep.ts';

const heapFamilies = { ...dimensions, ...commandFamilies };
const text = { type: 'string' } as const;
const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { heap: text, server: text, match: text, variant: text },
});
const program = resolve(values.server ?? (await shippedProgram('starling-server')));
const options = { program, heapMb: Number(values.heap ?? 80) };
const selection = {
  inputs: new RegExp(values.match ?? ''),
  variants: new RegExp(values.variant ?? ''),
};
process.once('SIGTERM', () => process.exit(1));
let inputs = 0;
let failures = 0;
for (const name of positionals.length > 0 ? positionals : Object.keys(heapFamilies)) {
  let startMs = Date.now();
  for await (const { findings, input } of sweepHeap(options, heapFamilies[name], selection)) {
    for (const { failure, heapBytes = 0, variant } of findings) {
      const verdict = failure === undefined ? `${heapBytes >> 20} MB` : 'FAILED';
      console.log(`${verdict}\t${variant}${failure === undefined ? '' : `\n\t${failure}`}`);
      if (failure !== undefined) failures++;
    }
    console.log(`done\t${Date.now() - startMs} ms\t${name}\t${input}`);
    startMs = Date.now();
    inputs++;
  }
}
console.log(`${failures} variants of ${inputs} inputs failed`);
process.exitCode = failures > 0 || inputs === 0 ? 1 : 0;
