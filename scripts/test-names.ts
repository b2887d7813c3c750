/**
 * Prints the file and name of every test without running any, to compare two commits:
 *
 *   node scripts/run.js scripts/test-names.ts [CHECKOUT]
 *
 * CHECKOUT is a copy of the project in which `npm run build` has run; by default, this one.
 * Subtests that a running test creates are only in the runner's results (`test-pool.ts`).
 *
 * (1) All files are loaded into this process, with functions in `node:test` that only record names.
 * (2) A file that cannot be loaded, for example without its libraries, is listed with the error.
 * (3) The files in `installing` are listed without their tests.
 */
import { readFileSync } from 'node:fs';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** Loading one of these files installs the package or starts Wine. */
const installing = /^test\/(?:drop-in|frameworks|package|webpack|windows)\//;

const [checkout = fileURLToPath(new URL('../..', import.meta.url))] = process.argv.splice(2);
const dist = join(checkout, 'dist');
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

const sources = Object.keys(JSON.parse(readFileSync(join(dist, 'compiled.json'), 'utf8')));
for (file of sources.filter((source) => source.endsWith('.test.ts')).sort()) {
  try {
    if (installing.test(file)) test('(not loaded)');
    else await import(pathToFileURL(join(dist, file.replace(/\.ts$/, '.js'))).href);
  } catch (error) {
    test(`NOT LOADED: ${error}`);
    process.exitCode = 1;
  }
}
// A file may have opened something that only its hooks would close.
process.stdout.write(rows.join(''), () => process.exit());
