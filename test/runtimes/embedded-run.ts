/** Runs `embedded-application.ts` on a runtime. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { scratchDirectory } from '../system/program.ts';

const program = join(import.meta.dirname, './embedded-application.ts');

export interface ScriptRuntime {
  readonly name: string;
  /** The command that runs a script. */
  readonly words: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

export function embeddedRun(t: TestContext, runtime: ScriptRuntime): Promise<void> {
  const name = `${runtime.name}: two processes share an embedded database, and one takes over`;
  return t.test(name, { timeout: 120_000 }, async (t) => {
    const directory = scratchDirectory(t);
    const path = join(directory, 'output.txt');
    const output = openSync(path, 'w');
    const [command, ...words] = runtime.words;
    const child = spawn(command, [...words, program, directory], {
      env: { ...process.env, ...runtime.environment },
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    t.after(() => child.kill('SIGKILL'));
    const code = await new Promise((done) => child.once('close', done));
    assert.equal(code, 0, readFileSync(path, 'utf8'));
  });
}
