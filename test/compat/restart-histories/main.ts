/**
 * `npm run restart-histories`: shows that a change to the restart code has changed no behavior. It
 * plays generated histories on this checkout and on another, and twice more with the two taking
 * turns, so that each starts from the other's files. All four runs must have the same effects.
 */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { Failure } from '../../../src/common/platform/failure.ts';
import { start } from '../../../src/server/startup.ts';
import { type Builds, play } from './play.ts';

const usage = `npm run restart-histories -- DIRECTORY [--first SEED] [--seeds N]

DIRECTORY is another checkout in which \`npm run build\` has run.`;

/** What the summary counts, to show which situations the histories have reached. */
const outcomes =
  /count as restored: [^.]+|cannot tell how old|started (?:without data|from its own)|although appendonly[^.]+|Not loading (?:the AOF|\S+rdb)|The AOF lacks the last|Primary (?:rolled back|restarted)|(?<=\\n)(?:end \w+|restored|primary|backdated|aof 0 0 0|newer (?:rdb|aof|same))/g;

const text = { type: 'string' } as const;
const { positionals, values } = parseArgs({
  options: { first: text, seeds: text },
  allowPositionals: true,
});
const [first, count] = [Number(values.first ?? 1), Number(values.seeds ?? 100)];
if (positionals.length !== 1 || ![first, count].every((it) => Number.isSafeInteger(it) && it > 0)) {
  console.error(usage);
  process.exit(2);
}

const load = (path: string) => import(pathToFileURL(resolve(positionals[0], 'dist', path)).href);
const other: typeof start = (await load('src/server/startup.js')).start;
// Both builds run on this checkout's simulator, so each must recognize the other's failures.
const failures = [Failure, (await load('src/common/platform/failure.js')).Failure];
const isFailure = (it: object): boolean =>
  failures.some(({ prototype }) => Object.prototype.isPrototypeOf.call(prototype, it));
for (const it of failures) Object.defineProperty(it, Symbol.hasInstance, { value: isFailure });

const runs: Readonly<Record<string, Builds>> = {
  'this checkout': () => start,
  'both, this checkout first': (server, starts) => ((server + starts) % 2 === 0 ? start : other),
  'both, the other first': (server, starts) => ((server + starts) % 2 === 0 ? other : start),
};

const reached = new Map<string, number>();
let different = 0;
for (let seed = first; seed < first + count; seed++) {
  const expected = play(seed, () => other);
  for (const it of new Set(expected.join('\n').match(outcomes))) {
    reached.set(it, (reached.get(it) ?? 0) + 1);
  }
  for (const [name, builds] of Object.entries(runs)) {
    const actual = [...play(seed, builds), 'the end'];
    const at = actual.findIndex((line, i) => line !== (expected[i] ?? 'the end'));
    if (at < 0) continue;
    const step = expected.slice(0, at).findLast((line) => line.startsWith('step '));
    console.log(`seed ${seed}, ${name}, ${step ?? 'start'}:\n- ${expected[at]}\n+ ${actual[at]}`);
    different++;
    break;
  }
}
for (const [outcome, n] of [...reached].sort()) console.log(`${`${n}`.padStart(6)}  ${outcome}`);
console.log(`${count - different} of ${count} histories have the same effects`);
if (different > 0) process.exitCode = 1;
