/**
 * DEBUG subcommands that inspect keys and hash tables. DEBUG LISTPACK and HTSTATS-KEY treat an
 * expired key as missing, because Redis does a normal key lookup for these two subcommands. The
 * others show an expired key like any other key.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { idleSeconds } from '../../../storage/keyspace/access.ts';
import { Element } from '../../../storage/structures/element.ts';
import { startOf } from '../../../storage/structures/floating-listpack.ts';
import * as listpack from '../../../storage/structures/listpack.ts';
import {
  count as elementCount,
  fillOf,
  headNode,
  nextNode,
  nodeCount,
  nodeDataBytes,
} from '../../../storage/structures/quicklist.ts';
import { keyLength } from '../../../storage/structures/record.ts';
import {
  type TableStatistics,
  tableStatistics,
} from '../../../storage/structures/table-statistics.ts';
import { fieldsOf, isListpack } from '../../../storage/values/timed-root.ts';
import { encodingNameOf } from '../../../storage/values/type-registry.ts';
import {
  accessClock,
  encodingOf,
  encodings,
  rootOf,
  typeOf,
  types,
} from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';

/** The minimum size of a Redis hash table. */
const placesMin = 4;

/** Returns the record (keyspace entry) of the key at argument 2, even if the key has expired. */
function found({ args, db }: Context): number {
  const ref = db.find(args.bytes, args.start(2), args.end(2));
  return ref === 0 ? fail(replyErrors.noSuchKey) : ref;
}

/** Returns the record of the key at argument 2, treating an expired key as missing. */
function lookedUp({ args, db, keyspace }: Context): number {
  const ref = keyspace.inspect(db, args.bytes, args.start(2), args.end(2));
  return ref === 0 ? fail(replyErrors.noSuchKey) : ref;
}

/**
 * DEBUG OBJECT key. The address and size in the reply are those of the key's record in the arena,
 * the memory that holds the data set.
 */
export function object(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const { arena, records } = keyspace;
  const ref = found(ctx);
  const encoding = encodingOf(arena, ref);
  const clock = accessClock(arena, ref);
  const isList = encoding === encodings.quicklist;
  reply.simple(
    `Value at:0x${(ref >>> 0).toString(16)} refcount:1 encoding:${encodingNameOf(arena, ref)} ` +
      `serializedlength:${records.bytesUsed(ref)} lru:${clock} ` +
      `lru_seconds_idle:${idleSeconds(clock, keyspace.clock)}` +
      (isList ? quicklistStats(ctx, rootOf(arena, ref)) : ''),
  );
}

function quicklistStats({ engine, keyspace }: Context, root: number): string {
  const { arena } = keyspace;
  let bytes = 0;
  for (let node = headNode(arena, root); node !== 0; node = nextNode(arena, node)) {
    bytes += nodeDataBytes(arena, node);
  }
  const nodes = nodeCount(arena, root);
  const perNode = (elementCount(arena, root) / nodes).toFixed(2);
  const isCompressed = engine.config.integer('list-compress-depth') === 0 ? 0 : 1;
  return (
    ` ql_nodes:${nodes} ql_avg_node:${perNode} ql_listpack_max:${fillOf(arena, root)} ` +
    `ql_compressed:${isCompressed} ql_uncompressed_size:${bytes}`
  );
}

/** DEBUG SDSLEN key */
export function sdslen(ctx: Context): void {
  const { arena, records } = ctx.keyspace;
  const ref = found(ctx);
  const encoding = encodingOf(arena, ref);
  if (typeOf(arena, ref) !== types.string || encoding === encodings.int) {
    fail('ERR Not an sds encoded string.');
  }
  const key = keyLength(arena, ref);
  const value = records.stringLength(ref);
  const block = records.stringBlock(ref);
  const blockBytes = arena.sizeOf(block);
  const spare = blockBytes - records.stringAt(ref) - value;
  ctx.reply.simple(
    `key_sds_len:${key}, key_sds_avail:0, key_zmalloc: ${arena.sizeOf(ref)}, ` +
      `val_sds_len:${value}, val_sds_avail:${spare}, val_zmalloc: ${blockBytes}`,
  );
}

/** DEBUG LISTPACK key. Writes the elements to the log, one per line. */
export function listpackElements(ctx: Context, print: (line: string) => void): void {
  const { arena } = ctx.keyspace;
  const ref = lookedUp(ctx);
  if (!isListpack(arena, ref)) fail('ERR Not a listpack encoded object.');
  ctx.keyspace.values.hashes.spread(ref);
  const root = fieldsOf(arena, ref);
  const start = typeOf(arena, ref) === types.list ? startOf(arena, root) : 0;
  const element = new Element();
  print(
    `listpack: ${listpack.byteLength(arena, root, start)} bytes, ` +
      `${listpack.count(arena, root, start)} elements`,
  );
  let at = listpack.firstAt(arena, root, start);
  for (; at !== 0; at = listpack.nextAt(arena, root, at)) {
    listpack.read(arena, root, at, element);
    print(`${at - start}: ${latin1(element.bytes, element.start, element.end)}`);
  }
  ctx.reply.simple('Listpack structure printed on stdout');
}

/** DEBUG HTSTATS dbid [full] */
export function htstats(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { databases } = keyspace;
  const db = databases[args.integer(2)] ?? fail('ERR Out of range database');
  const text = (root: number): string => tableStats(ctx, tableStatistics(keyspace.arena, root));
  reply.verbatim(
    'txt',
    `[Dictionary HT]\n${text(db.keysRoot)}[Expires HT]\n${text(db.expiringRoot)}`,
  );
}

/** DEBUG HTSTATS-KEY key [full] */
export function htstatsKey(ctx: Context): void {
  const { values } = ctx.keyspace;
  const root = values.tableOf(lookedUp(ctx));
  if (root === 0) {
    fail('ERR The value stored at the specified key is not represented using an hash table');
  }
  ctx.reply.verbatim('txt', tableStats(ctx, tableStatistics(ctx.keyspace.arena, root)));
}

/**
 * Formats hash table statistics as Redis does. Redis's tables use chaining and have a power-of-two
 * size, whereas Starling's use open addressing. The reply therefore shows the size that Redis's
 * table would have, and probe distances instead of chain lengths.
 */
function tableStats({ args }: Context, { longest, records, slots }: TableStatistics): string {
  const head = 'Hash table 0 stats (main hash table):\n';
  if (records === 0) return `${head}No stats available for empty dictionaries\n`;
  const places = Math.max(placesMin, 2 ** Math.ceil(Math.log2(records)));
  const sizes = `${head} table size: ${places}\n number of elements: ${records}\n`;
  if (args.count < 4 || !args.is(3, 'full')) return sizes;
  return (
    `${sizes} different slots: ${slots}\n max chain length: ${longest}\n` +
    ` avg chain length (counted): ${(records / slots).toFixed(2)}\n` +
    ` avg chain length (computed): ${(records / slots).toFixed(2)}\n` +
    ' Chain length distribution:\n'
  );
}
