/** A replica that only makes backups cannot be promoted, so it must not confirm writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asked, Shard } from '../shard/testing.ts';

for (const [kind, port, count] of [
  ['without a port does not count', 0, 0],
  ['with a port counts', 6379, 1],
]) {
  test(`a replica that makes backups ${kind} as a replica`, () => {
    const shard = new Shard(1, ['primary', 'replica'], [['repl-sync-timeout-ms', '100']]);
    const [primary] = shard.machines;
    const { replicas } = shard.server(primary).replication;
    for (const { preferences } of replicas.all()) {
      Object.assign(preferences, { makesBackups: true, port });
    }
    const client = shard.connect(primary);
    const ask = (line: string) => asked(shard, client, ...line.split(' '));
    ask('SET k 1');
    assert.equal(ask('WAIT 1 2000'), count);
    // A shutdown still waits for it.
    shard.until('the replica is in sync', () => replicas.areInSync);
    ask('CONFIG SET repl-sync-replicas 1');
    assert.match(String(ask('SET k 2')), count === 0 ? /^-UNCONFIRMED/ : /^OK/);
    ask('CONFIG SET repl-sync-replicas 0 min-replicas-to-write 1');
    assert.match(String(ask('SET k 3')), count === 0 ? /^-NOREPLICAS/ : /^OK/);
  });
}
