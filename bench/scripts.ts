/**
 * Measures the CPU time of Lua scripts and functions beside Redis, with a pipeline of 16. A ratio
 * above 1 means that Starling is faster.
 *
 *   node bench/scripts.ts [--packages DIRECTORY] [--previous SERVER.js] [PATTERN]
 *
 * `--packages` names the directory with the libraries whose scripts are measured. By default it is
 * that of `npm run client-test`. `--previous` adds another build of Starling. `PATTERN` selects
 * rows.
 */
import { createHash } from 'node:crypto';
import { parseArgs } from 'node:util';
import { LoopClients } from './harness/closed-loop.ts';
import { type Command, encode } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { type Clients, inRounds, startAll, stopAll } from './harness/cpu-time.ts';
import { usualPeers } from './harness/peers.ts';
import {
  allBullScripts,
  libraryOf,
  libraryShapes,
  ownShapes,
  type ScriptShape,
} from './harness/script-shapes.ts';
import { moveToClientCore, type Server } from './harness/server.ts';
import { median } from './harness/statistics.ts';

interface Row {
  readonly name: string;
  readonly setUp: readonly Command[];
  /** Returns request number `i`. The requests are repeated after `variants` of them. */
  readonly request: (i: number) => Command;
  readonly variants?: number;
  readonly pipeline?: number;
}

const warmUpMs = 800;
const roundMs = 20;
const rounds = 7;

function rowsOf({ args, keys, name, setUp = [], text }: ScriptShape, index: number): Row[] {
  const rest = [String(keys.length), ...keys, ...args];
  const sha = createHash('sha1').update(text, 'latin1').digest('hex');
  const library = libraryOf(`shape${index}`, [text]);
  return [
    {
      name: `${name}, EVALSHA`,
      setUp: [...setUp, ['SCRIPT', 'LOAD', text]],
      request: () => ['EVALSHA', sha, ...rest],
    },
    {
      name: `${name}, FCALL`,
      setUp: [...setUp, ['FUNCTION', 'LOAD', library]],
      request: () => ['FCALL', `shape${index}_0`, ...rest],
    },
  ];
}

function compilingRows(): Row[] {
  const [lock, , bucket] = ownShapes;
  const padded = `${lock.text}\n--${'-'.repeat(4000)}`;
  const library = libraryOf('bull', allBullScripts());
  const load = `FUNCTION LOAD of ${Math.round(library.length / 1000)} KB`;
  const bucketArgs = ['1', ...bucket.keys, ...bucket.args];
  return [
    {
      name: 'EVAL, the same 4 KB text',
      setUp: [],
      request: () => ['EVAL', padded, '1', 'none', 'x'],
    },
    // There are more variants than the script cache holds.
    {
      name: 'EVAL, a new text of one line',
      setUp: [],
      request: (i) => ['EVAL', `return redis.call('SET', 'key:${i % 10}', 'value ${i}')`, '0'],
      variants: 4096,
    },
    {
      name: 'EVAL, a new token bucket',
      setUp: [],
      request: (i) => ['EVAL', bucket.text.replace('60', String(1000 + i)), ...bucketArgs],
      variants: 4096,
    },
    {
      name: `${load}, changed`,
      setUp: [],
      request: (i) => ['FUNCTION', 'LOAD', 'REPLACE', `${library}--${i}`],
      variants: 2,
      pipeline: 1,
    },
    {
      name: `${load}, unchanged`,
      setUp: [],
      request: () => ['FUNCTION', 'LOAD', 'REPLACE', library],
      pipeline: 1,
    },
  ];
}

async function open(
  { pipeline = 16, request, setUp, variants = pipeline }: Row,
  { port }: Server,
): Promise<Clients> {
  const connection = await Connection.open(port);
  // The last command checks that the request gets no error.
  for (const command of [['FLUSHALL'], ...setUp, request(0)]) await connection.run(command);
  connection.close();
  const batches = Array.from({ length: variants / pipeline }, (_, batch) => {
    const requests = Array.from({ length: pipeline }, (_, i) => request(batch * pipeline + i));
    return Buffer.from(requests.map(encode).join(''), 'latin1');
  });
  let sent = 0;
  return LoopClients.open({
    port,
    pipeline,
    connections: pipeline === 1 ? 1 : 4,
    batches: () => () => batches[++sent % batches.length],
    reply: { replies: pipeline },
  });
}

/** Runs requests for `ms`, and returns how many of them fit in a round at the end of that time. */
async function warmUp(clients: Clients, pipeline: number, ms: number): Promise<number> {
  let operations = pipeline;
  for (const endMs = performance.now() + ms; performance.now() < endMs;) {
    const startMs = performance.now();
    await clients.run(operations);
    const fitting = (operations * roundMs) / (performance.now() - startMs);
    operations = pipeline * Math.ceil(fitting / pipeline);
  }
  return operations;
}

/** Returns the microseconds per request of each server. */
async function measure(row: Row, servers: readonly Server[]): Promise<number[]> {
  const clients: Clients[] = [];
  let operations = Infinity;
  for (const server of servers) {
    const opened = await open(row, server);
    const ms = server.isStarling ? warmUpMs : 2 * roundMs;
    operations = Math.min(operations, await warmUp(opened, row.pipeline ?? 16, ms));
    clients.push(opened);
  }
  const times = await inRounds(servers, clients, { operations, rounds });
  for (const opened of clients) await opened.close();
  return times.map((each) => median([...each]));
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { packages: { type: 'string' }, previous: { type: 'string' } },
});
const pattern = new RegExp(positionals[0] ?? '');
const shapes = [...ownShapes, ...libraryShapes(values.packages ?? 'test/clients/node_modules')];
const peers = new Map([['Redis', usualPeers.get('Redis') ?? []]]);
if (values.previous !== undefined) peers.set('Previous', [process.execPath, values.previous]);

moveToClientCore();
const servers = await startAll(peers);
const runningRows = shapes.flatMap(rowsOf);
// The server's own code must be warm before the first row.
for (const row of runningRows.filter(({ name }) => name.endsWith('EVALSHA'))) {
  for (const server of servers.filter(({ isStarling }) => isStarling)) {
    const clients = await open(row, server);
    await warmUp(clients, 16, warmUpMs);
    await clients.close();
  }
}
const columns = [
  'Script',
  'Starling µs',
  ...[...peers.keys()].map((name) => `${name} µs`),
  'Ratio',
];
console.log(`| ${columns.join(' | ')} |\n|${' --- |'.repeat(columns.length)}`);
for (const [rows, hasMean] of [
  [runningRows, true],
  [compilingRows(), false],
] as const) {
  const logRatios: number[] = [];
  for (const row of rows.filter(({ name }) => pattern.test(name))) {
    const us = await measure(row, servers);
    const ratio = us[1] / us[0];
    logRatios.push(Math.log(ratio));
    console.log(
      `| ${row.name} | ${us.map((each) => each.toFixed(1)).join(' | ')} | ${ratio.toFixed(2)} |`,
    );
  }
  if (!hasMean || logRatios.length === 0) continue;
  const mean = Math.exp(logRatios.reduce((sum, each) => sum + each) / logRatios.length);
  console.log(`| Geometric mean |${' |'.repeat(servers.length)} ${mean.toFixed(2)} |`);
}
await stopAll(servers);
