/** Starling's Raft mode and etcd behind one interface. Their members know each other by name. */
import { randomBytes } from 'node:crypto';
import { ask, Daemon, infoOf, settled, starling } from '../../../test/system/raft/group.ts';
import type { Host } from '../../../test/system/raft/network.ts';
import { until } from '../../../test/until.ts';
import { running } from '../raft/systems.ts';
import { nameOf } from './hosts.ts';

export interface Store {
  /** With `compacts`, the log is short, so a member that lags needs a snapshot. */
  start(hosts: readonly Host[], compacts?: boolean): Daemon[];
  leader(members: readonly Daemon[]): Promise<Daemon>;
  term(member: Daemon): Promise<number>;
  /** Stores a value that does not compress. Returns false if that fails. */
  put(member: Daemon, key: string, bytes: number): Promise<boolean>;
  /** What the leader logs when a snapshot's transfer begins, and the receiver when it has ended. */
  readonly snapshotLines: readonly [string, string];
}

const [port, peerPort] = [7000, 7001];
const program = process.env.STARLING_MEASURED
  ? [process.execPath, process.env.STARLING_MEASURED]
  : starling;

/** Starts a server that takes Redis's options. */
export function startServer(host: Host, args: readonly string[], command = program): Daemon {
  return start(host, [...command, '--port', `${port}`, '--protected-mode', 'no', ...args]);
}

function start(host: Host, command: readonly string[]): Daemon {
  const daemon = new Daemon({ host, port }, command);
  running.push(daemon);
  return daemon;
}

export function membersOption(hosts: readonly Host[]): string[] {
  return ['--raft-members', ...hosts.map((host) => `${nameOf(host)}:${port}`)];
}

export const raft: Store = {
  start(hosts, compacts) {
    const args = [...membersOption(hosts), ...(compacts ? ['--raft-log-size', '1mb'] : [])];
    return hosts.map((host) => startServer(host, args));
  },
  leader: settled,
  term: async (member) => Number((await infoOf(member)).raft_term),
  async put(member, key, bytes) {
    return (await ask(member, 'SET', key, randomBytes(bytes).toString('latin1'))) === 'OK';
  },
  snapshotLines: ['Sending the Raft snapshot', 'Received the Raft snapshot'],
};

export const etcd: Store = {
  start(hosts, compacts) {
    const peerUrl = (host: Host): string => `http://${nameOf(host)}:${peerPort}`;
    const cluster = hosts.map((host) => `${nameOf(host)}=${peerUrl(host)}`).join();
    return hosts.map((host) => {
      const url = `http://${host.address}:${port}`;
      return start(host, [
        ...['etcd', '--logger', 'zap', '--name', nameOf(host), '--initial-cluster', cluster],
        ...['--listen-client-urls', url, '--advertise-client-urls', url],
        ...['--listen-peer-urls', `http://${host.address}:${peerPort}`],
        ...['--initial-advertise-peer-urls', peerUrl(host)],
        ...(compacts ? ['--snapshot-count', '100'] : []),
      ]);
    });
  },
  leader: (members) =>
    until("etcd's leader", async () => {
      const all = await Promise.all(members.map((one) => call(one, 'maintenance/status', {})));
      const at = all.findIndex((one) => one?.leader === one?.header.member_id);
      return all.every((one) => one?.leader !== undefined) && members[at];
    }),
  term: async (member) => Number((await call(member, 'maintenance/status', {}))?.raftTerm),
  async put(member, key, bytes) {
    const value = randomBytes(bytes).toString('base64');
    return (await call(member, 'kv/put', { key: btoa(key), value })) !== undefined;
  },
  snapshotLines: ['sending database snapshot', 'received and saved database snapshot'],
};

interface EtcdResponse {
  readonly header: Readonly<Record<string, string>>;
  readonly leader?: string;
  readonly raftTerm?: string;
}

function call({ address }: Daemon, path: string, body: object): Promise<EtcdResponse | undefined> {
  return fetch(`http://${address}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })
    .then((response) => (response.ok ? (response.json() as Promise<EtcdResponse>) : undefined))
    .catch(() => undefined);
}
