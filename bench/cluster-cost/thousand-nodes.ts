/**
 * One real node whose nodes.conf lists 500 primaries and 500 replicas. The other nodes have a port
 * on loopback that refuses connections.
 *
 * (1) The measurement begins when the node has marked the others as failing. It keeps trying to
 *     reconnect, so the time of a command includes the attempts that were made meanwhile.
 */
import { createHash } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { slotCount } from '../../src/common/base/crc16.ts';
import { untilDespiteErrors } from '../../test/until.ts';
import { sized } from '../figures/measurement.ts';
import { report } from '../figures/summary.ts';
import { LoopClients } from '../harness/closed-loop.ts';
import { encode } from '../harness/commands.ts';
import { cpuMeasurement, stopAll } from '../harness/cpu-time.ts';
import { ask } from '../harness/deployments.ts';
import type { Peers } from '../harness/peers.ts';
import { residentBytes } from '../harness/process-stats.ts';
import { freePort, Server, starlingProgram, temporaryDirectory } from '../harness/server.ts';
import { measureIdle, measureTurns } from '../harness/turns.ts';

const host = '127.0.0.1';
const shardCount = 500;
const callsPerRound = { info: 2000, slots: 500, nodes: 100, shards: 100 };

export async function measureThousandNodes(
  peers: Peers,
  isWanted: (row: string) => boolean,
): Promise<void> {
  const servers: Server[] = [];
  for (const program of [starlingProgram, ...peers.values()]) servers.push(await start(program));
  const groups = servers.map((server) => [server]);
  for (const server of sized(servers, [])) {
    await untilDespiteErrors('the other nodes are failing', async () =>
      /cluster_slots_pfail:[1-9]/.test(await ask(server, 'CLUSTER INFO')),
    );
  }
  if (isWanted('down')) {
    const percents = (await measureIdle(groups)).map((shares) => shares.map((one) => 100 * one));
    report({ ...cpuMeasurement('Share of a core without clients', percents, peers), unit: '%' });
    const megabytes = servers.map(({ pid }) => [residentBytes(pid) / 1e6]);
    report({ ...cpuMeasurement('Resident memory', megabytes, peers), unit: 'MB' });
  }
  for (const [name, calls] of Object.entries(callsPerRound)) {
    if (!isWanted(name)) continue;
    const command = ['CLUSTER', name.toUpperCase()];
    const request = Buffer.from(encode(command));
    const loop = {
      connections: 1,
      pipeline: 1,
      batches: () => () => request,
      reply: { replies: 1 },
    };
    const clients = await Promise.all(
      servers.map(({ port }) => LoopClients.open({ ...loop, port })),
    );
    report(cpuMeasurement(command.join(' '), await measureTurns(groups, clients, calls), peers));
  }
  await stopAll(servers);
}

async function start(program: readonly string[]): Promise<Server> {
  const [port, busPort, closedPort] = [await freePort(), await freePort(), await freePort()];
  const files = temporaryDirectory();
  writeFileSync(join(files, 'nodes.conf'), nodesFile(`${port}@${busPort}`, closedPort));
  const args = ['--cluster-enabled', 'yes', '--cluster-port', `${busPort}`];
  const name = program === starlingProgram ? 'starling' : 'redis';
  const server = await Server.start(name, { program, args, files, port });
  rmSync(files, { recursive: true });
  return server;
}

function nodesFile(ownPorts: string, closedPort: number): string {
  const idOf = (name: string): string => createHash('sha1').update(name).digest('hex');
  const firstSlot = (shard: number): number => Math.floor((shard * slotCount) / shardCount);
  const lines = Array.from({ length: shardCount }, (_, shard) => {
    const [primary, replica, shardId] = ['primary', 'replica', 'shard'].map((one) =>
      idOf(one + shard),
    );
    const at = (ports: string): string => `${host}:${ports},,tls-port=0,shard-id=${shardId}`;
    const other = at(`${closedPort}@${closedPort}`);
    const own = shard === 0 ? `${at(ownPorts)} myself,master` : `${other} master`;
    const state = `0 0 ${shard + 1} connected`;
    const slots = `${firstSlot(shard)}-${firstSlot(shard + 1) - 1}`;
    return `${primary} ${own} - ${state} ${slots}\n${replica} ${other} slave ${primary} ${state}\n`;
  });
  return `${lines.join('')}vars currentEpoch ${shardCount} lastVoteEpoch 0\n`;
}
