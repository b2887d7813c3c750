/**
 * Prints the file and name of every test without running any, to compare two commits:
 *
 *   node scripts/test-names.ts
 *
 * Subtests that a running test creates are only in the runner's results (`test-pool.ts`).
 *
 * (1) All files are loaded into this process, with functions in `node:test` that only record names.
 * (2) A file that cannot be loaded, for example without its libraries, is listed with the error.
 * (3) The files in `installing` are listed without their tests.
 */
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root, testFiles } from './project.ts';

/** Loading one of these files installs the package or starts Wine. */
const installing = /^test\/(?:drop-in|frameworks|package|webpack|windows)\//;

const rows: string[] = [];
const suites: string[] = [];
let file = '';

function test(name: string): void {
  rows.push(`${file}\t${[...suites, name].join(' > ').replace(/[\t\r\n]/g, ' ')}\n`);
}

function describe(name: string, ...rest: readonly unknown[]): void {
  suites.push(name);
  (rest.at(-1) as () => void)();
  suites.pop();
}

const hook = (): void => {};
const recorders = { after: hook, before: hook, describe, test };
Object.assign(createRequire(import.meta.url)('node:test'), recorders);
syncBuiltinESMExports();

for (file of testFiles()) {
  try {
    if (installing.test(file)) test('(not loaded)');
    else await import(pathToFileURL(join(root, file)).href);
  } catch (error) {
    test(`NOT LOADED: ${error}`);
    process.exitCode = 1;
  }
}
// A file may have opened something that only its hooks would close.
process.stdout.write(rows.join(''), () => process.exit());
