/**
 * Bundles `starling/browser` (docs/decisions/embedding.md):
 *
 *   browser-script.js   the server and `open`, for a script tag; defines the global `Starling`
 *   browser.js          the API for `import`, with types
 *   ioredis-browser.js  `starling/ioredis` for a page; its code is in `ioredis-browser-code.js`
 *
 * (1) The module imports the script, so that the package has only one copy of the code.
 * (2) The sources have no branches for browsers. `forBrowsers` replaces what they need of Node.js.
 */
import { join, resolve } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { declarationsOf } from './declarations.ts';
import { ioredisPageModule } from './drop-in.ts';
import { viteFiles } from './vite.ts';

export const browserTargets = ['chrome111', 'firefox115', 'safari16.4'];

type Options = BuildOptions & { readonly write: false };

/** Returns the text of each file, by name. */
export async function browserFiles(
  sources: string,
  options: Options,
): Promise<Record<string, string>> {
  const { outputFiles } = await build({
    ...options,
    ...forBrowsers(sources),
    stdin: {
      contents: "import { open } from './index.ts'; globalThis.Starling = { open };",
      resolveDir: join(sources, 'api', 'browser'),
    },
  });
  return {
    'browser-script.js': outputFiles[0].text,
    'browser.js': "import './browser-script.js';\nexport const { open } = globalThis.Starling;\n",
    'browser.d.ts': declarationsOf('api/browser'),
    'ioredis-browser.js': ioredisPageModule('ioredis-browser-code.js'),
    'ioredis-browser-code.js': await ioredisCode(sources, options, 'index.ts'),
    'vite-crypto.js': await ioredisCode(sources, options, 'crypto.ts'),
    ...viteFiles,
  };
}

/** ioredis needs the application's polyfills of `buffer` and `events`, so this code shares them. */
async function ioredisCode(sources: string, options: Options, entry: string): Promise<string> {
  const timers = join(sources, 'api', 'browser', 'stand-ins', 'timers.ts');
  const withPolyfills: Plugin = {
    name: 'with polyfills',
    setup: ({ onLoad, onResolve }) => {
      onResolve({ filter: /^node:events$/ }, ({ path }) => ({ path, external: true }));
      // ioredis checks replies against the global, which may be another copy than the module's.
      onResolve({ filter: /^node:buffer$/ }, ({ path }) => ({ path, namespace: 'global' }));
      onLoad({ filter: /./, namespace: 'global' }, () => ({
        contents: 'const own = Buffer; export { own as Buffer };',
      }));
      onLoad({ filter: /[\\/]node[\\/]timers\.ts$/ }, () => ({
        contents: `export * from ${JSON.stringify(timers)};`,
      }));
    },
  };
  const { outputFiles } = await build({
    ...options,
    platform: 'browser',
    target: browserTargets,
    format: 'esm',
    banner: {},
    entryPoints: [join(sources, 'api', 'browser', 'ioredis', entry)],
    plugins: [withPolyfills],
  });
  return outputFiles[0].text;
}

/**
 * Returns the options that make the server's code run in a browser. Node's modules,
 * `src/platforms/node` and the files of the test kit that `isAbsent` selects become empty, so the
 * bundle must not use what it imports from them.
 */
export function forBrowsers(sources: string, isAbsent = (_path: string): boolean => false) {
  const standIn = (name: string): string => join(sources, 'api', 'browser', 'stand-ins', name);
  const withoutNode: Plugin = {
    name: 'without Node.js',
    setup: ({ onLoad, onResolve }) => {
      const empty = { path: 'empty', namespace: 'absent' };
      // A CommonJS module can be asked for any export.
      const nothing = { contents: 'module.exports = {};' };
      onResolve({ filter: /^node:/ }, () => empty);
      onResolve({ filter: /\/node\/timers\.ts$/ }, () => ({ path: standIn('timers.ts') }));
      onResolve({ filter: /\/node\// }, ({ path, resolveDir }) =>
        resolve(resolveDir, path).startsWith(join(sources, 'platforms', 'node'))
          ? empty
          : undefined,
      );
      onLoad({ filter: /[\\/]testkit[\\/]/ }, ({ path }) =>
        isAbsent(path) ? { contents: "export * from 'node:absent';" } : undefined,
      );
      onLoad({ filter: /./, namespace: 'absent' }, () => nothing);
    },
  };
  return {
    platform: 'browser',
    target: browserTargets,
    format: 'iife',
    minify: true,
    // No `lineLimit`: Vite indents the script, which changes a string that continues on a new line.
    banner: { js: '"use strict";' },
    inject: [standIn('globals.ts')],
    plugins: [withoutNode],
  } satisfies BuildOptions;
}
