/**
 * Valkey 9's atomic slot migration commands: the commands that operators use, and CLUSTER
 * SYNCSLOTS, which the source and the target of a migration send to each other.
 */
import { asciiLower, asciiUpper } from '../../../common/base/ascii.ts';
import { slotCount } from '../../../common/base/crc16.ts';
import { untilNul } from '../../../database/engine/config/c-text.ts';
import type { Context } from '../../../database/engine/context.ts';
import { RequestBuilder } from '../../../database/engine/large-requests/request-builder.ts';
import { fail, replyErrors } from '../../../database/engine/reply-error.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterService } from '../commands.ts';
import type { ClusterNode } from '../node.ts';
import { replyFields } from '../topology.ts';
import type { ExportOrder } from './exports.ts';
import { longGrant, type SlotJob } from './job.ts';
import { isInRanges, type SlotRanges, slotRangesText, slotsOfRanges } from './slot-ranges.ts';

const idLength = 40;
const noSlot = 'ERR Invalid or out of range slot';

export interface ImportEnd {
  readonly job: SlotJob;
  /** Echoes a marker message back to the source, which uses the round trip to measure our lag. */
  sendMarkBack(offersLongGrant: boolean): void;
}

/** Gives the commands access to the connections and sessions that the server has for migrations. */
export interface MigrationEnds {
  /** Registers the session that sent ESTABLISH as the job's connection to the source. */
  attach(job: SlotJob, session: Session): void;
  /**
   * Returns the import whose data arrives on this session, or undefined if the session does not
   * belong to the source of a migration.
   */
  endOf(session: Session): ImportEnd | undefined;
  /**
   * Asks `source` to migrate the slots to this node, and blocks the client until the migration
   * starts.
   */
  fetch(ctx: Context, source: ClusterNode, ranges: SlotRanges): void;
  /** Returns the number of bytes not yet sent to the other end. */
  pendingBytes(job: SlotJob): number;
}

interface ReadRanges {
  readonly ranges: SlotRanges;
  /** Index of the first argument after the ranges. */
  readonly next: number;
  /** The node that owns the slots, or undefined if ownership was not checked. */
  readonly owner?: ClusterNode;
}

/** CLUSTER MIGRATESLOTS SLOTSRANGE first last [first last ...] NODE id [SLOTSRANGE ...] */
export function migrateSlots(ctx: Context, service: ClusterService): void {
  const { cluster } = service;
  const { args, reply } = ctx;
  const { myself, slotMigrations } = cluster;
  if (slotMigrations.refusal !== undefined) fail(slotMigrations.refusal);
  const orders: ExportOrder[] = [];
  const seen = new Set<number>();
  for (let i = 2; i < args.count;) {
    // valkey-cli sends a trailing NUL in this keyword.
    if (untilNul(args.word(i)) !== 'slotsrange') fail(replyErrors.syntax);
    const { next, owner, ranges } = readRanges(ctx, cluster, i + 1);
    if (owner !== myself) fail('ERR Slots are not served by this node.');
    for (const [first, last] of ranges) {
      for (let slot = first; slot <= last; slot++) {
        if (slotMigrations.isExporting(slot)) fail(`ERR I am already migrating slot ${slot}.`);
        if (seen.has(slot)) fail('ERR Slot ranges in migrations overlap');
        seen.add(slot);
      }
    }
    if (next + 1 >= args.count || !args.is(next, 'node')) fail(replyErrors.syntax);
    orders.push({ ranges, target: targetAt(ctx, cluster, next + 1) });
    i = next + 2;
  }
  service.run(() => slotMigrations.begin(orders));
  reply.ok();
}

function targetAt({ args }: Context, { members, myself }: Cluster, index: number): ClusterNode {
  const id = args.text(index);
  if (id.length !== idLength) fail(`ERR Invalid node name: ${id}`);
  const target = members.get(id) ?? fail(`ERR Unknown node name: ${id}`);
  if (target === myself) fail('ERR Target node can not be this node.');
  refuseRedis(target);
  return target;
}

/**
 * Fails if the node runs Valkey 7 or any version of Redis. Redis 8.4 migrates slots over its own
 * protocol, which is restricted to Redis nodes.
 */
export function refuseRedis({ id, isRedis }: ClusterNode): void {
  if (!isRedis) return;
  fail(
    `ERR Atomic slot migration is not supported with Redis node ${id}, only with Starling and ` +
      'Valkey 9 nodes. Move the slots with MIGRATE, as starling-cli --cluster reshard does',
  );
}

/**
 * Parses slot ranges, starting at argument `from` and ending before the first argument that is not
 * a number. All the slots must have the same owner.
 */
function readRanges(ctx: Context, { slots }: Cluster, from: number): ReadRanges {
  const { args } = ctx;
  const ranges: [number, number][] = [];
  let owner: ClusterNode | undefined;
  let at = from;
  for (; at < args.count && /^-?\d+$/.test(args.text(at)); at += 2) {
    const first = args.integerIn(at, 0, slotCount - 1, noSlot);
    if (at + 1 >= args.count) fail('ERR No end slot for final slot range');
    const last = args.integerIn(at + 1, 0, slotCount - 1, noSlot);
    if (first > last) {
      fail(`ERR Start slot number ${first} is greater than end slot number ${last}.`);
    }
    for (let slot = first; slot <= last; slot++) {
      const node = slots.owners[slot] ?? fail(`ERR Slot ${slot} has no node served.`);
      owner ??= node;
      if (node !== owner) fail('ERR Requested slots span multiple shards');
    }
    const earlier = ranges.find((range) => range[1] >= first && range[0] <= last);
    if (earlier !== undefined) {
      const words = `Slot range ${first}-${last} overlaps with previous range`;
      fail(`ERR ${words} ${earlier[0]}-${earlier[1]}.`);
    }
    ranges.push([first, last]);
  }
  if (owner === undefined) fail('ERR No slot ranges specified');
  return { ranges, next: at, owner };
}

/** CLUSTER CANCELSLOTMIGRATIONS */
export function cancelMigrations({ reply }: Context, service: ClusterService): void {
  const { exports } = service.cluster.slotMigrations;
  const { running } = exports;
  if (running.length === 0) fail('ERR No migrations ongoing');
  service.run(() => {
    for (const job of running) exports.cancel(job);
  });
  reply.ok();
}

/** CLUSTER GETSLOTMIGRATIONS */
export function listMigrations({ reply }: Context, { cluster, ends }: ClusterService): void {
  const jobs = cluster.slotMigrations.jobs.filter(({ isCleanupOnly }) => !isCleanupOnly);
  reply.array(jobs.length);
  for (const job of jobs) {
    const { createdMs, heardMs, isTold, message, name, operation, sourceId, targetId } = job;
    const nodes = [
      ['target_node', targetId],
      ['source_node', sourceId],
    ] as const;
    replyFields(reply, [
      ['name', name],
      ['operation', asciiUpper(operation)],
      ['slot_ranges', slotRangesText(job.ranges)],
      ...(isTold ? [] : nodes),
      ['create_time', seconds(createdMs)],
      ['last_update_time', seconds(job.updatedMs)],
      ['last_ack_time', seconds(heardMs)],
      ['state', job.state],
      ['message', message],
      ['cow_size', 0],
      ['remaining_repl_size', ends.pendingBytes(job)],
    ]);
  }
}

function seconds(ms: number): number {
  return Math.floor(ms / 1000);
}

/** CLUSTER SYNCSLOTS: messages between source and target, and from a primary to its replicas. */
export function syncSlots(ctx: Context, service: ClusterService): void {
  const { args, session } = ctx;
  const word = args.word(2);
  const end = service.ends.endOf(session);
  if (end !== undefined) {
    if (word === 'capa' && args.count > 3 && args.is(3, 'mark')) {
      end.sendMarkBack(args.count > 4 && args.is(4, longGrant));
    }
    service.run(() => service.cluster.slotMigrations.heard(end.job, word));
  } else if (word === 'establish') establish(ctx, service);
  else if (word === 'finish') finish(ctx, service);
  // Any other subcommand is an error if it comes from a client. If it comes from our primary or the
  // AOF, it is ignored, because a Valkey primary forwards some of these subcommands to its
  // replicas.
  else if (!session.repeats) {
    const words = `CLUSTER SYNCSLOTS ${asciiUpper(word)}`;
    fail(`ERR ${words} should only be used by slot migration clients`);
  }
}

/** ESTABLISH SOURCE id NAME name SLOTSRANGE first last [first last ...], in any order */
function establish(ctx: Context, service: ClusterService): void {
  const { args, reply, session } = ctx;
  const { cluster } = service;
  const { dataState, members, slotMigrations } = cluster;
  const { imports, refusal } = slotMigrations;
  const isTold = session.repeats;
  if (!isTold && refusal !== undefined) fail(refusal);
  let name = '';
  let sourceId = '';
  let read: ReadRanges | undefined;
  for (let i = 3; i < args.count;) {
    if (args.is(i, 'slotsrange') && read === undefined) {
      read = isTold ? readReplicatedRanges(ctx, i + 1) : readRanges(ctx, cluster, i + 1);
      i = read.next;
      continue;
    }
    const value = i + 1 < args.count ? args.text(i + 1) : '';
    if (value.length !== idLength) fail(replyErrors.syntax);
    if (args.is(i, 'source') && sourceId === '') sourceId = value;
    else if (args.is(i, 'name') && name === '') name = value;
    else fail(replyErrors.syntax);
    i += 2;
  }
  if (read === undefined || name === '') fail(replyErrors.syntax);
  const { owner, ranges } = read;
  if (isTold) {
    service.run(() => imports.onAnnouncement({ name, ranges }));
    propagate(ctx);
    return;
  }
  if (sourceId === '') fail(replyErrors.syntax);
  const source = members.get(sourceId) ?? fail('ERR Target node does not know the source node');
  if (source === cluster.myself) fail('ERR Source node is target node itself');
  if (source !== owner) fail('ERR Target node does not agree about current slot ownership');
  const others = imports.open.filter(({ slots }) => slots.some((slot) => isInRanges(ranges, slot)));
  if (others.some(({ isCleanupOnly }) => !isCleanupOnly)) {
    fail('ERR Slot is already being imported on the target by a different migration');
  }
  if (others.length > 0) {
    // We have just given these slots away and are still deleting their keys, so ESTABLISH must
    // wait.
    ctx.engine.waits.begin(session, ctx.command, 'handover');
    return;
  }
  if (slotsOfRanges(ranges).some((slot) => dataState.keysInSlot(slot) > 0)) {
    fail('ERR Target node has keys in these slots already');
  }
  if (!dataState.replicasKnowMigrations) {
    fail('ERR A replica of the target node does not know slot migrations');
  }
  service.run(() => service.ends.attach(imports.establish({ name, ranges, sourceId }), session));
  propagate(ctx);
  reply.ok();
}

/** Like `readRanges` but without ownership checks, for a replicated ESTABLISH. */
function readReplicatedRanges({ args }: Context, from: number): ReadRanges {
  const ranges: [number, number][] = [];
  let at = from;
  for (; at + 1 < args.count && /^\d+$/.test(args.text(at)); at += 2) {
    const first = args.integerIn(at, 0, slotCount - 1, noSlot);
    ranges.push([first, args.integerIn(at + 1, first, slotCount - 1, noSlot)]);
  }
  return { ranges, next: at };
}

/** FINISH STATE success|failed NAME name [MESSAGE text], in any order */
function finish(ctx: Context, service: ClusterService): void {
  const { args, session } = ctx;
  const told = new Map<string, string>();
  for (let i = 3; i < args.count; i += 2) {
    const name = args.word(i);
    const isKnown = name === 'state' || name === 'name' || name === 'message';
    if (!isKnown || told.has(name) || i + 1 >= args.count) fail(replyErrors.syntax);
    told.set(name, args.text(i + 1));
  }
  const state = asciiLower(told.get('state') ?? '');
  const name = told.get('name');
  const isState = state === 'success' || state === 'failed';
  if (!isState || name?.length !== idLength) fail(replyErrors.syntax);
  // Accepted only from our primary or the AOF.
  if (!session.repeats) fail('ERR No such slot migration job');
  const { imports } = service.cluster.slotMigrations;
  service.run(() => imports.finish(name, state, told.get('message') ?? ''));
  propagate(ctx);
}

/** Propagates the command verbatim to replicas and the AOF. */
function propagate(ctx: Context): void {
  if (!ctx.isFed) return;
  RequestBuilder.of().addRange(ctx.args, 0).propagate(ctx);
}
