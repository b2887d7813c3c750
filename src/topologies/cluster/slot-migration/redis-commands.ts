/**
 * Redis 8.4's CLUSTER MIGRATION command. The client sends it to the target of the migration. The
 * target then sends CLUSTER MIGRATESLOTS to the node that owns the slots. Both nodes use the same
 * migration ID.
 */
import { slotCount } from '../../../common/base/crc16.ts';
import type { Context } from '../../../database/engine/context.ts';
import { fail, wrongArity } from '../../../database/engine/reply-error.ts';
import type { ClusterService } from '../commands.ts';
import type { ClusterNode } from '../node.ts';
import { replyFields } from '../topology.ts';
import { refuseRedis } from './commands.ts';
import type { JobState, SlotJob } from './job.ts';
import { rangesOfSlots, type SlotRanges, slotRangesText } from './slot-ranges.ts';

const ended: Readonly<Partial<Record<JobState, string>>> = {
  success: 'completed',
  cancelled: 'canceled',
};

/** IMPORT first last [first last ...] | STATUS ID id|ALL | CANCEL ID id|ALL */
export function migration(ctx: Context, service: ClusterService): void {
  const { args, reply } = ctx;
  const word = args.word(2);
  if (word === 'import') {
    const { ranges, source } = readImport(ctx, service);
    if (ctx.session.deniesBlocking) {
      fail("ERR CLUSTER MIGRATION IMPORT isn't allowed in a transaction or a script");
    }
    refuseRedis(source);
    service.ends.fetch(ctx, source, ranges);
  } else if (word === 'status') {
    const jobs = chosen(ctx, service);
    reply.array(jobs.length);
    for (const job of jobs) replyFields(reply, fieldsOf(job));
  } else if (word === 'cancel') {
    const jobs = chosen(ctx, service).filter(({ isRunning }) => isRunning);
    let count = 0;
    service.run(() => {
      for (const job of jobs) if (service.cluster.slotMigrations.cancel(job)) count++;
    });
    reply.integer(count);
  } else {
    fail('ERR unknown argument');
  }
}

function readImport(
  ctx: Context,
  { cluster }: ClusterService,
): { readonly ranges: SlotRanges; readonly source: ClusterNode } {
  const { args, command } = ctx;
  const { myself, slotMigrations, slots } = cluster;
  if (args.count % 2 === 0 || args.count < 5) fail(wrongArity(command.name));
  const wanted = new Set<number>();
  for (let i = 3; i < args.count; i += 2) {
    const [first, last] = [i, i + 1].map((at) => {
      return args.integerIn(at, 0, slotCount - 1, 'ERR Invalid or out of range slot');
    });
    if (first > last) {
      fail(`ERR start slot number ${first} is greater than end slot number ${last}`);
    }
    for (let slot = first; slot <= last; slot++) {
      if (wanted.has(slot)) fail(`ERR Slot ${slot} specified multiple times`);
      wanted.add(slot);
    }
  }
  if (myself.isReplica) fail('ERR CLUSTER MIGRATION IMPORT is not allowed on replica');
  if (slotMigrations.refusal !== undefined) {
    fail('ERR all slots must be STABLE to start a slot migration');
  }
  const owners = new Set<ClusterNode>();
  for (const slot of wanted) {
    const owner = slots.owners[slot] ?? fail(`ERR slot has no owner: ${slot}`);
    if (owner === myself) fail(`ERR this node is already the owner of the slot: ${slot}`);
    if (slotMigrations.imports.has(slot)) fail('ERR overlapping import exists');
    owners.add(owner);
  }
  if (owners.size > 1) fail('ERR slots belong to different source nodes');
  const inOrder = [...wanted].sort((one, other) => one - other);
  return { ranges: rangesOfSlots(inOrder), source: [...owners][0] };
}

/** Returns the migrations selected by `ID id` or `ALL`. */
function chosen({ args, command }: Context, { cluster }: ClusterService): readonly SlotJob[] {
  const jobs = cluster.slotMigrations.jobs.filter(({ isCleanupOnly }) => !isCleanupOnly);
  const kind = args.word(3);
  if (kind !== 'id' && kind !== 'all') fail('ERR unknown argument');
  if (args.count !== (kind === 'id' ? 5 : 4)) fail(wrongArity(command.name));
  return kind === 'all' ? jobs : jobs.filter(({ name }) => name === args.text(4));
}

function fieldsOf(job: SlotJob): (readonly [string, string | number])[] {
  const { createdMs, isFinished, message, name, operation, sourceId, state, targetId } = job;
  return [
    ['id', name],
    ['slots', slotRangesText(job.ranges)],
    ['source', sourceId],
    ['dest', targetId],
    ['operation', operation === 'import' ? 'import' : 'migrate'],
    ['state', ended[state] ?? state],
    ['last_error', message],
    ['retries', 0],
    ['create_time', createdMs],
    ['start_time', createdMs],
    ['end_time', isFinished ? job.updatedMs : 0],
    ['write_pause_ms', job.pausedMs],
  ];
}
