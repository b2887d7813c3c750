/** Writes a range of a list to a reply. */
import type { Context } from '../../engine/context.ts';
import { Element } from '../../structures/element.ts';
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
  const write = isForward ? writeRun : writeRunBack;
  lists.walk(ref, from, isForward);
  for (let left = count; left > 0 && lists.next(); ) {
    const listpack = lists.walkListpack;
    const written = listpack === 0 ? 0 : write(reply, keyspace.arena, listpack, lists.walkAt, left);
    if (written > 0) {
      lists.passed(written, run.end);
      left -= written;
    } else {
      lists.read(element);
      reply.bulk(element.bytes, element.start, element.end);
      left--;
    }
  }
}
