/** The Sentinel clients of ioredis, node-redis and redis-py find the leader of a Raft group. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Redis, type RedisOptions } from 'ioredis';
import { createSentinel } from 'redis';
import { kill, leaderOf, type Member, run, startRaftGroup } from '../system/raft-group.ts';
import { until } from '../until.ts';
import { limit } from './server.ts';

const name = 'mymaster';
const python = '/usr/bin/python3';
const hasRedisPy = spawnSync(python, ['-c', 'import redis']).status === 0;
const skip = !hasRedisPy && 'needs python3-redis';

const seedOf = ({ port }: Member) => ({ host: '127.0.0.1', port });

type Options = Pick<RedisOptions, 'enableReadyCheck' | 'failoverDetector' | 'role'>;

function connectIoredis(t: TestContext, seed: Member, options: Options): Redis {
  const client = new Redis({ name, sentinels: [seedOf(seed)], ...options });
  client.on('error', () => {});
  t.after(() => client.disconnect());
  return client;
}

interface SentinelClient {
  /** Runs on the member that the client is connected to. */
  info(section: string): Promise<unknown>;
  incr(key: string): Promise<unknown>;
}

/** Moves the leadership by a transfer, which closes no connection, and then by a kill. */
async function assertFollowsLeader(members: Member[], client: SentinelClient): Promise<void> {
  const [first, second] = members;
  const arrivesAt = ({ address }: Member): Promise<boolean> =>
    until(`the client to use ${address}`, async () => {
      const info = await client.info('raft').catch(() => '');
      return String(info).includes(`raft_address:${address}\r`);
    });
  assert.match(String(await client.info('raft')), /raft_role:leader/);
  assert.equal(await client.incr('n'), 1);
  assert.equal(await run(first, 'RAFT', 'TRANSFER', second.address), 'OK');
  await arrivesAt(second);
  assert.equal(await client.incr('n'), 2);
  await kill(second);
  await arrivesAt(await leaderOf(members));
  assert.equal(await client.incr('n'), 3);
}

test('ioredis follows the leader', limit, async (t) => {
  const members = await startRaftGroup(t);
  // Its only seed is the member that is killed, so it must have discovered the others.
  const client = connectIoredis(t, members[1], { failoverDetector: true });
  await once(client, 'failoverSubscribed');
  await assertFollowsLeader(members, client);

  // The ready check would reject a follower, which reports the role of a primary.
  const reader = connectIoredis(t, members[0], { role: 'slave', enableReadyCheck: false });
  assert.match(await reader.info('raft'), /raft_role:follower/);
  assert.equal(await reader.get('n'), '3');
});

test('ioredis survives an election that ends during its lookup', limit, async (t) => {
  const [leader, seed, other] = await startRaftGroup(t);
  const client = connectIoredis(t, seed, { failoverDetector: true });
  await once(client, 'failoverSubscribed');
  assert.equal(await client.incr('n'), 1);
  other.program.signal('SIGSTOP');
  const lookup = new Promise((resolve) => client.once('connecting', resolve));
  await kill(leader);
  await lookup;
  other.program.signal('SIGCONT');
  assert.equal(await client.incr('n'), 2);
});

test('node-redis follows the leader', limit, async (t) => {
  const members = await startRaftGroup(t);
  const client = createSentinel({ name, sentinelRootNodes: [seedOf(members[1])] });
  client.on('error', () => {});
  t.after(() => client.destroy());
  await client.connect();
  await until('its subscription', async () => (await run(members[0], 'PUBSUB', 'NUMPAT')) !== 0);
  await assertFollowsLeader(members, {
    info: (section) => client.use((leader) => leader.info(section)),
    incr: (key) => client.incr(key),
  });
});

const script = `
import os, signal, sys, redis
from redis.sentinel import Sentinel
pid, *ports = map(int, sys.argv[1:])
group = Sentinel([("127.0.0.1", port) for port in ports], min_other_sentinels=2)
primary, replica = group.master_for("${name}"), group.slave_for("${name}")
role = lambda client: client.info("raft")["raft_role"]
print(role(primary), primary.incr("n"), role(replica), int(replica.get("n")))
os.kill(pid, signal.SIGKILL)
while True:
    try:
        primary.ping()
        if group.discover_master("${name}")[1] != ports[0]:
            break
    except redis.ConnectionError:
        pass
print(role(primary), primary.incr("n"))
`;

test('redis-py finds the leader, a follower, and the next leader', {
  ...limit,
  skip,
}, async (t) => {
  const members = await startRaftGroup(t);
  const args = [members[0].program.pid, ...members.map(({ port }) => port)].map(String);
  const { stdout } = await promisify(execFile)(python, ['-c', script, ...args], limit);
  assert.equal(stdout, 'leader 1 follower 1\nleader 2\n');
});
