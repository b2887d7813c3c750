import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const skip =
  ('bun' in process.versions || 'deno' in process.versions) && 'the flags are for Node.js';

const run = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8' });
const hasMaglev = (): boolean => /default: --maglev\s*$/m.test(run('--v8-options').stdout);

/** Returns the flags that `calls` set in a new process. */
function flagsOf(calls: string, ...options: string[]): string[] {
  const program = `
    import v8 from 'node:v8';
    import { syncBuiltinESMExports } from 'node:module';
    const set = v8.setFlagsFromString;
    v8.setFlagsFromString = (flag) => { console.log(flag); set(flag); };
    syncBuiltinESMExports();
    const compiler = await import('${new URL('compiler.js', import.meta.url)}');
    ${calls}`;
  const { status, stderr, stdout } = run(...options, '--input-type=module', '-e', program);
  assert.deepEqual([status, stderr], [0, '']);
  return stdout.split(/\r?\n/);
}

test('V8 knows every flag, and TurboFan waits only if Maglev runs first', { skip }, () => {
  const flags = flagsOf('compiler.tuneCompilers()');
  const delays = flags.some((flag) => flag.startsWith('--invocation-count-for-turbofan'));
  assert.equal(delays, hasMaglev());
});

test('TurboFan resumes after a pause, unless the user has turned it off', { skip }, () => {
  const calls = `['early', 'paused', 'paused', 'usual', 'usual'].forEach(compiler.setOptimization)`;
  const switches = (...options: string[]): string[] =>
    flagsOf(calls, ...options).filter((flag) => flag.endsWith('-turbofan'));
  assert.deepEqual(switches(), hasMaglev() ? ['--no-turbofan', '--turbofan'] : []);
  assert(!switches('--no-opt').includes('--turbofan'));
});
