/**
 * Gives the bundler's plugins a source file as JavaScript. They rewrite it with patterns, which
 * rely on the absence of types and on the uniform way in which esbuild prints code.
 */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { transform } from 'esbuild';

/** Several bundles contain the same file. */
const transformed = new Map<string, Promise<string>>();

/** The last line of the result is its source map. */
export function javascriptOf(path: string): Promise<string> {
  return transformed.getOrInsertComputed(path, async () => {
    const { code } = await transform(readFileSync(path), {
      loader: 'ts',
      tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
      sourcefile: basename(path),
      sourcemap: 'inline',
      sourcesContent: false,
    });
    return code;
  });
}
