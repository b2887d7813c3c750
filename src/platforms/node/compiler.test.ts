import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const skip =
  ('bun' in process.versions || 'deno' in process.versions) && 'the flags are for Node.js';

test('V8 knows every flag, and TurboFan waits only if Maglev runs first', { skip }, () => {
  const program = `
    import v8 from 'node:v8';
    import { syncBuiltinESMExports } from 'node:module';
    const set = v8.setFlagsFromString;
    v8.setFlagsFromString = (flag) => { console.log(flag); set(flag); };
    syncBuiltinESMExports();
    (await import('${new URL('compiler.ts', import.meta.url)}')).tuneCompilers();`;
  const run = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8' });
  const { status, stderr, stdout } = run('--input-type=module', '-e', program);
  assert.deepEqual([status, stderr], [0, '']);
  const hasMaglev = /default: --maglev\s*$/m.test(run('--v8-options').stdout);
  assert.equal(stdout.includes('--invocation-count-for-turbofan'), hasMaglev);
});
