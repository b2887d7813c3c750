/**
 * Bundles `starling/embedded`:
 *
 *   embedded.js, embedded.cjs       the API for `import` and for `require`, with types
 *   embedded-module.js              the API for bundlers
 *   embedded-client.cjs             the client for a server's URL (`client-library.ts`)
 *   embedded-HASH.cjs               the server thread's program, as one compressed string
 *   embedded-HASH.cjs.*.cache       the V8 code cache of that program, also compressed
 *
 * (1) The program is a string so that an application's bundler includes it and cannot change it. It
 *     contains the server, but neither the test kit nor the simulator.
 * (2) The code cache is optional. A bundled application does not find it, and another version of
 *     Node cannot use it. Both make their own (`src/platforms/node/user-cache.ts`).
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { deflateRaw } from 'node:zlib';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { clientFile, clientLibrary, separateClient } from './client-library.ts';
import { declarationsOf } from './declarations.ts';
import { deferredImports } from './deferred.ts';
import { withNodeCheck } from './node-check.ts';
import { plainPrivateNames } from './private-names.ts';

export interface EmbeddedParts {
  /** The directory of the sources. */
  readonly sources: string;
  readonly options: BuildOptions & { readonly write: false };
  /** The plugins that put the code of background jobs into a bundle. */
  readonly plugins: readonly Plugin[];
  /** A CommonJS module that exports the console's files. */
  readonly consoleScript: string;
}

/** Returns the text of each file, by name. */
export async function embeddedFiles(parts: EmbeddedParts): Promise<Record<string, string>> {
  const program = await serverProgram(parts);
  const hash = createHash('sha256').update(program).digest('hex').slice(0, 8);
  const packed = (await promisify(deflateRaw)(program, { level: 9 })).toString('base64');
  const types = declarationsOf('api/embedded');
  const script = `embedded-${hash}.cjs`;
  const unpacker = await unpackerCode(parts);
  const forms = Object.entries(locators).map(async ([name, locator]) => {
    const { outputFiles } = await build({
      ...parts.options,
      ...withNodeCheck('library'),
      format: name.endsWith('.cjs') ? 'cjs' : 'esm',
      entryPoints: [join(parts.sources, 'api', 'embedded', 'index.ts')],
      minifyWhitespace: true,
      lineLimit: 200,
      external: [`./${script}`],
      // Jest has no `import()` in CommonJS.
      supported: { 'dynamic-import': !name.endsWith('.cjs') },
      plugins: [separateClient, programCode(locator(script), script, unpacker)],
    });
    return [name, outputFiles[0].text];
  });
  return {
    ...Object.fromEntries(await Promise.all(forms)),
    [clientFile]: await clientLibrary(parts.sources, parts.options),
    'embedded.d.ts': types,
    'embedded.d.cts': types,
    [script]: `module.exports = { program: '${packed}' };\n`,
  };
}

/** Returns a script whose value is a function that returns the exports of `program.ts`. */
async function serverProgram(parts: EmbeddedParts): Promise<Buffer> {
  const { sources, consoleScript, options, plugins } = parts;
  const entry = join(sources, 'api', 'embedded', 'server', 'program.ts');
  const files = `()=>{const module={};${consoleScript}return module.exports}`;
  const { outputFiles } = await build({
    ...options,
    format: 'cjs',
    entryPoints: [entry],
    minify: true,
    lineLimit: 200,
    // The parentheses make V8 compile the function at once instead of parsing it twice.
    banner: {
      js: `"use strict";(function(require){const module={exports:{}},starlingFiles=${files};`,
    },
    footer: { js: 'return module.exports})' },
    // A script compiled with a code cache cannot use `import()`.
    supported: { 'dynamic-import': false },
    plugins: [...plugins, deferredImports([entry], [plainPrivateNames]), plainPrivateNames],
  });
  // Only comments contain other characters than ASCII.
  return Buffer.from(outputFiles[0].text.replace(/[^\0-\x7f]/g, '.'), 'latin1');
}

/** Returns an expression whose value is a function that returns the exports of the unpacker. */
async function unpackerCode({ sources, options }: EmbeddedParts): Promise<string> {
  const { outputFiles } = await build({
    ...options,
    format: 'cjs',
    entryPoints: [join(sources, 'api', 'embedded', 'unpack-program.ts')],
    minify: true,
  });
  return `(function(require){const module={exports:{}};${outputFiles[0].text}return module.exports})`;
}

/** The thread runs as CommonJS, unless it inherits `--input-type` along with the permissions. */
const threadStart = `;
  const start = (load) => unpacker(load)
    .unpack(load('node:worker_threads').workerData.packed, load)
    .then(({ program, saveCache }) => setImmediate(program.serveThread, saveCache));
  if (typeof require === 'function') start(require);
  else import('node:module').then(({ createRequire }) => start(createRequire(process.execPath)));`;

/**
 * How each form of the API finds the program. The thread reads the file itself if it can, which
 * spares the application's thread the time and the memory. It cannot under Yarn Plug'n'Play, where
 * the file is in an archive that only the application's patched `fs` can read.
 */
const locators = {
  'embedded.js': (script: string) => `
    import { existsSync } from 'node:fs';
    import { fileURLToPath } from 'node:url';
    async function locate() {
      const here = String(import.meta.url);
      const file = here.startsWith('file:') && fileURLToPath(here);
      const path = !process.versions.pnp && file && file.replace(/[^\\\\/]*$/, '${script}');
      return path && existsSync(path) ? { path } : (await import('./${script}')).default;
    }`,
  'embedded.cjs': (script: string) => `
    import { existsSync } from 'node:fs';
    function locate() {
      const path = !process.versions.pnp && typeof __dirname === 'string' &&
        __dirname.replace(/$/, '/${script}');
      return path && existsSync(path) ? { path } : require('./${script}');
    }`,
  'embedded-module.js': (script: string) => `
    const locate = async () => (await import('./${script}')).default;`,
};

/** Replaces `src/api/embedded/program-code.ts`. */
function programCode(locator: string, script: string, unpacker: string): Plugin {
  const contents = `${locator}
    import { createRequire } from 'node:module';
    import { runInThisContext } from 'node:vm';
    import { Worker } from 'node:worker_threads';
    const unpacker = ${JSON.stringify(unpacker)};
    const findPacked = async () => ({ ...(await locate()), name: '${script}' });
    export const startThread = async (options) => threadWith(await findPacked(), options);
    function threadWith(packed, options) {
      const workerData = { ...options.workerData, packed };
      // Some bundlers treat the first argument of "new Worker" as a file to bundle.
      const code = 'const unpacker = ' + unpacker + ${JSON.stringify(threadStart)};
      return Reflect.construct(Worker, [code, { ...options, eval: true, workerData }]);
    }
    let loaded;
    export function loadProgram() {
      // Some bundlers also analyze calls of "createRequire".
      const load = Reflect.apply(createRequire, undefined, [process.execPath]);
      const { unpack } = runInThisContext(unpacker)(load);
      return (loaded ??= findPacked().then(async (packed) => ({
        ...(await unpack({ ...packed }, load)),
        startThreadNow: (options) => threadWith(packed, options),
      })));
    }`;
  return {
    name: 'code of the server',
    setup: ({ onLoad }) => onLoad({ filter: /[\\/]program-code\.ts$/ }, () => ({ contents })),
  };
}

const cacheProgram = `
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'starling-cache-'));
  const { open } = require(process.argv[1]);
  // Both runs share one script, so the cache covers a first start and a later one.
  const run = async () => {
    const db = await open(directory, { inline: true });
    const client = net.connect(db.ioredis.path);
    client.write('PING\\r\\nSET key value\\r\\nGET key\\r\\n');
    await events.once(client, 'data');
    client.destroy();
    await db.call('SET', 'other', 'value');
    await db.close();
  };
  run().then(run).finally(() => fs.rmSync(directory, { recursive: true }));`;

/** Creates the code cache in a child process. A failure only prints a warning; see (2). */
export async function makeEmbeddedCache(): Promise<void> {
  const api = join(import.meta.dirname, '../../dist/package/embedded.cjs');
  const env = { ...process.env, STARLING_SAVE_CACHE: 'embedded' };
  await promisify(execFile)(process.execPath, ['-e', cacheProgram, api], { env }).catch(
    ({ stderr }) => process.stderr.write(`starling/embedded has no code cache: ${stderr}\n`),
  );
}
