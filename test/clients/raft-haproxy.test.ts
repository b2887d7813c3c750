/**
 * Unchanged client libraries and job queues behind HAProxy, configured as in the manual, while the
 * leader of a Raft group fails again and again. Each failure lasts until every application has
 * produced and finished new jobs under the next leader.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { blocksFor } from '../compat/manual/blocks.ts';
import { testApart } from '../system/raft/apart.ts';
import { ask, Daemon, infoOf, settled, startGroup } from '../system/raft/group.ts';
import type { Host, Network } from '../system/raft/network.ts';
import { until } from '../until.ts';
import {
  type Application,
  python,
  startBullmq,
  startCelery,
  startListUsers,
} from './raft-haproxy/applications.ts';

const failures = Number(process.env.STARLING_KILLS ?? extent(4, 20));
const port = 6379;
const isInstalled =
  spawnSync(python, ['-c', 'import celery, redis']).status === 0 &&
  spawnSync('haproxy', ['-v']).status === 0;
const skip = !isInstalled && 'needs haproxy, python3-celery and python3-redis';

interface Scene {
  readonly network: Network;
  readonly members: readonly Daemon[];
  readonly proxy: Daemon;
}

/** A kill, a pause, and partitions from the members and from everything. Each returns its end. */
const faults: ((leader: Daemon, scene: Scene) => Promise<() => void>)[] = [
  async (leader) => {
    await leader.stop();
    return () => leader.start();
  },
  async (leader) => {
    leader.signal('SIGSTOP');
    return () => leader.signal('SIGCONT');
  },
  async ({ host }, { members, network }) => {
    network.isolate(host, hostsOf(members));
    return () => network.heal();
  },
  async ({ host }, { members, network, proxy }) => {
    network.isolate(host, hostsOf([...members, proxy]));
    return () => network.heal();
  },
];

function hostsOf(daemons: readonly Daemon[]): Host[] {
  return daemons.map(({ host }) => host);
}

function startHaproxy(host: Host, members: readonly Daemon[]): Daemon {
  const [text] = blocksFor('test/clients/raft-haproxy.test.ts', 'operations/raft-clients.md');
  const file = join(tmpdir(), 'haproxy.cfg');
  const addressOf = (_all: string, name: string): string => members['abc'.indexOf(name)].address;
  writeFileSync(file, text.replace(/\b([abc]):6379/g, addressOf));
  return new Daemon({ host, port }, ['haproxy', '-db', '-f', file]);
}

/** Waits until each application has finished a job that it produced after this call. */
async function progress(applications: readonly Application[]): Promise<void> {
  const lasts = applications.map(({ acknowledged }) => Math.max(0, ...acknowledged) + 1);
  for (const [i, { done, name }] of applications.entries()) {
    await until(`${name} to work`, () => Math.max(...done) > lasts[i]);
  }
}

const name = 'five applications behind HAProxy lose no job while the leader fails repeatedly';
testApart(name, { limitMs: 800_000, skip }, async ({ daemons, network }) => {
  const hosts = [await network.addHost(), await network.addHost(), await network.addHost()];
  const members = startGroup(
    hosts.map((host) => ({ host, port })),
    ['--http-port', '9121', '--http-bind', '0.0.0.0'],
  );
  daemons.push(...members);
  await settled(members);
  const proxy = startHaproxy(await network.addHost(), members);
  daemons.push(proxy);
  await until('HAProxy', async () => (await ask(proxy, 'SET', 'ready', '1')) === 'OK');
  const url = `redis://${proxy.address}`;
  const listUsers = await startListUsers(url);
  const bullmq = startBullmq(url);
  const celery = startCelery(url, await network.addHost(), await network.addHost());
  const applications = [...listUsers, bullmq, celery];
  process.on('exit', (status) => {
    if (status === 0) return;
    for (const { errors, name } of applications) console.log(name, errors);
  });
  await progress(applications);

  for (let i = 0; i < failures; i++) {
    const leader = await settled(members);
    const end = await faults[i % faults.length](leader, { members, network, proxy });
    await until('a new leader', async () => {
      const infos = members.filter((one) => one !== leader).map((one) => infoOf(one));
      return (await Promise.all(infos)).some((info) => info.raft_role === 'leader');
    });
    await progress(applications);
    end();
  }
  await settled(members);
  await progress(applications);
  await Promise.all(applications.map(({ stop }) => stop()));
  await checkLists(listUsers, proxy);
  await until('BullMQ to finish every job', () => bullmq.unfinished.length === 0);
  await checkCelery(celery, members[0]);
  console.log(applications.map((one) => `${one.name}: ${one.acknowledged.size} jobs`).join(', '));
});

async function checkLists(applications: readonly Application[], proxy: Daemon): Promise<void> {
  for (const { acknowledged, done, name } of applications) {
    await until(`${name} to take every job`, async () => (await ask(proxy, 'LLEN', name)) === 0);
    const taken = (await listFrom(proxy, 'LRANGE', `${name}:taken`, '0', '-1')).map(Number);
    const lost = [...acknowledged, ...done].filter((job) => !taken.includes(job));
    assert.deepEqual(lost, [], `${name} has lost jobs`);
    // Only ioredis sends a command again after it has reconnected.
    if (name !== 'ioredis') assert.equal(new Set(taken).size, taken.length, `${name} ran twice`);
  }
}

/**
 * A Celery worker pops a task before it records it, so it can drop one whenever its connection
 * breaks, with any server. The tasks that waited through the failures have no such excuse.
 */
async function checkCelery(celery: Application, member: Daemon): Promise<void> {
  celery.runPython(`redis://${member.address}`, 'backlog');
  await until('Celery to finish its backlog', () => celery.unfinished.every((job) => job % 4 > 0));
  await until('Celery to take every job', async () => (await ask(member, 'LLEN', 'live')) === 0);
  const summary = await until('Celery to account for its jobs', async () => {
    // Celery delivers these again after its visibility timeout of an hour.
    const recorded = (await listFrom(member, 'HVALS', 'unacked')).map((text) => {
      return JSON.parse(atob(JSON.parse(text)[0].body))[0][0];
    });
    const { length } = celery.unfinished.filter((job) => !recorded.includes(job));
    const breaks = celery.countOf(/Connection to broker lost/);
    return length <= breaks && `${length} tasks in ${breaks} broken connections`;
  });
  console.log(`Celery's worker dropped ${summary}`);
}

/** Repeats a read until it returns a list. */
function listFrom(server: Daemon, ...words: string[]): Promise<string[]> {
  return until(`a reply to ${words[0]}`, async () => {
    const answer = await ask(server, ...words);
    return Array.isArray(answer) && answer;
  });
}
