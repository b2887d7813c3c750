/** `interceptClients` reaches every copy of a client. `path` is mocked all the while. */
jest.mock('path');
const { once } = require('node:events');
const ioredis = require('starling/ioredis');
const redis = require('starling/redis');

const url = 'redis://copies.invalid';
const intercept = () => [ioredis.interceptClients(), redis.interceptClients()];
const undoAll = (undos) => undos.map((undo) => undo());
afterEach(() => jest.useRealTimers());

test.each(['ioredis', 'ioredis-oldest', 'iovalkey'])('%s, loaded again', async (name) => {
  const undos = intercept();
  undoAll(intercept());
  jest.resetModules();
  jest.useFakeTimers();
  const Redis = require(name);
  for (const client of [new Redis(url), new Redis(url)]) await client.incr(name);
  expect(await new ioredis.Redis(url).get(name)).toBe('2');
  expect(() => new Redis.Cluster([url])).toThrow('startCluster()');
  undoAll(undos);
  expect(new Redis({ lazyConnect: true }).options.Connector).toBeUndefined();
});

test.each(['redis', 'redis4', 'redis-oldest'])('%s, loaded again', async (name) => {
  const undos = intercept();
  jest.resetModules();
  jest.useFakeTimers();
  const { createClient } = require(name);
  const [local, remote] = [createClient().on('error', () => {}), createClient({ url })];
  // They stay in memory, also when they reconnect.
  undoAll(undos);
  for (const client of [local, remote, remote.duplicate()]) {
    await client.connect();
    await client.incr(name);
  }
  expect(await new ioredis.Redis(url).get(name)).toBe('2');
  jest.useRealTimers();
  const ready = new Promise((resolve) => local.once('ready', resolve));
  await redis.serverOf().dropConnections();
  await ready;
  expect(await local.get(name)).toBe('1');
  await local.quit();
});

test('clients that were created just before the interception', async () => {
  const early = new (require('ioredis'))(url);
  const lazy = require('redis').createClient({ url, RESP: 2 });
  const undos = intercept();
  await Promise.all([once(early, 'ready'), lazy.connect()]);
  expect([await early.incr('early'), await lazy.incr('early')]).toEqual([1, 2]);
  undoAll(undos);
});

test("a scripted Date.now is left to the test, and a steady one is the server's time", async () => {
  const client = new ioredis.Redis(url);
  const now = jest.spyOn(Date, 'now');
  const values = [1, 2];
  for (const script of [
    () => now.mockReturnValueOnce(1).mockReturnValueOnce(2),
    () => now.mockImplementation(() => values.shift()),
  ]) {
    await client.ping();
    script();
    await client.set('k', 'v', 'EX', 600);
    expect([Date.now(), Date.now(), await client.get('k')]).toEqual([1, 2, 'v']);
  }
  now.mockReturnValue(5000);
  expect(await client.time()).toEqual(['5', '0']);
  expect(now).toHaveBeenCalledTimes(4);
  now.mockRestore();
});
