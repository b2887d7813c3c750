/**
 * Random requests to module commands, valid or not, must not crash the server, leak memory, or make
 * a replica or a saved file differ from the primary.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../src/common/base/prng.ts';
import { Digester } from '../../../src/database/engine/digest.ts';
import { testEngine } from '../../../src/database/engine/testing.ts';
import { feedAll, saved, testReader } from '../../../src/database/persistence/rdb/testing.ts';
import { families } from '../../../src/server/families.ts';
import { moduleDraws } from './module-requests.ts';
import { pick } from './sources/draws.ts';

test('a replica and a saved file equal the primary after random module commands', () => {
  const prng = new Prng(1);
  const [primary, replica, loaded] = [0, 1, 2].map(() => testEngine(families));
  const digestOf = ({ keyspace }: typeof primary): string => new Digester(keyspace).dataSet();
  const emptyBytes = primary.keyspace.arena.usedBytes;
  let writes = 0;
  for (let step = 0; step < 5000; step++) {
    const words = [...pick(prng, moduleDraws)(prng)];
    if (prng.chance(0.1)) words.splice(1 + prng.below(words.length), 1);
    primary.run(...(prng.chance(0.02) ? ['DEL', words[1] ?? ''] : words));
    for (const line of primary.feed()) {
      assert.doesNotMatch(replica.wire(...line.split(' ')), /^-/, line);
      writes++;
    }
  }
  assert.ok(writes > 500);
  assert.equal(digestOf(replica), digestOf(primary));
  assert.equal(feedAll(testReader(loaded.keyspace), saved(primary.keyspace)).error, undefined);
  assert.equal(digestOf(loaded), digestOf(primary));
  primary.run('FLUSHALL', 'SYNC');
  assert.equal(primary.keyspace.arena.usedBytes, emptyBytes);
});
