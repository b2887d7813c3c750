/**
 * DEBUG: testing and introspection. Subcommands that act on the server itself do so through the
 * `DebugMachine` interface. Higher layers implement some subcommands, such as RELOAD and REPLICATE,
 * and pass their handlers to `debugFamily`.
 */

import { globMatch } from '../../../common/base/glob.ts';
import { parseDoubleLoosely, parseMemory } from '../../../common/base/number.ts';
import { requireRoom } from '../../engine/allocation-guard.ts';
import type { Args } from '../../engine/args.ts';
import { type CommandDefinition, family, type Handler } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { Digester } from '../../engine/digest.ts';
import { fail } from '../../engine/reply-error.ts';
import { replyPeakResetMsDefault } from '../../engine/switches.ts';
import { replyHelp } from '../help.ts';
import { wrongSubcommand } from '../wrong-subcommand.ts';
import { debugHelp } from './debug-help.ts';
import { protocol } from './debug-protocol.ts';
import { htstats, htstatsKey, listpackElements, object, sdslen } from './debug-values.ts';
import { debugRows } from './rows.ts';

export type Crash = 'assert' | 'oom' | 'panic' | 'segfault';

/** The server operations that DEBUG needs. */
export interface DebugMachine {
  /** Blocks the server for `us` microseconds. */
  stall(us: number): void;
  /** Logs a line at warning level. */
  log(line: string): void;
  /** Terminates the server with a crash report. */
  crash(how: Crash): never;
  /** Writes all directives to the configuration file. Returns an error message on failure. */
  rewriteWholeConfig(): string | undefined;
}

interface Subcommand {
  /** Bounds on the argument count, including the command and subcommand names. */
  readonly least: number;
  readonly most: number;
  readonly run: Handler;
}

const anyCount = Number.POSITIVE_INFINITY;
const keyTextMax = 127;
const matchesTried = 100_000;
const matchedBytesMax = 16;

/**
 * Defines the DEBUG command. `extra` holds the handlers of the subcommands that higher layers
 * implement, by subcommand name. These handlers check their own arity.
 */
export function debugFamily(
  machine: DebugMachine,
  extra: Readonly<Record<string, Handler>>,
): CommandDefinition[] {
  const subcommands = new Map<string, Subcommand>([
    ...readers(),
    ...switchers(machine),
    ...stoppers(machine),
  ]);
  for (const [name, run] of Object.entries(extra)) {
    subcommands.set(name, { least: 2, most: anyCount, run });
  }
  return family(debugRows, {
    debug(ctx) {
      const { args } = ctx;
      const sub = subcommands.get(args.word(1));
      if (sub === undefined || args.count < sub.least || args.count > sub.most)
        wrongSubcommand(args);
      else sub.run(ctx);
    },
  });
}

type Row = [name: string, subcommand: Subcommand];

function row(name: string, counts: readonly [least: number, most: number], run: Handler): Row {
  return [name, { least: counts[0], most: counts[1], run }];
}

function readers(): Row[] {
  return [
    row('help', [2, 2], (ctx) => replyHelp(ctx, debugHelp)),
    row('digest', [2, 2], digest),
    row('digest-value', [2, anyCount], digestValue),
    row('error', [3, 3], error),
    row('htstats', [3, anyCount], htstats),
    row('htstats-key', [3, anyCount], htstatsKey),
    row('object', [3, 3], object),
    row('populate', [3, 5], populate),
    row('protocol', [3, 3], protocol),
    row('sdslen', [3, 3], sdslen),
    row('stringmatch-test', [2, 2], stringmatch),
    row('structsize', [2, 2], structsize),
  ];
}

/** Subcommands that change the server's behaviour. */
function switchers(machine: DebugMachine): Row[] {
  const toggle = (name: string, set: (isOn: boolean, ctx: Context) => void): Row =>
    row(name, [3, 3], (ctx) => {
      set(leadingInteger(ctx.args, 2) !== 0, ctx);
      ctx.reply.ok();
    });
  return [
    toggle('set-active-expire', (isOn, { keyspace }) => {
      keyspace.activeExpiry.isEnabled = isOn;
    }),
    toggle('pause-cron', (isOn, { engine }) => {
      engine.switches.pausesCron = isOn;
    }),
    toggle('set-disable-deny-scripts', (isOn, { engine }) => {
      engine.switches.allowsDeniedInScripts = isOn;
    }),
    toggle('set-skip-checksum-validation', (isOn, { engine }) => {
      engine.switches.skipsChecksums = isOn;
    }),
    row('quicklist-packed-threshold', [3, 3], packedThreshold),
    row('replybuffer', [4, 4], replyBuffer),
    row('aof-flush-sleep', [3, 3], ({ args, engine, reply }) => {
      engine.switches.flushDelayUs = leadingInteger(args, 2);
      reply.ok();
    }),
    row('config-rewrite-force-all', [2, 2], ({ reply }) => {
      const failed = machine.rewriteWholeConfig();
      if (failed !== undefined) fail(`ERR CONFIG-REWRITE-FORCE-ALL failed: ${failed}`);
      reply.ok();
    }),
  ];
}

/** Subcommands that write to the log, or stall or crash the server. */
function stoppers(machine: DebugMachine): Row[] {
  const crash = (how: Crash): Row => row(how, [2, anyCount], () => machine.crash(how));
  return [
    crash('assert'),
    crash('oom'),
    crash('panic'),
    crash('segfault'),
    row('log', [3, 3], ({ args, reply }) => {
      machine.log(`DEBUG LOG: ${args.text(2)}`);
      reply.ok();
    }),
    row('listpack', [3, 3], (ctx) => listpackElements(ctx, (line) => machine.log(line))),
    row('sleep', [3, 3], ({ args, reply }) => {
      const seconds = parseDoubleLoosely(args.bytes, args.start(2), args.end(2)) ?? 0;
      machine.stall(Math.max(0, Math.trunc(seconds * 1_000_000)));
      reply.ok();
    }),
  ];
}

function digest({ keyspace, reply }: Context): void {
  reply.simple(new Digester(keyspace).dataSet());
}

/** DEBUG DIGEST-VALUE key ... */
function digestValue({ args, db, keyspace, reply }: Context): void {
  const digester = new Digester(keyspace);
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) {
    reply.simple(digester.value(db.find(args.bytes, args.start(i), args.end(i))));
  }
}

function error({ args, reply }: Context): void {
  reply.error(args.text(2));
}

/** DEBUG POPULATE count [prefix] [size]. It is not propagated. */
function populate(ctx: Context): void {
  const { args, db, engine, keyspace, reply } = ctx;
  const outOfRange = 'ERR value is out of range, must be positive';
  const most = Number.MAX_SAFE_INTEGER;
  const count = args.integerIn(2, 0, most, outOfRange);
  const size = args.count === 5 ? args.integerIn(4, 0, most, outOfRange) : 0;
  if (size > engine.config.integer('proto-max-bulk-len')) {
    fail('ERR string exceeds maximum allowed size (proto-max-bulk-len)');
  }
  const prefix = args.count === 3 ? 'key' : untilNul(args.text(3));
  requireRoom(ctx, 2 * size);
  if (!engine.mode.hasExactReplicas) engine.propagation.omissions++;
  const text = new TextBytes(size);
  for (let i = 0; i < count; i++) {
    requireRoom(ctx, size);
    const key = text.key(`${prefix}:${i}`.slice(0, keyTextMax));
    if (keyspace.write(db, key, 0, text.keyLength) !== 0) continue;
    const value = text.value(`value:${i}`);
    db.addString(key, 0, text.keyLength, value, 0, text.valueLength);
    engine.changed(db.index, key, 0, text.keyLength);
  }
  // Redis does not propagate this command, but exact replicas must not differ.
  if (engine.mode.hasExactReplicas) ctx.dirty(1);
  reply.ok();
}

/** Reused buffers for the keys and values of POPULATE. */
class TextBytes {
  keyLength = 0;
  valueLength = 0;
  readonly #size: number;
  readonly #key = new Uint8Array(keyTextMax);
  readonly #value: Uint8Array;

  /** `size` is the length of every value. If it is 0, each value is as long as its text. */
  constructor(size: number) {
    this.#size = size;
    this.#value = new Uint8Array(Math.max(size, keyTextMax));
  }

  key(text: string): Uint8Array {
    this.keyLength = text.length;
    for (let i = 0; i < text.length; i++) this.#key[i] = text.charCodeAt(i);
    return this.#key;
  }

  /** Returns a buffer with `text`, truncated or padded with zero bytes to the value length. */
  value(text: string): Uint8Array {
    this.valueLength = this.#size === 0 ? text.length : this.#size;
    const length = Math.min(text.length, this.valueLength);
    for (let i = 0; i < length; i++) this.#value[i] = text.charCodeAt(i);
    return this.#value;
  }
}

function untilNul(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}

/** DEBUG STRINGMATCH-TEST: checks that matching terminates for random patterns and strings. */
function stringmatch({ keyspace, reply }: Context): void {
  const random = keyspace.random.fork();
  const bytes = new Uint8Array(2 * matchedBytesMax);
  for (let i = 0; i < matchesTried; i++) {
    for (let at = 0; at < bytes.length; at++) bytes[at] = random.below(128);
    const pattern = random.below(matchedBytesMax);
    const end = matchedBytesMax + random.below(matchedBytesMax);
    globMatch(bytes, 0, pattern, bytes, matchedBytesMax, end, false);
  }
  reply.simple('Apparently Redis did not crash: test passed');
}

/** DEBUG STRUCTSIZE: the sizes in bytes of the structures that store keys and hash tables. */
function structsize({ reply }: Context): void {
  reply.bulkText('bits:32 record:12 expiry:8 tableroot:16 tablesegment:16 tableslot:8 ');
}

function packedThreshold({ args, keyspace, reply }: Context): void {
  const bytes = parseMemory(untilNul(args.text(2)));
  if (bytes === undefined || !keyspace.values.quicklists.setPackedThreshold(bytes)) {
    fail('ERR argument must be a memory value bigger than 1 and smaller than 4gb');
  }
  reply.ok();
}

/** DEBUG REPLYBUFFER PEAK-RESET-TIME <NEVER | RESET | ms> and DEBUG REPLYBUFFER RESIZING <0 | 1> */
function replyBuffer(ctx: Context): void {
  const { args, reply } = ctx;
  const { switches } = ctx.engine;
  if (args.is(2, 'resizing')) {
    switches.resizesReplyBuffers = leadingInteger(args, 3) !== 0;
  } else if (args.is(2, 'peak-reset-time')) {
    if (args.is(3, 'never')) switches.replyPeakResetMs = -1;
    else if (args.is(3, 'reset')) switches.replyPeakResetMs = replyPeakResetMsDefault;
    else switches.replyPeakResetMs = args.integer(3);
  } else {
    wrongSubcommand(ctx.args);
  }
  reply.ok();
}

/** Parses the argument's leading integer like `atoi`. Returns 0 if there is no such integer. */
function leadingInteger(args: Args, index: number): number {
  const value = Number.parseInt(args.text(index), 10);
  return Number.isNaN(value) ? 0 : value | 0;
}
