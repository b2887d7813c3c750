/**
 * An esbuild plugin for deferred imports: `import * as deferred from './x.ts'` runs `x.ts` when one
 * of its exports is first used, like the proposed `import defer`. Any name that begins with
 * `deferred` works. Unlike `import()`, a deferred import is synchronous, so it also works in the
 * layers of `src/` that must not use promises.
 *
 * The deferred module, together with the modules that nothing else needs, becomes the body of one
 * function. Modules that the program imports eagerly stay outside that function. esbuild's own lazy
 * loading would wrap the eager modules too, which turns their constants into variables that V8
 * cannot fold on the hot path.
 *
 * (1) Imports are deferred only in a bundle; unbundled code runs them at startup. A deferred module
 *     therefore must not depend on when it runs.
 * (2) If two deferred modules import the same module and no eager module imports it, each of the
 *     two gets its own copy.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { javascriptOf } from './javascript.ts';

const deferredImport = /^import \* as (deferred\w*) from ["']([^"']+)["'];$/gm;
const staticImport =
  /^(?:import|export)\s(?!type\s)(?:[^;"'()=]*?\sfrom\s)?\s*["']([^"']+)["'];$/gm;
const exportList = /^export \{([^}]*)\};$/m;
const marker = '?deferred';

/**
 * `entries` are the files from which the bundle starts. The deferred modules are built
 * separately, with `plugins`.
 */
export function deferredImports(entries: readonly string[], plugins: Plugin[] = []): Plugin {
  const eager = eagerModules(entries);
  // Each file that matches the filter costs a round trip between esbuild and this process.
  const involved = [...eager].flatMap(([path, code]) =>
    [...code.matchAll(deferredImport)].flatMap(([, , target]) => [path, target]),
  );
  const names = new Set(involved.map((path) => basename(path, '.ts')));
  const filter = new RegExp(`[\\\\/](?:${[...names].join('|')})\\.ts$`);
  return {
    name: 'deferred imports',
    setup: ({ initialOptions, onLoad, onResolve }) => {
      // An external path also matches any import with the same text, so it must not be short.
      const absWorkingDir = initialOptions.absWorkingDir ?? dirname(entries[0]);
      const options: BuildOptions = {
        absWorkingDir,
        plugins,
        // esbuild would take an absolute Windows path for the name of a package.
        external: [...eager.keys()].map((path) => `./${relative(absWorkingDir, path)}`),
        sourcemap: initialOptions.sourcemap ? 'inline' : false,
      };
      onResolve({ filter: /\?deferred$/ }, ({ path, resolveDir }) => ({
        path: resolve(resolveDir, path.slice(0, -marker.length)),
        suffix: marker,
      }));
      onLoad({ filter }, async ({ path, suffix }) => {
        if (suffix === marker) return { contents: await asFunction(path, eager, options) };
        if (!eager.get(path)?.includes('* as deferred')) return undefined;
        return { contents: withLoaders(await javascriptOf(path)) };
      });
    },
  };
}

/** Returns the code of the entries and of all modules that they import eagerly, keyed by path. */
function eagerModules(entries: readonly string[]): ReadonlyMap<string, string> {
  const modules = new Map(entries.map((path) => [path, '']));
  for (const path of modules.keys()) {
    const code = readFileSync(path, 'utf8');
    modules.set(path, code);
    for (const [, specifier] of code.replace(deferredImport, '').matchAll(staticImport)) {
      const target = resolve(dirname(path), specifier);
      if (specifier.startsWith('.') && !modules.has(target)) modules.set(target, '');
    }
  }
  return modules;
}

/** Rewrites the deferred imports of a module and their uses. */
export function withLoaders(code: string): string {
  let result = code;
  for (const [, name] of code.matchAll(deferredImport)) {
    result = result.replace(new RegExp(`\\b${name}\\.(?=\\w)`, 'g'), `(${name}()).`);
  }
  return result.replace(deferredImport, `import { load as $1 } from "$2${marker}";`);
}

/**
 * Returns the code of a module whose `load` export runs the module at `path` on the first call.
 * Line numbers are preserved, so that the source map stays valid.
 */
async function asFunction(
  path: string,
  eager: ReadonlyMap<string, string>,
  options: BuildOptions,
): Promise<string> {
  if (eager.has(path)) {
    return `import * as all from ${JSON.stringify(path)}; export const load = () => all;`;
  }
  const { outputFiles } = await build({
    ...options,
    entryPoints: [path],
    outdir: dirname(path),
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'node',
    sourcesContent: false,
  });
  const imports: string[] = [];
  const lineBreaks = (text: string) => text.replace(/[^\n]/g, '');
  const body = outputFiles[0].text
    .replace(staticImport, (statement, specifier: string) => {
      if (!specifier.startsWith('.')) return asRequire(statement);
      imports.push(statement.replaceAll('\n', ''));
      return lineBreaks(statement);
    })
    .replace(
      exportList,
      (_, names: string) => `return {${names.replace(/(\S+) as (\w+)/g, '$2: $1')}}; }`,
    );
  const head = 'let loaded; export const load = () => (loaded ??= run()); function run() {';
  return `${imports.join('')}${head}${body}`;
}

/**
 * Turns the import of a Node built-in module into a `require` call, so that the built-in is loaded
 * only when the deferred module runs.
 */
function asRequire(statement: string): string {
  return statement
    .replace(/^import (?:\* as )?/, 'const ')
    .replace(/ as /g, ': ')
    .replace(/from ("[^"]+");$/, '= require($1);');
}

/**
 * Leaves the commands of the data types in `src/database/types` out of the worker threads' bundle.
 * Worker threads save and load values but run no commands.
 */
export const withoutTypeCommands: Plugin = {
  name: 'types without their commands',
  setup: ({ onLoad }) => {
    const filter =
      /[\\/]src[\\/]database[\\/]types[\\/](?:[\w-]+[\\/]){1,2}(?:commands|rows|docs)\.ts$/;
    onLoad({ filter }, ({ path }) => {
      const exported = readFileSync(path, 'utf8').matchAll(/\b\w+(?:Commands|Rows|Docs|Work)\b/g);
      const names = new Set([...exported].map(([name]) => name));
      // Keep the exported names, as empty objects. Another file of the same data type may still
      // import the command table to build its commands.
      return { contents: [...names].map((name) => `export const ${name} = {};`).join('') };
    });
  },
};

/**
 * Leaves the implementations of the data types out of the client programs, which read only the
 * names, rows and docs in the types' descriptors.
 */
export const withoutTypeImplementations: Plugin = {
  name: 'types without their implementations',
  setup: ({ onLoad }) => {
    const filter = /[\\/]src[\\/]database[\\/]types[\\/][\w-]+[\\/]implementation\.ts$/;
    const contents = 'export const implementation = {}, states = {}, definitions = {};';
    onLoad({ filter }, () => ({ contents }));
  },
};
