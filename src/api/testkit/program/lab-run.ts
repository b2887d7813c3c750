/**
 * `starling-lab run`: starts a topology (a primary with optional replicas, a Sentinel group, a
 * Raft group or a cluster) and runs a command with the servers' addresses in its environment. The
 * servers are stopped when the command exits.
 *
 * (1) The lab exits with the command's exit status. If a signal killed the command, the status is
 *     128 plus the signal number.
 * (2) The lab writes nothing to standard output, so only the command's output appears there.
 */
import type { ChildProcess } from 'node:child_process';
import { constants } from 'node:os';
import { splitOption } from '../../../database/engine/config/split-args.ts';
import { bothLoopbacks } from '../live/ipv6-loopback.ts';
import { restVariables } from '../live/rest-endpoint.ts';
import { type ControlPort, openControlPort } from './lab-control.ts';
import {
  addressOf,
  type Lab,
  primariesOf,
  replicasOf,
  startLab,
  type TopologyName,
  topologies,
} from './lab-topology.ts';

const forwardedSignals = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
/** The exit statuses of a POSIX shell. */
const statuses = { notExecutable: 126, notFound: 127, signalBase: 128 };

/** Resolves to the exit status. */
export async function runCommand(words: readonly string[]): Promise<number> {
  const separatorAt = words.indexOf('--');
  const command = separatorAt < 0 ? [] : words.slice(separatorAt + 1);
  if (command.length === 0) {
    throw new TypeError('run needs a command after --, as in: starling-lab run -- npm test');
  }
  const { name, options } = topologyOf(words.slice(0, separatorAt));
  let child: ChildProcess | undefined;
  let earlySignal: NodeJS.Signals | undefined;
  const forward = (signal: NodeJS.Signals): void => {
    if (child === undefined) earlySignal = signal;
    else child.kill(signal);
  };
  for (const signal of forwardedSignals) process.on(signal, forward);
  // `keepsProcess` would make the servers keep this process alive, but the child process already
  // does that. The option would also turn off the recording of the commands that clients send.
  const defaults = {
    keepsProcess: false,
    directives: { bind: bothLoopbacks },
    ...(name === 'replicas' ? { replicas: 0 } : {}),
    // A cluster gets no REST API, because Upstash's clients do not follow redirections.
    ...(name === 'cluster' || options.flatMap(splitOption).includes('--shards')
      ? {}
      : { rest: true }),
  };
  const lab = await startLab(name, options, defaults);
  let control: ControlPort | undefined;
  try {
    control = await openControlPort(lab, lab.controlPort ?? 0);
    if (earlySignal !== undefined) return statusAfter(earlySignal);
    child = start(command, { ...process.env, ...variablesOf(lab, control) });
    return await exitStatus(child, command[0]);
  } finally {
    control?.close();
    await lab.group.close();
  }
}

function topologyOf(words: readonly string[]): { name: TopologyName; options: readonly string[] } {
  const names = (['cluster', 'raft', 'sentinel'] as const).filter((name) =>
    words.includes(`--${name}`),
  );
  if (names.length > 1) throw new TypeError(`--${names.join(' and --')} cannot be combined`);
  const name = names.at(0) ?? 'replicas';
  const given = words.map((word) => splitOption(word)[0]);
  const own: readonly string[] = topologies[name].counts;
  for (const [other, { counts }] of Object.entries(topologies)) {
    const wrong = counts.find((count) => given.includes(`--${count}`) && !own.includes(count));
    if (wrong === 'replicas') throw new TypeError('--raft takes --members instead of --replicas');
    if (wrong !== undefined) throw new TypeError(`--${wrong} needs --${other}`);
  }
  return { name, options: words.filter((word) => word !== `--${names.at(0)}`) };
}

/**
 * Returns the environment variables for the command. A variable that does not apply to the topology
 * is set to undefined, so that the command does not inherit a value for it.
 */
function variablesOf(lab: Lab, control: ControlPort): NodeJS.ProcessEnv {
  const { group } = lab;
  const [primary] = primariesOf(lab);
  const entry = 'leader' in group ? group : primary;
  const nodes = group.nodes.map(addressOf).join(',');
  const watched = 'sentinels' in group ? group : undefined;
  return {
    REDIS_URL: entry.url,
    REDIS_HOST: entry.host,
    REDIS_PORT: String(entry.port),
    REDIS_PASSWORD: primary.ioredis.password,
    REDIS_NODES: nodes,
    REDIS_REPLICAS: replicasOf(lab).map(addressOf).join(',') || undefined,
    REDIS_CLUSTER_NODES: 'primaryOf' in group ? nodes : undefined,
    REDIS_SENTINELS: watched?.sentinels.map(addressOf).join(','),
    REDIS_SENTINEL_NAME: watched?.name,
    ...restVariables('primaryOf' in group ? undefined : primary),
    STARLING_CONTROL_URL: `redis://${control.host}:${control.port}`,
    STARLING_CONTROL_PORT: String(control.port),
  };
}

function start([program, ...args]: readonly string[], env: NodeJS.ProcessEnv): ChildProcess {
  const { spawn } = process.getBuiltinModule('node:child_process');
  if (process.platform !== 'win32') return spawn(program, args, { env, stdio: 'inherit' });
  // On Windows npm and similar programs are batch files, which only the shell can start.
  const quoted = [program, ...args].map((word) =>
    /^[\w./:=@\\-]+$/.test(word) ? word : `"${word.replaceAll('"', '""')}"`,
  );
  return spawn(quoted.join(' '), { env, stdio: 'inherit', shell: true });
}

function exitStatus(child: ChildProcess, program: string): Promise<number> {
  return new Promise((resolve) => {
    child.on('exit', (code, signal) =>
      resolve(signal === null ? (code ?? 1) : statusAfter(signal)),
    );
    child.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      // This event also fires if a signal could not be delivered to a command that is still
      // running.
      if (child.pid !== undefined) return;
      const isMissing = code === 'ENOENT';
      process.stderr.write(
        `starling-lab: ${program}: ${isMissing ? 'command not found' : message}\n`,
      );
      resolve(isMissing ? statuses.notFound : statuses.notExecutable);
    });
  });
}

function statusAfter(signal: NodeJS.Signals): number {
  return statuses.signalBase + constants.signals[signal];
}
