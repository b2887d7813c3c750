/**
 * Bundles `starling/browser` (docs/decisions/browser.md):
 *
 *   browser-script.js   the server and `open`, for a script tag; defines the global `Starling`
 *   browser.js          the API for `import`, with types
 *
 * (1) The module imports the script, so that the package has only one copy of the code.
 * (2) The sources have no branches for browsers. `forBrowsers` replaces what they need of Node.js.
 */
import { join, resolve } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { declarationsOf } from './declarations.ts';

export const browserTargets = ['chrome111', 'firefox115', 'safari16.4'];

type Options = BuildOptions & { readonly write: false };

/** Returns the text of each file, by name. `compiled` is the directory of the compiled sources. */
export async function browserFiles(
  compiled: string,
  options: Options,
): Promise<Record<string, string>> {
  const { outputFiles } = await build({
    ...options,
    ...forBrowsers(compiled),
    stdin: {
      contents: "import { open } from './index.js'; globalThis.Starling = { open };",
      resolveDir: join(compiled, 'browser'),
    },
  });
  return {
    'browser-script.js': outputFiles[0].text,
    'browser.js': "import './browser-script.js';\nexport const { open } = globalThis.Starling;\n",
    'browser.d.ts': declarationsOf('browser'),
  };
}

/**
 * Returns the options that make the server's code run in a browser. Node's modules, `src/node` and
 * the files of the test kit that `isAbsent` selects become empty, so the bundle must not use what
 * it imports from them.
 */
export function forBrowsers(compiled: string, isAbsent = (_path: string): boolean => false) {
  const standIn = (name: string): string => join(compiled, 'browser', 'stand-ins', name);
  const withoutNode: Plugin = {
    name: 'without Node.js',
    setup: ({ onLoad, onResolve }) => {
      const empty = { path: 'empty', namespace: 'absent' };
      // A CommonJS module can be asked for any export.
      const nothing = { contents: 'module.exports = {};' };
      onResolve({ filter: /^node:/ }, () => empty);
      onResolve({ filter: /\/node\/timers\.js$/ }, () => ({ path: standIn('timers.js') }));
      onResolve({ filter: /\/node\// }, ({ path, resolveDir }) =>
        resolve(resolveDir, path).startsWith(join(compiled, 'node')) ? empty : undefined,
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
    lineLimit: 500,
    banner: { js: '"use strict";' },
    inject: [standIn('globals.js')],
    plugins: [withoutNode],
  } satisfies BuildOptions;
}
