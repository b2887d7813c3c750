/** Writes the profile that FT.PROFILE appends to a result, in the layout of Redis 8. */
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type { IteratorProfile, QueryProfile, StageProfile } from './profile.ts';

export interface HybridProfile {
  readonly text: QueryProfile;
  readonly vector: QueryProfile;
}

export interface Profile {
  readonly shards: readonly (QueryProfile | HybridProfile)[];
  /** Present if the results of several shards or queries were merged. */
  readonly coordinator?: { readonly totalUs: number; readonly stages: readonly StageProfile[] };
  readonly isLimited: boolean;
}

type Entry = readonly [name: string, write: () => void];

/**
 * Writes the reply of FT.SEARCH or FT.AGGREGATE: the result, followed by the profile if there is
 * one.
 */
export function replyProfiled(
  reply: ReplyWriter,
  profile: Profile | undefined,
  replyResult: () => void,
): void {
  if (profile !== undefined && reply.resp === 2) reply.array(2);
  else if (profile !== undefined) {
    reply.map(2);
    reply.simple('Results');
  }
  replyResult();
  if (profile !== undefined) replyProfile(reply, profile);
}

/** Writes the profile as one array element in RESP2, or as one map entry in RESP3. */
export function replyProfile(reply: ReplyWriter, profile: Profile): void {
  const { coordinator, isLimited, shards } = profile;
  const replyShard = (shard: QueryProfile | HybridProfile): void => {
    if ('iterators' in shard) replyQuery(reply, shard, isLimited);
    else {
      replyMap(reply, [
        ['SEARCH', () => replyShard(shard.text)],
        ['VSIM', () => replyShard(shard.vector)],
      ]);
    }
  };
  const merging: Entry[] = coordinator
    ? [
        ['Total coordinator time', () => reply.double(coordinator.totalUs / 1000)],
        ['Result processors profile', () => replyStages(reply, coordinator.stages, 0)],
      ]
    : [];
  if (reply.resp === 3) reply.simple('Profile');
  replyMap(reply, [
    ['Shards', () => replyList(reply, shards, replyShard)],
    ['Coordinator', () => replyMap(reply, merging)],
  ]);
}

function replyQuery(reply: ReplyWriter, profile: QueryProfile, isLimited: boolean): void {
  const { iterators, parsingUs, planningUs, stages, totalUs, warning } = profile;
  const time = (us: number) => () => reply.double(us / 1000);
  replyMap(reply, [
    ['Total profile time', time(totalUs)],
    ['Parsing time', time(parsingUs)],
    ['Pipeline creation time', time(planningUs)],
    ['Total GIL time', time(totalUs)],
    ['Warning', () => reply.simple(warning ?? 'None')],
    ['Iterators profile', () => replyIterators(reply, iterators, isLimited)],
    ['Result processors profile', () => replyStages(reply, stages, iterators[0].timeUs)],
  ]);
}

function replyStages(reply: ReplyWriter, stages: readonly StageProfile[], indexUs: number): void {
  replyList(reply, stages, ({ type, count }) =>
    replyMap(reply, [
      ['Type', () => reply.simple(type)],
      ['Time', () => reply.double(type === 'Index' ? indexUs / 1000 : 0)],
      ['Counter', () => reply.integer(count)],
    ]),
  );
}

function replyIterators(
  reply: ReplyWriter,
  iterators: readonly IteratorProfile[],
  isLimited: boolean,
): void {
  let at = 0;
  const replyNext = (): void => {
    const { childCount, count, estimate, isGroup, term, timeUs, type } = iterators[at++];
    const entries: Entry[] = [['Type', () => reply.simple(type)]];
    if (term !== undefined) entries.push(['Term', () => reply.simple(term)]);
    entries.push(
      ['Time', () => reply.double(timeUs / 1000)],
      ['Counter', () => reply.integer(count)],
    );
    if (term !== undefined) entries.push(['Size', () => reply.integer(estimate)]);
    if (isGroup && type === 'UNION' && isLimited) {
      for (let left = childCount; left > 0; left--) left += iterators[at++].childCount;
      const summary = `The number of iterators in the union is ${childCount}`;
      entries.push(['Child iterators', () => reply.simple(summary)]);
    } else if (isGroup) {
      const replyChildren = (): void => {
        reply.array(childCount);
        for (let i = 0; i < childCount; i++) replyNext();
      };
      entries.push(['Child iterators', replyChildren]);
    } else if (childCount > 0) entries.push(['Child iterator', replyNext]);
    replyMap(reply, entries);
  };
  replyNext();
}

function replyMap(reply: ReplyWriter, entries: readonly Entry[]): void {
  reply.map(entries.length);
  for (const [name, write] of entries) {
    reply.simple(name);
    write();
  }
}

function replyList<Item>(reply: ReplyWriter, items: readonly Item[], write: (item: Item) => void) {
  reply.array(items.length);
  for (const item of items) write(item);
}
