/**
 * Runs a cluster in a container network, with a host that reaches it through published ports. Run
 * this script in its own network namespace, where it acts as the host:
 *
 *   host                             │  containers
 *   127.0.0.1:7001 … 7003 ──▶ 172.30.0.1 ──▶ 172.30.0.11 … 13, port 6379
 *
 * It writes keys from both sides and prints the addresses that each side was redirected to.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readlinkSync, rmSync } from 'node:fs';
import { createServer, connect as dial } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Cluster } from 'ioredis';
import { shippedProgram } from '../../scripts/bundle.ts';

const keys = 20;
const nodes = [1, 2, 3].map((i) => ({ host: `172.30.0.1${i}`, published: 7000 + i }));
const children: ChildProcess[] = [];

const [role, host, port] = process.argv.slice(2);
if (role === 'client') {
  console.log(JSON.stringify(await addressesFor(host, Number(port))));
} else {
  const directory = mkdtempSync(join(tmpdir(), 'starling-'));
  try {
    await main(directory);
  } finally {
    for (const child of children) child.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  }
  process.exit();
}

async function main(directory: string): Promise<void> {
  const containers = await network();
  const within = (command: string, args: readonly string[]): [string, string[]] => [
    'nsenter',
    ['-t', `${containers}`, '-n', command, ...args],
  ];
  const server = await shippedProgram('starling-server');
  for (const { host, published } of nodes) {
    const cwd = mkdtempSync(join(directory, 'node-'));
    const args = [
      ...[server, '--bind', host, '--bind-source-addr', host, '--protected-mode', 'no'],
      ...['--cluster-enabled', 'yes'],
      ...['--cluster-announce-views', `172.30.0.1/32=127.0.0.1:${published}`],
    ];
    const child = spawn(...within(process.execPath, args), {
      cwd,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    children.push(child);
    for await (const line of createInterface(child.stdout)) if (line.includes('Ready')) break;
    child.stdout.resume();
  }
  const cli = await shippedProgram('starling-cli');
  const places = nodes.map(({ host }) => `${host}:6379`);
  const create = [cli, '--cluster', 'create', ...places, '--cluster-yes'];
  execFileSync(...within(process.execPath, create));
  for (const { host, published } of nodes) publish(published, host);
  const inner = [process.argv[1], 'client', nodes[0].host, '6379'];
  const inside = JSON.parse(execFileSync(...within(process.execPath, inner)).toString());
  const outside = await addressesFor('127.0.0.1', nodes[0].published);
  console.log(JSON.stringify({ inside, outside }));
}

/** Creates the container network, connects the host to it, and returns a PID inside it. */
async function network(): Promise<number> {
  const holder = spawn('unshare', ['-n', 'sleep', '120']);
  children.push(holder);
  await once(holder, 'spawn');
  const pid = holder.pid ?? 0;
  const own = readlinkSync('/proc/self/ns/net');
  while (readlinkSync(`/proc/${pid}/ns/net`) === own) await new Promise(setImmediate);
  const ip = (line: string): void => {
    execFileSync('ip', line.split(' '));
  };
  const ipWithin = (line: string): void => {
    execFileSync('nsenter', ['-t', `${pid}`, '-n', 'ip', ...line.split(' ')]);
  };
  ip('link set lo up');
  ip(`link add host0 type veth peer name eth0 netns ${pid}`);
  ip('addr add 172.30.0.1/24 dev host0');
  ip('link set host0 up');
  ipWithin('link set lo up');
  for (const { host } of nodes) ipWithin(`addr add ${host}/24 dev eth0`);
  ipWithin('link set eth0 up');
  return pid;
}

function publish(published: number, host: string): void {
  const server = createServer((client) => {
    const node = dial(6379, host);
    client.pipe(node).pipe(client);
    client.on('error', () => node.destroy());
    node.on('error', () => client.destroy());
  });
  server.listen(published, '127.0.0.1');
}

/** Returns the addresses that a client uses when it starts from one seed node. */
async function addressesFor(host: string, port: number): Promise<string[]> {
  const cluster = new Cluster([{ host, port }], {
    // A newly created cluster serves no requests for 2 seconds.
    maxRedirections: 1000,
    retryDelayOnClusterDown: 50,
  });
  for (let i = 0; i < keys; i++) await cluster.set(`key:${i}`, i);
  const found = cluster.nodes('master').map(({ options }) => `${options.host}:${options.port}`);
  cluster.disconnect();
  return found.sort();
}
