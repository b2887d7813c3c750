/** The replicated systems that the Raft benchmark compares. Each has three servers. */
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { promisify } from 'node:util';
import {
  addressOf,
  ask,
  Daemon,
  type Endpoint,
  infoOf,
  settled,
  startGroup,
} from '../../../test/system/raft/group.ts';
import { type Host, loopback } from '../../../test/system/raft/network.ts';
import { untilPrecisely as until } from '../../../test/until.ts';
import { etcdPut, resp, type Speaker, value } from './clients.ts';

export interface System {
  readonly servers: readonly Daemon[];
  /** Waits until all servers are in sync. */
  leader(): Promise<Daemon>;
  /** Batches of writes that are acknowledged when two servers have them on disk. */
  writes(pipeline: number): Speaker;
}

export type Starter = (hosts?: readonly Host[]) => System;

export const redisProgram = process.env.STARLING_REDIS_LATEST ?? 'redis-server';
const set = ['SET', 'key:__rand_int__', value];
const linkStatus = 'master_link_status';
const local = [loopback, loopback, loopback];
/** The servers that are running. */
export const running: Daemon[] = [];
let lastPort = 7000;

function endpointsOn(hosts: readonly Host[]): Endpoint[] {
  return hosts.map((host) => ({ host, port: ++lastPort }));
}

export async function stopAll(): Promise<void> {
  for (const server of running.splice(0)) {
    await server.stop();
    rmSync(server.directory, { recursive: true });
  }
}

export const startRaft: Starter = (hosts = local) => {
  const servers = startGroup(endpointsOn(hosts));
  running.push(...servers);
  return { servers, leader: () => settled(servers), writes: (pipeline) => resp(set, pipeline) };
};

export async function startStandalone(program: readonly string[]): Promise<Daemon> {
  const [own] = endpointsOn([loopback]);
  const server = new Daemon(own, [...program, '--port', `${own.port}`, '--save', '']);
  running.push(server);
  await until('the standalone server', async () => (await ask(server, 'PING')) === 'PONG');
  return server;
}

/** One WAITAOF follows each batch, not each write, which is the cheapest way to be durable. */
export const startRedis: Starter = () => {
  const all = endpointsOn(local);
  const servers = all.map((own, i) => {
    const durable = ['--appendonly', 'yes', '--appendfsync', 'always', '--save', ''];
    const role =
      i === 0 ? ['--repl-diskless-sync-delay', '0'] : ['--replicaof', '127.0.0.1', all[0].port];
    return new Daemon(own, [redisProgram, '--port', own.port, ...durable, ...role].map(String));
  });
  running.push(...servers);
  const isInSync = async (replica: Daemon): Promise<boolean> => {
    const info = await infoOf(replica, 'default');
    const isIdle = info.aof_rewrite_in_progress === '0' && info.aof_rewrite_scheduled === '0';
    return info[linkStatus] === 'up' && isIdle;
  };
  const leader = async (): Promise<Daemon> => {
    for (const replica of servers.slice(1)) await until('a replica', () => isInSync(replica));
    return servers[0];
  };
  return { servers, leader, writes: (pipeline) => resp(set, pipeline, ['WAITAOF', '1', '1', '0']) };
};

export const startEtcd: Starter = (hosts = local) => {
  const all = endpointsOn(hosts);
  const urlOf = (at: Endpoint): string => `http://${addressOf(at)}`;
  const peerUrls = endpointsOn(hosts).map(urlOf);
  const cluster = peerUrls.map((url, i) => `m${i}=${url}`).join(',');
  const servers = all.map((own, i) => {
    return new Daemon(own, [
      ...['etcd', '--name', `m${i}`, '--initial-cluster', cluster],
      ...['--listen-client-urls', urlOf(own), '--advertise-client-urls', urlOf(own)],
      ...['--listen-peer-urls', peerUrls[i], '--initial-advertise-peer-urls', peerUrls[i]],
    ]);
  });
  running.push(...servers);
  const leader = (): Promise<Daemon> =>
    until("etcd's leader", async () => {
      const args = ['--endpoints', all.map(urlOf).join(','), 'endpoint', 'status'];
      const { stdout } = await promisify(execFile)('etcdctl', args).catch(() => ({ stdout: '' }));
      // The columns: endpoint, ID, version, size, is leader, is learner, term, index.
      const rows = stdout.split('\n', all.length).map((line) => line.split(', '));
      const isAgreed = rows.every((row) => row[6] === rows[0][6] && row[7] === rows[0][7]);
      return isAgreed && servers[rows.findIndex((row) => row[4] === 'true')];
    });
  return { servers, leader, writes: etcdPut };
};
