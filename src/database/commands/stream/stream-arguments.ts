/** Parsers for the arguments that stream commands share: IDs, intervals and trimming options. */

import { Id } from '../../../storage/structures/id.ts';
import { StreamTrim } from '../../../storage/values/stream/stream.ts';
import {
  isMark,
  parseStreamBound,
  parseStreamId,
} from '../../../storage/values/stream/stream-id.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';

const invalidId = 'ERR Invalid stream ID specified as stream command argument';
const openParenthesis = 0x28;
/**
 * Without LIMIT, approximate trimming (`~`) removes at most as many entries as fit in `roughNodes`
 * stream nodes, and never more than `roughLimitMax` entries. If `stream-node-max-entries` sets no
 * limit, it removes at most `roughLimitDefault` entries.
 */
const roughNodes = 100;
const roughLimitDefault = 10_000;
const roughLimitMax = 1_000_000;

/** Parses an ID. A missing sequence number defaults to 0. */
export function idArgument(args: Args, index: number, id: Id): Id {
  const parsed = parseStreamId(args.bytes, args.start(index), args.end(index), 0, id);
  return parsed === 'whole' ? id : fail(invalidId);
}

/** Returns true if the argument is the given special ID, such as `$` or `*`. */
export function isMarkAt(args: Args, index: number, mark: string): boolean {
  return isMark(args.bytes, args.start(index), args.end(index), mark);
}

/** The parsed interval of IDs, with both ends included. Every command reuses this object. */
export const interval = { start: new Id(), end: new Id() };

export function readIntervalStart(args: Args, index: number): void {
  const isOpen = readBound(args, index, 0, interval.start);
  if (isOpen && !interval.start.increment()) fail('ERR invalid start ID for the interval');
}

export function readIntervalEnd(args: Args, index: number): void {
  const isOpen = readBound(args, index, -1, interval.end);
  if (isOpen && !interval.end.decrement()) fail('ERR invalid end ID for the interval');
}

/** Parses an interval bound into `id`. Returns true if the bound is exclusive. */
function readBound(args: Args, index: number, missing: 0 | -1, id: Id): boolean {
  const { bytes } = args;
  const start = args.start(index);
  const end = args.end(index);
  const isOpen = end - start > 1 && bytes[start] === openParenthesis;
  const parsed = isOpen
    ? parseStreamId(bytes, start + 1, end, missing, id)
    : parseStreamBound(bytes, start, end, missing, id);
  return parsed === 'whole' ? isOpen : fail(invalidId);
}

/** Parses COUNT, treating negative values as 0. */
export function countArgument(args: Args, index: number): number {
  return Math.max(0, args.integer(index));
}

const policies = ['keepref', 'delref', 'acked'] as const;

/**
 * Decides what happens when an entry to be deleted is still referenced by a consumer group; see
 * stream-references.ts.
 */
export type ReferencePolicy = (typeof policies)[number];

export function policyAt(args: Args, index: number): ReferencePolicy | undefined {
  return policies.find((word) => args.is(index, word));
}

/** The parsed options of XADD and XTRIM. One instance is reused for every command. */
export class AddOptions {
  readonly trim = new StreamTrim();
  /** Index of the threshold argument of MAXLEN or MINID. It comes after the optional `=` or `~`. */
  boundAt = 0;
  /** Index of XADD's ID argument. */
  idAt = 0;
  readonly id = new Id();
  /**
   * The part of the ID that the server generates. For `*` it generates the whole ID, and for
   * `<ms>-*` only the sequence number.
   */
  chooses: 'nothing' | 'sequence' | 'id' = 'nothing';
  createsKey = true;
  /** Indexes of the producer ID and idempotent ID arguments. Each is 0 if it was not given. */
  producerAt = 0;
  messageAt = 0;
  /** The KEEPREF, DELREF or ACKED option, if one was given. It applies to trimmed entries. */
  references: ReferencePolicy | undefined;
  referencesAt = 0;
  #hasLimit = false;

  /** Parses the options starting at argument 2 and, for XADD, the ID. */
  parse(ctx: Context, isAdd: boolean): void {
    const { args } = ctx;
    const { trim } = this;
    trim.by = 'none';
    trim.isRough = false;
    trim.limit = 0;
    this.createsKey = true;
    this.references = undefined;
    this.referencesAt = 0;
    this.producerAt = 0;
    this.messageAt = 0;
    this.#hasLimit = false;
    let i = 2;
    for (; i < args.count; i++) {
      const hasMore = i + 1 < args.count;
      if (isAdd && isMarkAt(args, i, '*')) {
        this.chooses = 'id';
        break;
      }
      if (hasMore && args.is(i, 'maxlen')) i = this.#bound(args, i, 'length');
      else if (hasMore && args.is(i, 'minid')) i = this.#bound(args, i, 'id');
      else if (hasMore && args.is(i, 'limit')) this.#limit(args, ++i);
      else if (isAdd && args.is(i, 'nomkstream')) this.createsKey = false;
      else if (isAdd && hasMore && args.is(i, 'idmpauto')) i = this.#message(args, i, false);
      else if (isAdd && i + 2 < args.count && args.is(i, 'idmp')) i = this.#message(args, i, true);
      else if (this.references === undefined && policyAt(args, i) !== undefined) {
        this.references = policyAt(args, i);
        this.referencesAt = i;
      } else if (isAdd) {
        this.#readId(args, i);
        if (this.producerAt > 0 && !ctx.session.repeats) {
          fail('ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs');
        }
        break;
      } else fail(replyErrors.syntax);
    }
    this.idAt = i;
    this.#check(ctx, isAdd);
  }

  /** Parses IDMP or IDMPAUTO at `index` and returns the index of its last argument. */
  #message(args: Args, index: number, hasId: boolean): number {
    if (this.producerAt > 0) fail('ERR syntax error, IDMP/IDMPAUTO specified multiple times');
    const option = hasId ? 'IDMP' : 'IDMPAUTO';
    if (args.length(index + 1) === 0) {
      fail(`ERR syntax error, ${option} requires a non-empty producer ID`);
    }
    this.producerAt = index + 1;
    if (!hasId) return this.producerAt;
    if (args.length(index + 2) === 0) {
      fail('ERR syntax error, IDMP requires a non-empty idempotent ID');
    }
    this.messageAt = index + 2;
    return this.messageAt;
  }

  #readId(args: Args, index: number): void {
    const parsed = parseStreamId(args.bytes, args.start(index), args.end(index), 0, this.id);
    if (parsed === 'invalid') fail(invalidId);
    this.chooses = parsed === 'open' ? 'sequence' : 'nothing';
  }

  /** Parses MAXLEN or MINID at `index` and returns the index of its last argument. */
  #bound(args: Args, index: number, by: 'length' | 'id'): number {
    const { trim } = this;
    if (trim.by !== 'none') {
      fail('ERR syntax error, MAXLEN and MINID options at the same time are not compatible');
    }
    let at = index + 1;
    trim.isRough = at + 1 < args.count && isMarkAt(args, at, '~');
    if (trim.isRough || (at + 1 < args.count && isMarkAt(args, at, '='))) at++;
    if (by === 'id') idArgument(args, at, trim.id);
    else trim.length = args.integer(at);
    if (by === 'length' && trim.length < 0) fail('ERR The MAXLEN argument must be >= 0.');
    trim.by = by;
    this.boundAt = at;
    return at;
  }

  #limit(args: Args, index: number): void {
    this.trim.limit = args.integer(index);
    if (this.trim.limit < 0) fail('ERR The LIMIT argument must be >= 0.');
    this.#hasLimit = true;
  }

  #check({ keyspace, session }: Context, isAdd: boolean): void {
    const { trim } = this;
    if (trim.by === 'none') {
      if (trim.limit > 0) {
        fail('ERR syntax error, LIMIT cannot be used without specifying a trimming strategy');
      }
      if (!isAdd) fail('ERR syntax error, XTRIM must be called with a trimming strategy');
    }
    if (session.repeats) {
      trim.limit = 0;
    } else if (this.#hasLimit) {
      if (!trim.isRough) {
        fail('ERR syntax error, LIMIT cannot be used without the special ~ option');
      }
    } else if (trim.isRough) {
      const limit = roughNodes * keyspace.values.streams.maxNodeEntries;
      trim.limit = limit <= 0 ? roughLimitDefault : Math.min(limit, roughLimitMax);
    }
  }
}
