/**
 * The commands that select series by their labels. Each command collects the matching series from
 * every shard, sorts them, groups them if GROUPBY is given, and writes the reply.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { rootOf, typeOf } from '../../../storage/values/value.ts';
import { access } from '../../engine/acl/selector.ts';
import type { Context } from '../../engine/context.ts';
import type { Engine } from '../../engine/engine.ts';
import { fanOut, type KeyScope } from '../../engine/fan-out.ts';
import { resultMeter } from '../../engine/large-requests/heap-guard.ts';
import { fail } from '../../engine/reply-error.ts';
import type { QueryContext } from './command-support.ts';
import { reduce } from './grouping.ts';
import { type Matcher, matches, parseFilter } from './label-filter.ts';
import { labelIndexOf } from './label-index.ts';
import { type Label, labelBytes, labelsOf } from './labels.ts';
import {
  type Grouping,
  type LabelChoice,
  type MultiRangeQuery,
  parseMultiGet,
  parseMultiRange,
} from './query-arguments.ts';
import { queryRange } from './range.ts';
import { lastSample } from './read-commands.ts';
import {
  replyEntries,
  replyLabels,
  replySample,
  replySamples,
  type ShownLabel,
} from './replies.ts';
import { ResultBudget } from './result-budget.ts';
import { type PackedSamples, Samples } from './samples.ts';
import { timeSeriesTag } from './tag.ts';
import { endless } from './time.ts';

/** A matching series, with the labels and samples that the reply needs. */
interface Found {
  readonly name: string;
  readonly labels: readonly Label[];
  readonly samples: PackedSamples;
}

interface Collection {
  readonly matchers: readonly Matcher[];
  readonly labels: LabelChoice;
  /** The label named by GROUPBY. If it is set, no other label is collected. */
  readonly groupLabel?: string | undefined;
  /** Reads the samples of one matching series. Omitted if the reply needs only key names. */
  readonly read?: (ctx: QueryContext, root: number, budget: ResultBudget) => Samples;
}

/** The approximate heap memory of a `Found`, without its strings. */
const foundBytes = 256;
const noSamples = new Samples().pack();
const notReadable =
  "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the " +
  'specified filter';

/** TS.QUERYINDEX filter... */
export function queryIndex(ctx: Context): void {
  const matchers = parseFilter(ctx.args, 1, ctx.args.count);
  gather(ctx, { matchers, labels: [] }, (reply, found) => {
    reply.set(found.length);
    for (const { name } of found) reply.bulkText(name);
  });
}

/** TS.MGET [LATEST] [WITHLABELS | SELECTED_LABELS label...] FILTER filter... */
export function multiGet(ctx: Context): void {
  const { includesLatest, labels: choice, matchers } = parseMultiGet(ctx);
  const read = (on: QueryContext, root: number): Samples => {
    const samples = new Samples();
    const last = lastSample(on, root, includesLatest);
    if (last !== undefined) samples.push(last.time, last.value);
    return samples;
  };
  gather(ctx, { matchers, labels: choice, read }, (reply, found) => {
    replyEntries(reply, found.length);
    for (const { labels, name, samples } of found) {
      replyHead(reply, name, 0);
      replyLabels(reply, shownLabels(labels, choice));
      replySample(reply, samples.times.length === 0 ? undefined : Samples.unpack(samples).at(0));
    }
  });
}

/** TS.MRANGE and TS.MREVRANGE from to [options] FILTER filter... [GROUPBY label REDUCE reducer] */
export function multiRange(ctx: Context, isReverse: boolean): void {
  const query = parseMultiRange(ctx, isReverse);
  const { grouping, labels: choice, matchers, range } = query;
  // With GROUPBY, Redis computes the aggregators `first` and `last` in ascending order of time,
  // even for TS.MREVRANGE.
  const aggregator = range.aggregation?.aggregators[0];
  const isTurned = isReverse && grouping && (aggregator === 'first' || aggregator === 'last');
  const perSeries = isTurned ? { ...range, isReverse: false, count: endless } : range;
  const collection: Collection = {
    matchers,
    labels: choice,
    groupLabel: grouping?.label,
    read: (on, root, budget) => {
      const samples = queryRange(on, root, { query: perSeries, budget });
      if (isTurned) samples.reverse();
      return samples;
    },
  };
  gather(ctx, collection, (reply, found) => {
    if (grouping !== undefined) {
      replyGroups(reply, found, { ...query, grouping });
      return;
    }
    replyEntries(reply, found.length);
    for (const { labels, name, samples } of found) {
      replyHead(reply, name, 1);
      replyLabels(reply, shownLabels(labels, choice));
      replyList(reply, 'aggregators', range.aggregation?.aggregators ?? []);
      replySamples(reply, Samples.unpack(samples));
    }
  });
}

function gather(
  ctx: Context,
  collection: Collection,
  write: (reply: ReplyWriter, found: readonly Found[]) => void,
): void {
  const { engine, keyspace, session } = ctx;
  const mayWait = !session.deniesBlocking && !session.repeats && keyspace.values.has(timeSeriesTag);
  if (mayWait && !labelIndexOf(keyspace).isReadyFor(ctx)) return;
  fanOut(ctx, {
    collect: (scope) => collect(engine, scope, collection),
    finish: (parts, reply) => write(reply, parts.flat().sort(byName)),
  });
}

function collect(
  { heapUse, keyspace }: Pick<Engine, 'heapUse' | 'keyspace'>,
  scope: KeyScope,
  collection: Collection,
): Found[] {
  const { database: db, includes, keyRights } = scope;
  const { groupLabel, labels: choice, matchers, read } = collection;
  const keeps = (label: Label): boolean =>
    groupLabel === undefined ? isChosen(label, choice) : label[0] === groupLabel;
  const { arena } = keyspace;
  const budget = new ResultBudget();
  const meter = resultMeter(heapUse);
  const found: Found[] = [];
  if (!keyspace.values.has(timeSeriesTag)) return found;
  for (const name of labelIndexOf(keyspace).candidates(db, matchers)) {
    const key = latin1Bytes(name);
    const ref = keyspace.find(db, key, 0, key.length);
    if (ref === 0 || typeOf(arena, ref) !== timeSeriesTag) continue;
    const root = rootOf(arena, ref);
    const labels = labelsOf(arena, root);
    if (!matches(labels, matchers)) continue;
    // Fail if the user lacks read permission, because skipping the series would silently give a
    // wrong GROUPBY result.
    if (read !== undefined && keyRights?.allows(key, access.read) === false) fail(notReadable);
    if (includes?.(key, 0, key.length) === false) continue;
    // Look the key up again so that the eviction policy sees an access.
    if (read !== undefined) keyspace.read(db, key, 0, key.length);
    let bytes = name.length;
    for (const shown of shownLabels(labels, choice))
      bytes += labelBytes([shown[0], shown[1] ?? '']);
    budget.spendOnSeries(bytes);
    meter(foundBytes + bytes);
    const samples = read?.({ db, keyspace }, root, budget).pack();
    // The copy has no spare capacity, which would take more memory than a few labels.
    found.push({ name, labels: labels.filter(keeps).slice(), samples: samples ?? noSamples });
  }
  return found;
}

function replyGroups(
  reply: ReplyWriter,
  found: readonly Found[],
  { grouping, labels: choice, range }: MultiRangeQuery & { readonly grouping: Grouping },
): void {
  const { label, reducer } = grouping;
  const groups = new Map<string, Found[]>();
  for (const series of found) {
    const value = series.labels[0]?.[1];
    if (value === undefined) continue;
    if (!groups.get(value)?.push(series)) groups.set(value, [series]);
  }
  replyEntries(reply, groups.size);
  for (const value of [...groups.keys()].sort()) {
    const members = groups.get(value)!;
    const names = members.map(({ name }) => name);
    const labels: Label[] = [[label, value]];
    if (reply.resp === 2) labels.push(['__reducer__', reducer], ['__source__', names.join(',')]);
    replyHead(reply, `${label}=${value}`, 2);
    replyLabels(reply, shownLabels(labels, choice));
    replyList(reply, 'reducers', [reducer]);
    replyList(reply, 'sources', names);
    const parts = members.map(({ samples }) => Samples.unpack(samples));
    replySamples(reply, reduce(parts, { ...range, reducer }));
  }
}

/**
 * Starts the reply entry of a series. The caller must then write the labels, the additional lists
 * (RESP3 only), and the samples. `lists` is the number of additional lists.
 */
function replyHead(reply: ReplyWriter, name: string, lists: number): void {
  if (reply.resp === 2) reply.array(3);
  reply.bulkText(name);
  if (reply.resp === 3) reply.array(2 + lists);
}

function replyList(reply: ReplyWriter, title: string, items: readonly string[]): void {
  if (reply.resp === 2) return;
  reply.map(1);
  reply.bulkText(title);
  reply.array(items.length);
  for (const item of items) reply.bulkText(item);
}

/** SELECTED_LABELS compares label names case-insensitively, unlike filters. */
function isNamed([name]: Label, wanted: string): boolean {
  return name.length === wanted.length && asciiLower(name) === asciiLower(wanted);
}

function isChosen(label: Label, choice: LabelChoice): boolean {
  return choice === 'all' || choice.some((wanted) => isNamed(label, wanted));
}

function shownLabels(labels: readonly Label[], choice: LabelChoice): readonly ShownLabel[] {
  if (choice === 'all') return labels;
  return choice.map((name) => labels.find((label) => isNamed(label, name)) ?? [name, undefined]);
}

function byName(a: Found, b: Found): number {
  return a.name < b.name ? -1 : Number(a.name > b.name);
}
