/**
 * Bundles `src/api/embedded/remote` with ioredis into a file that only `open('redis://…')` loads.
 *
 * (1) The library gets the timers that a test runner cannot replace, and prints nothing.
 * (2) It has no option to tell a status reply from a bulk string, which `callBuffer` must. One line
 *     is changed for that, and the build fails if a new release lacks the line.
 * (3) The file does not call `require`, which fails if a bundler puts it into an ES module.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';

export const clientFile = 'embedded-client.cjs';

const statusType = /(const legacyTypeMapping = \{\s*\[\S+SIMPLE_STRING\]: )Buffer/;

export async function clientLibrary(
  sources: string,
  options: BuildOptions & { readonly write: false },
): Promise<string> {
  const { outputFiles } = await build({
    ...options,
    format: 'cjs',
    entryPoints: [join(sources, 'api', 'embedded', 'remote', 'client-library.ts')],
    minifyWhitespace: true,
    lineLimit: 200,
    drop: ['console'],
    plugins: [adapted(join(sources, 'platforms', 'node', 'timers.ts'))],
  });
  return outputFiles[0].text;
}

/** Keeps the client out of the bundle that imports it. */
export const separateClient: Plugin = {
  name: 'client library in its own file',
  setup: ({ onResolve }) =>
    onResolve({ filter: /\/remote\/client-library\.ts$/ }, () => ({
      path: `./${clientFile}`,
      external: true,
    })),
};

function adapted(timers: string): Plugin {
  const names = '{ setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, nextTick }';
  const prelude = `"use strict"; const ${names} = require(${JSON.stringify(timers)});`;
  return {
    name: 'changes to ioredis',
    setup({ onLoad, onResolve }) {
      onResolve({ filter: /^[a-z][a-z_:/]*$/ }, ({ path }) =>
        isBuiltin(path) ? { path, namespace: 'built-in' } : undefined,
      );
      onLoad({ filter: /./, namespace: 'built-in' }, ({ path }) => ({
        contents: `module.exports = process.getBuiltinModule('${path}');`,
      }));
      onLoad({ filter: /[\\/]ioredis[\\/]built[\\/].*\.js$/ }, ({ path }) => {
        const text = readFileSync(path, 'utf8').replaceAll('process.nextTick(', 'nextTick(');
        assert(!path.endsWith('DataHandler.js') || statusType.test(text), `${path} has changed`);
        return { contents: prelude + text.replace(statusType, '$1String') };
      });
      // `debug` would print commands, and has an optional dependency that bundlers complain about.
      onLoad({ filter: /[\\/]debug[\\/]src[\\/]index\.js$/ }, () => ({
        contents: 'exports.default = () => () => {};',
      }));
    },
  };
}
