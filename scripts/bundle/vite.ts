/**
 * The files of `starling/vite`, a plugin that makes `ioredis` mean `starling/ioredis` in a page. It
 * also replaces the modules of Node.js that ioredis and BullMQ import, and for which
 * vite-plugin-node-polyfills has no sufficient polyfill.
 *
 * (1) The aliases are absolute paths, because the importing library may not see this package.
 * (2) Vite reloads the page when it finds a dependency late, which fails a test in Vitest. The
 *     polyfills' globals are such dependencies, so the plugin announces them.
 * (3) BullMQ loads ioredis with a `require` in an ES module. The development server resolves that,
 *     but a build does so only with `transformMixedEsModules`.
 */

const plugin = `import { fileURLToPath } from 'node:url';

const absent = 'child_process|diagnostics_channel|dns|fs|fs/promises|net|tls|worker_threads';

function aliasOf(names, file) {
  return {
    find: new RegExp(\`^(?:node:)?(?:\${names})$\`),
    replacement: fileURLToPath(new URL(file, import.meta.url)).replaceAll('\\\\', '/'),
  };
}

export function starling() {
  const alias = [
    aliasOf('ioredis|starling/ioredis', 'ioredis-browser.js'),
    aliasOf('buffer', 'vite-buffer.cjs'),
    aliasOf('crypto', 'vite-crypto.js'),
    aliasOf(absent, 'vite-absent.cjs'),
  ];
  const shims = ['buffer', 'global', 'process'];
  const include = shims.map((it) => 'vite-plugin-node-polyfills/shims/' + it);
  const build = { commonjsOptions: { transformMixedEsModules: true } };
  return {
    name: 'starling',
    config: () => ({ resolve: { alias }, optimizeDeps: { include }, build }),
  };
}
`;

const types = `/**
 * A plugin for Vite that connects ioredis to servers in the page. Use it together with
 * vite-plugin-node-polyfills. Experimental.
 */
export declare function starling(): { name: string };
`;

/** A CommonJS module can be asked for any export. These are the two that ioredis calls. */
const absent = 'module.exports = { channel() {}, isIP: () => 0 };\n';

/** The polyfill lacks `constants`, which a pipeline reads. The limit is V8's lowest. */
const buffer = 'module.exports = { Buffer, constants: { MAX_STRING_LENGTH: 2 ** 28 - 16 } };\n';

export const viteFiles: Readonly<Record<string, string>> = {
  'vite.js': plugin,
  'vite.d.ts': types,
  'vite-buffer.cjs': buffer,
  'vite-absent.cjs': absent,
};
