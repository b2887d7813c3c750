/**
 * Builds the package contents in `dist/package` from the sources:
 *
 *   index.js, index.cjs          the API for `import` and for `require`, with types
 *   main-HASH.cjs                the main script: the code of the API, the server and most tools
 *   main-HASH.cjs.map            maps stack traces to lines of `src/`, which is not shipped
 *   main-HASH.cjs.*.cache        the V8 code cache of the main script (`bundle/cache.ts`)
 *   loader.cjs                   loads the main script in Node and in bundlers that emit CommonJS
 *   main.cjs                     the main script's exports, for all entry points but the programs
 *   main.js, module.js           the main script and the API for bundlers that emit ES modules
 *   lab.js, lab.cjs              `starling/lab`: the simulator, which depends on main.cjs
 *   embedded*                    `starling/embedded` (`bundle/embedded.ts`)
 *   register.cjs                 `starling/register` (`bundle/register.ts`)
 *   browser*                     `starling/browser` (`bundle/browser.ts`)
 *   module-api.*                 `starling/module`, which needs none of the other files
 *   ioredis*, iovalkey*, redis*  the drop-in clients (`bundle/drop-in.ts`)
 *   vitest.js, jest.cjs          the presets for test runners (`bundle/presets.ts`)
 *   thread.cjs                   the entry point of a server that runs in its own thread
 *   console-files.cjs            the web console (`bundle/console.ts`)
 *   THIRD-PARTY-NOTICES.txt      the licenses of the bundled libraries (`bundle/notices.ts`)
 *   bin/                         the programs listed under `bin` in package.json
 *
 * (1) The code of the worker threads is embedded in the bundle, so the package can itself be
 *     bundled into an application.
 * (2) Each file is replaced atomically, so running programs and concurrent builds never see a
 *     partly written file.
 * (3) Whatever needs Node.js first checks its version (`bundle/node-check.ts`).
 */
import { hash, randomUUID } from 'node:crypto';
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
import { basename, dirname, join } from 'node:path';
import { type BuildOptions, type BuildResult, build, type OutputFile, type Plugin } from 'esbuild';
import { browserFiles } from './bundle/browser.ts';
import { makeCache } from './bundle/cache.ts';
import { consoleScriptOf } from './bundle/console.ts';
import { declarationsOf } from './bundle/declarations.ts';
import { deferredImports, withoutTypeImplementations } from './bundle/deferred.ts';
import { dropInFiles } from './bundle/drop-in.ts';
import { embeddedFiles, makeEmbeddedCache } from './bundle/embedded.ts';
import { LabBundle } from './bundle/lab.ts';
import { nodeCheck, withNodeCheck } from './bundle/node-check.ts';
import { noticesFile, thirdPartyNotices } from './bundle/notices.ts';
import { presetFiles } from './bundle/presets.ts';
import { plainPrivateNames } from './bundle/private-names.ts';
import { registerFiles } from './bundle/register.ts';
import { threadPrograms } from './bundle/threads.ts';
import { filesMatching, root } from './project.ts';
import { sourceCommit } from './source-commit.ts';
import { mapOfLines } from './source-map.ts';

const sources = join(root, 'src');
const mainEntry = join(sources, 'apps', 'programs', 'main.ts');
const target = join(root, 'dist', 'package');
/** Empty while a build runs, and then the digest of the inputs that it started with. */
const finished = join(root, 'dist', 'package-is-current');

const commit = sourceCommit(root);

const common = {
  absWorkingDir: root,
  define: { STARLING_COMMIT: JSON.stringify(commit) },
  bundle: true,
  platform: 'node',
  target: 'node26',
  logLevel: 'warning',
  write: false,
} satisfies BuildOptions;

/** Minified whitespace speeds up loading. Names are preserved for stack traces. */
const shipped = {
  ...common,
  outdir: target,
  sourcesContent: false,
  minifyWhitespace: true,
  lineLimit: 200,
  metafile: true,
} satisfies BuildOptions;

interface PackageFile {
  readonly bin: Readonly<Record<string, string>>;
}

/** Returns the path of a bundled program, rebuilding the bundle if necessary. */
export async function shippedProgram(name: string): Promise<string> {
  await bundleIfOld();
  return join(root, shippedPrograms()[name]);
}

function shippedPrograms(): PackageFile['bin'] {
  return (JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as PackageFile).bin;
}

let built: Promise<void> | undefined;

/**
 * Builds the package unless it is up to date. A process checks that only once, and a test
 * not at all if its runner has.
 */
export function bundleIfOld(): Promise<void> {
  built ??= (async () => {
    if (process.env.STARLING_BUNDLED === root) return;
    const inputs = digestOfInputs();
    if (existsSync(target) && existsSync(finished) && readFileSync(finished, 'utf8') === inputs)
      return;
    mkdirSync(target, { recursive: true });
    writeFileSync(finished, '');
    await bundle();
    writeFileSync(finished, inputs);
  })();
  return built;
}

/** Archives and `cp -p` restore the modification time of a file, but not its change time. */
function digestOfInputs(): string {
  const stamps = filesMatching(['package{,-lock}.json', '{src,scripts}/**/*.{ts,tsx,css,html}'])
    .filter((file) => !/\.(?:test|conformance)\.ts$/.test(file))
    .map((file) => {
      const { ctimeMs, mtimeMs, size } = statSync(join(root, file));
      return [file, ctimeMs, mtimeMs, size];
    });
  return hash('sha256', JSON.stringify([commit, stamps]));
}

async function bundle(): Promise<void> {
  // Less garbage collection in esbuild saves a fifth of its time.
  process.env.GOGC ??= '400';
  const labBundle = new LabBundle(sources, { ...shipped, ...withNodeCheck('library') });
  const [threads, lab, consoleScript] = await Promise.all([
    threadPrograms(sources, common),
    labBundle.make('./main.cjs'),
    consoleScriptOf(root),
  ]);
  const plugins = [threads];
  const [browser, embedded, register, main, ...programs] = await Promise.all([
    browserFiles(sources, common),
    embeddedFiles({ sources, options: common, plugins, consoleScript }),
    registerFiles(sources, common),
    mainScript([
      ...plugins,
      labBundle.exports(),
      deferredImports([mainEntry], [plainPrivateNames]),
      plainPrivateNames,
    ]),
    programsEndingIn('.js', plugins),
    programsEndingIn('.cjs', plugins),
  ]);
  const mainPath = main.outputFiles.map(({ path }) => path).find((path) => path.endsWith('.cjs'))!;
  const script = basename(mainPath);
  const parts = nodePartsOf(main);
  const types = declarationsOf('api/testkit');
  const labTypes = declarationsOf('api/testkit/lab');
  replaceAll([
    ...[main, lab, ...programs].flatMap(outputsOf),
    textFile(pageScript, consoleScript),
    await loaderOf(script, parts),
    textFile('main.cjs', "module.exports = require('./loader.cjs').load('api');\n"),
    textFile('main.js', moduleFor(script, parts)),
    textFile('module.js', `import main from '#main';\nexport const { ${apiNames} } = main;\n`),
    textFile('index.js', `export { ${apiNames} } from './index.cjs';\n`),
    textFile('index.cjs', indexScript),
    textFile('thread.cjs', "void require('./main.cjs').serveThread();\n"),
    textFile('index.d.ts', types),
    textFile('index.d.cts', types),
    textFile('lab.js', "export { lab } from './lab.cjs';\n"),
    textFile('lab.d.ts', labTypes.replace('../index.ts', './index.js')),
    textFile('lab.d.cts', labTypes.replace('../index.ts', './index.cjs')),
    ...Object.entries({ ...presetFiles, ...dropInFiles, ...embedded, ...register, ...browser }).map(
      ([name, text]) => textFile(name, text),
    ),
    ...(await moduleApiFiles()),
    textFile(noticesFile, thirdPartyNotices(root)),
    textFile('bin/package.json', '{ "type": "commonjs" }\n'),
    textFile('package.json', `${JSON.stringify(innerManifest)}\n`),
  ]);
  const embeddedCache = makeEmbeddedCache();
  makeCache(mainPath);
  await embeddedCache;
}

async function moduleApiFiles(): Promise<Output[]> {
  const entryPoints = [join(sources, 'common', 'module-api', 'index.ts')];
  const code = async (format: 'esm' | 'cjs'): Promise<string> =>
    (await build({ ...common, entryPoints, format })).outputFiles[0].text;
  return [
    textFile('module-api.js', await code('esm')),
    textFile('module-api.cjs', await code('cjs')),
    textFile('module-api.d.ts', declarationsOf('common/module-api')),
    textFile('module-api.d.cts', declarationsOf('common/module-api')),
  ];
}

/**
 * Vitest 2 and Vite 5 resolve the package with the export condition `module`, but leave the loading
 * to Node. Node resolves `#main` without that condition, and so gets the loader with a code cache.
 */
const innerManifest = {
  type: 'module',
  imports: { '#main': { module: './main.js', default: './main.cjs' } },
};

const pageScript = 'console-files.cjs';

const apiNames = [
  ...['expiring', 'json', 'sortedSet', 'startCluster'],
  ...['startRaft', 'startReplicas', 'startSentinel', 'startServer', 'timeSeries'],
].join(', ');

/** Written so that Node can detect the named exports statically. */
const indexScript = `const { ${apiNames} } = require('./main.cjs');
module.exports = { ${apiNames} };
`;

type Built = BuildResult<{ readonly write: false; readonly metafile: true }>;

/**
 * Builds the main script. It exports a factory that takes a loader for Node's built-in modules, so
 * the same code also works in an ES module, which has no `require`.
 */
function mainScript(plugins: Plugin[]): Promise<Built> {
  return build({
    ...shipped,
    sourcemap: true,
    // Each line costs a segment in the source map.
    lineLimit: 500,
    format: 'cjs',
    // The parentheses make V8 compile the function at once, which halves a start without a cache.
    banner: {
      js: '"use strict";module.exports=(function(require,starlingDirectory,starlingFiles){const module={exports:{}};',
    },
    footer: { js: 'return module.exports});' },
    entryPoints: { main: mainEntry },
    entryNames: '[name]-[hash]',
    outExtension: { '.js': '.cjs' },
    // A script compiled with a code cache cannot use `import()`.
    supported: { 'dynamic-import': false },
    plugins,
  });
}

/**
 * Builds the programs that have the file extension `ending`. The server programs are only stubs
 * that call the main script.
 */
function programsEndingIn(ending: string, plugins: Plugin[]): Promise<Built> {
  const programs = shippedPrograms();
  const names = Object.keys(programs).filter((name) => programs[name].endsWith(`${name}${ending}`));
  return build({
    ...shipped,
    ...withNodeCheck('program'),
    minifySyntax: true,
    format: 'cjs',
    entryPoints: Object.fromEntries(
      names.map((name) => [`bin/${name}`, join(sources, 'apps', 'bin', `${name}.ts`)]),
    ),
    outExtension: { '.js': ending },
    plugins: [
      callOfMainScript,
      callOfClient,
      callOfEmbedded,
      withoutTypeImplementations,
      ...plugins,
    ],
  });
}

const callOfMainScript: Plugin = {
  name: 'call of the main script',
  setup: ({ onLoad, onResolve }) => {
    const namespace = 'loader';
    const contents = "module.exports = require('../loader.cjs').load('program');";
    onResolve({ filter: /^\.\.\/programs\/main\.ts$/ }, () => ({ path: 'main', namespace }));
    onLoad({ filter: /./, namespace }, () => ({ contents }));
    onResolve({ filter: /./, namespace }, ({ path }) => ({ path, external: true }));
  },
};

/** `starling cli` and `starling benchmark` load those programs instead of containing copies. */
const callOfClient: Plugin = {
  name: 'call of a client',
  setup: ({ onResolve }) => {
    onResolve({ filter: /^\.\/starling-(?:cli|benchmark)\.ts$/ }, ({ kind, path }) => {
      const file = basename(shippedPrograms()[basename(path, '.ts')]);
      return kind === 'dynamic-import' ? { path: `./${file}`, external: true } : undefined;
    });
  },
};

/** `starling-cli --dir` loads `starling/embedded` only if no application is running. */
const callOfEmbedded: Plugin = {
  name: 'call of starling/embedded',
  setup: ({ onResolve }) => {
    const embedded = { path: '../embedded.cjs', external: true };
    onResolve({ filter: /\/api\/embedded\/index\.ts$/ }, () => embedded);
  },
};

/** Returns the built-in Node modules that a script imports. */
function nodePartsOf({ metafile }: Built): readonly string[] {
  const imports = Object.values(metafile.outputs).flatMap((output) => output.imports);
  const names = imports.filter(({ external }) => external === true).map(({ path }) => path);
  return [...new Set(names)].sort();
}

/**
 * Builds `loader.cjs`, which loads the main script. Each `require` in it has a literal argument, so
 * that an application's bundler can resolve it. An application that is bundled this way runs
 * without the code cache.
 */
async function loaderOf(script: string, parts: readonly string[]): Promise<Output> {
  const rows = parts.map((name) => `'${name}': () => require('${name}'),`).join('\n');
  const { outputFiles } = await build({
    ...common,
    ...withNodeCheck('library'),
    format: 'cjs',
    stdin: {
      contents: `
        const { cachedExports, scriptForApi } = require('./code-cache.ts');
        const directory = typeof __dirname === 'string' ? __dirname : '';
        const parts = { ${rows} };
        const part = (name) => parts[name]();
        const files = () => require('./${pageScript}');
        const main = { directory, name: '${script}', require: part };
        exports.scriptForApi = () => scriptForApi(main);
        exports.load = (user) =>
          (cachedExports(main, user) ?? require('./${script}'))(part, directory, files);`,
      resolveDir: join(sources, 'apps', 'programs'),
    },
    external: [`./${script}`, `./${pageScript}`],
  });
  return { path: join(target, 'loader.cjs'), contents: outputFiles[0].contents };
}

/** Returns `main.js`, the loader for bundlers that emit ES modules, which have no `require`. */
function moduleFor(script: string, parts: readonly string[]): string {
  const imports = parts.map((name, i) => `import part${i} from '${name}';\n`).join('');
  const rows = parts.map((name, i) => `  '${name}': part${i},\n`).join('');
  return `${imports}import make from './${script}';
import files from './${pageScript}';

${nodeCheck('library')}
const parts = {
${rows}};
export default make((name) => parts[name], '', () => files);
`;
}

type Output = Pick<OutputFile, 'path' | 'contents'>;

function outputsOf({ outputFiles }: BuildResult<{ readonly write: false }>): Output[] {
  return outputFiles.map(({ path, text }) => {
    const script = outputFiles.find((other) => `${other.path}.map` === path);
    const reduced = script === undefined ? inLatin1(text) : mapOfLines(text, script.text);
    return { path, contents: Buffer.from(reduced) };
  });
}

/**
 * Replaces characters outside Latin-1 with dots. A single such character makes V8 store the whole
 * file with two bytes per character, which costs each server 2.6 MB. These characters remain only
 * in comments, because esbuild escapes them everywhere else.
 */
function inLatin1(text: string): string {
  return text.replace(/[^\0-\u00ff]/g, '.');
}

function textFile(name: string, text: string): Output {
  return { path: join(target, name), contents: Buffer.from(text) };
}

function replaceAll(files: readonly Output[]): void {
  const mark = randomUUID();
  for (const { path, contents } of files) {
    mkdirSync(dirname(path), { recursive: true });
    const beside = `${path}.${mark}`;
    writeFileSync(beside, contents);
    renameSync(beside, path);
  }
  const kept = new Set(files.map(({ path }) => path));
  for (const name of readdirSync(target, { recursive: true, encoding: 'utf8' })) {
    const path = join(target, name);
    const isOld = /\.(?:c?js|map|ts|cts|cache|css|html|gz)$/.test(name) && !kept.has(path);
    if (isOld) rmSync(path, { force: true });
  }
}

if (import.meta.main) await bundleIfOld();
