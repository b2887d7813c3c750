/** Compares one seed, and prints the result as JSON. `run-seed.ts` starts it in new namespaces. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Comparison } from './comparison.ts';
import { drawPlan } from './variations.ts';

assert.equal(process.pid, 1, 'the worker must run in its own namespaces');
execFileSync('ip', ['link', 'set', 'lo', 'up']);
// The input ends if the parent is killed. All servers end with this process.
process.stdin.on('end', () => process.exit(1)).resume();
const [seed, paths] = process.argv.slice(2);
const result = await new Comparison(drawPlan(Number(seed)), JSON.parse(paths)).run();
process.stdout.write(JSON.stringify(result), () => process.exit(0));
