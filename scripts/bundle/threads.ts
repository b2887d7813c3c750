/**
 * Builds the programs of the worker threads, and embeds them in a bundle in place of
 * `src/platforms/node/job-code.ts`. A server can then start a thread, and save, even after its
 * package has been upgraded or removed.
 *
 * (1) A thread starts with a short module, which runs the program as a script. As a `data:` URL,
 *     the program would be parsed again for each of its imports.
 * (2) The programs have no `import()`, for which esbuild would turn the modules' constants into
 *     variables.
 */

import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { hashOfSources } from '../../src/platforms/node/build-id.ts';
import { deferredImports, withoutTypeCommands } from './deferred.ts';
import { plainPrivateNames } from './private-names.ts';

/** See (1). With `eval`, the flags of the process would determine whether the code is a module. */
const bootstrap = [
  "import{createRequire}from'node:module'",
  "const load=createRequire(process.execPath),{Buffer}=load('node:buffer')",
  "const packed=Buffer.from(load('node:worker_threads').workerData.program,'base64')",
  "const code=load('node:zlib').brotliDecompressSync(packed).toString()",
  "load('node:vm').runInThisContext(code,{filename:'starling-thread'})(load)",
].join(';');

/** Runs the program that is the argument of a process. */
const processBootstrap =
  "vm.runInThisContext(zlib.brotliDecompressSync(Buffer.from(process.argv[1],'base64'))+'')(require)";

export async function threadPrograms(sources: string, options: BuildOptions): Promise<Plugin> {
  const packed = (entry: string, plugins: Plugin[] = []): Promise<string> =>
    pack({ ...options, entryPoints: [join(sources, 'platforms', 'node', entry)], plugins });
  const [worker, io, beacon, helper, aws] = await Promise.all([
    packed('worker.ts', withJobs(sources)),
    packed('io-threads/thread-main.ts'),
    packed('beacon/beacon-thread.ts'),
    packed('mount/helper-main.ts'),
    packed('aws/thread-main.ts'),
  ]);
  // The code cache would hold a second copy of a literal at the top level.
  return replacement(`
    import { Worker } from 'node:worker_threads';
    const start = (options, program) => new Worker(new URL("data:text/javascript,${bootstrap}"), {
      ...options,
      workerData: { ...options.workerData, program },
    });
    export const buildId = () => ${JSON.stringify(hashOfSources(join(sources, '..')))};
    export const mountHelperArguments = () => ['-e', "${processBootstrap}", '${helper}'];
    export const startWorker = (options) => start(options, '${worker}');
    export const startIoThread = (options) => start(options, '${io}');
    export const startAwsThread = (options) => start(options, '${aws}');
    export const startBeacon = (options) => start(options, '${beacon}');`);
}

/** Returns the plugins that add the value types and every `*-job` module of `persistence`. */
function withJobs(sources: string): Plugin[] {
  const jobs = readdirSync(join(sources, 'database', 'persistence'))
    .filter((name) => name.endsWith('-job.ts'))
    .map((name) => `database/persistence/${name.slice(0, -'.ts'.length)}`);
  const entries = ['platforms/node/worker', 'database/types/registry', ...jobs];
  return [
    replacement(`
      import '../../database/types/registry.ts';
      ${jobs.map((name, i) => `import * as job${i} from '../../${name}.ts';`).join('\n')}
      const jobs = { ${jobs.map((name, i) => `'${name}': job${i}`)} };
      export const importJob = (module) => jobs[module];`),
    deferredImports(
      entries.map((name) => join(sources, `${name}.ts`)),
      [withoutTypeCommands, plainPrivateNames],
    ),
    withoutTypeCommands,
    plainPrivateNames,
  ];
}

/** Returns a script whose value is a function of `require`, compressed and in base64. */
async function pack(options: BuildOptions): Promise<string> {
  const { outputFiles } = await build({
    ...options,
    write: false,
    format: 'cjs',
    minify: true,
    // Unused code can be left out only from a library's ES modules.
    mainFields: ['module', 'main'],
    conditions: ['module'],
    banner: { js: '"use strict";(function(require){const module={};' },
    footer: { js: '})' },
    supported: { 'dynamic-import': false },
  });
  // A higher quality takes ten times as long.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9 };
  return brotliCompressSync(outputFiles[0].contents, { params }).toString('base64');
}

/**
 * Substitutes `code` for `src/platforms/node/job-code.ts`. The source map still names the original.
 */
function replacement(code: string): Plugin {
  const sources = ['job-code.ts'];
  const map = { version: 3, sources, names: [], mappings: 'AAAA' };
  const mapText = Buffer.from(JSON.stringify(map)).toString('base64');
  const contents = `${code}\n//# sourceMappingURL=data:application/json;base64,${mapText}`;
  return {
    name: 'code of threads',
    setup: ({ onLoad }) => {
      onLoad({ filter: /[\\/]job-code\.ts$/ }, ({ path }) => ({
        contents,
        resolveDir: dirname(path),
      }));
    },
  };
}
