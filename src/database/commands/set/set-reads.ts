/** Replies with the members of sets, in slices if there are many, without a temporary set. */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { SetCursor } from '../../../storage/values/set-cursor.ts';
import { hasTimes } from '../../../storage/values/timed-root.ts';
import type { Context } from '../../engine/context.ts';
import { type LongReads, stepBytes } from '../../engine/scheduling/long-reads.ts';
import { replyElement } from '../reply-element.ts';

/** Writes all members, without a header. */
export function replyMembers({ engine: { reads }, reply }: Context, ref: number): void {
  reads.cursors.set.begin(ref);
  if (!writeMembers(reply, reads.cursors.set, reads.stepElements)) continueMembers(reads, ref);
}

function continueMembers(reads: LongReads, ref: number): void {
  const cursor = reads.cursors.set;
  reads.continue([ref], (reply) => writeMembers(reply, cursor, reads.stepElements));
}

function writeMembers(reply: ReplyWriter, cursor: SetCursor, most: number): boolean {
  const lengthMax = reply.length + stepBytes;
  for (let left = most; left > 0 && reply.length < lengthMax; left--) {
    if (!cursor.next()) return true;
    replyElement(reply, cursor.member);
  }
  return false;
}

/**
 * An intersection and a difference look up each member of the first set in the others. A union
 * looks up the members of each set in the sets before it.
 */
export type SetOperation = 'intersection' | 'difference' | 'union';

/**
 * Replies with the result of an operation on existing sets. With a `limit`, replies with its size,
 * up to that limit.
 */
export function replyOperation(
  { engine: { reads }, keyspace, reply }: Context,
  operation: SetOperation,
  refs: readonly number[],
  limit?: number,
): void {
  const { sets } = keyspace.values;
  const cursor = reads.cursors.set;
  const mark = limit === undefined ? reply.deferArray() : 0;
  const isUnion = operation === 'union';
  const isCommon = operation === 'intersection';
  let source = 0;
  let count = 0;
  const belongs = (): boolean => {
    for (let i = isUnion ? 0 : 1, end = isUnion ? source : refs.length; i < end; i++) {
      if ((refs[i] === refs[source] || sets.hasCurrent(refs[i], cursor)) !== isCommon) return false;
    }
    return true;
  };
  const step = (output: ReplyWriter): boolean => {
    const lengthMax = output.length + stepBytes;
    for (let left = reads.stepElements; source < refs.length && count !== limit; left--) {
      if (left === 0 || output.length >= lengthMax) return false;
      if (!cursor.next()) {
        source = isUnion ? source + 1 : refs.length;
        if (source < refs.length) cursor.begin(refs[source]);
      } else if (belongs()) {
        count++;
        if (limit === undefined) replyElement(output, cursor.member);
      }
    }
    if (limit === undefined) output.closeSet(mark, count);
    else output.integer(count);
    return true;
  };
  if (refs.length > 0) cursor.begin(refs[0]);
  if (step(reply)) return;
  // A lookup hides the members that have expired by the current time.
  if (refs.some((ref) => hasTimes(keyspace.arena, ref))) while (!step(reply));
  else reads.continue(refs, step);
}
