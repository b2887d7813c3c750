/** Which servers a test process takes for those of its runner. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchDirectory } from './program.ts';

const source = import.meta.resolve('../../src/api/testkit/own-servers.ts');
const skip = process.platform !== 'linux' && 'needs /proc';

test("the parent's server counts for a worker, but not for a forked runner", {
  skip,
}, async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const directory = scratchDirectory(t);
  const ask = async (name: string): Promise<unknown> => {
    const path = join(directory, name);
    writeFileSync(
      path,
      `import('${source}').then((m) => process.send(m.descendsFromRunner(${port})))`,
    );
    return (await once(fork(path, { execArgv: [] }), 'message'))[0];
  };
  assert.deepEqual(await Promise.all(['processChild.js', 'jest.js'].map(ask)), [true, false]);
});
