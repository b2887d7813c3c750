/** Writes a range of a list to a reply. */
import { assert } from '../../../common/base/assert.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import { Element } from '../../../storage/structures/element.ts';
import type { Lists } from '../../../storage/values/list.ts';
import type { Context } from '../../engine/context.ts';
import { stepBytes } from '../../engine/scheduling/long-reads.ts';
import { run } from '../entry-bulks.ts';
import { writeRun, writeRunBack } from '../reply-elements.ts';

const element = new Element();

/**
 * Replies with an array of `count` elements starting at index `from`. The caller must ensure that
 * all of these elements exist.
 */
export function replyRange(
  ctx: Context,
  ref: number,
  from: number,
  count: number,
  isForward: boolean,
): void {
  ctx.reply.array(count);
  replyEach(ctx, ref, from, count, isForward);
}

/** Like `replyRange`, but without the array header. */
export function replyEach(
  ctx: Context,
  ref: number,
  from: number,
  count: number,
  isForward: boolean,
): void {
  const { keyspace, reply } = ctx;
  const { lists } = keyspace.values;
  lists.walk(ref, from, isForward);
  for (let left = count; left > 0;)
    left -= writeSome(reply, keyspace.arena, lists, left, isForward);
}

/** Like `replyRange`, for a command that only reads. It may continue in slices. */
export function readRange(ctx: Context, ref: number, from: number, count: number): void {
  const { keyspace, reply } = ctx;
  const { cursors, stepElements } = ctx.engine.reads;
  reply.array(count);
  cursors.list.walk(ref, from, true);
  const written = writeSome(
    reply,
    keyspace.arena,
    cursors.list,
    Math.min(count, stepElements),
    true,
  );
  if (written < count) continueRange(ctx, ref, count - written);
}

function continueRange({ engine: { reads }, keyspace }: Context, ref: number, count: number): void {
  const { list } = reads.cursors;
  let left = count;
  reads.continue([ref], (reply) => {
    left -= writeSome(reply, keyspace.arena, list, Math.min(left, reads.stepElements), true);
    return left === 0;
  });
}

/**
 * Writes up to `most` elements from the iterator. Returns their number, which is lower if they are
 * long.
 */
function writeSome(
  reply: ReplyWriter,
  arena: Arena,
  lists: Lists,
  most: number,
  isForward: boolean,
): number {
  const write = isForward ? writeRun : writeRunBack;
  const lengthMax = reply.length + stepBytes;
  let left = most;
  while (left > 0 && reply.length < lengthMax) {
    assert(lists.next(), 'list: a range has as many elements as were counted');
    const listpack = lists.walkListpack;
    const written = listpack === 0 ? 0 : write(reply, arena, listpack, lists.walkAt, left);
    if (written > 0) {
      lists.passed(written, run.end);
      left -= written;
    } else {
      lists.read(element);
      reply.bulk(element.bytes, element.start, element.end);
      left--;
    }
  }
  return most - left;
}
