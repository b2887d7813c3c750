import assert from 'node:assert/strict';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { openSearch } from '../aggregate/testing.ts';
import { catalogOf } from '../catalog/catalog.ts';

const MB = 2 ** 20;

slowTest(
  'an index reports and returns the memory of deleted documents, while it keeps changing',
  () => {
    const { ask, tested } = openSearch();
    const { keyspace } = tested.engine;
    const fields = [
      '$.t AS t TEXT',
      '$.g AS g TAG INDEXMISSING',
      '$.n[*] AS n NUMERIC',
      '$.s AS s TEXT SORTABLE UNF NOINDEX',
    ];
    const create = (name: string) => ask(`FT.CREATE ${name} ON JSON SCHEMA ${fields.join(' ')}`);
    const put = (i: number): void => {
      const g = i % 3 === 0 ? undefined : `g${i % 7}`;
      const document = { t: `all w${i}`, g, n: [i, i + 5000], s: `${i}`.padEnd(12_000) };
      ask(`JSON.SET k${i} $`, JSON.stringify(document));
    };
    const results = (name: string) =>
      ['all', 'w1*', '@g:{g2}', '@n:[5100 5700]', 'ismissing(@g)'].map((query) =>
        ask(`FT.SEARCH ${name} «${query}» NOCONTENT SORTBY s LIMIT 0 1000 DIALECT 2`),
      );
    assert.equal(create('compacted'), 'OK');
    create('unchanged');
    for (let i = 0; i < 1000; i++) put(i);
    for (let i = 0; i < 1000; i++) if (i % 10 > 0) ask(`DEL k${i}`);
    assert.ok(results('compacted').every((reply) => Array.isArray(reply) && reply.length > 5));
    assert.ok(keyspace.auxiliary.spareBytes > 20 * MB);
    const index = [...catalogOf(keyspace).entries][0].content!;
    for (let step = 0; index.compact(); step++) {
      if (step % 30 > 0) continue;
      put(step);
      assert.deepEqual(results('compacted'), results('unchanged'));
    }
    assert.ok(index.spareBytes < 2 * MB, `${index.spareBytes}`);
    assert.deepEqual(results('compacted'), results('unchanged'));
  },
);
