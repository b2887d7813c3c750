/**
 * The property tests of the long run. CI always uses the same seed; here each pass over the test
 * files uses a new one, which is printed and is part of every result line:
 *
 *   8927b47 properties 1739402113 1 seeds, 0 failed, src/common/base/sha1.test
 *   STARLING_PROPERTY_SEED=1739402113 npm test -- src/common/base/sha1.test
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesMatching, root } from './project.ts';

/** Runs one test file for each step, without end, and yields the lines to record. */
export function* propertyRuns(
  commit: string,
  print: (line: string) => void,
  passes = runFile,
): Generator<string, never> {
  const files = propertyFiles();
  for (;;) {
    const seed = randomInt(2, 2 ** 31);
    const setting = `STARLING_PROPERTY_SEED=${seed}`;
    print(`Property tests: ${setting}`);
    for (const file of files) {
      const failures = passes(file, seed) ? [] : [`${setting} npm test -- ${file}\n`];
      const summary = `${commit} properties ${seed} 1 seeds, ${failures.length} failed, ${file}\n`;
      yield [...failures, summary].join('');
    }
  }
}

function propertyFiles(): string[] {
  return filesMatching('src/**/*.test.ts')
    .filter((file) => readFileSync(join(root, file), 'utf8').includes('fast-check.conformance'))
    .map((file) => file.slice(0, -'.ts'.length));
}

function runFile(file: string, seed: number): boolean {
  const env = { ...process.env, STARLING_PROPERTY_SEED: `${seed}` };
  const runner = join(root, 'scripts', 'test.ts');
  return spawnSync(process.execPath, [runner, file], { env, stdio: 'ignore' }).status === 0;
}
