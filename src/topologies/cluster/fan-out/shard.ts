/**
 * Runs a cluster-wide query on this node's shard. This file decides which keys the node's result
 * covers. It reports that coverage along with the result, so that the node coordinating the query
 * can check that every slot is covered exactly once.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { type Invocation, keyRightsOf } from '../../../database/engine/acl/key-rights.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import { type FanOutQuery, type KeyScope, scopeOfUser } from '../../../database/engine/fan-out.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import type { Database } from '../../../storage/keyspace/database.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { SlotRanges } from '../slot-migration/slot-ranges.ts';

type FanOutShardEngine = Pick<Engine, 'acl' | 'config' | 'keyspace'>;

export interface ShardRequest {
  readonly database: number;
  /** The name of the client's ACL user, or undefined if that user has no restrictions. */
  readonly user: string | undefined;
  /**
   * If present, the query runs on the keys that the node has imported in these migrating slots,
   * instead of on the slots that the node owns.
   */
  readonly imports?: readonly OpenSlot[] | undefined;
}

/** A slot whose keys are being moved one by one. */
export interface OpenSlot {
  readonly slot: number;
  readonly sourceId: string;
  readonly targetId: string;
  /** The keys that the source still had when it answered. */
  readonly keys: readonly string[];
}

export interface ShardResult<Part> {
  /** The slots that the node owned when it answered. */
  readonly slots: SlotRanges;
  readonly migrating: readonly OpenSlot[];
  readonly part: Part;
}

/** A query, and the command whose permissions apply to it. */
export interface InvokedQuery<Part> {
  readonly invocation: Invocation;
  readonly query: FanOutQuery<Part>;
}

export const slotsMoving = 'TRYAGAIN The query could not cover all slots, because some are moving';

/**
 * A query fails if the migrating slots hold more keys than this, because the names of those keys
 * are sent with every result.
 */
const openKeysMax = 200_000;

/** Throws a reply error if this node cannot answer. */
export function answerShard<Part>(
  { cluster, engine }: { readonly cluster: ClusterView; readonly engine: FanOutShardEngine },
  request: ShardRequest,
  { invocation, query }: InvokedQuery<Part>,
): ShardResult<Part> {
  const { health, myself } = cluster;
  if (!health.isOk && !engine.config.bool('cluster-allow-reads-when-down')) {
    fail('CLUSTERDOWN The cluster is down');
  }
  if (!myself.isPrimary) fail(slotsMoving);
  const database = engine.keyspace.databases[request.database] ?? fail('ERR invalid DB index');
  const user =
    request.user === undefined
      ? undefined
      : (engine.acl.users.get(request.user) ?? fail('NOPERM The user is missing on a shard'));
  const rights = keyRightsOf(user, invocation, request.database);
  if (rights?.isEmpty) fail('NOPERM The user has no permissions to run the command on a shard');
  const allowed = scopeOfUser(database, rights);
  if (request.imports !== undefined) {
    const imported = narrowed(allowed, importedKeys(cluster, request.imports));
    const part = query.collect({ ...imported, isSupplement: true });
    return { slots: [], migrating: [], part };
  }
  const slots = myself.slots.ranges();
  const migrating = migratingSlots(cluster, engine, database);
  const isOwned: KeyTest = (key, start, end) => myself.slots.has(keySlot(key, start, end));
  const hasOtherKeys = keyCount(database, slots) !== database.size;
  const part = query.collect(hasOtherKeys ? narrowed(allowed, isOwned) : allowed);
  return { slots, migrating, part };
}

type KeyTest = NonNullable<KeyScope['includes']>;

function narrowed(scope: KeyScope, test: KeyTest): KeyScope {
  const { includes } = scope;
  if (includes === undefined) return { ...scope, includes: test };
  const both: KeyTest = (key, start, end) => test(key, start, end) && includes(key, start, end);
  return { ...scope, includes: both };
}

function keyCount(database: Database, slots: SlotRanges): number {
  let count = 0;
  for (const [first, last] of slots) {
    for (let slot = first; slot <= last; slot++) count += database.sizeOfSlot(slot);
  }
  return count;
}

function migratingSlots(
  cluster: ClusterView,
  { keyspace }: FanOutShardEngine,
  database: Database,
): OpenSlot[] {
  const { myself, slots } = cluster;
  let count = 0;
  return [...slots.migratingTo]
    .filter(([slot]) => myself.slots.has(slot))
    .map(([slot, target]) => {
      count += database.sizeOfSlot(slot);
      if (count > openKeysMax) fail(slotsMoving);
      const refs: number[] = [];
      database.traversal.collectSlot(slot, openKeysMax, refs);
      const keys = refs
        .filter((ref) => !keyspace.isExpired(ref))
        .map((ref) => keyspace.keyOf(ref))
        .map((key) => latin1(key, 0, key.length));
      return { slot, sourceId: myself.id, targetId: target.id, keys };
    });
}

/**
 * Returns a predicate that accepts a key if it is in one of these slots and the source no longer
 * had the key when it answered.
 */
function importedKeys({ myself, slots }: ClusterView, imports: readonly OpenSlot[]): KeyTest {
  const covered = new Map<number, ReadonlySet<string>>();
  for (const { keys, slot, sourceId } of imports) {
    const owner = slots.owners[slot];
    const hasMovedOn = owner === myself ? slots.migratingTo.has(slot) : owner?.id !== sourceId;
    if (hasMovedOn) fail(slotsMoving);
    covered.set(slot, new Set(keys));
  }
  return (key, start, end) =>
    covered.get(keySlot(key, start, end))?.has(latin1(key, start, end)) === false;
}
