/**
 * Checks that the planted bugs compile. A bug that uses a name which no longer exists would be
 * found through its exception, and would prove nothing about the simulator's invariants.
 *
 * One run of the compiler covers all bugs: each faulty file is written beside its original, and no
 * other file is checked.
 */
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyOfProject, plant } from './plant.ts';
import { plantedBugs } from './planted/bugs.ts';

const root = join(import.meta.dirname, '..');
/**
 * Errors of syntax, configuration, names, calls and argument counts. Other errors are expected,
 * because a bug may remove a check, and a class is not assignable to its original.
 */
const fatal = /error TS(?:[15]\d{3}|18016|230[457]|2339|2349|2448|255[1245]|2588|266[23]|2724):/;
/** The compiler gives this type to a value in a branch that a bug has made unreachable. */
const unreachable = "on type 'never'";

const copy = copyOfProject();
try {
  for (const name of globSync('src/**/*.ts', { cwd: copy })) {
    const path = join(copy, name);
    writeFileSync(path, `// @ts-nocheck\n${readFileSync(path, 'utf8')}`);
  }
  const files = plantedBugs.map((bug, i) => {
    const file = `src/${bug.file}.${i}.ts`;
    writeFileSync(join(copy, file), plant(bug));
    return file;
  });
  const { compilerOptions } = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8'));
  writeFileSync(join(copy, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
  const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
  const args = [compiler, '--singleThreaded', '--incremental', 'false', '--pretty', 'false'];
  const { status, stderr, stdout } = spawnSync(process.execPath, args, {
    cwd: copy,
    encoding: 'utf8',
  });
  if (status !== 0 && !stdout.startsWith('src/')) throw new Error(stdout + stderr);
  for (const line of stdout.split('\n')) {
    if (!fatal.test(line) || line.includes(unreachable)) continue;
    const bug = plantedBugs.find((_, i) => line.startsWith(files[i]));
    console.error(`The planted bug '${bug?.name}' does not compile:\n  ${line}`);
    process.exitCode = 1;
  }
} finally {
  rmSync(copy, { recursive: true });
}
