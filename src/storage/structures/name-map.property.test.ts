import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import { Hasher } from './hasher.ts';
import { NameMap } from './name-map.ts';

test('a name map agrees with a Map on its entries, their fields and their order', () => {
  const random = new Prng(1);
  const map = new NameMap(new Hasher(1, 2), 1);
  const model = new Map<string, number>();
  for (let step = 1; step <= 30_000; step++) {
    const scope = random.next32() & 1;
    const name = String(random.next32() & 255).repeat(random.next32() & 7);
    const bytes = latin1Bytes(`-${name}`);
    const entry = map.find(scope, bytes, 1, bytes.length);
    assert.equal(entry === 0 ? undefined : map.get(entry, 0), model.get(`${scope} ${name}`));
    if (entry === 0) {
      const added = map.add(scope, bytes, 1, bytes.length);
      assert.equal(map.get(added, 0), 0);
      map.set(added, 0, step);
      model.set(`${scope} ${name}`, step);
    } else {
      map.remove(entry);
      model.delete(`${scope} ${name}`);
    }
  }
  assert.equal(map.size, model.size);
  for (const key of model.keys()) {
    const { names, oldest } = map;
    assert.equal(
      `${map.scopeOf(oldest)} ${latin1(names, map.startOf(oldest), map.endOf(oldest))}`,
      key,
    );
    map.remove(oldest);
  }
  assert.deepEqual([map.oldest, map.usedBytes], [0, 0]);
});
