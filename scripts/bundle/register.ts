/**
 * Bundles `starling/register` as `register.cjs`, which serves both `--import` and `--require`.
 * Every child process loads it, so it contains nothing of the database, and leaves the check of
 * Node's version to `embedded.cjs`.
 */
import { join } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';

const embeddedApi: Plugin = {
  name: 'call of starling/embedded',
  setup: ({ onResolve }) => {
    onResolve({ filter: /\/embedded\/index\.ts$/ }, () => ({
      path: './embedded.cjs',
      external: true,
    }));
  },
};

/** Returns the text of each file, by name. */
export async function registerFiles(
  sources: string,
  options: BuildOptions & { readonly write: false },
): Promise<Record<string, string>> {
  const { outputFiles } = await build({
    ...options,
    format: 'cjs',
    entryPoints: [join(sources, 'api', 'register', 'index.ts')],
    define: { 'import.meta.filename': '__filename' },
    supported: { 'dynamic-import': false },
    plugins: [embeddedApi],
  });
  return { 'register.cjs': outputFiles[0].text, 'register.d.cts': 'export {};\n' };
}
