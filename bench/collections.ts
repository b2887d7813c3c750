/**
 * Compares the memory usage of hashes, sets, sorted sets and lists in Starling and another server.
 *
 *   node dist/bench/collections.js valkey-server
 *
 * Reports resident bytes per key for each shape (a collection type and size). The first quarter of
 * the keys is a warm-up and is not counted. For Starling, only the resident memory of the data is
 * counted, because V8's own memory use varies by 20 MB during a run. The last two columns give the
 * bytes that Starling allocated and the bytes of the arguments sent. An optional second argument
 * selects the shapes whose names contain that text.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { encode } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { residentBytes } from './harness/process-stats.ts';
import { compareWith, peerVersion, Server, type ServerName } from './harness/server.ts';

interface Shape {
  readonly name: string;
  /** Returns the command that creates collection `i`, without its key. */
  readonly words: (i: number) => readonly string[];
}

/** The approximate total size of all keys of a shape. */
const loadedBytes = 40_000_000;
const warmUpShare = 0.25;
const standingMs = 1000;
const requestsBytes = 1 << 20;

function each(count: number, words: (j: number) => readonly string[]): string[] {
  return Array.from({ length: count }, (_, j) => words(j)).flat();
}

/** Returns a deterministic pseudo-random number below one million. */
function some(i: number, j: number): number {
  return (i * 7919 + j * 104_729) % 1_000_000;
}

function hash(fields: number, nameOf: (i: number, j: number) => string): Shape['words'] {
  return (i) => ['HSET', ...each(fields, (j) => [nameOf(i, j), `value:${some(i, j) % 1000}`])];
}

const shapes: readonly Shape[] = [
  { name: 'hash of 8 fields', words: hash(8, (_, j) => `field:${j}`) },
  { name: 'hash of 8 fields of its own', words: hash(8, (i, j) => `${some(i, j)}:${j}`) },
  { name: 'hash of 300 fields', words: hash(300, (_, j) => `field:${j}`) },
  { name: 'hash of 300 fields of its own', words: hash(300, (i, j) => `${some(i, j)}:${j}`) },
  { name: 'hash of 2000 fields', words: hash(2000, (_, j) => `field:${j}`) },
  { name: 'set of 20 integers', words: (i) => ['SADD', ...each(20, (j) => [`${some(i, j)}`])] },
  {
    name: 'set of 500 strings',
    words: (i) => ['SADD', ...each(500, (j) => [`member:${some(i, j)}`])],
  },
  {
    name: 'sorted set of 500',
    words: (i) => ['ZADD', ...each(500, (j) => [`${some(i, j)}`, `member:${j}`])],
  },
  {
    name: 'list of 50 strings of 24 bytes',
    words: (i) => ['RPUSH', ...each(50, (j) => [`${i}:${some(i, j)}:`.padEnd(24, 'x')])],
  },
];

interface Sample {
  readonly resident: number;
  /** Total bytes of allocated blocks. */
  readonly blocks: number;
}

async function load(
  connection: Connection,
  { words }: Shape,
  from: number,
  to: number,
): Promise<void> {
  let requests: string[] = [];
  let length = 0;
  for (let i = from; i < to; i++) {
    const [command, ...rest] = words(i);
    const request = encode([command, `key:${i}`, ...rest]);
    requests.push(request);
    length += request.length;
    if (length < requestsBytes && i < to - 1) continue;
    await connection.send([Buffer.from(requests.join(''), 'latin1')]);
    requests = [];
    length = 0;
  }
}

async function sample(name: ServerName, connection: Connection, server: Server): Promise<Sample> {
  await sleep(standingMs);
  const memory = await connection.ask(['INFO', 'memory']);
  const figure = (name: string): number => Number(new RegExp(`${name}:(\\d+)`).exec(memory)?.[1]);
  const resident = name === 'starling' ? figure('allocator_resident') : residentBytes(server.pid);
  return { resident, blocks: figure('allocator_allocated') };
}

async function measure(name: ServerName, shape: Shape, keys: number): Promise<Sample> {
  const server = await Server.start(name);
  try {
    const connection = await Connection.open(server.port);
    const warmUp = Math.ceil(keys * warmUpShare);
    await load(connection, shape, 0, warmUp);
    const before = await sample(name, connection, server);
    await load(connection, shape, warmUp, keys);
    const after = await sample(name, connection, server);
    connection.close();
    const counted = keys - warmUp;
    return {
      resident: (after.resident - before.resident) / counted,
      blocks: (after.blocks - before.blocks) / counted,
    };
  } finally {
    await server.stop();
  }
}

const wanted = process.argv[3] ?? '';
compareWith([process.argv[2] ?? 'valkey-server']);
console.log(`| Resident bytes a key | ${peerVersion()} | Starling | Ratio | Blocks | Words sent |`);
console.log('| --- | --- | --- | --- | --- | --- |');
for (const shape of shapes.filter(({ name }) => name.includes(wanted))) {
  const sent = shape.words(1).slice(1).join('').length;
  const keys = Math.ceil(loadedBytes / (100 + 2 * sent));
  const peer = await measure('redis', shape, keys);
  const own = await measure('starling', shape, keys);
  const ratio = (own.resident / peer.resident).toFixed(2);
  const figures = [peer.resident, own.resident].map((bytes) => Math.round(bytes));
  console.log(`| ${[shape.name, ...figures, ratio, Math.round(own.blocks), sent].join(' | ')} |`);
}
process.exit(0);
