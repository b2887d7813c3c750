/** Search through node-redis's cluster client, which sends commands without keys to any node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient, createCluster } from 'redis';
import { startCluster } from '../shipped.ts';
import { limit } from './server.ts';

test('node-redis creates an index in a cluster and queries all shards', limit, async (t) => {
  await using cluster = await startCluster();
  const client = createCluster(cluster.nodeRedis).on('error', () => {});
  t.after(() => client.destroy());
  await client.connect();
  await client.ft.create(
    'books',
    {
      '$.title': { type: 'TEXT', AS: 'title' },
      '$.year': { type: 'NUMERIC', AS: 'year' },
      '$.at': {
        type: 'VECTOR',
        AS: 'at',
        ALGORITHM: 'HNSW',
        TYPE: 'FLOAT32',
        DIM: 2,
        DISTANCE_METRIC: 'L2',
      },
    },
    { ON: 'JSON', PREFIX: 'book:' },
  );
  for (let n = 0; n < 30; n++) {
    await client.json.set(`book:${n}`, '$', { title: `Volume ${n}`, year: 2000 + n, at: [n, 0] });
  }

  const latest = await client.ft.search('books', 'volume', {
    SORTBY: { BY: 'year', DIRECTION: 'DESC' },
    LIMIT: { from: 0, size: 3 },
  });
  assert.equal(latest.total, 30);
  assert.deepEqual(
    latest.documents.map(({ id }) => id),
    ['book:29', 'book:28', 'book:27'],
  );
  const nearest = await client.ft.search('books', '*=>[KNN 3 @at $at AS distance]', {
    PARAMS: { at: Buffer.from(Float32Array.of(10.2, 0).buffer) },
    SORTBY: 'distance',
  });
  assert.deepEqual(
    nearest.documents.map(({ id }) => id),
    ['book:10', 'book:11', 'book:9'],
  );
  const { results } = await client.ft.aggregate('books', '*', {
    STEPS: [{ type: 'GROUPBY', REDUCE: { type: 'MAX', property: '@year', AS: 'last' } }],
  });
  assert.equal(results[0].last, '2029');
  assert.equal(Number((await client.ft.info('books')).num_docs), 30);

  const node = createClient({ ...cluster.nodes[0].nodeRedis, RESP: 3 }).on('error', () => {});
  t.after(() => node.destroy());
  await node.connect();
  const expand = 'FT.SEARCH books @year:[2007,2007] RETURN 1 year FORMAT EXPAND DIALECT 3';
  const expanded = await node.sendCommand(expand.split(' '));
  assert.match(JSON.stringify(expanded), /"book:7".*"year":\[2007\]/);

  await client.ft.dropIndex('books', { DD: true });
  for (let n = 0; n < 30; n++) assert.equal(await client.exists(`book:${n}`), 0);
  await assert.rejects(client.ft.search('books', '*'), /no such index/);

  await client.ft.create('authors', { name: 'TEXT' });
  await cluster.reset();
  await assert.rejects(client.ft.search('authors', '*'), /no such index/);
});
