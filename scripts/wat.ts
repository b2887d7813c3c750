/**
 * Compiles each `name.wat` in `src/` to `name-module.ts` in the same directory. The output is
 * committed, so a normal build needs no WebAssembly compiler. `wat.test.ts` fails if the committed
 * output is stale.
 *
 *   npm run wat
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import loadWabt from 'wabt';
import { limits } from './layers.ts';
import { expandMacros } from './wat-macros.ts';

const source = join(import.meta.dirname, '../src/');

export interface CompiledModule {
  readonly path: string;
  readonly text: string;
}

export async function compileAll(): Promise<CompiledModule[]> {
  const wabt = await loadWabt();
  const sources = globSync('**/*.wat', { cwd: source }).sort();
  return sources.map((name) => {
    const text = expandMacros(readFileSync(source + name, 'utf8'));
    const parsed = wabt.parseWat(name, text, { simd: true, threads: true });
    const { buffer } = parsed.toBinary({});
    parsed.destroy();
    return { path: source + name.replace(/\.wat$/, '-module.ts'), text: moduleText(name, buffer) };
  });
}

function moduleText(name: string, bytes: Uint8Array): string {
  const lines = [''];
  for (const byte of bytes) {
    const last = lines.length - 1;
    const longer = `${lines[last]} ${byte},`;
    if (longer.length < limits.lineColumns) lines[last] = longer;
    else lines.push(` ${byte},`);
  }
  return `/** \`${name.split('/').at(-1)}\`, compiled by \`npm run wat\`. */
export const moduleBytes: readonly number[] = [
${lines.map((line) => ` ${line}`).join('\n')}
];
`;
}

if (import.meta.main) {
  for (const { path, text } of await compileAll()) writeFileSync(path, text);
}
