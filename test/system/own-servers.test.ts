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

const guard = import.meta.resolve('../../src/api/testkit/stray-connections.ts');

/** Each program uses a port for a server, and reports it once that server has ended. */
const formerServers = {
  'this thread': `
    const server = net.createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address();
    await once(server.close(), 'close');`,
  'another thread': `
    const port = Number(process.argv[2]);
    noteOwnPort(port)();`,
};

for (const [where, former] of Object.entries(formerServers)) {
  test(`a port is no longer the tests' own once their server on ${where} has ended`, async (t) => {
    const other = createServer((socket) => socket.on('error', () => {}).end('+OK\r\n'));
    t.after(() => other.close());
    await once(other.listen(0, '127.0.0.1'), 'listening');
    const { port: first } = other.address() as AddressInfo;
    const path = join(scratchDirectory(t), 'jest.mjs');
    writeFileSync(
      path,
      `import { once } from 'node:events';
      import net from 'node:net';
      import { noteOwnPort, watchConnections } from '${guard}';
      watchConnections({ process });
      ${former}
      process.send(port);
      await once(process, 'message');
      const socket = net.connect(port, '127.0.0.1');
      socket.write('*1\\r\\n$7\\r\\nFLUSHDB\\r\\n');
      process.send(await once(socket, 'data').then(String, (error) => error.code));`,
    );
    const runner = fork(path, [String(first)], { execArgv: ['--no-warnings'] });
    t.after(() => runner.kill());
    const [port] = await once(runner, 'message');
    if (port !== first) await once(other.close().listen(port, '127.0.0.1'), 'listening');
    runner.send('taken');
    assert.equal((await once(runner, 'message'))[0], 'STARLING_REAL_CONNECTION');
  });
}
