/**
 * Starts the two servers of each mode. Steps go to the first one unless they begin with `second`.
 *
 *     replication   a primary and its replica
 *     cluster       a primary with all slots, and one with none, which can coordinate queries
 *     raft          a follower, which forwards commands, and its leader
 *     shards        the leader of the only shard, and its follower
 *     sentinel      a Sentinel, and the primary that it knows as `group`
 */
import { freePort } from '../system/ports.ts';
import { untilDespiteErrors } from '../until.ts';
import { Client, Server, type ServerOptions } from './server.ts';

export type Mode = keyof typeof modes;

export const modes = {
  async replication(options) {
    const primary = await Server.start(options);
    return [primary, await Server.start(options, ['--replicaof', '127.0.0.1', `${primary.port}`])];
  },
  async cluster(options) {
    const buses = [await freePort(), await freePort()];
    const args = '--cluster-enabled yes --cluster-node-timeout 600000 --cluster-port';
    const servers = await Promise.all(
      buses.map((bus) => Server.start(options, `${args} ${bus}`.split(' '))),
    );
    await ask(servers[0], 'CLUSTER ADDSLOTSRANGE 0 16383');
    await ask(servers[1], `CLUSTER MEET 127.0.0.1 ${servers[0].port} ${buses[0]}`);
    await allReply(servers, 'CLUSTER INFO', /state:ok.*known_nodes:2/s);
    await allReply(servers, 'CLUSTER NODES', /^(?!.*handshake)/s);
    return servers;
  },
  raft: async (options) => (await group(options, [])).reverse(),
  async shards(options) {
    const servers = await group(options, ['--cluster-enabled', 'yes']);
    await allReply(servers, 'SHARD CREATE', /OK/);
    await allReply(servers, 'CLUSTER INFO', /state:ok/);
    return servers;
  },
  async sentinel(options) {
    const primary = await Server.start(options);
    const sentinel = await Server.start(options, ['--sentinel']);
    await allReply([sentinel], 'PING', /PONG/);
    await ask(sentinel, `SENTINEL MONITOR group 127.0.0.1 ${primary.port} 1`);
    return [sentinel, primary];
  },
} satisfies Record<string, (options: ServerOptions) => Promise<Server[]>>;

/** Returns the leader and the follower of a new Raft group. */
async function group(options: ServerOptions, args: readonly string[]): Promise<Server[]> {
  const ports = [await freePort(), await freePort()];
  const all = [
    ...args,
    '--raft-wait-timeout',
    '600000',
    '--raft-members',
    ...ports.map((port) => `127.0.0.1:${port}`),
  ];
  const servers = await Promise.all(ports.map((port) => Server.start(options, all, port)));
  await allReply(servers, 'INFO raft', /raft_state:ok/);
  // A long command must not cause an election.
  await allReply(servers, 'CONFIG SET raft-election-timeout 60000', /^\+OK/);
  await allReply(servers, 'CONFIG GET raft-election-timeout', /60000/);
  await allReply(servers, 'INFO raft', /raft_state:ok/);
  return /role:leader/.test(await ask(servers[0], 'INFO raft')) ? servers : servers.reverse();
}

async function allReply(servers: readonly Server[], request: string, reply: RegExp): Promise<void> {
  for (const server of servers)
    await untilDespiteErrors(request, async () => reply.test(await ask(server, request)));
}

function ask(server: Server, request: string): Promise<string> {
  const client = new Client(server);
  return client.run(request).finally(() => client.close());
}
