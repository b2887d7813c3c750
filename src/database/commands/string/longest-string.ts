/**
 * Returns the maximum length of a string that a command may create. `proto-max-bulk-len` applies
 * only to clients. Commands from the primary or the AOF may have run under a higher limit, and
 * rejecting them would make the data diverge.
 */

import { stringBytesMax } from '../../../storage/values/records.ts';
import type { Context } from '../../engine/context.ts';

export function longestString({ engine, session }: Context): number {
  return session.repeats ? stringBytesMax : engine.maxBulkBytes;
}
