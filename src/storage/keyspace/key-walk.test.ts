import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { PageCopies } from '../memory/pages.ts';
import { SnapshotView } from '../memory/snapshot-view.ts';
import { KeyWalk } from './key-walk.ts';
import { Keyspace } from './keyspace.ts';

test('a walk returns each key once, in small and large databases', () => {
  const sizes = [1, 128, 0, 5000, 135_000, 129];
  const { arena, databases } = new Keyspace({ databases: sizes.length, random: new Prng(1) });
  const number = new Int32Array(1);
  const key = new Uint8Array(number.buffer);
  const records = databases.map((database, i) =>
    new Int32Array(sizes[i]).map(() => {
      number[0]++;
      database.addString(key, 0, 4, key, 0, 4);
      return database.find(key, 0, 4);
    }),
  );
  for (const view of [arena, new SnapshotView(new PageCopies(arena).begin())]) {
    const walk = new KeyWalk(view);
    for (const [i, { roots }] of databases.entries()) {
      assert.equal(walk.begin(roots), sizes[i] > 0);
      const found: number[] = [];
      while (!walk.isDone) found.push(walk.next());
      const refs = Int32Array.from(found.filter((ref) => ref !== 0));
      assert.deepEqual(sizes[i] < 5000 ? refs.sort() : refs, records[i].sort());
    }
  }
});
