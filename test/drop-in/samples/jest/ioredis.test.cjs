/** `starling/ioredis` under Jest, with fake timers from the start. */
const Redis = require('starling/ioredis');

const { serverOf } = Redis;
let port = 7000;
let redis;
beforeEach(() => {
  jest.useFakeTimers();
  redis = new Redis(++port);
});

test("each file starts empty, and replies are the test's own arrays and errors", async () => {
  expect(await new Redis().incr('files')).toBe(1);
  expect(await redis.multi().sadd('s', 'a').smembers('s').exec()).toStrictEqual([
    [null, 1],
    [null, ['a']],
  ]);
  await expect(redis.get('s')).rejects.toBeInstanceOf(Error);
  expect(await redis.call('JSON.SET', 'j', '$', '{}')).toBe('OK');
  expect(jest.getTimerCount()).toBe(0);
});

test('addresses separate the data, and credentials and TLS are ignored', async () => {
  const remote = new Redis('rediss://user:secret@db.invalid:6380/2');
  await remote.set('k', 'remote');
  expect(await new Redis({ host: 'db.invalid', port: 6380, db: 2, password: 'x' }).get('k')).toBe(
    'remote',
  );
  expect(await remote.duplicate().get('k')).toBe('remote');
  expect(await new Redis(6380).get('k')).toBeNull();
  const sentinels = [{ host: 'sentinel.invalid', port: 26379 }];
  expect(await new Redis({ sentinels, name: 'main' }).ping()).toBe('PONG');
  await redis.set('k', 'v');
  await expect(redis.migrate('db.invalid', 6380, 'k', 0, 100)).rejects.toThrow('IOERR');
});

test('a password that the test sets is checked', async () => {
  await redis.config('SET', 'requirepass', 'right');
  await expect(redis.auth('wrong')).rejects.toThrow('WRONGPASS');
  await expect(redis.auth('stranger', 'right')).rejects.toThrow('WRONGPASS');
  expect(await new Redis({ port, password: 'right' }).ping()).toBe('PONG');
});

test('commands of all clients run in program order, awaited or not', async () => {
  const [a, b] = [new Redis(port), new Redis({ port, db: 0, lazyConnect: true })];
  for (let round = 0; round < 2; round++) {
    for (const [i, client] of [b, a, redis, b, a].entries()) client.append(`k${round}`, i);
    expect(await redis.get(`k${round}`)).toBe('01234');
  }
  const brief = new Redis(port);
  brief.set('last', 'words');
  brief.disconnect();
  expect(await redis.get('last')).toBe('words');
});

test('the data option stores keys after earlier commands', async () => {
  redis.flushall();
  const data = {
    text: 'a',
    list: ['x', 1],
    set: new Set(['m']),
    hash: { on: true },
    zset: new Map([['first', { score: 2, value: 'first' }]]),
    empty: [],
  };
  const seeded = new Redis({ port, db: 1, keyPrefix: 'p:', data });
  expect((await seeded.keys('*')).sort()).toEqual([
    'p:hash',
    'p:list',
    'p:set',
    'p:text',
    'p:zset',
  ]);
  expect(await seeded.hgetall('hash')).toEqual({ on: 'true' });
  expect(Number(await seeded.zscore('zset', 'first'))).toBe(2);
  await seeded.del('text');
  expect(await seeded.duplicate().get('text')).toBeNull();
  expect(() => new Redis({ data: { when: new Date() } })).toThrow('when');
  expect(() => seeded.data).toThrow('serverOf(redis).load()');
});

test('fake timers expire a key exactly at its deadline', async () => {
  await redis.set('k', 'v', 'PX', 60_000);
  jest.advanceTimersByTime(59_999);
  expect(await redis.pttl('k')).toBe(1);
  jest.advanceTimersByTime(1);
  expect([await redis.dbsize(), await redis.get('k')]).toEqual([0, null]);
  jest.setSystemTime(0);
  await redis.set('k', 'v', 'EX', 10);
  expect([await redis.time(), await redis.pttl('k')].flat().map(Number)).toEqual([0, 0, 10_000]);
});

test('fake timers expire a hash field exactly at its deadline', async () => {
  await redis.call('HSETEX', 'h', 'PX', 60_000, 'FIELDS', 1, 'f', 'v');
  jest.advanceTimersByTime(59_999);
  expect(await redis.hget('h', 'f')).toBe('v');
  jest.advanceTimersByTime(1);
  expect([await redis.dbsize(), await redis.hget('h', 'f')]).toEqual([0, null]);
});

test("stack traces name the lines of Starling's sources", async () => {
  const { stack } = await require('starling')
    .startServer({ port: -1 })
    .catch((error) => error);
  expect(stack).toMatch(/src.api.testkit.index\.ts:\d+/);
});

test('fake timers end a blocking command and cause expiry events', async () => {
  const ended = jest.fn();
  redis.blpop('list', 3600).then(ended);
  await jest.advanceTimersByTimeAsync(3_599_999);
  expect(ended).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(1);
  expect(ended).toHaveBeenCalledWith(null);
  const subscriber = new Redis({ port, notifyKeyspaceEvents: 'Ex' });
  await subscriber.subscribe('__keyevent@0__:expired');
  const event = new Promise((resolve) => subscriber.on('message', (_, key) => resolve(key)));
  await redis.set('session', 'v', 'EX', 600);
  jest.advanceTimersByTime(600_000);
  expect(await event).toBe('session');
});

test('each expiry event arrives at its own fake time', async () => {
  const subscriber = new Redis({ port, notifyKeyspaceEvents: 'Ex' });
  await subscriber.subscribe('__keyevent@0__:expired');
  const startMs = Date.now();
  const events = [];
  subscriber.on('message', (_, key) => events.push([key, Date.now() - startMs]));
  await redis.set('late', 'v', 'EX', 600);
  await redis.set('early', 'v', 'EX', 30);
  await redis.set('deleted', 'v', 'EX', 10);
  await redis.del('deleted');
  await jest.advanceTimersByTimeAsync(3_600_000);
  expect(events).toEqual([
    ['early', 30_000],
    ['late', 600_000],
  ]);
  expect(jest.getTimerCount()).toBe(0);
});

test('serverOf gives fixtures, the command log, faults, the clock and reset', async () => {
  const server = serverOf(redis);
  expect(serverOf(`redis://127.0.0.1:${port}`)).toBe(server);
  await server.load({ visits: 41 });
  await server.failNext('INCR', 'LOADING not yet');
  await expect(redis.incr('visits')).rejects.toThrow('LOADING not yet');
  expect(await redis.incr('visits')).toBe(42);
  expect(server.commands.at(-1)).toEqual(['INCR', 'visits']);
  const closed = new Promise((resolve) => redis.once('reconnecting', resolve));
  await server.restart();
  await closed;
  await jest.advanceTimersByTimeAsync(1000);
  expect(await redis.expire('visits', 3600)).toBe(1);
  const before = Date.now();
  await server.clock.travel('2 hours');
  expect(Date.now() - before).toBeGreaterThanOrEqual(7_200_000);
  expect(await redis.get('visits')).toBeNull();
  await redis.set('k', 'v');
  await server.reset();
  expect(await redis.dbsize()).toBe(0);
});

test('events, spies, quit and Cluster work', async () => {
  const client = new Redis({ port, enableAutoPipelining: true });
  const events = [];
  for (const name of ['connect', 'ready', 'end']) client.on(name, () => events.push(name));
  jest.spyOn(Redis.prototype, 'get').mockResolvedValueOnce('stub');
  expect([await client.get('k'), await client.get('k')]).toEqual(['stub', null]);
  const ended = new Promise((resolve) => client.once('end', resolve));
  await client.quit();
  await ended;
  expect(events).toEqual(['connect', 'ready', 'end']);
  await expect(client.ping()).rejects.toThrow('Connection is closed');
  const cluster = new Redis.Cluster([{ host: 'localhost', port }]);
  await cluster.multi().mset('a', 1, 'b', 2).exec();
  expect(await cluster.nodes('master')[0].duplicate().dbsize()).toBe(2);
});

test("the ready check asks only whether the server is loading, unlike the test's INFO", async () => {
  const monitor = await redis.monitor();
  const seen = [];
  monitor.on('monitor', (_, args) => args[0] === 'info' && seen.push(args.join(' ')));
  const client = new Redis(port);
  expect(await client.info()).toContain('# Keyspace');
  await client.ping();
  expect(seen.sort()).toEqual(['info', 'info persistence']);
});

test("Cluster's keyPrefix does not apply to its nodes", async () => {
  const cluster = new Redis.Cluster([{ port }], { keyPrefix: 'p:' });
  await cluster.duplicate().set('k', 'v');
  const [node] = cluster.nodes('master');
  expect(await node.mget(await node.keys('*'))).toEqual(['v']);
  cluster.disconnect();
  await new Promise((resolve) => node.once('end', resolve));
});
