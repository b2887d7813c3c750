/** Derives the RDB writer's options from the configuration and the data. */
import { redisVersion } from '../../database/engine/version.ts';
import { backLengthSetting } from '../../database/persistence/back-length.ts';
import { encodeAuxiliary } from '../../database/persistence/rdb/auxiliary-data.ts';
import type { RdbReceiver, RdbWriterOptions } from '../../database/persistence/rdb/rdb-writer.ts';
import {
  type RdbVersion,
  rdbVersions,
  slotImportField,
} from '../../database/persistence/rdb/types.ts';
import { typeCodecs } from '../../database/persistence/type-codecs.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import type { Server } from '../server.ts';

/**
 * A full sync compresses only strings of at least this size. Except on a slow link, compressing a
 * shorter one costs more time than it saves in transfer.
 */
const sentCompressedBytesMin = 256;

/**
 * `flushed` is the file that FLUSHALL saves in a primary's transaction or script, or for a client
 * of a writable replica. The replication offset does not match the data then, so the file must not
 * allow a partial resync.
 */
export type FileUse = 'file' | 'flushed';

/** Returns the writer options for an RDB file, an AOF base or a diskless full sync. */
export function rdbFormat(
  server: Server,
  use: FileUse | 'base' | 'replicas',
  receiver?: RdbReceiver,
): RdbWriterOptions {
  const versionMax = receiver?.rdbVersion ?? rdbVersions.redis88;
  const { config, engine, memory, platform } = server;
  const { nowMs } = engine.keyspace;
  // An AOF base has no fields for the replication ID and offset. Record both in the list of
  // ancestors instead. The ancestors are the replication histories that the data set came from.
  if (use === 'base') server.replication.recordAncestors();
  if (receiver !== undefined && engine.keyspace.databases.some(({ size }) => size > 0)) {
    server.aof.log.noteFullSync();
  }
  const isValkey = versionMax === rdbVersions.valkey90;
  const isOldest = config.enumeration('rdb-version') === '10' || versionMax === rdbVersions.redis70;
  const wanted = isOldest ? rdbVersions.redis70 : rdbVersions.redis72;
  // The state that XNACK and IDMP add to streams calls for the Redis 8.8 format. Older formats can
  // store that state too, but in a form that only Starling reads.
  const hasStreamState =
    versionMax === rdbVersions.redis88 && !isOldest && engine.keyspace.values.streams.needRedis88;
  const required = requiredVersion(engine.keyspace, hasStreamState);
  const policy = config.enumeration('maxmemory-policy');
  const needsIdleTimes = /l(?:ru|rm)$/.test(policy) || config.text('cache-prefixes') !== '';
  const aux: (readonly [string, string])[] = [
    ['redis-ver', redisVersion],
    ['redis-bits', String(platform.host.archBits)],
    ['ctime', String(Math.floor(nowMs / 1000))],
    ['used-mem', String(memory.usedBytes)],
    ...(use === 'base' || use === 'flushed' ? [] : historyFields(server)),
    ...server.replication.savedPosition.auxFields(),
    ['aof-base', use === 'base' ? '1' : '0'],
    ...(server.cluster?.slotImports ?? []).map((text): [string, string] => [slotImportField, text]),
  ];
  return {
    version: required === undefined ? wanted : isValkey ? rdbVersions.valkey90 : required,
    backLength: backLengthSetting(config, receiver?.backLength),
    compresses: config.bool('rdbcompression'),
    ...(use === 'replicas' ? { compressedBytesMin: sentCompressedBytesMin } : {}),
    sums: config.bool('rdbchecksum'),
    clocks: policy.endsWith('lfu') ? 'lfu' : needsIdleTimes ? 'lru' : 'none',
    nowMs,
    lfuDecayMinutes: config.integer('lfu-decay-time'),
    aux,
    libraries: server.scripting.functions.codes,
    auxiliary: encodeAuxiliary(engine.keyspace.auxiliary.save()),
  };
}

/** The oldest RDB version that can hold the data, or undefined if Redis 7.2's is sufficient. */
export function requiredVersion(
  keyspace: Keyspace,
  hasStreamState: boolean,
): RdbVersion | undefined {
  const { databases, hasTimedHashes, needsRedis812, values } = keyspace;
  // FLUSHALL saves before its values are freed, and `values` counts them until then.
  if (databases.every(({ size }) => size === 0)) return undefined;
  if (needsRedis812) return rdbVersions.redis812;
  if (hasStreamState) return rdbVersions.redis88;
  const versions: RdbVersion[] = hasTimedHashes ? [rdbVersions.redis74] : [];
  for (const { rdb, tag } of typeCodecs) {
    if ('since' in rdb && values.has(tag)) versions.push(rdb.since);
  }
  return versions.sort((a, b) => b - a)[0];
}

/** Returns the aux fields that record the replication position, for partial resync after a load. */
function historyFields({ replication }: Server): [string, string][] {
  const { database, history } = replication;
  if (history.backlog === undefined) return [];
  return [
    ['repl-stream-db', String(database)],
    ['repl-id', history.id],
    ['repl-offset', String(replication.offset)],
  ];
}
