/** Checks that search indexes survive every way in which the data set is saved or transferred. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { shippedProgram } from '../../../scripts/bundle.ts';
import type { StartServerOptions } from '../../../src/api/testkit/index.ts';
import { schemaDump } from '../../../src/database/types/search/storage/testing.ts';
import { scratchDirectory } from '../../system/program.ts';
import { until } from '../../until.ts';
import { api } from '../build.ts';
import { Client, debugging, type Words } from '../fixture.ts';

const wordsOf = (line: string): Words => line.split(' ') as unknown as Words;
const vectorOf = (i: number): Buffer => Buffer.from(Float32Array.of(i, i % 7).buffer);

async function start(t: TestContext, directives: StartServerOptions['directives'] = {}) {
  const server = await api.startServer({ directives: { ...debugging, ...directives } });
  t.after(() => server.close());
  return { server, client: new Client(t, server) };
}

async function fill(client: Client): Promise<void> {
  const vector = 'v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 EPSILON 0.5';
  await client.runAll([
    ...Array.from(
      { length: 300 },
      (_, i): Words => ['HSET', `doc:${i}`, 't', `lamp w${i % 5}`, 'n', i, 'v', vectorOf(i)],
    ),
    ...[
      `FT.CREATE idx PREFIX 1 doc: SCHEMA t TEXT ${vector}`,
      'FT.ALTER idx SCHEMA ADD n NUMERIC SORTABLE',
      'FT.SYNUPDATE idx light lamp torch',
      'FT.ALIASADD alias idx',
      'FT.CREATE dropped SCHEMA t TEXT',
      'FT.DROPINDEX dropped',
      'SELECT 3',
      'FT.CREATE idx ON JSON SCHEMA $.g[*] AS g TAG',
      'JSON.SET json $ {"g":["red"]}',
      'SELECT 0',
    ].map(wordsOf),
  ]);
}

async function check(client: Client): Promise<void> {
  const search = (...words: Words) => client.run('FT.SEARCH', ...words, 'NOCONTENT', 'DIALECT', 2);
  assert.deepEqual(await client.run('FT._LIST'), ['idx']);
  assert.deepEqual(await search('alias', 'torch w1 @n:[0 10]', 'SORTBY', 'n'), [
    2,
    'doc:1',
    'doc:6',
  ]);
  assert.deepEqual(await search('idx', '*=>[KNN 1 @v $v]', 'PARAMS', 2, 'v', vectorOf(70)), [
    1,
    'doc:70',
  ]);
  await client.run('SELECT', 3);
  assert.deepEqual(await search('idx', '@g:{red}'), [1, 'json']);
  await client.run('SELECT', 0);
}

async function checkWrites(primary: Client, reader = primary): Promise<void> {
  await primary.run('HSET', 'doc:new', 't', 'fresh');
  if (reader !== primary) await primary.run('WAIT', 1, 0);
  assert.deepEqual(await reader.run('FT.SEARCH', 'idx', 'fresh', 'NOCONTENT'), [1, 'doc:new']);
}

test('a background save, a restart and DEBUG RELOAD', async (t) => {
  const dir = scratchDirectory(t);
  const { client } = await start(t, { dir });
  await fill(client);
  await check(client);
  await client.run('BGSAVE');
  await client.waitFor('rdb_bgsave_in_progress', '0');
  const program = await shippedProgram('starling-check-rdb');
  await promisify(execFile)(process.execPath, [program, join(dir, 'dump.rdb')]);
  await client.run('DEBUG', 'RELOAD', 'NOSAVE');
  await check(client);
  await client.run('DEBUG', 'RELOAD');
  await client.run('SHUTDOWN', 'NOSAVE').catch(() => {});
  const restarted = (await start(t, { dir })).client;
  await check(restarted);
  await checkWrites(restarted);
});

for (const preamble of ['yes', 'no']) {
  test(`the AOF, before and after a rewrite with aof-use-rdb-preamble ${preamble}`, async (t) => {
    const directives = {
      dir: scratchDirectory(t),
      appendonly: 'yes',
      'aof-use-rdb-preamble': preamble,
    };
    const { client } = await start(t, directives);
    await fill(client);
    await client.run('DEBUG', 'LOADAOF');
    await check(client);
    await client.run('BGREWRITEAOF');
    await client.waitFor('aof_rewrite_in_progress', '0');
    await client.run('HSET', 'doc:tail', 't', 'tail');
    await client.run('DEBUG', 'LOADAOF');
    await check(client);
    assert.deepEqual(await client.run('FT.SEARCH', 'idx', 'tail', 'NOCONTENT'), [1, 'doc:tail']);
    await checkWrites(client);
  });
}

for (const load of ['disabled', 'swapdb']) {
  test(`a full sync with repl-diskless-load ${load}, and the replication stream`, async (t) => {
    const { client, server } = await start(t, { 'repl-diskless-sync-delay': 0 });
    const replica = (await start(t, { 'repl-diskless-load': load })).client;
    await fill(client);
    await replica.run(...wordsOf('FT.CREATE stale SCHEMA t TEXT'));
    await replica.run('REPLICAOF', server.host, server.port);
    await replica.waitFor('master_link_status', 'up');
    await check(replica);
    await checkWrites(client, replica);
    await client.run('FLUSHALL');
    await fill(client);
    await client.run('WAIT', 1, 0);
    await check(replica);

    await client.run(...wordsOf('FT.CREATE brief TEMPORARY 5 PREFIX 1 doc:1 SCHEMA t TEXT'));
    await client.run(...wordsOf('FT.DROPINDEX alias DD'));
    await client.run('HSET', 'doc:1', 't', 'brief');
    await server.clock.advance(6000);
    await until(async () => (await replica.run('DBSIZE')) === 0);
    await until(async () => String(await replica.run('FT._LIST')) === '');
  });
}

test('documents that are deleted in slices leave the replica and the AOF', async (t) => {
  const { client, server } = await start(t, {
    dir: scratchDirectory(t),
    appendonly: 'yes',
    'repl-diskless-sync-delay': 0,
  });
  const replica = (await start(t)).client;
  await replica.run('REPLICAOF', server.host, server.port);
  await replica.waitFor('master_link_status', 'up');
  await client.run(...wordsOf('FT.CREATE idx PREFIX 1 doc: SCHEMA t TEXT'));
  await client.run('EVAL', "for i = 1, 3000 do redis.call('HSET', 'doc:' .. i, 't', i) end", 0);
  await client.run('SET', 'other', 1);
  const dropper = new Client(t, server);
  assert.equal(await dropper.run(...wordsOf('FT.DROPINDEX idx DD')), 'OK');
  await dropper.run('WAIT', 1, 0);
  assert.deepEqual([await replica.run('FT._LIST'), await replica.run('DBSIZE')], [[], 1]);
  await client.run('DEBUG', 'LOADAOF');
  assert.deepEqual([await client.run('FT._LIST'), await client.run('DBSIZE')], [[], 1]);
});

test('a snapshot has the graph as it was when the snapshot began', async (t) => {
  const dir = scratchDirectory(t);
  const { client } = await start(t, { dir });
  const graphIn = (path: string): string => {
    const file = readFileSync(join(dir, path), 'latin1');
    const start = file.indexOf('["field",');
    return file.slice(start, file.indexOf('doc:', start));
  };
  await fill(client);
  await check(client);
  await client.run('SAVE');
  const graph = graphIn('dump.rdb');
  assert.ok(graph.length > 300 * 20);
  await client.run('CONFIG', 'SET', 'appendonly', 'yes');
  await client.waitFor('aof_rewrite_in_progress', '0');
  assert.equal(graphIn('appendonlydir/appendonly.aof.1.base.rdb'), graph);
  rmSync(join(dir, 'dump.rdb'));
  const changes = Array.from({ length: 200 }, (_, i): Words => ['DEL', `doc:${i}`]);
  await client.runAll([['BGSAVE'], ...changes, wordsOf('FT.DROPINDEX idx')]);
  await client.waitFor('rdb_bgsave_in_progress', '0');
  assert.equal(graphIn('dump.rdb'), graph);
});

test('the commands that a Redis primary sends', async (t) => {
  const { client } = await start(t);
  const lines = [
    '_FT._CREATEIFNX idx SCHEMA t TEXT',
    '_FT._ALTERIFNX idx SCHEMA ADD n AS count NUMERIC',
    '_FT._ALIASADDIFNX one idx',
    '_FT.ALIASUPDATE two idx',
    '_FT._ALIASDELIFX one',
    '_FT.SYNUPDATE idx light lamp torch',
    'HSET doc t lamp n 1',
  ];
  for (const line of lines) await client.runAll([wordsOf(line), wordsOf(line)]);
  assert.deepEqual(await client.run('FT.ALIASLIST', 'idx'), ['two']);
  assert.deepEqual(await client.run('FT.SEARCH', 'two', 'torch @count:[1 1]', 'NOCONTENT'), [
    1,
    'doc',
  ]);
  await client.run(...wordsOf('_FT._DROPINDEXIFX two _FORCEKEEPDOCS'));
  assert.deepEqual([await client.run('FT._LIST'), await client.run('DBSIZE')], [[], 1]);
});

test('a schema from a slot migration in Redis is restored once, and reaches the AOF', async (t) => {
  const { client } = await start(t, { dir: scratchDirectory(t), appendonly: 'yes' });
  const lines = ['HSET doc t lamp', 'FT.CREATE other SCHEMA t TAG', 'FT.ALIASADD taken other'];
  await client.runAll(lines.map(wordsOf));
  const schema = Buffer.from(
    schemaDump(`idx SCHEMA t TEXT ${'n'.repeat(99)} TAG`, ['one', 'taken']),
  );
  const different = Buffer.from(schemaDump('idx SCHEMA t TAG'));
  assert.equal(await client.run('_FT._RESTOREIFNX', 'SCHEMA', 26, schema), 'OK');
  assert.equal(await client.run('FT._RESTOREIFNX', 'schema', 'idx', 24, different), 'OK');
  await client.run('DEBUG', 'LOADAOF');
  assert.deepEqual(await client.run('FT.ALIASLIST', 'idx'), ['one']);
  assert.deepEqual(await client.run('FT.SEARCH', 'one', 'torch', 'NOCONTENT'), [1, 'doc']);
});

test('fork(), snapshot(), restore() and reset()', async (t) => {
  const { client, server } = await start(t);
  await fill(client);
  await check(client);
  const snapshot = await server.snapshot();
  const fork = await server.fork();
  t.after(() => fork.close());
  await client.run(...wordsOf('FT.DROPINDEX idx DD'));
  const forked = new Client(t, fork);
  await check(forked);
  await checkWrites(forked);
  await server.restore(snapshot);
  await check(client);
  await checkWrites(client);
  await server.reset();
  assert.deepEqual(await client.run('FT._LIST'), []);
});

test('load() keeps the indexes of a server that has no keys yet', async (t) => {
  const { client, server } = await start(t);
  await client.run(...wordsOf('FT.CREATE idx SCHEMA t TEXT'));
  await server.load({ doc: { t: 'lamp' } });
  assert.deepEqual(await client.run('FT.SEARCH', 'idx', 'lamp', 'NOCONTENT'), [1, 'doc']);
});

test('a replica without search is refused while there are indexes', async (t) => {
  const { client, server } = await start(t);
  await client.run(...wordsOf('FT.CREATE idx SCHEMA t TEXT'));
  const valkey = new Client(t, server);
  await valkey.run('REPLCONF', 'version', '9.1.0');
  await assert.rejects(valkey.run('PSYNC', '?', -1), /NOMASTERLINK .* has search indexes/);
});

test('backup and restore, from a snapshot and the change log', async (t) => {
  const backups = scratchDirectory(t);
  const { client } = await start(t, { 'enable-protected-configs': 'yes' });
  await fill(client);
  await client.run(
    'CONFIG',
    'SET',
    'backup-to',
    backups,
    'backup-name',
    'test',
    'backup-changes-every',
    1,
  );
  await client.waitFor('backup_changes_status', 'ok');
  await until(async () => (await client.info('backup_last_time')) !== '0');
  await client.run(...wordsOf('FT.ALIASADD later idx'));
  await client.waitFor('backup_changes_unsent_bytes', '0');
  const dir = join(scratchDirectory(t), 'restored');
  const program = await shippedProgram('starling-backup');
  await promisify(execFile)(process.execPath, [program, 'restore', backups, dir]);
  const restored = (await start(t, { dir, appendonly: 'yes' })).client;
  await check(restored);
  assert.deepEqual(await restored.run('FT.ALIASLIST', 'idx'), ['alias', 'later']);

  const live = await start(t);
  const into = `${live.server.host}:${live.server.port}`;
  await promisify(execFile)(process.execPath, [program, 'restore', backups, '--into', into]);
  await check(live.client);
});
