/**
 * Runs the heap sweep, or a part of it:
 *
 *     main.js [--heap MB] [--server PROGRAM] [--match REGEXP] [FAMILY...]
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { families } from '../families.ts';
import { inputsOf } from '../template.ts';
import { dimensions } from './dimensions.ts';
import { Filler } from './filler.ts';

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { heap: { type: 'string' }, server: { type: 'string' }, match: { type: 'string' } },
});
const program = resolve(values.server ?? (await shippedProgram('starling-server')));
const filler = new Filler({ program, heapMb: Number(values.heap ?? 80) });
process.once('SIGTERM', () => process.exit(1));
const wanted = new RegExp(values.match ?? '');
const single = Object.entries(families).filter(([name, { mode }]) => !mode && name !== 'replica');
let inputs = 0;
let failures = 0;
for (const [name, family] of [...Object.entries(dimensions), ...single]) {
  if (positionals.length > 0 && !positionals.includes(name)) continue;
  for (const input of inputsOf(family).filter((line) => wanted.test(line))) {
    const startMs = Date.now();
    for await (const { failure, heapBytes = 0, variant } of filler.run(family, input)) {
      const verdict = failure === undefined ? `${heapBytes >> 20} MB` : 'FAILED';
      console.log(`${verdict}\t${variant}${failure === undefined ? '' : `\n\t${failure}`}`);
      if (failure !== undefined) failures++;
    }
    console.log(`done\t${Date.now() - startMs} ms\t${name}\t${input}`);
    inputs++;
  }
}
console.log(`${failures} variants of ${inputs} inputs failed`);
process.exitCode = failures > 0 || inputs === 0 ? 1 : 0;
