/** The typed client with a server of 0.7.0, which checks no versions, and across its upgrade. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { commandsOf, defineModule } from '../../src/module-api/index.ts';
import { moduleCode } from '../system/module-releases.ts';
import { freePort } from '../system/ports.ts';
import { Program, scratchDirectory } from '../system/program.ts';

const peer = process.env.STARLING_RELEASED_0_7 ?? process.env.STARLING_RELEASED;

function limitOf(version: number, redis: Redis) {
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
  const upgraded = await start(moduleCode.incompatible, {});
  await assert.rejects(first.set(['k'], [5, 3600]), /caller has version 1 .* server has version 2/);
  assert.equal(await second.set(['k'], [3600, 5]), 'OK');
  assert.equal(await redis.get('k'), '5');

  // In a cluster that is being upgraded, the client's calls reach both kinds of server in turn.
  await upgraded.stop();
  await start(moduleCode.first, {});
  await Promise.all([first.set(['k'], [6, 3600]), redis.set('k', 'later')]);
  assert.equal(await redis.get('k'), 'later');
});
