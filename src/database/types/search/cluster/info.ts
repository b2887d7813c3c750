/** FT.INFO over all shards: counts, sizes and failures are combined. */
import type { Context } from '../../../engine/context.ts';
import {
  attributesOf,
  describe,
  failuresOf,
  type Item,
  includedCount,
  listsFailures,
  type Pairs,
  writeItem,
} from '../catalog/info.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import { queryShards, type Shard, sumOf } from './query.ts';

interface Part {
  readonly definition: IndexDefinition;
  readonly documentCount: number;
  /**
   * The shard's FT.INFO reply. A node that is importing slots can send an extra `Part` for the
   * imported keys. This field is undefined in the extra part, because the FT.INFO reply in the
   * node's main part already covers those keys.
   */
  readonly description: Pairs | undefined;
}

/** Numbers from the shards are summed by default. These fields are combined in another way. */
const combiners: Readonly<Record<string, (values: number[]) => number>> = {
  default_score: ([first]) => first,
  index_capacity: ([first]) => first,
  percent_indexed: mean,
  records_per_doc_avg: mean,
  bytes_per_record_avg: mean,
};
const highestOf = /^(?:indexing|max_doc_id|number_of_uses|dialect_\d)$/;

export function info(ctx: Context): void {
  if (listsFailures(ctx.args)) {
    queryShards<Item[]>(ctx, {
      acceptsIncomplete: true,
      collect: (shard) => failuresOf(shard.ctx, shard.index),
      finish: (parts, reply) => writeItem(reply, parts.flat()),
    });
    return;
  }
  queryShards<Part>(ctx, {
    acceptsIncomplete: true,
    collect,
    finish(parts, reply) {
      const descriptions = parts.flatMap(({ description }) => (description ? [description] : []));
      writeItem(reply, {
        ...(combine('', descriptions) as Pairs),
        attributes: attributesOf(parts[0].definition, reply.resp),
        num_docs: sumOf(parts, ({ documentCount }) => documentCount),
      });
    },
  });
}

function collect({ ctx, entry, index, scope }: Shard): Part {
  const documentCount = scope.includes ? includedCount(ctx, index) : index.documents.count;
  const description = scope.isSupplement ? undefined : describe(ctx, entry, index);
  return { definition: entry.definition, documentCount, description };
}

/**
 * Combines the shards' items, which all have the same structure. For strings, the result is the
 * first string that is neither 'N/A' nor 'OK'.
 */
function combine(name: string, items: readonly Item[]): Item {
  const [first] = items;
  if (typeof first === 'number') {
    const values = items as number[];
    if (highestOf.test(name)) return Math.max(...values);
    return combiners[name]?.(values) ?? sumOf(values, (value) => value);
  }
  if (typeof first === 'string')
    return items.find((item) => item !== 'N/A' && item !== 'OK') ?? first;
  const column = (key: string | number) => items.map((item) => (item as Pairs)[key] as Item);
  if (Array.isArray(first)) return first.map((_, i) => combine(name, column(i)));
  return Object.fromEntries(
    Object.entries(first).map(([key, value]) => [
      key,
      value === undefined ? value : combine(key.startsWith('$') ? name : key, column(key)),
    ]),
  );
}

/** Skips values that are not finite, because a shard without documents has no average. */
function mean(values: number[]): number {
  const known = values.filter((value) => Number.isFinite(value));
  return sumOf(known, (value) => value) / known.length;
}
