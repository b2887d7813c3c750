/** `starling-cluster`: runs a local cluster until the program exits. */

import {
  type RunningCluster,
  type StartClusterOptions,
  startCluster,
} from '../../api/testkit/index.ts';
import { buildName } from '../../database/engine/version.ts';
import { optionsOf } from '../../host/options/command-line.ts';
import { onStopRequest } from '../../platforms/node/process/stop-request.ts';

const defaultPort = 7000;

const usage = `starling-cluster ${buildName}

Usage: starling-cluster [--port 7000] [--primaries 3] [--replicas 1] [--directive value]...

Starts a cluster on 127.0.0.1 for development and testing. The nodes run in one process and
listen on consecutive ports. All data is discarded on exit.

  --replicas    the number of replicas per primary
  --verbose     prints the log lines of the nodes, each with its port
  --directive   any directive of redis.conf, for all nodes
`;

/** Resolves to the exit code, or to undefined if the cluster has started and keeps running. */
export async function main(words: readonly string[]): Promise<number | undefined> {
  if (words.some((word) => word === '--help' || word === '-h')) return printed(usage);
  if (words.includes('--version')) return printed(`starling-cluster ${buildName}\n`);
  try {
    const cluster = await startCluster(startOptions(words));
    printed(summaryOf(cluster));
    onStopRequest(['SIGINT', 'SIGTERM'], () => void cluster.close());
    return undefined;
  } catch (error) {
    process.stderr.write(`starling-cluster: ${(error as Error).message}\n`);
    return 1;
  }
}

function printed(text: string): number {
  process.stdout.write(text);
  return 0;
}

function startOptions(words: readonly string[]): StartClusterOptions {
  const { directives, flags, numbers } = optionsOf(words, {
    numbers: ['port', 'primaries', 'replicas'],
    flags: ['verbose'],
  });
  const log = flags.has('verbose')
    ? { log: (line: string, port: number) => printed(`${port} ${line}\n`) }
    : {};
  return { port: defaultPort, ...numbers, directives, ...log };
}

function summaryOf({ nodes }: RunningCluster): string {
  const [{ port }] = nodes;
  return (
    `The cluster is ready: ${nodes.length} nodes, ports ${port} to ${port + nodes.length - 1}.\n` +
    `Try: redis-cli -c -p ${port} SET greeting hello\n` +
    'Ctrl-C ends it.\n'
  );
}
