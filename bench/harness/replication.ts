/**
 * The `replication` group, which compares a Redis primary and replica with a Starling
 * primary and replica. The primary runs on core 0 and the client on core 1, as in the other groups.
 * The replica uses both cores. During a full sync the primary is also allowed to use both, because
 * Redis's child process and Starling's worker thread need a second core.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { untilPrecisely as until } from '../../test/until.ts';
import { valueBytes } from './commands.ts';
import { Connection } from './connection.ts';
import { forget, type SavedDataSet, save, strings } from './data-sets.ts';
import { type Figure, type FigureRows, pairCount, scaled } from './figure.ts';
import { OpenLoop } from './saving.ts';
import { Server, type ServerName, type ServerOptions } from './server.ts';
import { inPairs, median, pairsOf } from './statistics.ts';
import { Wire } from './wire.ts';

/** Start full syncs without delay, and never disconnect a slow replica. */
const args = [
  ...['--repl-diskless-sync', 'yes', '--repl-diskless-sync-delay', '0'],
  ...['--client-output-buffer-limit', 'replica 0 0 0'],
];
const keyCount = 1_000_000;

class ReplicaPair {
  readonly primary: Server;
  readonly replica: Server;
  readonly #toPrimary: Connection;
  readonly #toReplica: Connection;

  private constructor(servers: readonly Server[], connections: readonly Connection[]) {
    [this.primary, this.replica] = servers;
    [this.#toPrimary, this.#toReplica] = connections;
  }

  /** Starts both servers. Replication does not begin until `join` is called. */
  static async start(name: ServerName, options: ServerOptions): Promise<ReplicaPair> {
    const all = { ...options, args: [...args, ...(options.args ?? [])] };
    const primary = await Server.start(name, all);
    const replica = await Server.start(name, { args, usesBothCores: true });
    const connections = [await Connection.open(primary.port), await Connection.open(replica.port)];
    return new ReplicaPair([primary, replica], connections);
  }

  async stop(): Promise<void> {
    this.#toPrimary.close();
    this.#toReplica.close();
    await this.replica.stop();
    await this.primary.stop();
  }

  /** Starts replication and returns the time until the replica is in sync. */
  async join(port = this.primary.port): Promise<number> {
    const startMs = performance.now();
    await this.#toReplica.run(['REPLICAOF', '127.0.0.1', String(port)]);
    await until(() => this.#isLinked());
    return performance.now() - startMs;
  }

  /** Returns the time until the replica reaches the primary's current offset. */
  async catchUp(): Promise<number> {
    const startMs = performance.now();
    const target = await this.#offset(this.#toPrimary, 'master_repl_offset');
    await until(async () => (await this.#offset(this.#toReplica, 'slave_repl_offset')) >= target);
    return performance.now() - startMs;
  }

  /** Kills the link and returns the time that the partial resync takes. */
  async rejoin(): Promise<number> {
    const before = await this.#partialSyncs();
    const startMs = performance.now();
    await this.#toPrimary.run(['CLIENT', 'KILL', 'TYPE', 'replica']);
    await until(async () => (await this.#partialSyncs()) > before && (await this.#isLinked()));
    return performance.now() - startMs;
  }

  /**
   * Cuts the network for `outageMs`. Returns the time from the end of the outage until the replica
   * has completed a partial resync.
   */
  async outlast(wire: Wire, outageMs: number): Promise<number> {
    const before = await this.#partialSyncs();
    wire.cut();
    await sleep(outageMs);
    await wire.heal();
    const startMs = performance.now();
    await until(() => this.#isLinked());
    if ((await this.#partialSyncs()) === before) throw new Error('it was given everything again');
    return performance.now() - startMs;
  }

  async #isLinked(): Promise<boolean> {
    return (await this.#toReplica.ask(['INFO', 'replication'])).includes('master_link_status:up');
  }

  #partialSyncs(): Promise<number> {
    return this.#offset(this.#toPrimary, 'sync_partial_ok', 'stats');
  }

  async #offset(from: Connection, field: string, section = 'replication'): Promise<number> {
    const info = await from.ask(['INFO', section]);
    return Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(info)?.[1]);
  }
}

export const replicationRows: FigureRows = {
  'full-sync': fullSync,
  'catch-up': catchUp,
  'partial-sync': partialSync,
  'link-back': linkBack,
};

const fullSyncKeys = 5_000_000;

async function fullSync(): Promise<Figure[]> {
  const keys = scaled(fullSyncKeys);
  const data = await save(strings(keys));
  const copies = await inPairs(pairCount, async (name) => {
    const idle = await copy(name, data);
    return { idle: idle.ms, busy: await copy(name, data, keys) };
  });
  forget(data);
  const what = `Full synchronization without a disk, ${data.name}`;
  return [
    {
      name: `${what}, idle`,
      unit: 's',
      better: 'lower',
      pairs: pairsOf(copies, ({ idle }) => idle / 1000),
    },
    {
      name: `${what}, at 20 000 SET/s`,
      unit: 's',
      better: 'lower',
      pairs: pairsOf(copies, ({ busy }) => busy.ms / 1000),
    },
    {
      name: 'Longest pause on the primary meanwhile',
      unit: 'ms',
      better: 'lower',
      pairs: pairsOf(copies, ({ busy }) => busy.longestMs),
    },
  ];
}

/**
 * Measures a full sync. If `keys` is given, a client writes to that many keys at a fixed rate
 * during the sync.
 */
async function copy(
  name: ServerName,
  data: SavedDataSet,
  keys?: number,
): Promise<{ readonly ms: number; readonly longestMs: number }> {
  const pair = await ReplicaPair.start(name, { files: data.rdb, usesBothCores: true });
  const load = keys === undefined ? undefined : await OpenLoop.start(pair.primary.port, keys);
  try {
    await load?.longestMs();
    const ms = await pair.join();
    return { ms, longestMs: (await load?.longestMs()) ?? 0 };
  } finally {
    load?.stop();
    await pair.stop();
  }
}

const missedBytes = 1_000_000_000;
const missedRequest = ['SET', 'key:__rand_int__', 'x'.repeat(valueBytes)];
const missedRequestBytes = 117;

/**
 * Suspends the replica's process while the primary takes writes, then resumes it and measures how
 * fast it catches up.
 */
async function catchUp(): Promise<Figure[]> {
  const count = Math.ceil(scaled(missedBytes) / missedRequestBytes);
  const megabytes = (count * missedRequestBytes) / 1e6;
  const rates = await inPairs(pairCount, async (name) => {
    const pair = await ReplicaPair.start(name, { args: ['--repl-backlog-size', '2gb'] });
    const connection = await Connection.open(pair.primary.port);
    try {
      await pair.join();
      await connection.load({ command: missedRequest, count: scaled(keyCount) });
      await pair.catchUp();
      process.kill(pair.replica.pid, 'SIGSTOP');
      await connection.load({ command: missedRequest, count });
      process.kill(pair.replica.pid, 'SIGCONT');
      return (megabytes * 1000) / (await pair.catchUp());
    } finally {
      connection.close();
      await pair.stop();
    }
  });
  const name = `A replica catches up with ${(megabytes / 1000).toFixed(1)} GB of SETs`;
  return [{ name, unit: 'MB/s', better: 'higher', pairs: rates }];
}

const cuts = 20;
/** The number of disconnections before the measurement, which let V8 optimize the resync code. */
const cutsBefore = 2000;

async function partialSync(): Promise<Figure[]> {
  const couples = {
    redis: await ReplicaPair.start('redis', {}),
    starling: await ReplicaPair.start('starling', {}),
  };
  for (const pair of Object.values(couples)) {
    await pair.join();
    for (let cut = 0; cut < cutsBefore; cut++) await pair.rejoin();
  }
  const times = await inPairs(pairCount, async (name) => {
    const ms: number[] = [];
    for (let cut = 0; cut < cuts; cut++) ms.push(await couples[name].rejoin());
    return median(ms);
  });
  for (const pair of Object.values(couples)) await pair.stop();
  const name = 'From a cut link until the replica goes on';
  return [{ name, unit: 'ms', better: 'lower', pairs: times }];
}

const outages = 9;
/**
 * Outages differ in length, so that they end at different points in the replica's reconnect
 * interval.
 */
const outageMs = (number: number): number => 1000 + 110 * number;

async function linkBack(): Promise<Figure[]> {
  const times = await inPairs(pairCount, async (name) => {
    const pair = await ReplicaPair.start(name, {});
    const wire = new Wire(pair.primary.port);
    await wire.heal();
    await pair.join(wire.port);
    const ms: number[] = [];
    for (let i = 0; i < outages; i++) ms.push(await pair.outlast(wire, outageMs(i)));
    wire.cut();
    await pair.stop();
    return median(ms);
  });
  const name = 'From the return of a link that was away until the replica goes on';
  return [{ name, unit: 'ms', better: 'lower', pairs: times }];
}
