/** Tests LangChain's vector store, which keeps documents in hashes with an HNSW index. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  FluentRedisVectorStore,
  Num,
  RedisVectorStore,
  type RedisVectorStoreConfig,
  Tag,
} from '@langchain/redis';
import { LetterEmbeddings, letterCounts } from './embeddings.ts';
import { connectFor } from './node-redis-4.ts';
import { durable, limit, Server } from './server.ts';

const documents = [
  { pageContent: 'Starlings fly in large flocks', metadata: { topic: 'birds', id: 'a-1' } },
  { pageContent: 'Owls hunt at night', metadata: { topic: 'birds', id: 'a-2' } },
  { pageContent: 'Bread needs flour and water', metadata: { topic: 'baking', id: 'b-1' } },
  { pageContent: 'Preheat the oven', metadata: { topic: 'baking', id: 'b-2' } },
];

const connect = (t: TestContext, port: number) =>
  connectFor<RedisVectorStoreConfig['redisClient']>(t, '@langchain/redis', port);

async function openStore(t: TestContext, port: number): Promise<RedisVectorStore> {
  const redisClient = await connect(t, port);
  return new RedisVectorStore(new LetterEmbeddings(), { redisClient, indexName: 'notes' });
}

function cosineDistance(a: string, b: string): number {
  const [x, y] = [letterCounts(a), letterCounts(b)];
  const product = x.reduce((sum, value, i) => sum + value * y[i], 0);
  return 1 - product / Math.hypot(...x) / Math.hypot(...y);
}

test('documents are ranked by distance, filtered and deleted', limit, async (t) => {
  const store = await openStore(t, (await Server.start(t)).port);
  assert.equal(await store.checkIndexExists(), false);
  // The second call numbers its keys from the document count in FT.INFO.
  await store.addDocuments(documents.slice(0, 2));
  await store.addDocuments(documents.slice(2));

  const query = 'flour and bread';
  const expected = documents
    .map((document) => ({ document, distance: cosineDistance(query, document.pageContent) }))
    .sort((a, b) => a.distance - b.distance);
  const found = await store.similaritySearchWithScore(query, 3);
  assert.equal(found.length, 3);
  for (const [i, [{ pageContent, metadata }, distance]] of found.entries()) {
    assert.deepEqual({ pageContent, metadata }, expected[i].document);
    assert(Math.abs(distance - expected[i].distance) < 1e-5, `distance ${distance}`);
  }

  const ids = async (filter?: string[]) =>
    (await store.similaritySearch(query, 10, filter)).map(({ metadata }) => metadata.id).sort();
  // The library escapes quotes and colons in the metadata, so each JSON name and value pair is
  // indexed as one word.
  assert.deepEqual(await ids(['"topic":"birds"']), ['a-1', 'a-2']);
  await store.delete({ ids: ['0'] });
  assert.deepEqual(await ids(), ['a-2', 'b-1', 'b-2']);
  await store.delete({ deleteAll: true });
  assert.equal(await store.checkIndexExists(), false);
  await store.addDocuments(documents.slice(0, 1));
  assert.deepEqual(await ids(), ['a-1']);
});

test('a retriever works after a crash of the server', limit, async (t) => {
  const server = await Server.start(t, durable);
  await (await openStore(t, server.port)).addDocuments(documents);
  await server.kill();
  await server.startAgain();
  const retriever = (await openStore(t, server.port)).asRetriever(1);
  const [nearest] = await retriever.invoke('owls at night');
  assert.equal(nearest.pageContent, 'Owls hunt at night');
});

test('metadata fields filter the nearest neighbors', limit, async (t) => {
  // The library warns because it would have inferred a text field for the ID.
  t.mock.method(console, 'warn', () => {});
  const store = new FluentRedisVectorStore(new LetterEmbeddings(), {
    redisClient: await connect(t, (await Server.start(t)).port),
    indexName: 'notes',
    customSchema: [
      { name: 'id', type: 'tag' },
      { name: 'year', type: 'numeric' },
    ],
  });
  await store.addDocuments(
    documents.map(({ pageContent, metadata: { id } }, i) => ({
      pageContent,
      metadata: { id, year: 2000 + i },
    })),
  );
  const found = await store.similaritySearch(
    'owls',
    10,
    Tag('id').eq('a-2').or(Num('year').gt(2002)),
  );
  assert.deepEqual(
    found.map(({ metadata }) => metadata),
    [
      { id: 'a-2', year: 2001 },
      { id: 'b-2', year: 2003 },
    ],
  );
});
