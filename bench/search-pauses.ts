/**
 * Measures the latency of an unrelated client while a search index is built, saved, purged of
 * deleted documents and dropped. The client sends a PING 1 ms after each reply. After each of these
 * steps, the client pings the idle server for the same length of time, which shows the pauses that
 * the machine itself causes.
 *
 *   npm run bundle
 *   node dist/bench/search-pauses.js [--size 100000] [--cases text,hash,json,hnsw]
 *       [--packages DIRECTORY] [--one-core] [--idle-seconds-max N]
 *
 * The text is from WordNet, and the vectors have 100 random components. The server is allowed to
 * use the client's core as well as its own, because V8 compiles and collects garbage in separate
 * threads. With `--one-core`, those threads share a core with the thread that serves clients.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Prng } from '../src/base/prng.ts';
import { type Command, encode } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { cpuSeconds } from './harness/process-stats.ts';
import { moveToClientCore, Server } from './harness/server.ts';
import { percentile } from './harness/statistics.ts';
import { installWordNet, readDefinitions } from './harness/wordnet.ts';

interface Case {
  readonly schema: string;
  write(key: string, i: number): Command;
  /**
   * The number of keys per UNLINK. It is small for vectors, because UNLINK also removes each vector
   * from the HNSW graph.
   */
  readonly deletedAtOnce: number;
  readonly drop: string;
}

const dimensions = 100;
const writtenAtOnce = 2000;
const warmUpMs = 500;
/** The server counts as idle once it has used less than a fifth of a core for this long. */
const quietMs = 300;
/** How long to wait for the garbage collection that releases a dropped index's memory. */
const collectionMs = 1500;

const { values } = parseArgs({
  options: {
    size: { type: 'string', default: '100000' },
    cases: { type: 'string', default: 'text,hash,json,hnsw' },
    packages: { type: 'string' },
    'one-core': { type: 'boolean' },
    'idle-seconds-max': { type: 'string', default: 'Infinity' },
  },
});
const size = Number(values.size);
const program = fileURLToPath(new URL('../package/bin/starling-server.js', import.meta.url));
const definitions = readDefinitions(values.packages ?? installWordNet());
const prng = new Prng(1);

const fieldTypes = { text: 'TEXT', id: 'TAG', price: 'NUMERIC SORTABLE', location: 'GEO' };
const schemaOf = (prefix: string): string =>
  Object.entries(fieldTypes)
    .map(([name, type]) => `${prefix}${name} AS ${name} ${type}`)
    .join(' ');

const cases: Readonly<Record<string, Case>> = {
  text: {
    schema: 'STOPWORDS 0 SCHEMA text TEXT NOSTEM',
    write: (key, i) => ['HSET', key, 'text', definitions[i % definitions.length]],
    deletedAtOnce: 100,
    drop: 'FT.DROPINDEX index DD',
  },
  hash: {
    schema: `SCHEMA ${schemaOf('')}`,
    write: (key, i) => ['HSET', key, ...Object.entries(documentOf(i)).flat().map(String)],
    deletedAtOnce: 50,
    drop: 'FT.DROPINDEX index DD',
  },
  json: {
    schema: `ON JSON SCHEMA ${schemaOf('$.')}`,
    write: (key, i) => ['JSON.SET', key, '$', JSON.stringify(documentOf(i))],
    deletedAtOnce: 50,
    drop: 'FLUSHDB ASYNC',
  },
  hnsw: {
    schema: `SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM ${dimensions} DISTANCE_METRIC COSINE`,
    write: (key) => ['HSET', key, 'v', randomVector()],
    deletedAtOnce: 2,
    drop: 'FT.DROPINDEX index DD',
  },
};

function documentOf(i: number): Record<keyof typeof fieldTypes, string | number> {
  return {
    text: definitions[i % definitions.length],
    id: `id${i}`,
    price: prng.below(1e6) / 100,
    location: `${prng.below(36_000) / 100 - 180},${prng.below(16_000) / 100 - 80}`,
  };
}

function randomVector(): string {
  const vector = Float32Array.from({ length: dimensions }, () => prng.below(2001) - 1000);
  return Buffer.from(vector.buffer).toString('latin1');
}

/** Returns the sorted round-trip times in milliseconds while `work` runs. */
async function pingDuring(port: number, work: () => Promise<unknown>): Promise<Float64Array> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  const ping = async (): Promise<number> => {
    const startMs = performance.now();
    socket.write('*1\r\n$4\r\nPING\r\n');
    await once(socket, 'data');
    return performance.now() - startMs;
  };
  await ping();
  const times: number[] = [];
  let isWorking = true;
  const pinging = async (): Promise<void> => {
    for (; isWorking; await sleep(1)) times.push(await ping());
  };
  const working = async (): Promise<void> => {
    await work();
    isWorking = false;
  };
  await Promise.all([working(), pinging()]);
  socket.destroy();
  return Float64Array.from(times).sort();
}

async function measure(server: Server, name: string, work: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  const busy = await pingDuring(server.port, work);
  const tookMs = performance.now() - startMs;
  const idleMs = Math.min(tookMs, 1000 * Number(values['idle-seconds-max']));
  const idle = await pingDuring(server.port, () => sleep(idleMs));
  const waits = [busy, idle].flatMap((times) => [percentile(times, 100), percentile(times, 99.9)]);
  const [seconds, ...cells] = [tookMs / 1000, ...waits].map((value) => value.toFixed(1));
  const late = `${busy.filter((ms) => ms > 10).length} of ${busy.length}`;
  console.log(`| ${[name, seconds, late, ...cells].join(' | ')} |`);
}

async function untilQuiet({ pid }: Server): Promise<void> {
  for (let before = -1; 1000 * (cpuSeconds(pid) - before) > quietMs / 5; await sleep(quietMs)) {
    before = cpuSeconds(pid);
  }
}

async function run(name: string, { deletedAtOnce, drop, schema, write }: Case): Promise<void> {
  const usesBothCores = values['one-core'] !== true;
  const server = await Server.start('starling', {
    program: [process.execPath, program],
    usesBothCores,
  });
  const connection = await Connection.open(server.port);
  const send = (commands: readonly Command[]) =>
    connection.send([Buffer.from(commands.map((words) => encode(words)).join(''), 'latin1')]);
  const say = (...lines: string[]) => send(lines.map((line) => line.split(' ')));
  const step = (label: string, work: () => Promise<unknown>) =>
    measure(server, `${name}: ${label}`, work);
  await pingDuring(server.port, () => sleep(warmUpMs));
  // This loads and compiles the search code, which happens once in the life of a process.
  await step('first use', async () => {
    await say(`FT.CREATE index ${schema}`);
    await send([write('doc:0', 0)]);
    await say('FT.SEARCH index qqq', 'FT.DROPINDEX index DD');
  });
  for (let at = 0; at < size; at += writtenAtOnce) {
    const length = Math.min(writtenAtOnce, size - at);
    await send(Array.from({ length }, (_, i) => write(`doc:${at + i}`, at + i)));
  }
  await pingDuring(server.port, () => sleep(warmUpMs));
  // The query waits until the index is complete, and finds nothing.
  await step('build', () => say(`FT.CREATE index ${schema}`, 'FT.SEARCH index qqq'));
  await step('BGSAVE', async () => {
    await say('BGSAVE');
    while (/in_progress:1/.test(await connection.ask(['INFO', 'persistence']))) await sleep(100);
  });
  await step('delete half, and reclaim', async () => {
    for (let at = 0; at < size / 2; at += deletedAtOnce) {
      await send([
        ['UNLINK', ...Array.from({ length: deletedAtOnce }, (_, i) => `doc:${2 * (at + i)}`)],
      ]);
    }
    await untilQuiet(server);
  });
  await step(drop, async () => {
    await say(drop);
    await untilQuiet(server);
    await sleep(collectionMs);
  });
  connection.close();
  await server.stop();
}

moveToClientCore();
console.log(
  `| ${size} documents | Seconds | Waits above 10 ms | Longest, ms | p99.9 | Idle: longest | p99.9 |`,
);
console.log(`${'| --- '.repeat(7)}|`);
for (const name of values.cases.split(',')) {
  if (!Object.hasOwn(cases, name)) throw new Error(`There is no case named '${name}'`);
  await run(name, cases[name]);
}
