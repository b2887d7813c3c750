/** The modules of the manual, compiled for any runtime. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { blocksFor } from '../compat/manual/blocks.ts';

const api = join(import.meta.dirname, '../../src/common/module-api/index.ts');
const blocks = blocksFor('test/package/modules.test.ts', 'embedding/modules.md');

export const sampleNames = ['stock', 'bucket'] as const;
type SampleName = (typeof sampleNames)[number];

/** Returns CommonJS without imports. */
export function sampleCode(name: SampleName): string {
  const contents = blocks.find((block) => block.startsWith(`// ${name}.ts\n`)) as string;
  return buildSync({
    stdin: { contents, loader: 'ts', resolveDir: '.' },
    alias: { 'starling/module': api },
    bundle: true,
    format: 'cjs',
    write: false,
  }).outputFiles[0].text;
}

/** Returns the path of the file. */
export function writeSample(directory: string, name: SampleName): string {
  const path = join(directory, `${name}.cjs`);
  writeFileSync(path, sampleCode(name));
  return path;
}
