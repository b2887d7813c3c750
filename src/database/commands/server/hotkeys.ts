/** HOTKEYS: tracks and reports the keys that use the most CPU time and network traffic. */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { slotCount } from '../../../common/base/crc16.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { HeavyKeys } from '../../engine/stats/heavy-keys.ts';
import { HotKeys, type HotKeysOptions } from '../../engine/stats/hot-keys.ts';
import { replyHelp } from '../help.ts';
import { hotkeysRows } from './rows.ts';

const metricsMax = 2;
const countDefault = 10;
const countMax = 64;
const durationSecondsMax = 1_000_000;
const ratioMax = 2 ** 31 - 1;

const helpLines = [
  'START <METRICS count [CPU] [NET]> [COUNT k] [DURATION duration] [SAMPLE ratio] [SLOTS count slot...]',
  '    Starts hotkeys tracking with specified metrics.',
  '    * METRICS count [CPU] [NET]',
  '        Specify count of metrics and choose amongst:',
  '        - CPU: Track hotkeys by CPU time percentage',
  '        - NET: Track hotkeys by network bytes percentage',
  '    * COUNT k',
  '        Specifies the value of K for the top-K hotkeys tracking. Default: 10',
  '    * DURATION duration',
  '        Specifies tracking duration in seconds. 0 means tracking will continue until manually stopped. Default: 0',
  '    * SAMPLE ratio',
  '        Keys are tracked with probability 1/ratio. Default: 1 (tracks every key)',
  '    * SLOTS count slot...',
  '        Specify which slots to track keys from. Only available in cluster mode. Default: empty (track all slots)',
  'STOP',
  '    Stop hotkeys tracking. Results are still available via GET',
  'GET',
  '    Get results from hotkeys tracking.',
  'RESET',
  '    Reset memory used for hotkeys tracking. Tracking must have been stopped.',
  '    Results will no longer be available after this command.',
];

/** CPU time of the whole process. */
export interface CpuSeconds {
  readonly userSeconds: number;
  readonly systemSeconds: number;
}

export interface HotKeysHost {
  cpu(): CpuSeconds;
  /**
   * Returns a function that tests whether this node owns a slot. Returns undefined if cluster mode
   * is disabled.
   */
  ownsSlots(): ((slot: number) => boolean) | undefined;
}

interface Collection {
  readonly keys: HotKeys;
  /** CPU time when tracking started. */
  readonly cpu: CpuSeconds;
}

export function hotkeysFamily(host: HotKeysHost): CommandDefinition[] {
  let latest: Collection | undefined;
  return family(hotkeysRows, {
    hotkeys: {
      start(ctx) {
        const { engine, keyspace, nowMs, reply } = ctx;
        if (latest?.keys.isActive(nowMs) === true) {
          fail('ERR hotkey tracking session already in progress');
        }
        const keys = new HotKeys(readOptions(ctx, host), keyspace.random);
        latest = { keys, cpu: host.cpu() };
        engine.commandTiming.hotKeys = keys;
        reply.ok();
      },
      stop({ engine, nowMs, reply }) {
        if (latest?.keys.isActive(nowMs) !== true) {
          reply.nullBulk();
          return;
        }
        latest.keys.end(nowMs);
        engine.commandTiming.hotKeys = undefined;
        reply.ok();
      },
      get(ctx) {
        if (latest === undefined) ctx.reply.nullBulk();
        else replyCollection(ctx, latest, host);
      },
      reset({ engine, nowMs, reply }) {
        if (latest?.keys.isActive(nowMs) === true) {
          fail('ERR hotkey tracking session in progress, stop tracking first');
        }
        latest = undefined;
        engine.commandTiming.latestHotKeys = undefined;
        engine.commandTiming.hotKeys = undefined;
        reply.ok();
      },
      help: (ctx) => replyHelp(ctx, helpLines),
    },
  });
}

/**
 * HOTKEYS START METRICS count [CPU] [NET] [COUNT k] [DURATION seconds] [SAMPLE ratio]
 * [SLOTS count slot [slot ...]]
 */
function readOptions(ctx: Context, host: HotKeysHost): HotKeysOptions {
  const { args, nowMs } = ctx;
  const metrics = readMetrics(ctx);
  let count = countDefault;
  let durationMs = 0;
  let ratio = 1;
  let slots: ReadonlySet<number> | undefined;
  for (let i = 4 + metrics.words; i < args.count; i += 2) {
    const hasMore = i + 1 < args.count;
    const number = (min: number, max: number, error: string): number =>
      args.integerIn(i + 1, min, max, `ERR ${error}`);
    if (hasMore && args.is(i, 'count')) {
      count = number(1, countMax, 'COUNT must be between 1 and 64');
    } else if (hasMore && args.is(i, 'duration')) {
      const error = 'DURATION must be between 0 and 1000000';
      durationMs = 1000 * number(0, durationSecondsMax, error);
    } else if (hasMore && args.is(i, 'sample')) {
      ratio = number(1, ratioMax, 'SAMPLE ratio must be positive');
    } else if (hasMore && args.is(i, 'slots')) {
      if (slots !== undefined) fail('ERR SLOTS parameter already specified');
      slots = readSlots(ctx, i + 1, host.ownsSlots());
      i += slots.size;
    } else {
      fail(replyErrors.syntax);
    }
  }
  const { tracksBytes, tracksTime } = metrics;
  return { tracksTime, tracksBytes, count, durationMs, ratio, slots, startMs: nowMs };
}

/** Parses the METRICS clause. Unknown names are ignored if at least one metric name is valid. */
function readMetrics({ args }: Context): {
  readonly tracksTime: boolean;
  readonly tracksBytes: boolean;
  readonly words: number;
} {
  if (args.count < 4 || !args.is(2, 'metrics')) fail('ERR METRICS parameter is required');
  const error = 'ERR METRICS count must be > 0 and <= 2';
  const words = args.integerIn(3, 1, metricsMax, error);
  const found = { cpu: false, net: false };
  for (let i = 4; i < Math.min(4 + words, args.count); i++) {
    for (const metric of ['cpu', 'net'] as const) {
      if (!args.is(i, metric)) continue;
      if (found[metric]) fail(`ERR METRICS ${asciiUpper(metric)} defined more than once!`);
      found[metric] = true;
    }
  }
  if (args.count < 4 + words) {
    fail('ERR METRICS count does not match number of metric types provided');
  }
  if (!found.cpu && !found.net) fail('ERR METRICS no valid metrics passed. Supported: CPU|NET');
  return { tracksTime: found.cpu, tracksBytes: found.net, words };
}

function readSlots(
  { args }: Context,
  index: number,
  owns: ((slot: number) => boolean) | undefined,
): ReadonlySet<number> {
  if (owns === undefined) fail('ERR SLOTS parameter cannot be used in non-cluster mode');
  const error = `ERR SLOTS count must be between 1 and ${slotCount}`;
  const count = args.integerIn(index, 1, slotCount, error);
  if (index + count >= args.count) fail('ERR not enough slot numbers provided');
  const slots = new Set<number>();
  for (let i = index + 1; i <= index + count; i++) {
    const slot = args.integerIn(i, 0, slotCount - 1, 'ERR Invalid or out of range slot');
    if (!owns(slot)) fail(`ERR slot ${slot} not handled by this node`);
    slots.add(slot);
  }
  return slots.size === count ? slots : fail('ERR duplicate slot number');
}

/** Replies with one map inside an array, so that replies from several nodes can be concatenated. */
function replyCollection(ctx: Context, { cpu, keys }: Collection, host: HotKeysHost): void {
  const { nowMs, reply } = ctx;
  const { all, options, sampled, selected } = keys;
  const { count, ratio, slots, startMs, tracksBytes, tracksTime } = options;
  const isActive = keys.isActive(nowMs);
  const facts: (readonly [string, number])[] = [];
  const add = (name: string, value: number): number => facts.push([name, Math.round(value)]);
  const hasSlots = slots !== undefined;
  if (hasSlots && ratio > 1) add('sampled-commands-selected-slots-us', sampled.us);
  if (hasSlots) add('all-commands-selected-slots-us', selected.us);
  add('all-commands-all-slots-us', all.us);
  if (hasSlots && ratio > 1) add('net-bytes-sampled-commands-selected-slots', sampled.bytes);
  if (hasSlots) add('net-bytes-all-commands-selected-slots', selected.bytes);
  add('net-bytes-all-commands-all-slots', all.bytes);
  add('collection-start-time-unix-ms', startMs);
  add('collection-duration-ms', keys.durationMs(nowMs));
  if (tracksTime) {
    const now = host.cpu();
    add('total-cpu-time-user-ms', 1000 * (now.userSeconds - cpu.userSeconds));
    add('total-cpu-time-sys-ms', 1000 * (now.systemSeconds - cpu.systemSeconds));
  }
  if (tracksBytes) add('total-net-bytes', ratio * keys.byBytes.total);
  reply.array(1);
  reply.map(3 + facts.length + (tracksTime ? 1 : 0) + (tracksBytes ? 1 : 0));
  reply.bulkText('tracking-active');
  reply.integer(isActive ? 1 : 0);
  reply.bulkText('sample-ratio');
  reply.integer(ratio);
  reply.bulkText('selected-slots');
  const owns = host.ownsSlots() ?? ((): boolean => true);
  replyRanges(reply, slots === undefined ? owns : (slot) => slots.has(slot));
  for (const [name, value] of facts) {
    reply.bulkText(name);
    reply.integer(value);
  }
  if (tracksTime) replyTop(reply, 'by-cpu-time-us', keys.byTime, { count, ratio });
  if (tracksBytes) replyTop(reply, 'by-net-bytes', keys.byBytes, { count, ratio });
}

/**
 * Replies with the ranges of slots for which `has` is true. Each range is an array: [first, last],
 * or [slot] for a single slot.
 */
function replyRanges(reply: ReplyWriter, has: (slot: number) => boolean): void {
  const mark = reply.deferArray();
  let ranges = 0;
  for (let first = 0; first < slotCount; first++) {
    if (!has(first)) continue;
    let last = first;
    while (last + 1 < slotCount && has(last + 1)) last++;
    reply.array(first === last ? 1 : 2);
    reply.integer(first);
    if (last > first) reply.integer(last);
    ranges++;
    first = last;
  }
  reply.closeArray(mark, ranges);
}

/**
 * Replies with the `count` most expensive keys. Only one in `ratio` commands is sampled, so each
 * key's measured cost is multiplied by `ratio`.
 */
function replyTop(
  reply: ReplyWriter,
  title: string,
  keys: HeavyKeys,
  { count, ratio }: { readonly count: number; readonly ratio: number },
): void {
  const top = keys.top(count).map(({ name, sum }) => ({ name, sum: Math.round(ratio * sum) }));
  const shown = top.filter(({ sum }) => sum > 0);
  reply.bulkText(title);
  reply.array(2 * shown.length);
  for (const { name, sum } of shown) {
    reply.bulkText(name);
    reply.integer(sum);
  }
}
