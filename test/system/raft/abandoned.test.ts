/** A member that returns to its group must not run the requests of clients that left meanwhile. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { answerOf } from '../../../src/platforms/sim/answer.ts';
import { until } from '../../until.ts';
import { type Site, testApart } from './apart.ts';
import { ask, connectTo, type Daemon, infoOf, settled, startGroup } from './group.ts';
import { router } from './network.ts';

/** Two workers wait on the leader. One leaves during the fault, and its job must stay queued. */
async function check(
  { daemons, network }: Site,
  fault: (leader: Daemon) => void,
  leave: (socket: Socket) => void,
): Promise<void> {
  const hosts = [await network.addHost(), await network.addHost(), await network.addHost()];
  const endpoints = hosts.map((host) => ({ host, port: 6379 }));
  daemons.push(...startGroup(endpoints, ['--raft-wait-timeout', '60000']));
  const old = await settled(daemons);
  const [other] = daemons.filter((member) => member !== old);
  const leaving = connect(old.port, old.host.address);
  leaving.write('BRPOP left 0\r\n');
  const staying = await connectTo(old);
  staying.send(['BRPOP', 'stayed', '0']);
  await until('both to block', async () => (await infoOf(old, 'clients')).blocked_clients === '2');

  fault(old);
  await until('a new leader', async () => (await ask(other, 'GET', 'k')) === null);
  // A load balancer needs a few failed health checks to give up on a member.
  await ask(other, 'BLPOP', 'nothing', '3');
  leave(leaving);
  await once(leaving, 'close');
  for (const key of ['left', 'stayed']) assert.equal(await ask(other, 'LPUSH', key, 'job'), 1);
  network.heal();
  old.signal('SIGCONT');

  assert.deepEqual(answerOf(await staying.next()), ['stayed', 'job']);
  assert.equal(await ask(old, 'LLEN', 'left'), 1);
}

testApart('a worker that left a paused member takes no job afterwards', {}, (site) => {
  const pause = (leader: Daemon): void => leader.signal('SIGSTOP');
  return check(site, pause, (socket) => socket.destroy());
});

testApart('a worker whose reset was lost in a partition takes no job afterwards', {}, (site) => {
  const partition = ({ host }: Daemon): void => {
    const clients = { address: router, prefix: [] };
    site.network.isolate(host, [clients, ...site.daemons.map((member) => member.host)]);
  };
  return check(site, partition, (socket) => socket.resetAndDestroy());
});
