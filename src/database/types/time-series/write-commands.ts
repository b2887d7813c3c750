/**
 * The commands that create and change series and their samples.
 *
 * (1) A timestamp that comes from the server's clock is propagated as an explicit number. If a
 *     command creates a series implicitly, a TS.CREATE with all settings is propagated first, and
 *     the command follows without its creation options.
 * (2) A sample that is dropped because of the IGNORE setting does not count as a change and is not
 *     propagated.
 * (3) A series without a duplicate policy follows `ts-duplicate-policy`, which may differ on a
 *     replica or after a restart. Its samples are propagated with ON_DUPLICATE.
 */

import { parseDouble } from '../../../common/base/number.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { rootOf, typeOf } from '../../../storage/values/value.ts';
import { access } from '../../engine/acl/selector.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { replyError } from '../../engine/execute.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail } from '../../engine/reply-error.ts';
import { checkAccess } from '../key-access.ts';
import {
  doubleAt,
  errorText,
  existing,
  findWord,
  integerAt,
  refuse,
  refuseArity,
  seriesToWrite,
  storeOf,
  timeRangeAt,
} from './command-support.ts';
import { linksToWrite } from './compaction.ts';
import {
  applyCompactionPolicy,
  createSeries,
  defaultPolicy,
  defaultSettings,
  parsePolicy,
  parseSettings,
} from './creation.ts';
import { rootDoubles, rootWords } from './layout.ts';
import { replyTime } from './replies.ts';
import { requireLinkedKeys } from './resharding.ts';
import type { Sample } from './samples.ts';
import { applySettings, type Policy, policyNames, resolvers, settingsOf } from './settings.ts';
import { timeSeriesTag } from './tag.ts';
import { minus, type Time, timeAt } from './time.ts';

const notSeries = 'the key is not a TSDB key';
const invalidValue = 'invalid value';
/** The result of `addSample` for a sample that IGNORE dropped. */
const ignored = '';

/** TS.CREATE key [options] */
export function create(ctx: Context): void {
  const settings = parseSettings(ctx, 2, defaultSettings(ctx.engine.config));
  if (ctx.write(1) !== 0) refuse('key already exists');
  createSeries(ctx, settings);
  ctx.changed(1, eventClasses.module, 'ts.create');
  ctx.reply.ok();
}

/** TS.ALTER key [options] */
export function alter(ctx: Context): void {
  const { db, engine, keyspace } = ctx;
  const { arena } = keyspace;
  // Errors in the options take precedence over a missing key.
  parseSettings(ctx, 2, defaultSettings(engine.config));
  const root = rootOf(arena, seriesToWrite(ctx, 1));
  const old = settingsOf(arena, root);
  const { index } = storeOf(ctx);
  index?.remove(db.index, root);
  applySettings(arena, root, { ...parseSettings(ctx, 2, old), isCompressed: old.isCompressed });
  index?.add(db.index, root);
  ctx.changed(1, eventClasses.module, 'ts.alter');
  ctx.reply.ok();
}

/** TS.ADD key timestamp value [ON_DUPLICATE policy] [options] */
export function add(ctx: Context): void {
  const { args, keyspace } = ctx;
  const value = valueAt(args, 3) ?? refuse(invalidValue);
  const given = args.safeInteger(2);
  const time = given >= 0 ? given : timestampAt(ctx, 2);
  if (typeof time === 'string') refuse(time);
  const ref = ctx.write(1);
  if (ref !== 0 && typeOf(keyspace.arena, ref) !== timeSeriesTag) refuse(notSeries);
  const isUsual = ref !== 0 && given >= 0 && args.count === 4;
  if (isUsual && storeOf(ctx).series.appendPlainly(rootOf(keyspace.arena, ref), given, value)) {
    // The next three calls do the work of `ctx.changed`, but skip the key lookup for INFO keysizes,
    // which does not cover time series.
    ctx.engine.changed(ctx.db.index, args.bytes, args.start(1), args.end(1), true);
    ctx.notify(1, eventClasses.module, 'ts.add');
    ctx.dirty(1);
    ctx.reply.integer(given);
  } else {
    addInGeneral(ctx, ref, { time, value });
  }
}

/** The slow path of TS.ADD. `ref` refers to the stored key, or is 0 if the key does not exist. */
function addInGeneral(ctx: Context, ref: number, { time, value }: Sample): void {
  const { args, keyspace } = ctx;
  requireLinkedKeys(ctx);
  const given = ref === 0 ? undefined : parsePolicy(args, 'on_duplicate', 4);
  const root = ref === 0 ? createImplicitly(ctx, 4) : rootOf(keyspace.arena, ref);
  const policy = given ?? configuredPolicy(ctx, root);
  const outcome = addSample(ctx, root, time, value, policy);
  if (outcome === ignored) {
    ctx.notify(1, eventClasses.module, 'ts.add');
    replyTime(ctx.reply, storeOf(ctx).series.lastTime(root));
    return;
  }
  if (outcome !== undefined) refuse(outcome);
  if (ctx.isFed && (args.is(2, '*') || ref === 0 || policy !== given)) {
    const options = policy === undefined ? [] : ['ON_DUPLICATE', policy];
    ctx.propagateAs(args.slice(0), args.slice(1), String(time), args.slice(3), ...options);
  }
  ctx.changed(1, eventClasses.module, 'ts.add');
  replyTime(ctx.reply, time);
}

/** TS.MADD key timestamp value [key timestamp value ...] */
export function multiAdd(ctx: Context): void {
  const { args, engine, keyspace, reply, session } = ctx;
  if (args.count % 3 !== 1) refuseArity(ctx);
  requireLinkedKeys(ctx);
  const { series } = storeOf(ctx);
  let propagated = ctx.isFed ? RequestBuilder.of('TS.MADD') : undefined;
  reply.array((args.count - 1) / 3);
  for (let i = 1; i < args.count; i += 3) {
    const value = valueAt(args, i + 2);
    const time = timestampAt(ctx, i + 1);
    if (value === undefined || typeof time === 'string') {
      replyError(engine, session, errorText(value === undefined ? invalidValue : String(time)));
      continue;
    }
    const ref = ctx.write(i);
    const isSeries = ref !== 0 && typeOf(keyspace.arena, ref) === timeSeriesTag;
    const root = isSeries ? rootOf(keyspace.arena, ref) : 0;
    const policy = isSeries ? configuredPolicy(ctx, root) : undefined;
    const outcome = isSeries ? addSample(ctx, root, time, value, policy) : notSeries;
    if (outcome === undefined) {
      if (policy === undefined) {
        propagated
          ?.addArgument(args, i)
          .add(String(time))
          .addArgument(args, i + 2);
      } else if (propagated !== undefined) {
        // The order matters, because an earlier sample may have reached this series by a rule.
        if (propagated.count > 1) propagated.propagate(ctx);
        propagated = RequestBuilder.of('TS.MADD');
        const sample = [args.slice(i), String(time), args.slice(i + 2)];
        ctx.propagateAs('TS.ADD', ...sample, 'ON_DUPLICATE', policy);
      }
      ctx.changed(i, eventClasses.module, 'ts.add');
      replyTime(reply, time);
    } else if (outcome === ignored) {
      ctx.notify(i, eventClasses.module, 'ts.add');
      replyTime(reply, series.lastTime(root));
    } else {
      replyError(engine, session, errorText(outcome));
    }
  }
  if (propagated !== undefined && propagated.count > 1) propagated.propagate(ctx);
}

/** TS.INCRBY and TS.DECRBY key value [TIMESTAMP timestamp] [options] */
export function increment(ctx: Context, sign: 1 | -1): void {
  const { args, keyspace } = ctx;
  const { series } = storeOf(ctx);
  checkAccess(ctx, 1, access.write);
  requireLinkedKeys(ctx);
  const ref = ctx.write(1);
  if (ref !== 0) existing(ctx, ref);
  const amount = doubleAt(args, 2) ?? refuse('invalid increase/decrease value');
  const at = findWord(args, 'timestamp', 3);
  const time = at < 0 ? ctx.nowMs : timestampAt(ctx, at + 1);
  if (typeof time === 'string') refuse('invalid timestamp');
  const root = ref === 0 ? createImplicitly(ctx, 3) : rootOf(keyspace.arena, ref);
  if (time < series.lastTime(root)) {
    fail('TSDB: timestamp must be equal to or higher than the maximum existing timestamp');
  }
  const last = series.lastValue(root);
  if (Number.isNaN(last)) refuse('cannot increment/decrement NaN value');
  const event = sign > 0 ? 'ts.incrby' : 'ts.decrby';
  if (addSample(ctx, root, time, last + sign * amount, 'last') === ignored) {
    ctx.notify(1, eventClasses.generic, event);
  } else {
    if (ctx.isFed) {
      ctx.propagateAs(args.slice(0), args.slice(1), args.slice(2), 'TIMESTAMP', String(time));
    }
    ctx.changed(1, eventClasses.generic, event);
  }
  replyTime(ctx.reply, series.lastTime(root));
}

/** TS.DEL key from to */
export function deleteRange(ctx: Context): void {
  const { compactor, series } = storeOf(ctx);
  const range = timeRangeAt(ctx.args, 2);
  const root = rootOf(ctx.keyspace.arena, seriesToWrite(ctx, 1));
  requireLinkedKeys(ctx);
  if (compactor.reachesExpired(ctx, root, range.from)) {
    refuse(
      'When a series has compactions, deleting samples or compaction buckets beyond the series ' +
        'retention period is not possible',
    );
  }
  const lastTime = series.lastTime(root);
  const isReached = !series.isEmpty(root) && range.from <= range.to && range.from <= lastTime;
  const count = series.delete(root, range);
  if (isReached) compactor.deleted(ctx, root, range, lastTime);
  ctx.changed(1, eventClasses.module, 'ts.del');
  ctx.reply.integer(count);
}

function createImplicitly(ctx: Context, optionsAt: number): number {
  const settings = parseSettings(ctx, optionsAt, defaultSettings(ctx.engine.config));
  const root = createSeries(ctx, settings);
  applyCompactionPolicy(ctx, root, settings.labels);
  return root;
}

/** Returns `ts-duplicate-policy` if the series has no policy of its own; see (3). */
function configuredPolicy({ engine, keyspace }: Context, root: number): Policy | undefined {
  const hasOwn = policyNames[keyspace.arena.i32(root, rootWords.policy)] !== undefined;
  return hasOwn ? undefined : defaultPolicy(engine.config);
}

/**
 * Stores a sample and applies the compaction rules. Returns undefined on success, `ignored` if
 * IGNORE dropped the sample, or an error message. A series without a policy needs `override`.
 *
 * @hot bench/time-series.ts
 */
function addSample(
  ctx: Context,
  root: number,
  time: Time,
  value: number,
  override: Policy | undefined,
): string | undefined {
  const { compactor, series } = storeOf(ctx);
  if (typeof time === 'number' && series.appendPlainly(root, time, value)) return undefined;
  const { arena } = series;
  const policy = override ?? policyNames[arena.i32(root, rootWords.policy)]!;
  const hasRules = arena.i32(root, rootWords.rules) !== 0;
  const isEmpty = series.isEmpty(root);
  const lastTime = series.lastTime(root);
  if (policy === 'last' && !isEmpty && time >= lastTime) {
    const difference = Math.abs(value - series.lastValue(root));
    const isNear =
      difference <= arena.f64(root, rootDoubles.ignoredValue) &&
      minus(time, lastTime) <= timeAt(arena, root, rootWords.ignoredTime);
    if (isNear && linksToWrite(ctx).incomingRule(root) === 0) return ignored;
  }
  if (time > lastTime || isEmpty) {
    series.append(root, time, value);
    if (hasRules) compactor.appended(ctx, root, time, value);
    return undefined;
  }
  if (time < series.oldestVisible(root)) return 'Timestamp is older than retention';
  if (!series.upsert(root, { time, value }, resolvers[policy])) {
    return (
      'Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or ' +
      'either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM'
    );
  }
  if (hasRules) compactor.updated(ctx, root, time);
  return undefined;
}

/** Parses the timestamp in argument `index`. Returns an error message if it is invalid. */
function timestampAt({ args, nowMs }: Context, index: number): Time | string {
  if (index < args.count && args.is(index, '*')) return nowMs;
  const time = integerAt(args, index);
  if (time === undefined) return 'invalid timestamp';
  return time < 0 ? 'invalid timestamp, must be a nonnegative integer' : time;
}

/** Parses the value of a sample, which must be either NaN or a number in JSON syntax. */
function valueAt(args: Args, index: number): number | undefined {
  const integer = args.safeInteger(index);
  if (!Number.isNaN(integer)) return integer;
  const { bytes } = args;
  const start = args.start(index);
  const end = args.end(index);
  const first = bytes[start] === 0x2d ? start + 1 : start;
  let at = first;
  while (at < end && isDigit(bytes[at])) at++;
  if (at === first) {
    const isNan = args.is(index, 'nan') || args.is(index, '-nan') || args.is(index, '+nan');
    return isNan ? Number.NaN : undefined;
  }
  if (bytes[first] === 0x30 && at > first + 1) return undefined;
  if (at < end) {
    const hasFraction = bytes[at] === 0x2e && at + 1 < end && isDigit(bytes[at + 1]);
    if (!hasFraction && (bytes[at] | 0x20) !== 0x65) return undefined;
  }
  return parseDouble(bytes, start, end);
}

function isDigit(byte: number): boolean {
  return byte >= 0x30 && byte <= 0x39;
}
