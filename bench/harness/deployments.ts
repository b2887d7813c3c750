/** Starts small deployments with default timeouts, and waits until their nodes are connected. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { untilDespiteErrors } from '../../test/until.ts';
import { Connection } from './connection.ts';
import { freePort, Server, starlingProgram } from './server.ts';

type Program = readonly string[];

const host = '127.0.0.1';
const slotRanges = ['0 5460', '5461 10922', '10923 16383'];

/** Returns a primary, followed by its replicas. */
export async function startGroup(
  program: Program,
  replicas: number,
  args: readonly string[] = [],
): Promise<Server[]> {
  const servers = [await start(program, ...args)];
  while (servers.length <= replicas) {
    const replica = await start(program, ...args, '--replicaof', host, `${servers[0].port}`);
    await untilReply(replica, 'INFO', 'master_link_status:up');
    servers.push(replica);
  }
  return servers;
}

/** Returns three servers and three Sentinels. */
export async function startSentinelGroup(program: Program): Promise<Server[]> {
  const servers = await startGroup(program, 2);
  const sentinels: Server[] = [];
  for (const { directory } of servers) {
    const file = join(directory, 'sentinel.conf');
    writeFileSync(file, `sentinel monitor group ${host} ${servers[0].port} 2\n`);
    sentinels.push(await start([...program, file, '--sentinel']));
  }
  for (const sentinel of sentinels) await untilReply(sentinel, 'INFO', 'slaves=2,sentinels=3');
  return [...servers, ...sentinels];
}

/** Returns three primaries, followed by a replica of each. */
export async function startCluster(
  program: Program,
  { hasReplicas = true } = {},
): Promise<Server[]> {
  const nodes: Server[] = [];
  while (nodes.length < (hasReplicas ? 2 : 1) * slotRanges.length) {
    const busPort = await freePort();
    const node = await start(program, '--cluster-enabled', 'yes', '--cluster-port', `${busPort}`);
    for (const other of nodes) await ask(other, `CLUSTER MEET ${host} ${node.port} ${busPort}`);
    nodes.push(node);
  }
  for (const [i, range] of slotRanges.entries()) {
    const [primary, replica] = [nodes[i], nodes[i + slotRanges.length]];
    await ask(primary, `CLUSTER ADDSLOTSRANGE ${range}`);
    if (!hasReplicas) continue;
    const id = (await ask(primary, 'CLUSTER MYID')).split('\r\n')[1];
    await untilReply(replica, 'CLUSTER NODES', id);
    await ask(replica, `CLUSTER REPLICATE ${id}`);
  }
  for (const node of nodes) await untilReply(node, 'CLUSTER INFO', 'cluster_state:ok');
  for (const replica of nodes.slice(slotRanges.length)) {
    await untilReply(replica, 'INFO', 'master_link_status:up');
  }
  return nodes;
}

function start(program: Program, ...args: string[]): Promise<Server> {
  const name = program === starlingProgram ? 'starling' : 'redis';
  return Server.start(name, { program, args: ['--repl-diskless-sync-delay', '0', ...args] });
}

async function untilReply(server: Server, line: string, text: string): Promise<void> {
  await untilDespiteErrors(`${line} reports ${text}`, async () =>
    (await ask(server, line)).includes(text),
  );
}

export async function ask({ port }: Server, line: string): Promise<string> {
  const connection = await Connection.open(port, 'PING');
  return connection.ask(line.split(' ')).finally(() => connection.close());
}
