/**
 * The `persistence` benchmark group. Redis generates and saves each data set once. Redis and
 * Starling then load the saved files repeatedly, and save the data that they loaded. Each
 * measurement is a row of the report.
 *
 * Servers normally run on core 0 and the client on core 1. In the load and save measurements, a
 * server is allowed to use both cores, because Redis's child process and Starling's worker thread
 * need a second core. Throughput with the AOF enabled is measured on core 0 alone, like any other
 * throughput.
 */
import { type Attempt, measureFigures } from './attempt.ts';
import { forget, mixed, type SavedDataSet, save, strings } from './data-sets.ts';
import { type BenchOptions, isWanted } from './options.ts';
import { familyBytes } from './process-stats.ts';
import type { Figure, RowResult } from './report.ts';
import { idleSaveMs, saveUnderWrites, shareWhileSaving } from './saving.ts';
import { Server, type ServerName, type ServerOptions, startBoth, stopBoth } from './server.ts';
import { inPairs, type Pair, pairsOf } from './statistics.ts';
import { measureThroughput } from './throughput.ts';
import { shareOf, type Workload, workloads } from './workloads.ts';

interface Scene {
  readonly data: SavedDataSet;
  readonly keys: number;
  readonly pairs: number;
}

interface LoadRow {
  readonly row: string;
  readonly measure: (scene: Scene) => Promise<readonly Figure[]>;
}

interface SaveRow {
  readonly row: string;
  readonly measure: (scene: Scene, servers: Pair<Server>) => Promise<readonly Figure[]>;
}

const stringKeys = 5_000_000;
const mixedKeys = 1_000_000;

const loadRows: readonly LoadRow[] = [
  { row: 'rdb-load', measure: rdbLoad },
  { row: 'aof-load', measure: aofLoad },
];
const idleRow: SaveRow = { row: 'bgsave', measure: idle };
const pauseRow: SaveRow = { row: 'bgsave-pause', measure: underWrites };
const throughputRow: SaveRow = { row: 'bgsave-set', measure: throughput };

export async function measurePersistence(
  options: BenchOptions,
  attempt: Attempt,
): Promise<RowResult[]> {
  // `pauseRow` comes first because it also measures memory, which needs servers that have not saved
  // yet.
  const busy = [pauseRow, idleRow, throughputRow];
  const ofStrings = { dataSet: strings, keys: stringKeys, saveRows: busy };
  const ofMixed = { dataSet: mixed, keys: mixedKeys, saveRows: [idleRow] };
  const results: RowResult[] = [];
  for (const { dataSet, keys, saveRows } of [ofStrings, ofMixed]) {
    const wantedKeys = Math.ceil(keys * options.keyShare);
    const isAsked = ({ row }: { readonly row: string }): boolean => isWanted(options.rows, row);
    const loads = loadRows.filter(isAsked);
    const saves = saveRows.filter(isAsked);
    if (loads.length + saves.length === 0) continue;
    const data = await save(dataSet(wantedKeys));
    const scene = { data, keys: wantedKeys, pairs: options.pairs };
    results.push(...(await rowsOf(scene, { loads, saves }, attempt)));
    forget(data);
  }
  return [...results, ...(await logRows(options, attempt))];
}

async function rowsOf(
  scene: Scene,
  { loads, saves }: { readonly loads: readonly LoadRow[]; readonly saves: readonly SaveRow[] },
  attempt: Attempt,
): Promise<RowResult[]> {
  const nameOf = (row: string): string => `${row}, ${scene.data.name}`;
  const loading = loads.map(({ measure, row }) => ({
    row: nameOf(row),
    measure: () => measure(scene),
  }));
  const results = await measureFigures({ rows: [] }, loading, attempt);
  if (saves.length === 0) return results;
  const servers = await startBoth({ files: scene.data.rdb, usesBothCores: true });
  const saving = saves.map(({ measure, row }) => ({
    row: nameOf(row),
    measure: () => measure(scene, servers),
  }));
  results.push(...(await measureFigures({ rows: [] }, saving, attempt)));
  await stopBoth(servers);
  return results;
}

async function rdbLoad({ data, pairs }: Scene): Promise<Figure[]> {
  const seconds = await loadSeconds(pairs, { files: data.rdb });
  const name = `RDB load time, ${data.name}`;
  return [{ name, unit: 's', target: { ratioMax: 1.1 }, pairs: seconds }];
}

async function aofLoad({ data, pairs }: Scene): Promise<Figure[]> {
  const seconds = await loadSeconds(pairs, { files: data.aof, args: ['--appendonly', 'yes'] });
  const name = `AOF load time, ${data.name}`;
  return [{ name, unit: 's', target: { ratioMax: 1.2 }, pairs: seconds }];
}

function loadSeconds(pairs: number, options: ServerOptions): Promise<Pair<number>[]> {
  return inPairs(pairs, async (name: ServerName) => {
    const server = await Server.start(name, { ...options, usesBothCores: true });
    await server.stop();
    return server.loadingMs / 1000;
  });
}

async function idle({ data, pairs }: Scene, servers: Pair<Server>): Promise<Figure[]> {
  const times = await inPairs(pairs, (server) => idleSaveMs(servers[server]));
  const seconds = pairsOf(times, (ms) => ms / 1000);
  const name = `BGSAVE of an idle server, ${data.name}`;
  return [{ name, unit: 's', target: { ratioMax: 1.3 }, pairs: seconds }];
}

async function throughput(scene: Scene, servers: Pair<Server>): Promise<Figure[]> {
  const { data, keys, pairs } = scene;
  const shares = await inPairs(pairs, (server) => shareWhileSaving(servers[server], keys));
  const percents = pairsOf(shares, (share) => share * 100);
  const name = `SET P=16 while BGSAVE runs, of that without, ${data.name}`;
  return [{ name, unit: '%', target: { leadMin: 10 }, pairs: percents }];
}

async function underWrites(scene: Scene, servers: Pair<Server>): Promise<Figure[]> {
  const { data, keys, pairs } = scene;
  // A server may retain memory that was copied during a save, so measure the baseline before any
  // save.
  const before = await inPairs(1, async (server) => familyBytes(servers[server].pid));
  const saves = await inPairs(pairs, async (name) => {
    const { firstPauseMs, mostBytes } = await saveUnderWrites(servers[name], keys);
    return { firstPauseMs, copiedBytes: mostBytes - before[0][name] };
  });
  const what = `BGSAVE under 20 000 SET/s, ${data.name}`;
  return [
    {
      name: `Longest pause when it starts: ${what}`,
      unit: 'ms',
      target: { ratioMax: 0.5 },
      pairs: pairsOf(saves, ({ firstPauseMs }) => firstPauseMs),
    },
    {
      name: `Memory copied: ${what}`,
      unit: 'MB',
      target: { ratioMax: 0.7 },
      pairs: pairsOf(saves, ({ copiedBytes }) => copiedBytes / 1e6),
    },
  ];
}

interface LogRow {
  readonly row: string;
  readonly policy: string;
  readonly pipeline: number;
  readonly target: number;
  /**
   * Multiplier for the number of requests that the ordinary SET workload sends. It is below 1 if
   * fsync makes the requests slow.
   */
  readonly share: number;
}

/**
 * Multiplier for the number of runs. Throughput runs are much shorter than saves and just as noisy,
 * so they are repeated more often.
 */
const pairsPerSave = 3;

const rowsOfLogs: readonly LogRow[] = [
  { row: 'aof-everysec', policy: 'everysec', pipeline: 1, target: 1, share: 1 },
  { row: 'aof-everysec', policy: 'everysec', pipeline: 16, target: 1.2, share: 1 },
  { row: 'aof-always', policy: 'always', pipeline: 1, target: 1, share: 0.5 },
];

/**
 * Measures SET throughput with the AOF enabled. Each row uses new servers, so that it does not
 * inherit another row's AOF.
 */
async function logRows(options: BenchOptions, attempt: Attempt): Promise<RowResult[]> {
  const results: RowResult[] = [];
  for (const { pipeline, policy, row, share, target } of rowsOfLogs) {
    if (!isWanted(options.rows, row, pipeline)) continue;
    const set = workloads.find((one) => one.name === 'SET' && one.pipeline === pipeline);
    const workload: Workload = {
      ...(set as Workload),
      client: 'benchmark',
      name: `SET, AOF ${policy}`,
      target,
      requests: shareOf((set as Workload).requests, options.requestShare * share),
    };
    const args = ['--appendonly', 'yes', '--appendfsync', policy];
    const result = await attempt(`${workload.name}, P=${pipeline}`, async () => {
      const servers = await startBoth({ args: [...args, '--auto-aof-rewrite-percentage', '0'] });
      const pairs = await measureThroughput(servers, workload, options.pairs * pairsPerSave);
      await stopBoth(servers);
      return { is: 'rate', row: workload, pairs };
    });
    results.push(result);
  }
  return results;
}
