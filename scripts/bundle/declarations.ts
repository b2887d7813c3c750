/**
 * Produces the package's type declarations. The `index.ts` of each entry point declares all of its
 * public types itself, so the compiler needs to read only that file and checks nothing.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../..', import.meta.url));

const entryDirectories = ['embedded', 'module-api', 'testkit', 'testkit/lab'] as const;
const output = join(root, 'dist', 'declarations');
let isWritten = false;

/** Returns the declarations of `src/DIRECTORY/index.ts`. */
export function declarationsOf(directory: (typeof entryDirectories)[number]): string {
  if (!isWritten) writeAll();
  isWritten = true;
  return readFileSync(join(output, directory, 'index.d.ts'), 'utf8');
}

/** One run serves all entry points, because starting the compiler takes most of the time. */
function writeAll(): void {
  execFileSync(
    process.execPath,
    [
      // Node before 20.10 cannot load `bin/tsc`, which is an ES module without an extension.
      join(root, 'node_modules', 'typescript', 'lib', 'tsc.js'),
      ...['--ignoreConfig', '--noCheck', '--noResolve', '--lib', 'es2023', '--outDir', output],
      ...['--declaration', '--emitDeclarationOnly', '--isolatedDeclarations'],
      ...['--rootDir', join(root, 'src')],
      ...entryDirectories.map((directory) => join(root, 'src', directory, 'index.ts')),
    ],
    { stdio: 'inherit' },
  );
}
