/**
 * DUMP and RESTORE, which serialize and deserialize single values.
 *
 * The structure of a payload's listpacks is always validated (rdb/value-reader.ts).
 * `sanitize-dump-payload` controls whether the listpacks are also checked for duplicate elements.
 */

import { hiOfBigint, loOfBigint } from '../../common/base/number.ts';
import { clockOfIdle, lfuClock } from '../../storage/keyspace/access.ts';
import { eventClasses, notifyOverwritten } from '../../storage/keyspace/events.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { streamWords } from '../../storage/values/stream/stream-cursor.ts';
import {
  encodingOf,
  encodings,
  isNoEvict,
  isTypeTag,
  rootOf,
  setAccessClock,
  setNoEvict,
  typeOf,
  types,
} from '../../storage/values/value.ts';
import { type CommandDefinition, family } from '../engine/command.ts';
import type { Context } from '../engine/context.ts';
import { fail, replyErrors } from '../engine/reply-error.ts';
import { backLengthSetting } from './back-length.ts';
import { dumpRows } from './dump-rows.ts';
import { isPayload, PayloadReader, PayloadWriter } from './rdb/payload.ts';
import { rdbVersions } from './rdb/types.ts';
import { propagateRestore, requireSupport } from './restore-propagation.ts';

const frequencyMax = 255;

interface RestoreOptions {
  replaces: boolean;
  isAbsolute: boolean;
  /** Negative if not specified. */
  idleSeconds: number;
  frequency: number;
}

class Dumps {
  #writer: PayloadWriter | undefined;
  #reader: PayloadReader | undefined;

  /** DUMP key */
  dump(ctx: Context): void {
    const ref = ctx.read(1);
    if (ref === 0) {
      ctx.reply.nullBulk();
      return;
    }
    const { config } = ctx.engine;
    const form = backLengthSetting(config);
    if (this.#writer?.backLength !== form) {
      this.#writer = new PayloadWriter(ctx.keyspace, rdbVersions.redis72, form);
    }
    const writer = this.#writer;
    const { reads } = ctx.engine;
    const step = writer.begin(
      ref,
      config.bool('rdbcompression'),
      config.enumeration('rdb-version') === '10',
    );
    let isDone = step(reads.stepElements);
    while (!isDone && !isStable(ctx, ref)) isDone = step(reads.stepElements);
    if (isDone) {
      ctx.reply.bulk(writer.bytes, 0, writer.length);
      return;
    }
    this.#writer = undefined;
    const mark = ctx.reply.deferArray();
    reads.continue([ref], (reply) => {
      isDone = step(reads.stepElements);
      reply.raw(writer.bytes, 0, writer.length);
      reply.largeValueBytes += writer.length;
      writer.length = 0;
      if (isDone) reply.closeBulk(mark);
      return isDone;
    });
  }

  /** RESTORE key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency] */
  restore(ctx: Context): void {
    const { args, db, keyspace } = ctx;
    const options = readOptions(ctx);
    // With REPLACE, skip the expiry check so that the old key is not counted as expired.
    const had = options.replaces ? db.find(args.bytes, args.start(1), args.end(1)) : ctx.write(1);
    if (had !== 0 && !options.replaces) fail('BUSYKEY Target key name already exists.');
    const ttl = args.int64(2);
    if (ttl < 0n) fail('ERR Invalid TTL value, must be >= 0');
    const isFromNow = ttl !== 0n && !options.isAbsolute;
    const atMs = isFromNow ? BigInt.asIntN(64, ttl + BigInt(ctx.nowMs)) : ttl;
    if (atMs < 0n && !ctx.session.repeats) {
      fail(`ERR invalid expire time in '${ctx.command.name}' command`);
    }
    const made = this.#read(ctx);
    refuseCrossSlotLink(ctx, made);
    requireSupport(ctx, made);
    const isTypeChanged = had !== 0 && typeOf(keyspace.arena, had) !== typeOf(keyspace.arena, made);
    if (had !== 0 && isNoEvict(keyspace.arena, had)) setNoEvict(keyspace.arena, made, true);
    if (had !== 0) keyspace.remove(db, had, false);
    if (ttl !== 0n && atMs <= ctx.nowMs && keyspace.deletesPast) {
      keyspace.values.free(made);
      if (had !== 0) announceLoss(ctx);
      ctx.reply.ok();
      return;
    }
    db.add(made);
    let ref = made;
    if (ttl !== 0n) ref = db.setExpiryHalves(ref, loOfBigint(atMs), hiOfBigint(atMs));
    propagateRestore(ctx, { atMs, isFromNow, ref });
    setClock(keyspace, ref, options);
    ctx.changed(1, eventClasses.generic, 'restore');
    if (had !== 0) {
      notifyOverwritten(
        ctx.engine,
        db.index,
        args.bytes,
        args.start(1),
        args.end(1),
        isTypeChanged,
      );
    }
    ctx.reply.ok();
  }

  /** Decodes the payload into a record (a key with its value) that is not yet in a database. */
  #read({ args, engine, keyspace }: Context): number {
    const { bytes } = args;
    const from = args.start(3);
    const to = args.end(3);
    const { config } = engine;
    const isRelaxed = config.enumeration('rdb-version-check') === 'relaxed';
    if (!isPayload(bytes, from, to, !engine.switches.skipsChecksums, isRelaxed)) {
      fail('ERR DUMP payload version or checksum are wrong');
    }
    this.#reader ??= new PayloadReader(keyspace);
    const reader = this.#reader;
    reader.expansionBytes = config.integer('rdb-expansion-limit');
    reader.sanitizes = config.enumeration('sanitize-dump-payload') !== 'no';
    const sanitizedBefore = reader.sanitized;
    const made = reader.read(bytes, args.start(1), args.end(1), from, to);
    engine.stats.payloadsSanitized += reader.sanitized - sanitizedBefore;
    if (made !== 0) return made;
    if (reader.refusal !== '') fail(`ERR Cannot restore the value: ${reader.refusal}`);
    if (reader.complaint !== '') engine.log('verbose', reader.complaint);
    return fail('ERR Bad data format');
  }
}

export function dumpFamily(): CommandDefinition[] {
  const dumps = new Dumps();
  const restore = (ctx: Context): void => dumps.restore(ctx);
  return family(dumpRows, {
    dump: (ctx) => dumps.dump(ctx),
    restore,
    'restore-asking': restore,
  });
}

/** A migration is checked by its source, which knows whether the other key still exists. */
function refuseCrossSlotLink({ command, engine, keyspace, session }: Context, ref: number): void {
  if (engine.cluster === undefined || session.repeats || command.name !== 'restore') return;
  const link = keyspace.values.optionalStoreOf(ref)?.crossSlotLink?.(ref);
  if (link === undefined) return;
  keyspace.values.free(ref);
  fail(`ERR Cannot restore the value: ${link}`);
}

/**
 * Returns true if the value changes only through commands that name its key. A time series, for
 * example, is also written by the rules of other keys.
 */
function isStable({ keyspace: { arena } }: Context, ref: number): boolean {
  const type = typeOf(arena, ref);
  if (type === types.stream) return arena.i32(rootOf(arena, ref), streamWords.producers) === 0;
  return !isTypeTag(type) && encodingOf(arena, ref) !== encodings.form;
}

function readOptions({ args }: Context): RestoreOptions {
  const options = { replaces: false, isAbsolute: false, idleSeconds: -1, frequency: -1 };
  for (let i = 4; i < args.count; i++) {
    const hasNext = i + 1 < args.count;
    if (args.is(i, 'replace')) {
      options.replaces = true;
    } else if (args.is(i, 'absttl')) {
      options.isAbsolute = true;
    } else if (args.is(i, 'idletime') && hasNext && options.frequency < 0) {
      options.idleSeconds = args.integer(++i);
      if (options.idleSeconds < 0) fail('ERR Invalid IDLETIME value, must be >= 0');
    } else if (args.is(i, 'freq') && hasNext && options.idleSeconds < 0) {
      options.frequency = args.integer(++i);
      if (options.frequency < 0 || options.frequency > frequencyMax) {
        fail('ERR Invalid FREQ value, must be >= 0 and <= 255');
      }
    } else {
      fail(replyErrors.syntax);
    }
  }
  return options;
}

/**
 * Propagates the deletion of the old key and sends its keyspace notification. Called when RESTORE
 * replaces the key with a value that has already expired.
 */
function announceLoss(ctx: Context): void {
  const { args, keyspace } = ctx;
  ctx.propagateAs(keyspace.settings.lazyServerDel ? 'UNLINK' : 'DEL', args.copy(1));
  ctx.changed(1, eventClasses.generic, 'del');
}

/** Sets the LRU or LFU clock, whichever `maxmemory-policy` uses. */
function setClock(keyspace: Keyspace, ref: number, options: RestoreOptions): void {
  const { frequency, idleSeconds } = options;
  const { arena, nowMs, settings } = keyspace;
  if (settings.usesLfu) {
    if (frequency >= 0) setAccessClock(arena, ref, lfuClock(nowMs, frequency));
  } else if (idleSeconds >= 0) {
    setAccessClock(arena, ref, clockOfIdle(nowMs, idleSeconds));
  }
}
