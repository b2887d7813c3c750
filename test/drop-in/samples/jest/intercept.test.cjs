/** Only the set-up file loads the package. The mock misses every client that is used here. */
jest.mock('ioredis', () => require('starling/ioredis'));
const Valkey = require('iovalkey');
const { createClient } = require('redis');

const url = 'redis://cache.invalid';

test('the clients of both libraries connect in memory', async () => {
  await new Valkey(url).set('k', 'v');
  expect(await (await createClient({ url }).connect()).get('k')).toBe('v');
});

test('a drop-in that is loaded later shares the servers, and cannot end the interception', async () => {
  const Redis = require('ioredis');
  Redis.interceptClients()();
  expect(await new Redis.Cluster([url], { data: { n: 1 } }).incr('n')).toBe(2);
  expect(await new Valkey(url).mget('k', 'n')).toEqual(['v', '2']);
});

test('a hand-written clock moves the server, also with the counters of a coverage run', async () => {
  const client = new Valkey(url);
  const cov_1a = () => ({ f: [0] });
  const now = jest.spyOn(Date, 'now').mockImplementation(() => {
    cov_1a().f[0]++;
    return 5000;
  });
  expect(await client.time()).toEqual(['5', '0']);
  now.mockRestore();
});
