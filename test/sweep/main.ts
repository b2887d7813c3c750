/**
 * Runs the whole sweep, or a part of it:
 *
 *     main.js [--size N] [--heap MB] [--server PROGRAM] [--match REGEXP] [FAMILY...]
 */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { shippedProgram } from '../../scripts/bundle.ts';
import { families } from './families.ts';
import { Sweep } from './sweep.ts';
import { inputsOf } from './template.ts';

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    heap: { type: 'string' },
    size: { type: 'string' },
    server: { type: 'string' },
    match: { type: 'string' },
  },
});
const names = Object.keys(families);
const size = Number(values.size ?? 1_000_000);
assert.ok(Number.isInteger(size) && size >= 100, 'The size must be at least 100');
assert.ok(
  positionals.every((name) => names.includes(name)),
  `The families are ${names.join(', ')}`,
);

const program = resolve(values.server ?? (await shippedProgram('starling-server')));
const sweep = new Sweep({ program, heapMb: Number(values.heap ?? 256) }, size);
process.once('SIGTERM', () => process.exit(1));
const wanted = new RegExp(values.match ?? '');
let inputs = 0;
let failures = 0;
for (const name of positionals.length > 0 ? positionals : names) {
  for (const input of inputsOf(families[name]).filter((line) => wanted.test(line))) {
    const startMs = Date.now();
    const { failure, refusals } = await sweep.run(families[name], input);
    const verdict = failure !== undefined ? 'FAILED' : refusals.length > 0 ? 'refused' : 'ok';
    console.log(`${verdict}\t${Date.now() - startMs} ms\t${name}\t${input}`);
    for (const line of failure?.split('\n') ?? refusals) console.log(`\t${line}`);
    inputs++;
    if (failure !== undefined) failures++;
  }
}
await sweep.stop();
console.log(`${failures} of ${inputs} inputs failed`);
process.exitCode = failures > 0 || inputs === 0 ? 1 : 0;
