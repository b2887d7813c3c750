/** Tests the fault injection API as clients observe it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { Cluster, Redis, type RedisOptions } from 'ioredis';
import { until } from '../until.ts';
import { type After, testBoth } from './both-worlds.ts';

/** Returns a client that reconnects immediately and is closed after the test. */
function clientOf(t: After, options: Omit<RedisOptions, 'replyMapping'>): Redis {
  const redis = new Redis({ ...options, retryStrategy: () => 1, maxRetriesPerRequest: null });
  redis.on('error', () => {});
  t.after(() => redis.disconnect());
  return redis;
}

testBoth(
  'a restarted server has its data, unless it gets a new disk',
  async (t, { startServer }) => {
    await using server = await startServer();
    const redis = clientOf(t, server.ioredis);
    await redis.set('greeting', 'hello');
    await server.kill();
    assert.equal(server.isRunning, false);
    // The killed server's port stays reserved, but connections to it are refused.
    const [error] = await once(connect(server.port, server.host), 'error');
    assert.equal(error.code, 'ECONNREFUSED');
    await server.restart();
    assert.equal(await redis.get('greeting'), 'hello');
    await server.restart();
    assert.equal(await redis.get('greeting'), 'hello');
    await server.restart({ disk: false });
    assert.equal(await redis.get('greeting'), null);
  },
);

testBoth(
  'a killed server with configured persistence loses its unsaved data',
  async (t, { startServer }) => {
    await using server = await startServer({ directives: { save: [3600, 1] } });
    const redis = clientOf(t, server.ioredis);
    await redis.set('saved', 1);
    await redis.save();
    await redis.set('lost', 1);
    await server.kill();
    await server.restart();
    assert.deepEqual(await redis.keys('*'), ['saved']);
  },
);

testBoth('a paused server replies when it resumes', async (t, { startServer }) => {
  await using server = await startServer();
  const redis = clientOf(t, server.ioredis);
  await redis.ping();
  await server.pause();
  const answer = redis.incr('n');
  await server.clock.advance('1 minute');
  await server.resume();
  assert.equal(await answer, 1);
});

testBoth("a delay is measured on the server's clock", async (t, { startServer }) => {
  await using server = await startServer();
  const redis = clientOf(t, server.ioredis);
  await redis.ping();
  server.clock.freeze();
  await server.delay('0.5 s');
  const answers = Promise.all([redis.incr('n'), redis.incr('n')]);
  await server.clock.advance(499);
  assert.deepEqual(server.commands, []);
  await server.clock.advance(1);
  assert.deepEqual(await answers, [1, 2]);
});

testBoth('clients whose connections are dropped reconnect', async (t, { startServer }) => {
  await using server = await startServer();
  const redis = clientOf(t, server.ioredis);
  const id = await redis.client('ID');
  await server.dropConnections();
  assert.notEqual(await redis.client('ID'), id);
});

testBoth('failNext fails a command the given number of times', async (t, { startServer }) => {
  await using server = await startServer();
  const redis = clientOf(t, server.ioredis);
  await server.failNext('GET', 'LOADING not yet', 2);
  await assert.rejects(redis.get('k'), /^ReplyError: LOADING not yet$/);
  await assert.rejects(redis.get('k'), /LOADING/);
  assert.equal(await redis.get('k'), null);
  await assert.rejects(server.failNext('GETT'), /unknown command 'GETT'/);
});

testBoth('a command whose reply is lost is sent again and runs twice', async (t, world) => {
  await using server = await world.startServer();
  const redis = clientOf(t, server.ioredis);
  await server.loseNextReply('INCRBY');
  assert.equal(await redis.incrby('paid', 10), 20);
  assert.equal(await redis.incrby('paid', 10), 30);
  assert.match(server.journal(), /^\* loseNextReply INCRBY\n(> INCRBY paid 10\n?){3}$/i);
  await server.loseNextReply('EXEC', 2);
  assert.deepEqual(await redis.multi().incr('n').exec(), [[null, 3]]);
  await server.loseNextReply('SET');
  const script = "redis.call('SET', 'k', 1) return redis.call('INCR', 'scripts')";
  assert.equal(await redis.eval(script, 0), 1, 'a command in a script has no reply to lose');
  await assert.rejects(server.loseNextReply('GET', 0), /times must be a positive integer/);
});

testBoth('a blocking command loses its reply when it is served', async (t, { startServer }) => {
  await using server = await startServer();
  const [consumer, producer] = [clientOf(t, server.ioredis), clientOf(t, server.ioredis)];
  await server.loseNextReply('BLPOP');
  const popped = consumer.blpop('jobs', 0);
  await until(async () => (await producer.info('clients')).includes('blocked_clients:1'));
  await producer.rpush('jobs', 'lost', 'second');
  assert.deepEqual(await popped, ['jobs', 'second']);
});

testBoth('a full disk refuses writes until space is freed', async (t, { startServer }) => {
  await using server = await startServer();
  const redis = clientOf(t, server.ioredis);
  await server.fillDisk();
  await assert.rejects(redis.set('k', 1), /MISCONF/);
  assert.equal(await redis.get('k'), null);
  await server.freeDisk();
  assert.equal(await redis.set('k', 1), 'OK');
});

testBoth(
  "the command log has the application's commands, but not those of its libraries",
  async (t, { startReplicas }) => {
    await using set = await startReplicas();
    const redis = clientOf(t, set.primary.ioredis);
    await redis.multi().set('k', 'ü').get('k').exec();
    await redis.eval("return redis.call('GET', 'k')", 0);
    assert.deepEqual(set.primary.commands, [
      ['MULTI'],
      ['SET', 'k', 'ü'],
      ['GET', 'k'],
      ['EXEC'],
      ['EVAL', "return redis.call('GET', 'k')", '0'],
    ]);
    await redis.wait(1, 0);
    assert.deepEqual(set.replicas[0].commands, []);
    set.primary.clearCommands();
    assert.deepEqual(set.primary.commands, []);
  },
);

testBoth('advancing the clock expires keys and blocking commands', async (t, { startServer }) => {
  await using server = await startServer();
  const redis = clientOf(t, server.ioredis);
  server.clock.freeze();
  await redis.set('session', 1, 'EX', 30 * 24 * 3600);
  const waited = redis.blpop('queue', 3600);
  await server.clock.advance('29 days 23 hours');
  assert.equal(await waited, null);
  assert.equal(await redis.ttl('session'), 3600);
  await server.clock.advance('1 hour');
  assert.equal(await redis.exists('session'), 0);
  assert.equal(Math.round((server.clock.now().getTime() - Date.now()) / 86_400_000), 30);
  server.clock.reset();
  server.clock.freeze();
  server.clock.set('2030-01-01T00:00:00Z');
  assert.deepEqual(await redis.time(), [`${Date.UTC(2030, 0) / 1000}`, '0']);
  await assert.rejects(server.clock.advance('30 dogs'), /advance must be given .*got "30 dogs"/);
});

testBoth(
  'Sentinels replace a killed primary, which returns as a replica',
  async (t, { startSentinel }) => {
    await using group = await startSentinel({ replicas: 2 });
    const redis = clientOf(t, group.ioredis);
    await redis.set('greeting', 'hello');
    const old = group.primary;
    await group.waitForReplicas();
    await old.kill();
    const primary = await group.waitForPrimary();
    assert.notEqual(primary, old);
    assert.equal(await redis.append('greeting', ' again'), 11);
    await old.restart();
    await group.waitForReplicas();
    assert.equal(group.replicas.length, 2);
    assert.equal(await clientOf(t, old.ioredis).get('greeting'), 'hello again');
    assert.match(group.journal(), /: killed\n[\s\S]*MOVES/);
  },
);

testBoth(
  'a partitioned primary is replaced, and loses the writes it accepted meanwhile',
  async (t, { startSentinel }) => {
    await using group = await startSentinel();
    const old = group.primary;
    const redis = clientOf(t, old.ioredis);
    await redis.set('k', 'before');
    await group.waitForReplicas();
    await group.cut(old);
    await redis.set('k', 'lost');
    const primary = await group.waitForPrimary();
    assert.notEqual(primary, old);
    assert.equal(await clientOf(t, primary.ioredis).get('k'), 'before');
    await group.heal();
    await group.clock.advance('30 seconds');
    await group.waitForReplicas();
    assert.equal(await redis.get('k'), 'before');
  },
);

testBoth(
  'a cluster serves all slots again after its node was killed',
  async (t, { startCluster }) => {
    await using cluster = await startCluster();
    const redis = new Cluster(cluster.ioredis);
    t.after(() => redis.disconnect());
    await redis.set('k', 1);
    await cluster.waitForReplicas();
    const old = cluster.primaryOf('k');
    await old.kill();
    await cluster.waitForClusterOk();
    assert.notEqual(cluster.primaryOf('k'), old);
    assert.equal(await redis.incr('k'), 2);
  },
);

testBoth('a wait that times out reports the state of all nodes', async (_, { startReplicas }) => {
  await using set = await startReplicas();
  await set.replicas[0].pause();
  await set.primary.kill();
  const waiting = set.waitForPrimary({ timeout: '1 s' });
  await assert.rejects(waiting, /no primary is available after 1000 ms[\s\S]*killed\n.*paused/);
  await assert.rejects(set.cut('clients', 'clients'), TypeError);
});

testBoth(
  'commonly guessed method names throw an error with the correct name',
  async (_, { startCluster }) => {
    await using cluster = await startCluster();
    const guessed = (object: object, name: string): unknown => Reflect.get(object, name)();
    assert.throws(
      () => guessed(cluster, 'failover'),
      /failover\(\) does not exist; use kill\(\) of the primary/,
    );
    assert.throws(
      () => guessed(cluster.nodes[0], 'stop'),
      /stop\(\) does not exist; use close\(\), or kill/,
    );
    assert.throws(
      () => guessed(cluster.clock, 'tick'),
      /tick\(\) does not exist; use advance\(1000\)/,
    );
    assert.throws(() => Reflect.get(cluster.nodes[0], 'uri'), /uri does not exist; use url/);
    assert.deepEqual([...cluster.primaries, ...cluster.replicas], cluster.nodes);
  },
);

testBoth('a command fault affects only the server that it was given to', async (t, world) => {
  await using failing = await world.startServer();
  await using other = await world.startServer();
  const [one, two] = [failing, other].map((server) => new Redis(server.ioredis));
  t.after(() => [one, two].map((redis) => redis.disconnect()));
  await failing.failNext('GET', 'ERR first');
  assert.equal(await two.get('key'), null);
  await other.failNext('GET', 'ERR second');
  await assert.rejects(one.get('key'), /first/);
  assert.equal(await one.get('key'), null);
  await assert.rejects(two.get('key'), /second/);
});
