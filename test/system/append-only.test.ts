/** Tests the AOF with real processes: kills under load, rewrites, and enabling and disabling it. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { Client, scratchDirectory, startServer } from './program.ts';

/** STARLING_KILLS sets the number of kills. The default keeps the test short. */
const kills = Number(process.env.STARLING_KILLS ?? extent(2, 4));
const clients = 8;
const always = ['--appendonly', 'yes', '--appendfsync', 'always', '--save', ''];

/** Increments a key until the server dies, and returns the last acknowledged value. */
async function countUp(t: TestContext, port: number, key: string): Promise<number> {
  let acknowledged = 0;
  try {
    const client = await Client.connect(t, port);
    for (;;) acknowledged = Number(await client.run('INCR', key));
  } catch {
    return acknowledged;
  }
}

test('a server that is killed under load has lost nothing that it acknowledged', async (t) => {
  const directory = scratchDirectory(t);
  const random = new Prng(1);
  let last: number[] = Array.from({ length: clients }, () => 0);
  for (let life = 0; life <= kills; life++) {
    const { port, program } = await startServer(t, always, { directory });
    const client = await Client.connect(t, port);
    for (const [i, acknowledged] of last.entries()) {
      const found = Number(await client.run('GET', `k${i}`)) || 0;
      // One more increment may have been written without its reply arriving.
      assert(found === acknowledged || found === acknowledged + 1, `life ${life}: ${found}`);
    }
    if (life === kills) break;
    const counting = last.map((_, i) => countUp(t, port, `k${i}`));
    if (random.chance(0.5)) await client.run('BGREWRITEAOF');
    for (let i = random.below(300); i >= 0; i--) await client.run('INCR', 'other');
    program.signal('SIGKILL');
    const counted = await Promise.all(counting);
    last = last.map((before, i) => Math.max(before, counted[i]));
    await program.end();
  }
});

test('a rewrite leaves a base, an increment and the manifest, and nothing else', async (t) => {
  const directory = scratchDirectory(t);
  const { port, program } = await startServer(t, ['--save', ''], { directory });
  const client = await Client.connect(t, port);
  await client.run('SET', 'a', '1');
  assert.equal(await client.run('CONFIG', 'SET', 'appendonly', 'yes'), 'OK');
  await program.line('Background AOF rewrite finished successfully');
  assert.match(await client.run('BGREWRITEAOF'), /rewriting started$/);
  await program.line('Background AOF rewrite finished successfully', 2);
  await client.run('SET', 'b', '2');
  const names = [
    'appendonly.aof.2.base.rdb',
    'appendonly.aof.2.incr.aof',
    'appendonly.aof.manifest',
  ];
  while (readdirSync(join(directory, 'appendonlydir')).length > names.length) {
    await client.run('PING');
  }
  assert.deepEqual(readdirSync(join(directory, 'appendonlydir')).sort(), names);
  assert.deepEqual(readdirSync(directory), [
    '.appendonlydir-appendonly.aof.lock',
    '.dump.rdb.state',
    'appendonlydir',
  ]);
  program.signal('SIGKILL');
  await program.end();
  const again = await startServer(t, always, { directory });
  const other = await Client.connect(t, again.port);
  assert.deepEqual([await other.run('GET', 'a'), await other.run('GET', 'b')], ['1', '2']);
});

test('automatic rewrites back off after three failures', async (t) => {
  const directory = scratchDirectory(t);
  const growing = ['--appendonly', 'yes', '--auto-aof-rewrite-min-size', '1kb'];
  const { port, program } = await startServer(t, growing, { directory });
  const client = await Client.connect(t, port);
  const conflicting = join(directory, `temp-rewriteaof-bg-${program.pid}.aof`);
  mkdirSync(conflicting);
  for (let failed = 1; failed <= 3; failed++) {
    assert.match(await client.run('BGREWRITEAOF'), /rewriting started$/);
    await program.line('Background AOF rewrite terminated with error', failed);
  }
  const manifest = readFileSync(
    join(directory, 'appendonlydir', 'appendonly.aof.manifest'),
    'utf8',
  );
  assert.equal(manifest.split('\n').length, 6, 'a base, four increments and a last line end');
  await client.run('SET', 'large', 'x'.repeat(10_000));
  await program.line('has repeatedly failed and triggered the limit, will retry in 1 minutes');
  rmdirSync(conflicting);
  assert.match(await client.run('BGREWRITEAOF'), /rewriting started$/);
  await program.line('Background AOF rewrite finished successfully');
});
