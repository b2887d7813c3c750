/**
 * Measures resident memory per key for the most common kinds of keys, called shapes here. Each
 * shape is loaded into a new Starling server and a new peer server (Redis or Valkey). For Starling,
 * a breakdown of the memory is also printed.
 *
 *   STARLING_PEER=valkey-server node dist/bench/memory.js             a million keys of each shape
 *   STARLING_PEER=valkey-server node dist/bench/memory.js 700000 counter session
 *
 * (1) The memory of the empty server is subtracted.
 * (2) Every key is looked up once, which completes rehashing. Memory usage is read after it has
 *     stabilized.
 * (3) Nothing is timed, so this benchmark can run alongside other work.
 */
import type { Command } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { settledBytes } from './harness/loading.ts';
import { compareWith, peerVersion, Server, type ServerName } from './harness/server.ts';

interface Shape {
  readonly name: string;
  readonly is: string;
  readonly command: Command;
}

const key = 'key:__each_int__';
const shapes: readonly Shape[] = [
  { name: 'counter', is: 'counter, 18-byte key', command: ['INCRBY', `n:${key}`, '1000'] },
  { name: 'short', is: 'string of 16 bytes', command: ['SET', key, 'v'.repeat(16)] },
  { name: 'string', is: 'string of 64 bytes', command: ['SET', key, 'v'.repeat(64)] },
  {
    name: 'session',
    is: 'session of 200 bytes with expiry',
    command: ['SET', `session:${key.slice(4)}`, 's'.repeat(200), 'EX', '86400'],
  },
];

const [count = '1000000', ...names] = process.argv.slice(2);
const keys = Number(count);

function figure(info: string, name: string): number {
  return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1]) / keys;
}

async function measure(server: ServerName, { command }: Shape): Promise<[number, string]> {
  const running = await Server.start(server, { usesBothCores: true });
  try {
    const emptyBytes = await settledBytes(running.pid);
    const connection = await Connection.open(running.port);
    await connection.load({ command, count: keys });
    await connection.load({ command: ['EXISTS', command[1]], count: keys });
    const info = await connection.ask(['INFO', 'memory']);
    connection.close();
    return [((await settledBytes(running.pid)) - emptyBytes) / keys, info];
  } finally {
    await running.stop();
  }
}

compareWith([process.env.STARLING_PEER ?? 'redis-server']);
console.log(`${keys} keys, bytes a key of ${peerVersion()} and Starling`);
for (const shape of shapes) {
  if (names.length > 0 && !names.includes(shape.name)) continue;
  const [peerBytes] = await measure('redis', shape);
  const [bytes, info] = await measure('starling', shape);
  const blocks = figure(info, 'allocator_allocated');
  const tables = figure(info, 'used_memory_overhead');
  const cells = [
    shape.is.padEnd(34),
    peerBytes.toFixed(1).padStart(7),
    bytes.toFixed(1).padStart(7),
    (bytes / peerBytes).toFixed(2).padStart(6),
    `  records ${(blocks - tables).toFixed(1)}, tables ${tables.toFixed(1)},`,
    `pages not full ${(figure(info, 'allocator_active') - blocks).toFixed(1)},`,
    `outside of the arena ${(bytes - figure(info, 'allocator_resident')).toFixed(1)}`,
  ];
  console.log(cells.join(' '));
}
process.exit();
