/**
 * Runs the smoke test on Bun and Deno. To test a different runtime or server, put its
 * command, with spaces between the arguments, in one of these environment variables:
 *
 *   STARLING_RUNTIME='deno run -A' npm run runtime-test       a runtime for the package's programs
 *   STARLING_SERVER='./starling server' npm run runtime-test  a complete server command
 */
import { test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { embeddedRun } from './embedded-run.ts';
import { installRuntimes } from './installed.ts';
import { type Runtime, shortRun, useServices } from './short-run.ts';
import { useTools } from './tools-run.ts';

const program = await shippedProgram('starling-server');
const { STARLING_RUNTIME: runtime, STARLING_SERVER: server } = process.env;

/** `words` runs a script. A standalone executable has none. */
type Tested = Runtime & { readonly words?: readonly string[] };

async function runtimes(): Promise<readonly Tested[]> {
  if (server !== undefined) return [{ name: server, server: server.split(' ') }];
  const installed =
    runtime === undefined
      ? await installRuntimes()
      : [{ name: runtime, words: runtime.split(' ') }];
  return installed.map(({ name, words }) => ({ name, words, server: [...words, program] }));
}

/** Runs are concurrent because they mostly wait, for example for cluster failure detection. */
test('runtimes', { concurrency: true }, async (t) => {
  const runAll = async (runtime: Tested): Promise<void> => {
    const { words } = runtime;
    if (words !== undefined) {
      const installed = { name: runtime.name, words };
      await embeddedRun(t, installed);
      await t.test(`${runtime.name}: the tools over TLS`, { timeout: 120_000 }, (t) =>
        useTools(t, installed),
      );
    }
    await shortRun(t, runtime);
    const name = `${runtime.name}: backups in S3, a restore, metrics`;
    await t.test(name, { timeout: 120_000 }, (t) => useServices(t, runtime));
  };
  await Promise.all((await runtimes()).map(runAll));
});
