/**
 * The `sentinel` group: three Starling Sentinels versus three Redis Sentinels with the
 * same configuration. Servers run on core 0. Sentinels share core 1 with the client, which is
 * mostly idle.
 *
 * (1) When automatic failover is timed, both kinds of Sentinel monitor Redis servers, so that only
 *     the Sentinels differ.
 * (2) Each run uses new servers and Sentinels. The Sentinels have discovered each other before the
 *     primary is made to fail.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { untilPrecisely as until } from '../../test/until.ts';
import { sized } from '../figures/measurement.ts';
import { type Command, encode } from './commands.ts';
import { Connection } from './connection.ts';
import type { Figure, FigureRows } from './figure.ts';
import { residentBytes } from './process-stats.ts';
import { freePort, Server, type ServerName, temporaryDirectory } from './server.ts';
import { inPairs, pairsOf } from './statistics.ts';

const ourSentinel = fileURLToPath(new URL('../../src/bin/starling-sentinel.js', import.meta.url));
const programs: Readonly<Record<ServerName, readonly string[]>> = {
  redis: ['redis-sentinel'],
  starling: [process.execPath, ourSentinel],
};
const sentinelCount = 3;
const watched = 'mymaster';
const pong = '+PONG\r\n';

class Sentinel {
  readonly port: number;
  readonly pid: number;
  readonly #child: ChildProcess;
  readonly #directory: string;

  private constructor(child: ChildProcess, port: number, directory: string) {
    this.#child = child;
    this.pid = child.pid ?? 0;
    this.port = port;
    this.#directory = directory;
  }

  static async start(name: ServerName, primaryPort: number): Promise<Sentinel> {
    const port = await freePort();
    const directory = temporaryDirectory();
    const file = join(directory, 'sentinel.conf');
    const lines = [
      `port ${port}`,
      'bind 127.0.0.1',
      `sentinel monitor ${watched} 127.0.0.1 ${primaryPort} 2`,
      `sentinel down-after-milliseconds ${watched} 1000`,
      `sentinel failover-timeout ${watched} 60000`,
    ];
    writeFileSync(file, `${lines.join('\n')}\n`);
    const [program, ...args] = [...programs[name], file];
    const child = spawn(program, args, { cwd: directory, stdio: 'ignore' });
    child.on('error', () => {});
    const sentinel = new Sentinel(child, port, directory);
    process.once('exit', sentinel.#kill);
    await until(() => sentinel.#answers());
    return sentinel;
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const gone = once(this.#child, 'exit');
      this.#child.kill('SIGKILL');
      await gone;
    }
    process.off('exit', this.#kill);
    this.#kill();
  }

  /**
   * Sends a command on a new socket. `Connection` cannot be used, because it finds the end of a
   * reply with ECHO, which Sentinels do not support.
   */
  async ask(command: Command): Promise<string> {
    const socket = connect({ port: this.port, host: '127.0.0.1', noDelay: true });
    socket.setEncoding('latin1');
    socket.write(encode(command) + encode(['PING']), 'latin1');
    let reply = '';
    for await (const text of socket) {
      reply += text;
      if (reply.endsWith(pong)) return reply.slice(0, -pong.length);
    }
    throw new Error('a Sentinel closed the connection');
  }

  async #answers(): Promise<boolean> {
    if (this.#child.exitCode !== null) throw new Error('a Sentinel did not start');
    return this.ask(['PING']).then(
      () => true,
      () => false,
    );
  }

  /** Returns true if this Sentinel could lead a failover. */
  async isReady(): Promise<boolean> {
    const quorum = await this.ask(['SENTINEL', 'CKQUORUM', watched]);
    const replicas = await this.ask(['SENTINEL', 'REPLICAS', watched]);
    const hasReplica = /master-link-status\r\n\$2\r\nok\r\n/.test(replicas);
    return quorum.startsWith(`+OK ${sentinelCount} usable`) && hasReplica;
  }

  readonly #kill = (): void => {
    this.#child.kill('SIGKILL');
    rmSync(this.#directory, { recursive: true, force: true });
  };
}

/** A primary, its replica, and three Sentinels that have discovered both servers and each other. */
class Group {
  readonly primary: Server;
  readonly replica: Server;
  readonly sentinels: readonly Sentinel[];

  private constructor([primary, replica]: readonly Server[], sentinels: readonly Sentinel[]) {
    this.primary = primary;
    this.replica = replica;
    this.sentinels = sentinels;
  }

  static async start(sentinels: ServerName, servers: ServerName): Promise<Group> {
    const primary = await Server.start(servers);
    const follows = ['--replicaof', `127.0.0.1 ${primary.port}`];
    const replica = await Server.start(servers, { args: follows });
    const all: Sentinel[] = [];
    while (all.length < sentinelCount) all.push(await Sentinel.start(sentinels, primary.port));
    for (const sentinel of all) await until(() => sentinel.isReady());
    return new Group([primary, replica], all);
  }

  async stop(): Promise<void> {
    for (const each of [...this.sentinels, this.replica, this.primary]) await each.stop();
  }
}

const runs = sized(7, 1);

export const sentinelRows: FigureRows = {
  killed: () => failover('kill -9 of the primary', 'SIGKILL', runs),
  hanging: () => failover('SIGSTOP of the primary', 'SIGSTOP', runs),
  planned: () => plannedFailover(runs),
  'asked-killed': () => askedFailover('kill -9', 'SIGKILL'),
  'asked-hanging': () => askedFailover('SIGSTOP', 'SIGSTOP'),
  size: () => size(runs),
};

// Automatic failover.

/**
 * The delay before the primary fails. It grows with each pair of runs (one Redis, one Starling), so
 * that failures occur at different points in the Sentinels' polling interval.
 */
const restMs = (pair: number): number => 2000 + 170 * pair;

async function failover(what: string, signal: NodeJS.Signals, count: number): Promise<Figure[]> {
  let runs = 0;
  const times = await inPairs(count, async (name) => {
    const group = await Group.start(name, 'redis');
    try {
      await sleep(restMs(runs++ >> 1));
      const startMs = performance.now();
      process.kill(group.primary.pid, signal);
      await until(() => takesWrites(group.replica));
      return performance.now() - startMs;
    } finally {
      await group.stop();
    }
  });
  const name = `From ${what} until the first write at the new one`;
  return [{ name, unit: 'ms', better: 'lower', pairs: times }];
}

async function takesWrites({ port }: Server): Promise<boolean> {
  const connection = await Connection.open(port);
  try {
    await connection.run(['SET', 'key', 'value']);
    return true;
  } catch {
    return false;
  } finally {
    connection.close();
  }
}

// Manual failover.

const writers = 10;
const writesBeforeMs = 500;
/**
 * The wait before lost writes are counted. The clients of both servers are disconnected at the end
 * of a failover, so the connection that counts the writes must be opened after that.
 */
const settleMs = 500;

/**
 * Counts the acknowledged writes that SENTINEL FAILOVER loses. Starling Sentinels monitor Starling
 * servers here, because a Starling primary takes part in the failover: it hands its role over to
 * the replica.
 */
async function plannedFailover(count: number): Promise<Figure[]> {
  const lost = await inPairs(count, async (name) => {
    const group = await Group.start(name, name);
    try {
      const { port } = group.primary;
      const written = Promise.all(Array.from({ length: writers }, (_, i) => writeAll(port, i)));
      await sleep(writesBeforeMs);
      await group.sentinels[0].ask(['SENTINEL', 'FAILOVER', watched]);
      const keys = await written;
      await until(() => takesWrites(group.replica));
      await sleep(settleMs);
      return await missingOf(group.replica, keys);
    } finally {
      await group.stop();
    }
  });
  const name = 'Acknowledged writes lost by a planned failover';
  return [{ name, unit: 'writes', better: 'lower', pairs: lost }];
}

/** Writes until the server refuses, and returns the keys of the acknowledged writes. */
async function writeAll(port: number, writer: number): Promise<string[]> {
  const connection = await Connection.open(port);
  const keys: string[] = [];
  try {
    for (;;) {
      const key = `key:${writer}:${keys.length}`;
      await connection.run(['SET', key, 'value']);
      keys.push(key);
    }
  } catch {
    return keys;
  } finally {
    connection.close();
  }
}

async function missingOf(server: Server, written: readonly string[][]): Promise<number> {
  const connection = await Connection.open(server.port);
  try {
    let missing = 0;
    for (const keys of written) {
      const found = await connection.ask(['EXISTS', ...keys]);
      missing += keys.length - Number(found.slice(1));
    }
    return missing;
  } finally {
    connection.close();
  }
}

// Manual failover while the primary fails.

/**
 * The delays from the primary's failure to SENTINEL FAILOVER, one for each pair of runs. -1 sends
 * the command just before the failure. The Sentinels detect the failure after 1 to 2 seconds.
 */
const askedAfterMs = [-1, 0, 300, 700, 1100];

/** Starling Sentinels monitor Starling servers here, as in `plannedFailover`. */
async function askedFailover(what: string, signal: NodeJS.Signals): Promise<Figure[]> {
  let runs = 0;
  const times = await inPairs(askedAfterMs.length, async (name) => {
    const afterMs = askedAfterMs[runs++ >> 1];
    const group = await Group.start(name, name);
    try {
      const [sentinel] = group.sentinels;
      const ask = () => sentinel.ask(['SENTINEL', 'FAILOVER', watched]);
      await sleep(restMs(0));
      if (afterMs < 0) await ask();
      const startMs = performance.now();
      process.kill(group.primary.pid, signal);
      if (afterMs >= 0) await sleep(afterMs).then(ask);
      await until(async () => {
        const reported = await sentinel.ask(['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', watched]);
        return reported.endsWith(`\r\n${group.replica.port}\r\n`) && takesWrites(group.replica);
      });
      return performance.now() - startMs;
    } finally {
      await group.stop();
    }
  });
  const name = `From ${what} until clients are sent to the new one, with SENTINEL FAILOVER`;
  return [{ name, unit: 'ms', better: 'lower', pairs: times }];
}

// Memory and startup time of a Sentinel, compared with those of a server.

interface Size {
  readonly startMs: number;
  readonly megabytes: number;
}

async function size(count: number): Promise<Figure[]> {
  const sizes = await inPairs(count, async (name) => {
    const beganMs = performance.now();
    const server = await Server.start(name);
    const serverMs = performance.now() - beganMs;
    const sentinel = await Sentinel.start(name, server.port);
    const sentinelMs = performance.now() - beganMs - serverMs;
    await sleep(restMs(0));
    const found = {
      server: sizeOf(server.pid, serverMs),
      sentinel: sizeOf(sentinel.pid, sentinelMs),
    };
    await sentinel.stop();
    await server.stop();
    return found;
  });
  const figures = (what: string, unit: string, of: (size: Size) => number): Figure[] => [
    {
      name: `${what} of a Sentinel`,
      unit,
      better: 'lower',
      pairs: pairsOf(sizes, ({ sentinel }) => of(sentinel)),
    },
    {
      name: `${what} of a Sentinel, of that of a server`,
      unit: '%',
      better: 'lower',
      pairs: pairsOf(sizes, ({ sentinel, server }) => (100 * of(sentinel)) / of(server)),
    },
  ];
  return [
    ...figures('Resident memory', 'MB', ({ megabytes }) => megabytes),
    ...figures('Start', 'ms', ({ startMs }) => startMs),
  ];
}

function sizeOf(pid: number, startMs: number): Size {
  return { startMs, megabytes: residentBytes(pid) / 1e6 };
}
