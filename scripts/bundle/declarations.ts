/**
 * Produces the package's type declarations, one file for each entry point. The public types of an
 * entry point are in its `index.ts` and in its parts, which are the files that it re-exports
 * whole. The compiler therefore needs to read only these files, and checks nothing.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { cacheDirectory, root } from '../project.ts';

const entryDirectories = [
  'api/browser',
  'api/embedded',
  'common/module-api',
  'api/testkit',
  'api/testkit/lab',
] as const;
const output = join(cacheDirectory, 'declarations');
const partExport = /^export (?:type )?\* from '(.*)\.ts';\r?\n/gm;
const ownImport = /^import .* from '\.\.?\/.*';\r?\n/gm;
let isWritten = false;

/** Returns the declarations of `src/DIRECTORY/index.ts`, with those of its parts inserted. */
export function declarationsOf(directory: (typeof entryDirectories)[number]): string {
  if (!isWritten) writeAll();
  isWritten = true;
  const read = (name: string): string =>
    readFileSync(join(output, directory, `${name}.d.ts`), 'utf8').replace(ownImport, '');
  return read('index').replace(partExport, (_, part) => read(part));
}

function sourcesOf(directory: string): string[] {
  const path = (name: string): string => join(root, 'src', directory, `${name}.ts`);
  const parts = readFileSync(path('index'), 'utf8').matchAll(partExport);
  return [path('index'), ...[...parts].map(([, part]) => path(part))];
}

/** One run serves all entry points, because starting the compiler takes most of the time. */
function writeAll(): void {
  execFileSync(
    process.execPath,
    [
      join(root, 'node_modules', 'typescript', 'bin', 'tsc'),
      ...['--ignoreConfig', '--noCheck', '--noResolve', '--lib', 'esnext', '--outDir', output],
      ...['--declaration', '--emitDeclarationOnly', '--isolatedDeclarations'],
      ...['--rootDir', join(root, 'src')],
      ...entryDirectories.flatMap(sourcesOf),
    ],
    { stdio: 'inherit' },
  );
}
