/**
 * `npm run previous-tests -- [WORD]...` runs the previous release's own tests of public interfaces
 * against this build. With words, a file runs only if its path contains one of them.
 *
 * (1) The tests, their helpers, the examples and the manual are those of the release that
 *     STARLING_RELEASED belongs to. The package and the rest of `src/` are this checkout's.
 * (2) A test must fail if and only if `previous-tests-list.ts` gives a reason for that.
 * (3) An unchanged test in `src/` is left out, because CI runs it with the same helpers.
 */
import { execFile, execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleIfOld } from './bundle.ts';
import { installLibraries } from './libraries.ts';
import {
  expectedFailures,
  extendedReports,
  included,
  omitted,
} from './release/previous-tests-list.ts';
import { isListed } from './test-groups.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const timeoutMs = 1_800_000;
const outputBytesMax = 64 << 20;

/** Replaces the release's bundler, which its tests call to find the programs. */
const bundler = `
  import { readFileSync } from 'node:fs';
  import { fileURLToPath } from 'node:url';
  const pathOf = (name) => fileURLToPath(new URL('../../' + name, import.meta.url));
  const { bin } = JSON.parse(readFileSync(pathOf('package.json'), 'utf8'));
  export const bundleIfOld = async () => {};
  export const shippedProgram = async (name) => pathOf(bin[name]);`;

async function main(words: readonly string[]): Promise<void> {
  const server = process.env.STARLING_RELEASED;
  if (!server) throw new Error('Set STARLING_RELEASED, or use npm run release-check.');
  process.env.STARLING_WARM_UP ??= 'no';
  await bundleIfOld();
  const tree = combinedTree(resolve(server, '../../../..'));
  const files = Object.keys(JSON.parse(readFileSync(join(tree, 'dist/compiled.json'), 'utf8')))
    .filter((file) => file.endsWith('.test.ts') && !isRunByCi(tree, file))
    .filter((file) => isListed(file, included) && !isListed(file, omitted))
    .filter((file) => words.length === 0 || words.some((word) => file.includes(word)));
  const queue = files.values();
  let failed = 0;
  const work = async (): Promise<void> => {
    for (const file of queue) if (!(await passes(tree, file))) failed++;
  };
  await Promise.all([work(), work()]);
  console.log(`${files.length - failed} files passed, ${failed} failed`);
  if (failed === 0) rmSync(tree, { recursive: true });
  else console.log(`The tests and their logs are in ${tree}`);
  if (failed > 0 || files.length === 0) process.exitCode = 1;
}

/** See (1). */
function combinedTree(released: string): string {
  const tree = mkdtempSync(join(tmpdir(), 'previous-tests-'));
  const isSource = (path: string) => !['dist', 'node_modules'].includes(basename(path));
  cpSync(released, tree, { recursive: true, filter: isSource });
  const filter = (path: string) => !path.endsWith('.test.ts');
  for (const path of ['src', 'package.json', 'dist/package']) {
    cpSync(join(root, path), join(tree, path), { recursive: true, filter });
  }
  writeFileSync(join(tree, 'scripts/bundle.ts'), bundler);
  adaptManual(join(tree, 'docs'), tarballOf(released));
  symlinkSync(join(root, 'node_modules'), join(tree, 'node_modules'));
  execFileSync(process.execPath, [join(tree, 'scripts/run.js')]);
  for (const directory of ['test/clients', 'test/drop-in']) {
    installLibraries(directory);
    for (const parent of [tree, join(tree, 'dist')]) {
      symlinkSync(join(root, directory, 'node_modules'), join(parent, directory, 'node_modules'));
    }
  }
  return tree;
}

/** The name of the file that `npm pack` builds in a directory. */
function tarballOf(directory: string): string {
  const { name, version } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  return `${name}-${version}.tgz`;
}

/**
 * Makes the old manual install this build, and accept the extended reports. In a sample, `...`
 * stands for any number of lines.
 */
function adaptManual(docs: string, oldTarball: string): void {
  const tarball = tarballOf(root);
  const names = readdirSync(docs, { recursive: true, encoding: 'utf8' });
  for (const name of names.filter((one) => one.endsWith('.md'))) {
    let text = readFileSync(join(docs, name), 'utf8').replaceAll(oldTarball, tarball);
    for (const line of extendedReports) text = text.replace(line, '...\n$&');
    writeFileSync(join(docs, name), text);
  }
}

/** See (3). */
function isRunByCi(tree: string, file: string): boolean {
  if (!file.startsWith('src/') || !existsSync(join(root, file))) return false;
  return readFileSync(join(root, file)).equals(readFileSync(join(tree, file)));
}

function passes(tree: string, file: string): Promise<boolean> {
  const compiled = join(tree, 'dist', file.replace(/\.ts$/, '.js'));
  const args = ['--no-concurrent-recompilation', '--test', '--test-reporter=tap', compiled];
  // A test that fails can leave a server running.
  if (file in expectedFailures) args.unshift('--test-force-exit');
  const options = { cwd: tree, timeout: timeoutMs, maxBuffer: outputBytesMax };
  return new Promise((done) => {
    execFile(process.execPath, args, options, (_error, output, errors) => {
      writeFileSync(join(tree, `${file}.log`), output + errors);
      const problems = problemsIn(output, Object.keys(expectedFailures[file] ?? {}));
      const counts = output.match(/(?<=^# )(?:pass|fail|skipped) [1-9]\d*/gm) ?? [];
      console.log(`${problems.length > 0 ? 'FAILED' : 'passed'}  ${file}: ${counts.join(', ')}`);
      for (const problem of problems) console.log(`        ${problem}`);
      done(problems.length === 0);
    });
  });
}

/**
 * Returns the violations of (2) in the TAP output of one file. If a failure quotes the output of
 * another test run, the failures in that count too.
 */
export function problemsIn(output: string, expected: readonly string[]): string[] {
  if (!/^# (?:pass|fail) [1-9]/m.test(output)) return ['no test ran, or the run did not finish'];
  const failed = [...output.matchAll(/^ *not ok \d+ - (.*)(?=([\s\S]*?)^ *\.\.\.$)/gm)]
    .filter(([, , report]) => !report.includes("failureType: 'subtestsFailed'"))
    .map(([, name]) => name);
  return [
    ...failed.filter((name) => !expected.includes(name)),
    ...expected.filter((name) => !failed.includes(name)).map((name) => `did not fail: ${name}`),
  ];
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await main(process.argv.slice(2));
