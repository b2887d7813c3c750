/**
 * The cluster clients of ioredis, node-redis and redis-py write to a cluster of Raft groups while
 * shards come and go. Each write adds a new member to a set, so a client may repeat it, and is read
 * back at once. No acknowledged write may be missing, then or at the end.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';
import { type Site, testApart } from '../system/raft/apart.ts';
import { ask, type Daemon, type Endpoint, infoOf, settled } from '../system/raft/group.ts';
import { balanced, shardsOf, startShard } from '../system/raft/shards.ts';
import { until } from '../until.ts';

const python = '/usr/bin/python3';
const script = new URL('raft-cluster/writer.py', import.meta.url);
const hasRedisPy = spawnSync(python, ['-c', 'import redis.cluster']).status === 0;
const skip = !hasRedisPy && 'needs python3-redis';
const keys = 100;
const port = 6379;
/** Leaves the servers most of the CPU time. */
const paceMs = 5;
/** A busy machine must cause neither elections nor refusals. */
const args = ['--raft-election-timeout', '2000', '--raft-wait-timeout', '60000'];

interface Client {
  add(key: string, member: string): Promise<unknown>;
  has(key: string, member: string): Promise<unknown>;
}

class Writers {
  readonly acknowledged: (readonly [key: string, member: string])[] = [];
  /** The acknowledged writes that the following read did not find. */
  readonly unseen: string[] = [];
  readonly errors: string[] = [];
  readonly #counts = { ioredis: 0, 'node-redis': 0, 'redis-py': 0 };

  async start({ host: { address: host } }: Daemon): Promise<void> {
    const ioredis = new Cluster([{ host, port }]).on('error', () => {});
    const nodeRedis = createCluster({ rootNodes: [{ socket: { host, port } }] });
    await nodeRedis.on('error', () => {}).connect();
    void this.#run('ioredis', {
      add: (key, member) => ioredis.sadd(key, member),
      has: (key, member) => ioredis.sismember(key, member),
    });
    void this.#run('node-redis', {
      add: (key, member) => nodeRedis.sAdd(key, member),
      has: (key, member) => nodeRedis.sIsMember(key, member),
    });
    const child = spawn(python, ['-B', fileURLToPath(script), host, `${port}`, `${keys}`]);
    // redis-py logs each failed connection, and would block on a full pipe.
    child.stderr.resume();
    createInterface(child.stdout).on('line', (line) => {
      const [key, member, ...outcome] = line.split(' ');
      this.#note(key, member, outcome.join(' '));
      setTimeout(() => child.stdin.write('\n'), paceMs);
    });
  }

  async #run(name: string, client: Client): Promise<void> {
    for (let number = 0; ; number++) {
      const [key, member] = [`set:${number % keys}`, `${name}:${number}`];
      const outcome = await client
        .add(key, member)
        .then(async () => ((await client.has(key, member)) ? 'ok' : 'stale'))
        .catch((error) => `error ${error}`);
      this.#note(key, member, outcome);
      await pause(paceMs);
    }
  }

  #note(key: string, member: string, outcome: string): void {
    if (outcome === 'stale') this.unseen.push(`${key} ${member}`);
    if (outcome.startsWith('error')) this.errors.push(`${member} ${outcome}`);
    else {
      this.acknowledged.push([key, member]);
      this.#counts[member.split(':')[0] as 'ioredis']++;
    }
  }

  /** Waits until each client has completed more writes. */
  progress(more = 30): Promise<unknown> {
    const before = Object.values(this.#counts);
    return until('writes of all clients', () => {
      return Object.values(this.#counts).every((count, i) => count >= before[i] + more);
    }).catch((error) => assert.fail(`${error}: ${before} to ${JSON.stringify(this.#counts)}`));
  }
}

async function addShard({ daemons, network }: Site, size: number, seed?: Daemon) {
  const all: Endpoint[] = [];
  for (let i = 0; i < size; i++) all.push({ host: await network.addHost(), port });
  const members = startShard(all, seed, args);
  daemons.push(...members);
  await settled(members);
  return members;
}

function leaderAmong(members: readonly Daemon[]): Promise<Daemon> {
  return until('a leader', async () => {
    const infos = await Promise.all(members.map((member) => infoOf(member)));
    return members.find((_, i) => infos[i].raft_role === 'leader');
  });
}

function order(at: Daemon, ...words: readonly string[]): Promise<unknown> {
  return until(words.join(' '), async () => (await ask(at, ...words)) === 'OK');
}

/** Injects each fault while the first shard has slots left to give to the second. */
async function disturbDrain(site: Site, source: Daemon[], target: Daemon[]): Promise<void> {
  const { network } = site;
  const faults: ((giver: Daemon, taker: Daemon) => Promise<unknown>)[] = [
    async (giver) => {
      await giver.stop();
      await leaderAmong(source.filter((one) => one !== giver));
      giver.start();
    },
    async (_, taker) => {
      taker.signal('SIGSTOP');
      await leaderAmong(target.filter((one) => one !== taker));
      taker.signal('SIGCONT');
    },
    async (giver) => {
      network.isolate(
        giver.host,
        site.daemons.map(({ host }) => host),
      );
      await leaderAmong(source.filter((one) => one !== giver));
      network.heal();
    },
    async () => {
      await Promise.all([...source, ...target].map((one) => one.stop()));
      for (const one of [...source, ...target]) one.start();
    },
  ];
  const [{ id }] = await shardsOf(source[0]);
  // On a slow machine the drain may end before the last fault, and the shard is then not listed.
  const slotsLeft = async (at: Daemon): Promise<number> =>
    Number((await shardsOf(at)).find((shard) => shard.id === id)?.slots ?? 0);
  for (const fault of faults) {
    const [giver, taker] = [await settled(source), await settled(target)];
    const before = await slotsLeft(giver);
    await order(taker, 'SHARD', 'RESUME');
    await until('slots to move', async () => (await slotsLeft(giver)) < Math.max(1, before));
    await fault(giver, taker);
    await order(await settled(target), 'SHARD', 'PAUSE');
  }
  await order(target[0], 'SHARD', 'RESUME');
}

testApart(
  'cluster clients lose nothing while shards come and go',
  { skip, limitMs: 600_000 },
  async (site) => {
    const writers = new Writers();
    const first = await addShard(site, 3);
    await order(first[0], 'SHARD', 'CREATE');
    await balanced(first, 1);
    await writers.start(first[0]);
    await writers.progress(keys);

    const second = await addShard(site, 3, first[1]);
    const third = await addShard(site, 1, first[2]);
    await balanced([...first, ...second, ...third], 3);
    await writers.progress();
    await order(second[0], 'SHARD', 'REMOVE', third[0].address);
    await balanced([...first, ...second], 2);
    await writers.progress();
    assert.deepEqual(writers.errors, []);

    // At this rate, a drain has many small batches, one of which is nearly always under way.
    await order(first[0], 'CONFIG', 'SET', 'cluster-move-rate', '4kb');
    await order(first[0], 'SHARD', 'PAUSE');
    await order(first[0], 'SHARD', 'REMOVE', first[0].address);
    await disturbDrain(site, first, second);
    await order(second[0], 'CONFIG', 'SET', 'cluster-move-rate', '0');
    await balanced(second, 1);
    await writers.progress();

    const acknowledged = [...writers.acknowledged];
    const found = new Set<string>();
    for (let i = 0; i < keys; i++) {
      for (const member of (await ask(second[0], 'SMEMBERS', `set:${i}`)) as string[]) {
        found.add(`set:${i} ${member}`);
      }
    }
    const lost = acknowledged.map((write) => write.join(' ')).filter((write) => !found.has(write));
    assert.equal(lost.length, 0, `acknowledged writes are lost: ${lost}`);
    assert.equal(writers.unseen.length, 0, `reads missed earlier writes: ${writers.unseen}`);
    assert.equal(await ask(second[0], 'RAFT', 'COMPARE'), keys);
    for (const one of site.daemons) assert(!one.hasCrashed, `${one.address} has exited`);
    console.log(`${acknowledged.length} writes, ${writers.errors.length} errors under faults`);
  },
);
