/** Tests redis-om, which maps objects to hashes or JSON documents and builds search queries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Entity, type RedisConnection, Repository, Schema, type Search } from 'redis-om';
import { connectFor } from './node-redis-4.ts';
import { limit, Server } from './server.ts';

const fields = {
  name: { type: 'string' },
  owner: { type: 'string' },
  description: { type: 'text' },
  city: { type: 'text', matcher: 'dm:en' },
  rooms: { type: 'number', sortable: true },
  open: { type: 'boolean' },
  built: { type: 'date' },
  features: { type: 'string[]' },
  location: { type: 'point' },
} as const;

const hotels: Record<string, Entity> = {
  anchor: {
    name: 'anchor',
    owner: 'ada-l@example.com',
    description: 'Quiet rooms facing the old harbor',
    city: 'Philadelphia',
    rooms: 12,
    open: true,
    built: new Date('1990-05-01T00:00:00Z'),
    features: ['pool', 'free parking'],
    location: { longitude: -75.16, latitude: 39.95 },
  },
  birch: {
    name: 'birch',
    owner: 'bob@example.com',
    description: 'An old lodge with a quiet garden',
    city: 'Denver',
    rooms: 40,
    open: false,
    built: new Date('2005-01-01T00:00:00Z'),
    features: ['sauna', 'pool'],
    location: { longitude: -104.99, latitude: 39.74 },
  },
  crown: { name: 'crown', description: 'A room above the station', rooms: 3, open: true },
};

async function names(search: Pick<Search, 'returnAll'>): Promise<string> {
  const found = await search.returnAll({ pageSize: 2 });
  return found.map((hotel) => hotel.name).join(' ');
}

for (const dataStructure of ['HASH', 'JSON'] as const) {
  test(`a repository of type ${dataStructure}`, limit, async (t) => {
    const { port } = await Server.start(t);
    const client = await connectFor<RedisConnection>(t, 'redis-om', port);
    const repository = new Repository(new Schema('hotel', fields, { dataStructure }), client);
    // `createIndex` first drops the index. It recognizes a missing index by the exact error text.
    await repository.createIndex();
    for (const [id, hotel] of Object.entries(hotels)) await repository.save(id, hotel);
    const all = () => repository.search().sortAscending('rooms') as Search;

    await t.test('returns what was saved', async () => {
      const fetched = await repository.fetch('anchor');
      assert.deepEqual(Object.fromEntries(Object.entries(fetched)), hotels.anchor);
      assert.deepEqual(await all().where('name').equals('anchor').returnFirst(), fetched);
    });

    await t.test('finds by each field type', async () => {
      assert.equal(await names(all()), 'crown anchor birch');
      assert.equal(await names(all().where('owner').equals('ada-l@example.com')), 'anchor');
      assert.equal(await names(all().where('description').matches('room')), 'crown anchor');
      assert.equal(await names(all().where('description').matchesExactly('old lodge')), 'birch');
      assert.equal(await names(all().where('city').matches('Filadelfia')), 'anchor');
      assert.equal(await names(all().where('rooms').greaterThan(12)), 'birch');
      assert.equal(await names(all().where('open').is.true()), 'crown anchor');
      assert.equal(await names(all().where('built').before('2000-01-01')), 'anchor');
      assert.equal(await names(all().where('features').contains('free parking')), 'anchor');
      const nearDenver = all()
        .where('location')
        .inRadius((circle) => circle.origin(-105, 39.7).radius(20).kilometers);
      assert.equal(await names(nearDenver), 'birch');
    });

    await t.test('combines conditions and counts', async () => {
      const search = all()
        .where('features')
        .does.not.contain('sauna')
        .and((inner) => inner.where('rooms').between(1, 5).or('open').is.false());
      assert.equal(await names(search), 'crown');
      assert.equal(await all().where('features').contains('pool').returnCount(), 2);
      assert.equal(await repository.search().returnMaxId('rooms'), 'birch');
    });

    await t.test('rebuilds the index for a new schema', async () => {
      const changed = { ...fields, city: { type: 'string' } } as const;
      const next = new Repository(new Schema('hotel', changed, { dataStructure }), client);
      await next.createIndex();
      assert.equal(await names(next.search().where('city').equals('Denver')), 'birch');
    });

    await t.test('sees updates, removals and expiry at once', async () => {
      await repository.save('crown', { ...hotels.crown, rooms: 90 });
      assert.equal(await names(all()), 'anchor birch crown');
      await repository.remove('anchor');
      await repository.expire('birch', 0);
      assert.equal(await names(all()), 'crown');
    });
  });
}
