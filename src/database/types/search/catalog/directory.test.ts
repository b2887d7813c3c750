import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { Prng } from '../../../../common/base/prng.ts';
import { openSearch } from '../aggregate/testing.ts';
import { catalogOf } from './catalog.ts';
import { covers } from './directory.ts';

test('lookups by name, alias and key agree with a search of all indexes', () => {
  const { ask, tested } = openSearch();
  const catalog = catalogOf(tested.engine.keyspace);
  const random = new Prng(7);
  const word = (): string => random.below(24).toString(2).slice(1);
  const name = (): string => `n${random.below(8)}`;
  const changes = [
    () => ask(`FT.CREATE ${name()} PREFIX 2`, word(), word(), 'SCHEMA', 't', 'TAG'),
    () => ask(`FT.CREATE ${name()} PREFIX 1`, word(), 'SCHEMA', 't', 'TAG'),
    () => ask(`FT.ALIASADD ${name()} ${name()}`),
    () => ask(`FT.ALIASUPDATE ${name()} ${name()}`),
    () => ask(`FT.ALIASDEL ${name()}`),
    () => ask(`FT.ALTER ${name()} SCHEMA ADD f${word()} TAG`),
    () => ask(`FT.SYNUPDATE ${name()} g w${word()}`),
    () => ask(`FT.DROPINDEX ${name()}`),
    () => ask(`SELECT ${random.below(2)}`),
    () => ask(`SWAPDB ${random.below(3)} ${random.below(3)}`),
  ];
  let matches = 0;
  for (let step = 0; step < 600; step++) {
    changes[random.below(changes.length)]();
    const [database, wanted, key] = [random.below(3), name(), latin1Bytes(`_${word()}`)];
    const all = [...catalog.entries].filter((entry) => entry.database === database);
    const covering = all.filter((entry) => covers(entry, key, 1, key.length));
    const found = catalog.covering(database, key, 1, key.length);
    assert.ok(found.length === covering.length && covering.every((one) => found.includes(one)));
    assert.ok(
      catalog.named(database, wanted) === all.find((one) => one.definition.name === wanted),
    );
    assert.ok(catalog.aliased(database, wanted) === all.find((one) => one.aliases.has(wanted)));
    matches += covering.length;
  }
  assert.ok(matches > 300);
  ask('FLUSHALL');
  assert.equal(catalog.textBytes, 0);
});
