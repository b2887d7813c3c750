/** Type conformance: DUMP, RDB files and the AOF. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scratchDirectory } from '../system/program.ts';
import { type DataSet, type Fixture, keys } from './fixture.ts';

export function rdbTests(fixture: Fixture): void {
  test('DUMP and RESTORE; a truncated payload is refused', async (t) => {
    const { client } = await fixture.filled(t);
    for (const key of keys.slice(0, 2)) {
      await client.run('RESTORE', 'restored', 0, await client.dump(key), 'REPLACE');
      assert.equal(await client.valueDigest('restored'), await client.valueDigest(key));
    }
    await client.run('DEBUG', 'SET-SKIP-CHECKSUM-VALIDATION', 1);
    const payload = await client.dump(keys[0]);
    const footer = payload.subarray(-10);
    for (let length = 1; length < payload.length - footer.length; length++) {
      const truncated = Buffer.concat([payload.subarray(0, length), footer]);
      await assert.rejects(client.run('RESTORE', 'bad', 0, truncated), /Bad data format/);
    }
  });

  test('a background save holds the data of its start, despite concurrent writes', async (t) => {
    const directives = { dir: scratchDirectory(t), 'rdb-key-save-delay': 20_000 };
    const { client, digest } = await fixture.filled(t, directives);
    await client.run('BGSAVE');
    for (let step = 1; step <= 20; step++) {
      await client.runAll(fixture.changes(step));
    }
    await client.waitFor('rdb_bgsave_in_progress', '0');
    assert.equal(await client.info('rdb_last_bgsave_status'), 'ok');
    await client.run('DEBUG', 'RELOAD', 'NOSAVE');
    assert.equal(await client.digest(), digest);
  });
}

export function aofTests(data: DataSet): void {
  for (const preamble of ['yes', 'no']) {
    test(`the AOF, before and after a rewrite with aof-use-rdb-preamble ${preamble}`, async (t) => {
      const directives = {
        dir: scratchDirectory(t),
        appendonly: 'yes',
        'aof-use-rdb-preamble': preamble,
      };
      const { client, digest } = await data.filled(t, directives);
      await client.run('DEBUG', 'LOADAOF');
      assert.equal(await client.digest(), digest);
      await client.run('BGREWRITEAOF');
      await client.waitFor('aof_rewrite_in_progress', '0');
      assert.equal(await client.info('aof_last_bgrewrite_status'), 'ok');
      const changed = await data.change(client, 1);
      await client.run('DEBUG', 'LOADAOF');
      assert.equal(await client.digest(), changed);
    });
  }
}
