/** Modules that are passed as objects to the servers on the caller's thread. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { type RunningServer, startReplicas, startServer } from '../../src/api/testkit/index.ts';
import { lab } from '../../src/api/testkit/lab/index.ts';
import { defineModule } from '../../src/common/module-api/index.ts';

const modules = [
  defineModule({ name: 'm', commands: { 'm.one': { access: 'read', run: () => 1 } } }),
];

async function call(server: RunningServer, ...[name, ...args]: string[]): Promise<unknown> {
  const redis = new Redis(server.ioredis);
  return redis.call(name, ...args).finally(() => redis.disconnect());
}

test('a server keeps its modules after a restart, and gives them to a fork', async (t) => {
  const server = await startServer({ modules });
  const fork = await server.fork();
  t.after(() => Promise.all([server.close(), fork.close()]));
  await server.restart();
  for (const one of [server, fork]) assert.equal(await call(one, 'M.ONE'), 1);
  const info = String(await call(server, 'INFO', 'config'));
  assert.match(info, /config_modules:m=\w{12}/);
  assert.doesNotMatch(info, /loadmodule/);
});

test('every server of a group gets the modules, also in the simulator', async (t) => {
  const group = await startReplicas({ modules });
  t.after(() => group.close());
  for (const node of group.nodes) assert.equal(await call(node, 'M.ONE'), 1);
  await lab.explore(
    async (world) => {
      const fork = await (await world.startServer({ modules })).fork();
      assert.equal(await call(fork, 'M.ONE'), 1);
    },
    { seeds: 1, faults: false, log: 'silent' },
  );
});

test('a wrong use of the option is refused with the cause', async () => {
  await assert.rejects(startServer({ modules, thread: true }), /cannot be used with thread/);
  await assert.rejects(startServer({ modules: ['./m.js'] as never }), /for a file, use directives/);
  await assert.rejects(
    startServer({ modules: [...modules, ...modules] }),
    /modules\[1\]: the module name 'm' is taken/,
  );
});
