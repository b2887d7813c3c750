/**
 * `starling-lab`: runs a command with temporary servers, or runs a local group of nodes, shows
 * their state in the terminal, and injects faults on key presses.
 */

import { splitOption } from '../../../database/engine/config/split-args.ts';
import { buildName } from '../../../database/engine/version.ts';
import { onStopRequest } from '../../../platforms/node/process/stop-request.ts';
import { clearInterval, setInterval } from '../../../platforms/node/timers.ts';
import type { RunningNode } from '../index.ts';
import { type ControlPort, openControlPort } from './lab-control.ts';
import { LabKeys } from './lab-keys.ts';
import { runCommand } from './lab-run.ts';
import { addressOf, type Lab, startLab, type TopologyName, topologies } from './lab-topology.ts';

const defaultPort = 7000;
const checkIntervalMs = 100;
const journalLines = 12;

const usage = `starling-lab ${buildName}

Runs a test suite or any other command with a temporary Redis server or topology:

  starling-lab run -- npm test               the server's address is in REDIS_URL
  starling-lab run --port 6379 -- npm test   for a suite that has a fixed port

Usage: starling-lab run [--cluster | --sentinel | --raft | --replicas N] [option]... -- command...
       starling-lab cluster  [--port 7000] [--primaries 3] [--replicas 1] [--directive value]...
       starling-lab sentinel [--port 7000] [--replicas 1] [--sentinels 3] [--quorum 2] ...
       starling-lab raft     [--port 7000] [--members 3] [--shards N] ...
       starling-lab replicas [--port 7000] [--replicas 1] ...

run starts a topology (by default one server, on a free port), runs the command and exits with its
status. It accepts the options of that topology, and sets these variables for the command:

  REDIS_URL, REDIS_HOST, REDIS_PORT      the primary; in a cluster the first node; with --raft the
                                         load balancer
  REDIS_PASSWORD                         with --requirepass
  REDIS_NODES, REDIS_REPLICAS            host:port,host:port,...
  REDIS_CLUSTER_NODES                    with --cluster or --shards
  REDIS_SENTINELS, REDIS_SENTINEL_NAME   with --sentinel
  STARLING_CONTROL_URL, STARLING_CONTROL_PORT

cluster, sentinel, raft and replicas start nodes on 127.0.0.1, on consecutive ports, and show their
state. Use the keyboard to select a node and inject faults into it. The port after the members of
a Raft group is a load balancer. With --shards, raft starts a cluster of Raft groups instead.

Options:
  --port N           the port of the first node
  --control-port N   accept LAB commands (faults and time) from any Redis client on this port;
                     send LAB HELP for a list. run always opens one, by default on a free port
  --directive value  any directive of redis.conf, for all servers

All data is discarded on exit, unless a single server has --dir, --dbfilename or --appenddirname.
`;

/** Resolves to the exit code. */
export async function main([kind = '', ...words]: readonly string[]): Promise<number> {
  // The arguments after `--` belong to the command that `starling-lab run` executes.
  const own = [kind, ...(words.includes('--') ? words.slice(0, words.indexOf('--')) : words)];
  if (own.some((word) => word === '--help' || word === '-h')) return printed(usage);
  if (own.includes('--version')) return printed(`starling-lab ${buildName}\n`);
  try {
    if (kind === 'run') return await runCommand(words);
    if (!Object.hasOwn(topologies, kind)) {
      throw new TypeError(`expected ${Object.keys(topologies).join(', ')} or run. See --help`);
    }
    await runInteractive(kind as TopologyName, words);
    return 0;
  } catch (error) {
    process.stderr.write(`starling-lab: ${(error as Error).message}\n`);
    return 1;
  }
}

async function runInteractive(name: TopologyName, words: readonly string[]): Promise<void> {
  // Install the signal handlers first, so that the nodes' files are removed even if a signal
  // arrives during start-up.
  const signalled = new Promise<void>((end) => {
    onStopRequest(['SIGINT', 'SIGTERM'], end);
  });
  // The control port needs the servers to record commands, and setting `keepsProcess` turns that
  // recording off. The display keeps the process alive even without `keepsProcess`.
  const keepsProcess = !words.flatMap(splitOption).includes('--control-port');
  const lab = await startLab(name, words, { port: defaultPort, keepsProcess });
  let control: ControlPort | undefined;
  try {
    if (lab.controlPort !== undefined) control = await openControlPort(lab, lab.controlPort);
    const heading =
      (control === undefined ? '' : `Control port: ${addressOf(control)}\n`) +
      ('leader' in lab.group ? `Load balancer: ${addressOf(lab.group)}\n` : '');
    await show(lab, signalled, heading);
  } finally {
    control?.close();
    await lab.group.close();
  }
}

function printed(text: string): number {
  process.stdout.write(text);
  return 0;
}

/** Displays the group's state until the user quits or a signal arrives. */
async function show(lab: Lab, signalled: Promise<void>, heading: string): Promise<void> {
  const { stdin, stdout } = process;
  const keys = new LabKeys(lab);
  const isLive = stdin.isTTY && stdout.isTTY;
  let shown = '';
  const draw = (): void => {
    const text = heading + (isLive ? screenOf(lab, keys) : `${lab.group.state()}\n\n`);
    if (text === shown) return;
    shown = text;
    // Move the cursor home and clear the screen.
    stdout.write(isLive ? `\x1b[H\x1b[J${text}` : text);
  };
  draw();
  const timer = setInterval(draw, checkIntervalMs);
  await new Promise<void>((end) => {
    void signalled.then(end);
    if (!isLive) return;
    stdin.setRawMode(true);
    stdin.on('data', (bytes) => {
      for (const key of bytes.toString('latin1')) {
        if (!keys.press(key)) end();
      }
      draw();
    });
  });
  clearInterval(timer);
  if (isLive) stdin.setRawMode(false);
  stdin.pause();
  if (isLive) stdout.write('\n');
}

/** Returns an address that a client can send writes to. */
function entryOf(group: Lab['group']): Pick<RunningNode, 'port'> | undefined {
  if ('leader' in group) return group;
  if ('primary' in group) return group.primary;
  return group.nodes.find(({ isRunning }) => isRunning);
}

function screenOf({ group, nodes }: Lab, keys: LabKeys): string {
  const lines = group.state().split('\n');
  const rows = lines.map(
    (line, i) => `${i === keys.chosen ? '>' : ' '} ${keys.nameOf(i)}  ${line}`,
  );
  const timeline = group.journal().split('\n').slice(-journalLines);
  const { port } = entryOf(group) ?? nodes[0];
  return [
    ...rows,
    '',
    keys.help,
    keys.message,
    '',
    ...timeline,
    '',
    `redis-cli${'primaryOf' in group ? ' -c' : ''} -p ${port} SET greeting hello`,
    '',
  ].join('\n');
}
