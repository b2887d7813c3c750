/**
 * Protects clients that page through a result with LIMIT. The order of equally ranked documents,
 * and that of an unsorted set, depends on how a server has built its tables. Pages from two copies
 * of the data would overlap and leave gaps, so the first later page from another copy is refused.
 */
import type { Args } from '../../../database/engine/args.ts';
import type { Session } from '../../../database/engine/session.ts';

const reordered =
  'ERR The Raft leader has changed or slots have moved since the previous page, and the order ' +
  'of results may differ. Start again at offset 0';

/** Notes that `copy` serves the request. Returns an error if it continues another copy's pages. */
export function pageRefusal(session: Session, args: Args, copy: string): string | undefined {
  const { pagedOn } = session;
  const isSort = args.is(0, 'sort') || args.is(0, 'sort_ro');
  // Without BY, elements are ordered by their own values.
  if (pagedOn === copy || (isSort && (!has(args, 'by') || has(args, 'store')))) return undefined;
  session.pagedOn = copy;
  return pagedOn !== '' && hasOffset(args) ? reordered : undefined;
}

function has(args: Args, word: string): boolean {
  for (let i = 2; i < args.count; i++) if (args.is(i, word)) return true;
  return false;
}

function hasOffset(args: Args): boolean {
  for (let i = 2; i + 2 < args.count; i++) {
    if (args.is(i, 'limit') && !args.is(i + 1, '0')) return true;
  }
  return false;
}
