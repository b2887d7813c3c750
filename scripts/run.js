/**
 * Compiles the sources that have changed into `dist`, and then runs a program from there:
 *
 *   node scripts/run.js                          only compile
 *   node scripts/run.js src/platforms/sim/main.ts 7        compile, then run the simulator with seed 7
 *
 * This file is JavaScript because Node.js 20 cannot run TypeScript. Compiling only removes types;
 * `npm run tidy` checks them.
 *
 * (1) The programs in `packagePrograms` run during an install, so they wait for no test or
 *     benchmark to be compiled.
 * (2) A module without a source is deleted, and a missing one is compiled, so a directory listing
 *     of `dist` can be trusted. This also holds after an interrupted run or another compiler.
 * (3) Each output is replaced atomically, so a running test never reads a partly written module.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
/** Records the stamp that each source had when it was compiled, and that of this file. */
const recordPath = join(root, 'dist', 'compiled.json');
const compiler = 'scripts/run.js';
const sourceDirectories = ['src', 'scripts', 'bench', 'test'];
const packagePrograms = ['scripts/bundle.ts', 'scripts/start.ts'];

/** @param {string} source */
const outputOf = (source) => join(root, 'dist', source.replace(/\.ts$/, '.js'));

/** @param {string} source */
const isTestCode = (source) => /^(?:test|bench)\/|\.(?:test|conformance)\.ts$/.test(source);

/**
 * @param {string} directory
 * @returns {string[]} paths relative to the root, with forward slashes
 */
function filesBelow(directory) {
  if (!existsSync(join(root, directory))) return [];
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`;
    if (entry.name === 'node_modules') return [];
    return entry.isDirectory() ? filesBelow(path) : [path];
  });
}

/** Returns the sources that the modules in `dist` stand for. */
function sourcesOfOutputs() {
  const files = sourceDirectories.flatMap((directory) => filesBelow(`dist/${directory}`));
  const modules = files.filter((path) => path.endsWith('.js'));
  return new Set(modules.map((path) => path.replace(/^dist\/(.*)\.js$/, '$1.ts')));
}

/**
 * Archives and `cp -p` restore the modification time of a file, but not its change time.
 * @param {string} source
 */
function stampOf(source) {
  const { ctimeMs, mtimeMs, size } = statSync(join(root, source));
  return `${mtimeMs} ${ctimeMs} ${size}`;
}

/** @returns {Record<string, string>} no stamps if the record is damaged or this file has changed */
function readRecord() {
  try {
    const record = JSON.parse(readFileSync(recordPath, 'utf8'));
    return record[compiler] === stampOf(compiler) ? record : {};
  } catch {
    return {};
  }
}

/** @param {readonly string[]} sources */
async function transpile(sources) {
  // Less garbage collection in esbuild saves a fifth of its time.
  process.env.GOGC ??= '400';
  const { build } = await import('esbuild');
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [...sources],
    outbase: '.',
    outdir: 'dist',
    target: 'es2023',
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    sourcemap: true,
    sourcesContent: false,
    write: false,
    logLevel: 'error',
  }).catch(() => process.exit(1)); // esbuild has printed the syntax error.
  for (const { path, text } of outputFiles) {
    // esbuild prints specifiers in double quotes. Sample code inside strings has single quotes.
    replace(path, text.replace(/((?:from |import |import\()"\.\.?\/[^"]*)\.ts"/g, '$1.js"'));
  }
}

/**
 * @param {string} path
 * @param {string} text
 */
function replace(path, text) {
  const isNew = !existsSync(path);
  if (isNew) mkdirSync(dirname(path), { recursive: true });
  const beside = isNew ? path : `${path}.${process.pid}`;
  writeFileSync(beside, text);
  if (!isNew) renameSync(beside, path);
}

/** @param {boolean} withTests */
async function compile(withTests) {
  const before = readRecord();
  const built = sourcesOfOutputs();
  const sources = sourceDirectories
    .flatMap(filesBelow)
    .filter((path) => path.endsWith('.ts') && !path.endsWith('.d.ts'));
  const stamps = new Map([compiler, ...sources].map((source) => [source, stampOf(source)]));
  const deleted = [...Object.keys(before), ...built].filter((source) => !stamps.has(source));
  const changed = sources
    .filter((source) => before[source] !== stamps.get(source) || !built.has(source))
    .filter((source) => withTests || !isTestCode(source));
  if (changed.length + deleted.length === 0) return;

  // `bundle.ts` builds the package again when this file is missing.
  if (![...changed, ...deleted].every(isTestCode)) {
    rmSync(join(root, 'dist', 'package-is-current'), { force: true });
  }
  if (changed.length > 0) await transpile(changed);
  const after = new Map(Object.entries(before));
  for (const source of [compiler, ...changed]) after.set(source, stamps.get(source) ?? '');
  for (const source of deleted) {
    after.delete(source);
    for (const ending of ['', '.map']) rmSync(outputOf(source) + ending, { force: true });
  }
  replace(recordPath, JSON.stringify(Object.fromEntries(after)));
}

const program = process.argv[2];
await compile(!packagePrograms.includes(program));
if (program !== undefined) {
  process.argv.splice(1, 2, outputOf(program));
  await import(pathToFileURL(process.argv[1]).href);
}
