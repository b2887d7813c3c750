/**
 * MEMORY: memory usage reports. The data set is stored in the arena, an allocator outside the
 * JavaScript heap. A key's size is the size of its blocks in the arena plus its slot in the
 * database's hash table.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { expiryOf } from '../../../storage/values/value.ts';
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { humanBytes } from '../../engine/info/info.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { BufferMetrics, MemoryMetrics } from '../../engine/stats/memory-stats.ts';
import { replyHelp } from '../help.ts';
import { memoryReport } from './memory-report.ts';
import { memoryRows } from './rows.ts';

/**
 * Redis 8.8 keeps a running size in each value. Here that would slow every write, so the size is
 * computed on request. It is exact for values with up to this many elements or nodes.
 */
const samplesDefault = 2048;
/** The size of a hash table slot, which holds a key's hash and a reference to the key's data. */
const slotBytes = 8;

const helpLines = [
  'DOCTOR',
  '    Return memory problems reports.',
  'MALLOC-STATS',
  '    Return internal statistics report from the memory allocator.',
  'PURGE',
  '    Attempt to purge dirty pages for reclamation by the allocator.',
  'STATS',
  '    Return information about the memory usage of the server.',
  'USAGE <key> [SAMPLES <count>]',
  '    Return memory in bytes used by <key> and its value. Nested values are',
  '    sampled up to <count> times (default: 2048, 0 means sample all).',
];

export interface MemoryMachine {
  figures(): MemoryMetrics;
  buffers(): BufferMetrics;
  /** Releases unused memory to the operating system. */
  purge(): void;
}

export function memoryFamily({ buffers, figures, purge }: MemoryMachine): CommandDefinition[] {
  return family(memoryRows, {
    memory: {
      doctor: ({ engine, reply }) =>
        reply.verbatim('txt', memoryReport(figures(), buffers(), engine.sessions.size)),
      'malloc-stats': (ctx) => allocatorReport(ctx, figures()),
      purge: ({ reply }) => {
        purge();
        reply.ok();
      },
      stats: (ctx) => stats(ctx, figures(), buffers()),
      usage,
      help: (ctx) => replyHelp(ctx, helpLines),
    },
  });
}

/** MEMORY USAGE key [SAMPLES count]. Does not count as an access to the key. */
function usage(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const samples = samplesOf(ctx);
  const ref = db.find(args.bytes, args.start(2), args.end(2));
  if (ref === 0) {
    reply.nullBulk();
    return;
  }
  const { arena, values } = keyspace;
  const ofExpiry = expiryOf(arena, ref) < 0 ? 0 : slotBytes;
  const measure = samples === 0 ? values.measure(ref) : undefined;
  const step = (output: ReplyWriter): boolean => {
    const bytes = measure === undefined ? values.bytesUsed(ref, samples) : measure();
    if (bytes !== undefined) output.integer(bytes + slotBytes + ofExpiry);
    return bytes !== undefined;
  };
  if (!step(reply)) ctx.engine.reads.continue([ref], step);
}

function samplesOf({ args }: Context): number {
  let samples = samplesDefault;
  for (let i = 3; i < args.count; i += 2) {
    if (!args.is(i, 'samples') || i + 1 === args.count) fail(replyErrors.syntax);
    samples = args.integer(i + 1);
    if (samples < 0) fail(replyErrors.syntax);
  }
  return samples;
}

/** MEMORY STATS. The fields that Redis added after 7.2 come last. */
function stats({ keyspace, reply }: Context, figures: MemoryMetrics, buffers: BufferMetrics): void {
  const { active, arena, clients, databases, dataset, keys, overhead } = figures;
  const { mapped, peak, resident, startup, used } = figures;
  const integers = (pairs: readonly (readonly [string, number])[]): void => {
    for (const [name, value] of pairs) {
      reply.bulkText(name);
      reply.integer(value);
    }
  };
  const double = (name: string, value: number): void => {
    reply.bulkText(name);
    reply.double(value);
  };
  reply.map(35 + databases.length);
  integers([
    ['peak.allocated', peak],
    ['total.allocated', used],
    ['startup.allocated', startup],
    ['replication.backlog', buffers.backlog],
    ['clients.slaves', buffers.replicas],
    ['clients.normal', clients],
    ['cluster.links', buffers.clusterLinks],
    ['aof.buffer', buffers.aof],
    ['lua.caches', buffers.scripts],
    ['functions.caches', buffers.functions],
  ]);
  for (const { expiryTable, index, keyTable } of databases) {
    reply.bulkText(`db.${index}`);
    reply.map(3);
    integers([
      ['overhead.hashtable.main', keyTable],
      ['overhead.hashtable.expires', expiryTable],
      ['overhead.hashtable.slot-to-keys', keyspace.databases[index].slots?.bytesUsed() ?? 0],
    ]);
  }
  integers([
    ['overhead.total', overhead],
    ['keys.count', keys],
    ['keys.bytes-per-key', keys === 0 ? 0 : Math.floor((used - startup) / keys)],
    ['dataset.bytes', dataset],
  ]);
  double('dataset.percentage', share(dataset * 100, used - startup));
  double('peak.percentage', share(used * 100, peak));
  integers([
    ['allocator.allocated', arena],
    ['allocator.active', active],
    ['allocator.resident', mapped],
  ]);
  double('allocator-fragmentation.ratio', share(active, arena));
  integers([['allocator-fragmentation.bytes', active - arena]]);
  double('allocator-rss.ratio', share(mapped, active));
  integers([['allocator-rss.bytes', mapped - active]]);
  double('rss-overhead.ratio', share(resident, mapped));
  integers([['rss-overhead.bytes', resident - mapped]]);
  double('fragmentation', share(resident, used));
  integers([['fragmentation.bytes', resident - used], ...newerFields(figures, buffers)]);
}

/** scripts/reference/unmeasured-fields.ts has the reasons for the zeros. */
function newerFields({ databases }: MemoryMetrics, buffers: BufferMetrics): [string, number][] {
  const tables = databases.reduce((sum, one) => sum + one.keyTable + one.expiryTable, 0);
  return [
    ['replica.fullsync.buffer', buffers.fullSync],
    ['overhead.db.hashtable.lut', tables],
    ['overhead.db.hashtable.rehashing', 0],
    ['db.dict.rehashing.count', 0],
    ['clients.normal.shared', 0],
    ['clients.normal.unshared', 0],
    ['script.VMs', 0],
    ['allocator.muzzy', 0],
  ];
}

function share(part: number, whole: number): number {
  return whole === 0 ? 0 : Math.fround(part / whole);
}

/** MEMORY MALLOC-STATS: statistics of the arena. */
function allocatorReport({ keyspace, reply }: Context, figures: MemoryMetrics): void {
  const { active, arena, mapped } = figures;
  const chunks = keyspace.arena.memory.filter((chunk) => chunk !== undefined);
  const reserved = chunks.reduce((bytes, chunk) => bytes + chunk.byteLength, 0);
  const line = (name: string, bytes: number): string =>
    `${name.padEnd(24)}${String(bytes).padStart(16)}  ${humanBytes(bytes)}\n`;
  reply.verbatim(
    'txt',
    `The arena: ${chunks.length} chunks of shared memory\n` +
      line('allocated blocks', arena) +
      line('pages that hold blocks', active) +
      line('resident', mapped) +
      line('address space', reserved),
  );
}
