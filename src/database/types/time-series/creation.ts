/**
 * Creates series: parses their options, fills in the configured defaults and applies
 * `ts-compaction-policy`.
 *
 * (1) A new series is propagated as a TS.CREATE that lists every setting. The defaults come from
 *     the `ts-*` configuration directives, which may differ on a replica or after a restart.
 */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { latin1Bytes, textBytesMax } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { formatDouble } from '../../../common/base/number.ts';
import { encodings, rootOf } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import {
  invalidChunkSize,
  isValidChunkSize,
  type PolicyRule,
  parseCompactionPolicy,
} from '../../engine/config/compaction-policy.ts';
import type { Config } from '../../engine/config/config.ts';
import type { Context } from '../../engine/context.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail } from '../../engine/reply-error.ts';
import { PayloadWriter } from '../../persistence/rdb/payload.ts';
import { doubleAt, findWord, integerAt, refuse, refuseArity, storeOf } from './command-support.ts';
import { linksToWrite } from './compaction.ts';
import { type Label, labelBytes, labelBytesMax } from './labels.ts';
import { rootWords, setTextAt } from './layout.ts';
import { createRoot, type Policy, policyNamed, type Settings } from './settings.ts';
import { timeSeriesTag } from './tag.ts';
import { timeOf } from './time.ts';

/** Parses the options from argument `from` onward. Omitted settings are taken from `base`. */
export function parseSettings(ctx: Context, from: number, base: Settings): Settings {
  const { args } = ctx;
  const labels = parseLabels(args, from) ?? base.labels;
  let { chunkBytes, ignoredTime, ignoredValue, retention } = base;
  let at = findWord(args, 'retention', from);
  if (at >= 0) {
    retention = integerAt(args, at + 1) ?? refuse("Couldn't parse RETENTION");
    if (retention < 0) fail("TSDB: Couldn't parse RETENTION");
  }
  at = findWord(args, 'chunk_size', from);
  if (at >= 0) {
    chunkBytes = Number(integerAt(args, at + 1) ?? refuse("Couldn't parse CHUNK_SIZE"));
    if (!isValidChunkSize(chunkBytes)) fail(`ERR ${invalidChunkSize}`);
  }
  const isCompressed = parseEncoding(ctx, from) ?? base.isCompressed;
  const policy = parsePolicy(args, 'duplicate_policy', from) ?? base.policy;
  at = findWord(args, 'ignore', from);
  if (at >= 0) {
    ignoredTime = integerAt(args, at + 1) ?? refuse("Couldn't parse IGNORE");
    ignoredValue = doubleAt(args, at + 2) ?? refuse("Couldn't parse IGNORE");
    if (ignoredTime < 0 || ignoredValue < 0) refuse('IGNORE arguments cannot be negative');
  }
  return { retention, isCompressed, chunkBytes, policy, ignoredTime, ignoredValue, labels };
}

export function parsePolicy(args: Args, option: string, from: number): Policy | undefined {
  const at = findWord(args, option, from);
  if (at < 0) return undefined;
  if (at + 1 === args.count) refuse("Couldn't parse DUPLICATE_POLICY");
  return policyNamed(args.word(at + 1)) ?? refuse('Unknown DUPLICATE_POLICY');
}

function parseEncoding(ctx: Context, from: number): boolean | undefined {
  const { args } = ctx;
  const at = findWord(args, 'encoding', from);
  if (at < 0) return findWord(args, 'uncompressed', from) < 0 ? undefined : false;
  if (at + 1 === args.count) refuseArity(ctx);
  if (args.is(at + 1, 'compressed')) return true;
  return args.is(at + 1, 'uncompressed') ? false : refuse('unknown ENCODING parameter');
}

function parseLabels(args: Args, from: number): Label[] | undefined {
  const at = findWord(args, 'labels', from);
  if (at < 0) return undefined;
  const labels: Label[] = [];
  for (let i = at + 1, bytes = 0; i + 1 < args.count; i += 2) {
    const label = [args.text(i), args.text(i + 1)] as const;
    // Parentheses and commas are part of the filter syntax, so values must not contain them.
    if (label.includes('') || /[(),]/.test(label[1])) refuse("Couldn't parse LABELS");
    bytes += labelBytes(label);
    if (bytes > labelBytesMax) refuse('the labels of a series cannot be larger than 4 MiB');
    labels.push(label);
  }
  return labels;
}

export function defaultPolicy(config: Config): Policy {
  return policyNamed(config.text('ts-duplicate-policy'))!;
}

export function defaultSettings(config: Config): Settings {
  return {
    retention: timeOf(BigInt(config.textOf('ts-retention-policy'))),
    isCompressed: true,
    chunkBytes: config.integer('ts-chunk-size-bytes'),
    policy: defaultPolicy(config),
    ignoredTime: timeOf(BigInt(config.textOf('ts-ignore-max-time-diff'))),
    ignoredValue: Number(config.text('ts-ignore-max-val-diff')),
    labels: [],
  };
}

/**
 * Creates a series under the key in argument 1. The key must not exist. Returns the series' root:
 * the block of memory that holds its settings and refers to its samples.
 */
export function createSeries(ctx: Context, settings: Settings): number {
  const name = ctx.args.text(1);
  const ref = addSeries(ctx, name, settings);
  if (ctx.isFed) {
    const { chunkBytes, ignoredTime, ignoredValue, isCompressed, policy, retention } = settings;
    const request = RequestBuilder.of(
      ...['TS.CREATE', name, 'RETENTION', String(retention), 'CHUNK_SIZE', chunkBytes],
      ...['ENCODING', isCompressed ? 'COMPRESSED' : 'UNCOMPRESSED', 'DUPLICATE_POLICY', policy!],
      ...['IGNORE', String(ignoredTime), formatDouble(ignoredValue)],
      'LABELS',
    );
    for (const [label, value] of settings.labels) request.add(label).add(value);
    request.propagate(ctx);
  }
  return rootOf(ctx.keyspace.arena, ref);
}

function addSeries(ctx: Context, name: string, settings: Settings): number {
  const { db, keyspace } = ctx;
  const root = createRoot(keyspace.arena, settings);
  setTextAt(keyspace.arena, root, rootWords.name, name);
  storeOf(ctx).index?.add(db.index, root);
  const key = latin1Bytes(name);
  return db.addCollection(key, 0, key.length, timeSeriesTag, encodings.registered, root);
}

/**
 * Adds the compaction rules of `ts-compaction-policy` to a series that TS.ADD, TS.INCRBY or
 * TS.DECRBY has just created. Also creates each rule's destination series.
 */
export function applyCompactionPolicy(ctx: Context, root: number, labels: readonly Label[]): void {
  const { args, db, engine, keyspace } = ctx;
  for (const rule of parseCompactionPolicy(engine.config.text('ts-compaction-policy'))!) {
    const { aggregator, alignmentMs: alignment, durationMs: duration } = rule;
    const source = args.text(1);
    const suffix = alignment === 0 ? duration : `${duration}_${alignment}`;
    const destination = `${source}_${asciiUpper(aggregator)}_${suffix}`;
    const key = latin1Bytes(destination);
    const slot = keySlot(args.bytes, args.start(1), args.end(1));
    // Unless the source has a hash tag, the destination can hash to a slot on another node.
    if (engine.cluster !== undefined && keySlot(key, 0, key.length) !== slot) continue;
    if (key.length > textBytesMax || keyspace.write(db, key, 0, key.length) !== 0) continue;
    const settings = destinationSettings(engine.config, rule, labels);
    if (settings.labels.reduce((sum, label) => sum + labelBytes(label), 0) > labelBytesMax)
      continue;
    const ref = addSeries(ctx, destination, settings);
    engine.changed(db.index, key, 0, key.length);
    if (ctx.isFed) {
      // Propagate the destination as RESTORE, because it has no duplicate policy and TS.CREATE
      // always sets one.
      const payload = new PayloadWriter(keyspace);
      payload.write(ref);
      ctx.propagateAs('RESTORE', key, 0, payload.bytes.slice(0, payload.length), 'REPLACE');
      ctx.propagateAs('TS.CREATERULE', source, key, 'AGGREGATION', aggregator, duration, alignment);
    }
    linksToWrite(ctx).connect(root, { destination, aggregator, duration, alignment });
  }
}

function destinationSettings(config: Config, rule: PolicyRule, labels: readonly Label[]): Settings {
  return {
    retention: rule.retentionMs,
    isCompressed: config.text('ts-encoding') === 'compressed',
    chunkBytes: config.integer('ts-chunk-size-bytes'),
    policy: undefined,
    ignoredTime: 0,
    ignoredValue: 0,
    labels: [
      ...labels,
      ['aggregation', asciiUpper(rule.aggregator)],
      ['time_bucket', String(rule.durationMs)],
    ],
  };
}
