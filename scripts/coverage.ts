/**
 * `npm run coverage [WORD]...` measures how much of `src/` its own tests run, apart from the
 * simulator's tests. It prints the totals and writes `coverage/lcov.info`.
 *
 * Node.js runs `test.ts` as the only test file, and merges the coverage of every process below it.
 */
import { createWriteStream, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { run } from 'node:test';
import { lcov } from 'node:test/reporters';
import { root } from './project.ts';

// V8 does not count the blocks of functions that it loads from a cache.
process.env.NODE_DISABLE_COMPILE_CACHE = '1';
// The type declarations lack this option of Node.js 26.
const withUnloadedFiles = { coverageIncludeAll: true };
const events = run({
  cwd: root,
  files: [join(import.meta.dirname, 'test.ts')],
  argv: ['--src', '--without-sim', ...process.argv.slice(2)],
  coverage: true,
  ...withUnloadedFiles,
  coverageIncludeGlobs: 'src/**/*.ts',
  coverageExcludeGlobs: ['**/*.{test,conformance,testing,d}.ts', '**/testing.ts'],
});
events.on('test:stdout', ({ message }) => process.stdout.write(message));
events.on('test:stderr', ({ message }) => process.stderr.write(message));
events.on('test:diagnostic', ({ level, message }) => level !== 'info' && console.error(message));
events.on('test:summary', ({ success }) => {
  if (!success) process.exitCode = 1;
});
events.on('test:coverage', ({ summary: { totals } }) => {
  console.log(`Lines      ${totals.coveredLinePercent.toFixed(1)}%`);
  console.log(`Branches   ${totals.coveredBranchPercent.toFixed(1)}%`);
  console.log(`Functions  ${totals.coveredFunctionPercent.toFixed(1)}%`);
});
mkdirSync(join(root, 'coverage'), { recursive: true });
await pipeline(events, lcov(), createWriteStream(join(root, 'coverage', 'lcov.info')));
