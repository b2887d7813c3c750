/** The typed client with a server of 0.7.0, which checks no versions, and across its upgrade. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, Redis } from 'ioredis';
import { commandsOf, defineModule } from '../../src/common/module-api/index.ts';
import { moduleCode } from '../system/module-releases.ts';
import { freePort } from '../system/ports.ts';
import { Client, Program, scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';

const peer = process.env.STARLING_RELEASED_0_7 ?? process.env.STARLING_RELEASED;

function limitOf(version: number, redis: Redis | Cluster) {
  const module = defineModule({
    name: 'limit',
    version,
    commands: {
      'limit.set': {
        access: 'write',
        compatibleSince: version,
        keys: 1,
        args: ['integer', 'integer'],
        run: () => 'OK',
      },
      'limit.absent': { access: 'read', run: () => 1 },
    },
  });
  return commandsOf(module, redis);
}

test('calls work on 0.7.0, and are checked after its upgrade', {
  skip: !peer && 'needs STARLING_RELEASED',
}, async (t) => {
  const [directory, port] = [scratchDirectory(t), await freePort()];
  const start = async (code: string, launch: object): Promise<Program> => {
    writeFileSync(join(directory, 'limit.cjs'), `module.exports = ${code};`);
    const args = [
      '--port',
      `${port}`,
      '--bind',
      '127.0.0.1',
      '--save',
      '',
      '--loadmodule',
      './limit.cjs',
    ];
    const program = new Program(t, args, { directory, ...launch });
    await program.line('Ready to accept connections');
    return program;
  };
  const old = await start(moduleCode.first, { peer, launcher: [process.execPath] });
  const redis = new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: null });
  redis.on('error', () => {});
  t.after(() => redis.disconnect());
  const [first, second] = [limitOf(1, redis), limitOf(2, redis)];
  for (let i = 0; i < 3; i++) assert.equal(await first.set(['k'], [5, 3600]), 'OK');
  assert.match(await redis.info('errorstats'), /ERR:count=1\b/, 'only the first call is repeated');
  await assert.rejects(first.absent(), /unknown command 'limit.absent:typed'/);
  await assert.rejects(second.set(['k'], [3600, 5]), /the caller has version 2 .* 0\.7\.0/);
  assert.equal(await first.set(['k'], [5, 3600]), 'OK');
  assert.equal(await redis.get('k'), '5');

  await old.stop();
  await start(moduleCode.incompatible, {});
  await assert.rejects(first.set(['k'], [5, 3600]), /caller has version 1 .* server has version 2/);
  assert.equal(await second.set(['k'], [3600, 5]), 'OK');
  assert.equal(await redis.get('k'), '5');
});

test('in a cluster with a shard of each release, later commands do not overtake typed calls', {
  skip: !peer && 'needs STARLING_RELEASED',
}, async (t) => {
  const nodes: { readonly client: Client; readonly port: number; readonly busPort: number }[] = [];
  for (const launch of [{ peer, launcher: [process.execPath] }, {}] as object[]) {
    const [directory, port, busPort] = [scratchDirectory(t), await freePort(), await freePort()];
    writeFileSync(join(directory, 'limit.cjs'), `module.exports = ${moduleCode.first};`);
    const args = `--port ${port} --bind 127.0.0.1 --loadmodule ./limit.cjs --cluster-enabled yes`;
    const words = [...args.split(' '), '--cluster-port', `${busPort}`];
    await new Program(t, words, { directory, ...launch }).line('Ready to accept connections');
    nodes.push({ client: await Client.connect(t, port), port, busPort });
  }
  const [old, upgraded] = nodes;
  await old.client.run('CLUSTER', 'ADDSLOTSRANGE', '0', '8191');
  await upgraded.client.run('CLUSTER', 'ADDSLOTSRANGE', '8192', '16383');
  await upgraded.client.run('CLUSTER', 'MEET', '127.0.0.1', `${old.port}`, `${old.busPort}`);
  for (const { client } of nodes) {
    await until('the cluster is up', async () =>
      /state:ok/.test(await client.run('CLUSTER', 'INFO')),
    );
  }
  const cluster = new Cluster([{ host: '127.0.0.1', port: upgraded.port }]);
  cluster.on('error', () => {});
  t.after(() => cluster.disconnect());
  const limit = limitOf(1, cluster);
  // The key `b` is on the old shard, and `a` on the upgraded one.
  await limit.set(['b'], [5, 3600]);
  await assert.rejects(limit.absent(), /unknown command 'limit.absent:typed'/);
  for (const key of 'abab') {
    await Promise.all([limit.set([key], [5, 3600]), cluster.set(key, 'later')]);
    assert.equal(await cluster.get(key), 'later');
  }
});
