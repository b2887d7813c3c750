/** FT.DICTADD, FT.DICTDEL and FT.DICTDUMP. */

import { auxiliaryKind, definedBytesOf } from '../../../../storage/keyspace/auxiliary.ts';
import type { Context } from '../../../engine/context.ts';
import { requireDefinitionRoom } from '../../../engine/large-requests/heap-guard.ts';
import { fail } from '../../../engine/reply-error.ts';
import {
  type Dictionaries,
  dictionaryBytesMax,
  dictionaryOverheadBytes,
  termOverheadBytes,
} from './dictionaries.ts';

const termBytesMax = 4096;

/** A Redis primary replicates these commands under the names that start with an underscore. */
export const dictionaryHandlers = {
  'ft.dictadd': dictadd,
  'ft.dictdel': dictdel,
  'ft.dictdump': dictdump,
  '_ft.dictadd': dictadd,
  '_ft.dictdel': dictdel,
};

export function dictionariesOf({ keyspace }: Pick<Context, 'keyspace'>): Dictionaries {
  return keyspace.auxiliary.of(auxiliaryKind('scdtype00')!) as Dictionaries;
}

/** FT.DICTADD dictionary term [term ...] */
function dictadd(ctx: Context): void {
  const dictionaries = dictionariesOf(ctx);
  const [name, ...terms] = ctx.args.texts(1);
  if ([name, ...terms].some(({ length }) => length > termBytesMax)) {
    fail(`ERR argument is longer than ${termBytesMax} bytes`);
  }
  const known = dictionaries.terms(name);
  let bytes = dictionaries.heapBytes + (known ? 0 : dictionaryOverheadBytes + name.length);
  for (const term of terms) bytes += known?.has(term) ? 0 : termOverheadBytes + term.length;
  if (bytes > dictionaryBytesMax) {
    fail(`ERR dictionaries would need more than ${dictionaryBytesMax} bytes of memory`);
  }
  const added = terms.filter((term) => !known?.has(term)).length;
  requireDefinitionRoom(ctx, definedBytesOf(bytes - dictionaries.heapBytes, added));
  replyChanges(ctx, terms.filter((term) => dictionaries.add(name, term)).length);
}

/** FT.DICTDEL dictionary term [term ...] */
function dictdel(ctx: Context): void {
  const dictionaries = dictionariesOf(ctx);
  const [name, ...terms] = ctx.args.texts(1);
  replyChanges(ctx, terms.filter((term) => dictionaries.delete(name, term)).length);
}

function replyChanges(ctx: Context, count: number): void {
  ctx.dirty(count);
  ctx.reply.integer(count);
}

/** FT.DICTDUMP dictionary */
function dictdump(ctx: Context): void {
  const terms = [...(dictionariesOf(ctx).terms(ctx.args.text(1)) ?? [])].sort();
  ctx.reply.set(terms.length);
  for (const term of terms) ctx.reply.bulkText(term);
}
