/** Type conformance: generic commands, expiry, eviction, memory accounting and the test kit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../src/common/base/bytes.ts';
import { testEngine } from '../../src/database/engine/testing.ts';
import { families } from '../../src/server/families.ts';
import { until } from '../until.ts';
import { Client, type Fixture, keys } from './fixture.ts';

export function keyspaceTests(fixture: Fixture): void {
  genericCommandTests(fixture);
  memoryTests(fixture);

  test('fork(), snapshot(), restore() and reset()', async (t) => {
    const { client, digest, server } = await fixture.filled(t);
    const snapshot = await server.snapshot();
    const fork = await server.fork();
    t.after(() => fork.close());
    const forked = new Client(t, fork);
    await fixture.change(client, 1);
    assert.equal(await forked.digest(), digest);
    await forked.run('DEBUG', 'RELOAD');
    await fixture.change(forked, 2);
    await server.restore(snapshot);
    assert.equal(await client.digest(), digest);
    await server.reset();
    assert.equal(await client.run('DBSIZE'), 0);
  });
}

function genericCommandTests(fixture: Fixture): void {
  test('COPY, RENAME, MOVE, SWAPDB and SCAN', async (t) => {
    const { client } = await fixture.filled(t);
    const original = await client.valueDigest(keys[1]);
    await client.run('COPY', keys[1], 'copy');
    await fixture.change(client, 1);
    await client.run('RENAME', 'copy', 'renamed');
    await client.run('MOVE', 'renamed', 1);
    await client.run('SWAPDB', 0, 1);
    assert.equal(await client.valueDigest('renamed'), original);
    await client.run('SET', 'string', 1);
    assert.deepEqual(await client.run('SCAN', 0, 'TYPE', fixture.type.name), ['0', ['renamed']]);
    await assert.rejects(client.run('GET', 'renamed'), /WRONGTYPE/);
    await assert.rejects(client.run(...fixture.samples.change('string', 1)));
    assert.equal(await client.run('GET', 'string'), '1');
  });

  test('a change aborts a transaction that watches the key', async (t) => {
    const { client, server } = await fixture.filled(t);
    await client.run('WATCH', keys[0]);
    await new Client(t, server).run(...fixture.samples.change(keys[0], 1));
    await client.run('MULTI');
    assert.equal(await client.run('EXEC'), null);
  });

  test('expiry and eviction', async (t) => {
    const { client, server } = await fixture.filled(t, { 'maxmemory-policy': 'allkeys-lru' });
    await server.clock.advance(3_600_001);
    assert.equal(await client.run('EXISTS', ...keys), 2);
    await client.run('CONFIG', 'SET', 'maxmemory', 1);
    await until(async () => (await client.run('DBSIZE')) === 0);
    assert.equal(await client.info('evicted_keys'), '2');
  });
}

function memoryTests({ samples, type }: Fixture): void {
  test('every byte is accounted for and freed, at once or in slices', () => {
    const engine = testEngine(families);
    const { arena, databases, values } = engine.keyspace;
    const key = latin1Bytes('key');
    const emptyBytes = arena.usedBytes;
    for (const isSliced of [false, true]) {
      for (const words of samples.large('key')) engine.run(...words);
      const ref = databases[0].find(key, 0, key.length);
      const beforeCopy = arena.usedBytes;
      const copy = values.copy(ref, key, 0, key.length);
      assert.equal(values.bytesUsed(copy, 0), arena.usedBytes - beforeCopy);
      if (isSliced) while (!values.freeSlice(copy, 5));
      else values.free(copy);
      assert.equal(arena.usedBytes, beforeCopy);
      assert(values.has(type.tag));
      engine.run('FLUSHALL', 'SYNC');
      assert.equal(arena.usedBytes, emptyBytes);
      assert(!values.has(type.tag));
    }
  });
}
