/** The conformance test of the toy type and of its auxiliary state; `toy.test.ts` runs them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scratchDirectory } from '../../system/program.ts';
import { typeConformance } from '../conformance.ts';
import { Client, Fixture, type Samples } from '../fixture.ts';
import { toyType } from './descriptor.ts';

const samples: Samples = {
  small: (key) => [['TOY.ADD', key, 1]],
  large: (key) => Array.from({ length: 200 }, (_, i) => ['TOY.ADD', key, i]),
  change: (key, step) => ['TOY.ADD', key, -step],
};
const fixture = new Fixture(toyType, samples);

typeConformance([fixture]);

test('auxiliary state is saved, rewritten, forked and cleared', async (t) => {
  const directives = { dir: scratchDirectory(t), appendonly: 'yes', 'aof-use-rdb-preamble': 'no' };
  const { client, server } = await fixture.empty(t, directives);
  await client.run('TOY.LABEL', 'kept');
  const snapshot = await server.snapshot();
  await client.run('DEBUG', 'RELOAD');
  await client.run('BGREWRITEAOF');
  await client.waitFor('aof_rewrite_in_progress', '0');
  await client.run('DEBUG', 'LOADAOF');
  const fork = await server.fork();
  t.after(() => fork.close());
  assert.equal(await new Client(t, fork).run('TOY.LABEL'), 'kept');
  await server.reset();
  assert.equal(await client.run('TOY.LABEL'), '');
  await server.restore(snapshot);
  assert.equal(await client.run('TOY.LABEL'), 'kept');
});

for (const load of ['disabled', 'swapdb']) {
  test(`a full sync replaces auxiliary state with repl-diskless-load ${load}`, async (t) => {
    const { client, server } = await fixture.empty(t, { 'repl-diskless-sync-delay': 0 });
    const { client: replica } = await fixture.empty(t, { 'repl-diskless-load': load });
    await client.run('TOY.LABEL', 'of the primary');
    await replica.run('TOY.LABEL', 'of the replica');
    await replica.run('REPLICAOF', server.host, server.port);
    await replica.waitFor('master_link_status', 'up');
    assert.equal(await replica.run('TOY.LABEL'), 'of the primary');
  });
}

test('auxiliary state counts towards maxmemory', async (t) => {
  const { client } = await fixture.empty(t);
  await client.run('TOY.LABEL', 'x'.repeat(1_000_000));
  await client.run('CONFIG', 'SET', 'maxmemory', 900_000);
  await assert.rejects(client.run('SET', 'key', 1), /^ReplyError: OOM/);
  await client.run('FLUSHALL');
  assert.equal(await client.run('SET', 'key', 1), 'OK');
});
