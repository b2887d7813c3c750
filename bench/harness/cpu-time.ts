/**
 * The `cpu` benchmark group: Starling's CPU time per operation, compared with that of any number of
 * other servers (peers). The servers take turns in rounds of under 0.1 s, because the speed of a
 * shared machine changes within seconds. Each workload is one row of the report. Its result is the
 * median, over all rounds, of the peer's CPU time divided by Starling's.
 *
 * (1) The CPU time of a round is counted until the same server's next round starts, so that it
 *     includes background work such as garbage collection and fsync.
 * (2) The result should describe a server that has been running for a while. The warm-up therefore
 *     lasts until V8's compiler threads are nearly idle, or for `warmUpRoundsMax` rounds at most.
 *     All servers get the same requests.
 */
import { Connection } from './connection.ts';
import { type Clients, type CpuRow, cpuRows } from './cpu-rows.ts';
import { type BenchOptions, isWanted } from './options.ts';
import { cpuSeconds, threadCpuSeconds } from './process-stats.ts';
import { Server, type ServerOptions } from './server.ts';
import { median, percentile } from './statistics.ts';

const roundMs = 70;
const warmUpRoundsMin = 5;
const warmUpRoundsMax = 25;
const quietRounds = 3;
/**
 * A warm-up round counts as quiet if the main thread used at least this share of Starling's CPU
 * time.
 */
const quietMainShare = 0.97;

/** Stands in for the clients of a peer that lacks the row's command. */
const absent: Clients = { run: () => Promise.resolve(), close() {} };

export interface CpuResult {
  readonly name: string;
  readonly pipeline: number;
  readonly target: number;
  /**
   * Microseconds per operation in each round: first for Starling, then for each peer. A peer that
   * lacks the command has no rounds.
   */
  readonly rounds: readonly (readonly number[])[];
  /** Set if the row could not be measured. */
  readonly failure?: string;
}

export async function measureCpuTimes(options: BenchOptions): Promise<CpuResult[]> {
  const results: CpuResult[] = [];
  // Workloads share servers if possible, so that V8 does not optimize for a single workload.
  let shared: Server[] | undefined;
  for (const row of cpuRows.filter((one) => isWanted(options.rows, one.name, one.pipeline))) {
    const { name, pipeline, target } = row;
    const startMs = performance.now();
    const servers = (row.server === undefined && shared) || (await startAll(options, row.server));
    let failure: string | undefined;
    try {
      const rounds = await measureRow(row, servers, options.pairs);
      results.push({ name, pipeline, target, rounds });
    } catch (error) {
      failure = error instanceof Error ? error.message : String(error);
      results.push({ name, pipeline, target, rounds: [], failure });
    }
    if (row.server === undefined) shared = failure === undefined ? servers : undefined;
    if (servers !== shared) await stopAll(servers);
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    console.error(`${seconds.padStart(6)} s  ${name}, P=${pipeline}: ${failure ?? 'measured'}`);
  }
  await stopAll(shared ?? []);
  return results;
}

async function startAll(options: BenchOptions, server: ServerOptions = {}): Promise<Server[]> {
  const peers = options.peers.map((program) => Server.start('redis', { ...server, program }));
  return Promise.all([Server.start('starling', server), ...peers]);
}

async function stopAll(servers: readonly Server[]): Promise<void> {
  for (const server of servers) await server.stop();
}

async function measureRow(row: CpuRow, servers: readonly Server[], count: number) {
  const clients: Clients[] = [];
  try {
    for (const server of servers) {
      const connection = await Connection.open(server.port);
      await connection.run(['FLUSHALL']);
      const { needs } = row;
      const isMissing = needs !== undefined && !(await hasCommand(connection, needs));
      connection.close();
      clients.push(isMissing ? absent : await row.open(server));
    }
    const operations = await warmUp(row, clients, servers[0].pid);
    const marks = servers.map((): number[] => []);
    for (let round = 0; round < count; round++) {
      for (let turn = 0; turn < servers.length; turn++) {
        const i = (round + turn) % servers.length;
        marks[i].push(cpuSeconds(servers[i].pid));
        await clients[i].run(operations);
      }
    }
    return marks.map((starts, i) => {
      if (clients[i] === absent) return [];
      const ends = [...starts.slice(1), cpuSeconds(servers[i].pid)];
      return starts.map((start, round) => ((ends[round] - start) * 1e6) / operations);
    });
  } finally {
    for (const opened of clients) await opened.close();
  }
}

async function hasCommand(connection: Connection, name: string): Promise<boolean> {
  return (await connection.ask(['COMMAND', 'LIST', 'FILTERBY', 'PATTERN', name])) !== '*0\r\n';
}

/** Warms up the servers, see (2). Returns the number of operations that fit in a round. */
async function warmUp(row: CpuRow, clients: readonly Clients[], ownPid: number): Promise<number> {
  const operations = row.warmUp / warmUpRoundsMin;
  let fastestMs = Number.POSITIVE_INFINITY;
  for (let round = 0, quiet = 0; round < warmUpRoundsMax && quiet < quietRounds; round++) {
    const [all, main] = [cpuSeconds(ownPid), threadCpuSeconds(ownPid)];
    let slowestMs = 0;
    for (const opened of clients) {
      const startMs = performance.now();
      await opened.run(operations);
      slowestMs = Math.max(slowestMs, performance.now() - startMs);
    }
    fastestMs = Math.min(fastestMs, slowestMs);
    const mainShare = (threadCpuSeconds(ownPid) - main) / (cpuSeconds(ownPid) - all);
    const isQuiet = round >= warmUpRoundsMin - quietRounds && mainShare >= quietMainShare;
    quiet = isQuiet ? quiet + 1 : 0;
  }
  return row.pipeline * Math.ceil((operations * roundMs) / fastestMs / row.pipeline);
}

/** Returns a Markdown table. A ratio above 1 means that Starling needs less CPU time. */
export function cpuTable(results: readonly CpuResult[], peers: readonly string[]): string {
  const columns = peers.flatMap((peer) => [`${peer} µs`, 'Ratio (quartiles)']);
  const head = ['Workload', 'P', 'Target', 'Starling µs', ...columns];
  const lines = [head, head.map(() => '---'), ...results.map(cellsOf)];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

function cellsOf({ failure, name, pipeline, rounds, target }: CpuResult): string[] {
  const start = [name, String(pipeline), target.toFixed(2)];
  if (failure !== undefined) return [...start, `not measured: ${failure}`];
  const [own, ...peers] = rounds;
  const compared = peers.flatMap((peer) => {
    if (peer.length === 0) return ['', ''];
    const ratios = peer.map((us, round) => us / own[round]).sort((a, b) => a - b);
    const [low, high] = [25, 75].map((percent) => percentile(ratios, percent).toFixed(2));
    return [median(peer).toFixed(2), `${median(ratios).toFixed(2)} (${low}–${high})`];
  });
  return [...start, median(own).toFixed(2), ...compared];
}
