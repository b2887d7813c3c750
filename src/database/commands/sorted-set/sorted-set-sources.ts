/** Reads the inputs of ZUNION and related commands: sets and sorted sets in any encoding. */

import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { Element } from '../../../storage/structures/element.ts';
import { readKey } from '../../../storage/structures/record.ts';
import { encodingOf, encodings, rootOf, typeOf, types } from '../../../storage/values/value.ts';
import { memberScore } from '../../../storage/values/zset/zset-member.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { liveSet } from '../set/set-times.ts';

/** One of the inputs; `ref` is 0 for a key that does not exist. */
export interface Source {
  readonly ref: number;
  readonly isSet: boolean;
  /** The hash table of the members, or 0 if there is none or if it can contain expired members. */
  readonly table: number;
  readonly members: number;
  weight: number;
}

export function sourceAt(ctx: Context, index: number): Source {
  const { arena, values } = ctx.keyspace;
  const found = ctx.read(index);
  const ref = found !== 0 && typeOf(arena, found) === types.set ? liveSet(ctx, found) : found;
  if (ref === 0) return { ref, isSet: false, table: 0, members: 0, weight: 1 };
  if (typeOf(arena, ref) === types.set) {
    const table = encodingOf(arena, ref) === encodings.table ? rootOf(arena, ref) : 0;
    return { ref, isSet: true, table, members: values.sets.visible(ref), weight: 1 };
  }
  if (typeOf(arena, ref) !== types.zset) fail(replyErrors.wrongType);
  const table = encodingOf(arena, ref) === encodings.listpack ? 0 : values.zsets.tableOf(ref);
  return { ref, isSet: false, table, members: values.zsets.length(ref), weight: 1 };
}

/**
 * An iterator over the members of a source. A large sorted set is read in the order of its hash
 * table, which supplies the hashes.
 */
export class Walk {
  readonly member: Element;
  /** The member's score in the source in which `isIn` last found it. */
  foundScore = Number.NaN;
  readonly #keyspace: Keyspace;
  readonly #source: Source;
  #isBegun = false;
  #record = 0;

  constructor(keyspace: Keyspace, source: Source) {
    const { sets, zsets } = keyspace.values;
    this.#keyspace = keyspace;
    this.#source = source;
    this.member = source.isSet ? sets.cursor.member : zsets.cursor.member;
    if (source.isSet) sets.cursor.begin(source.ref);
    else if (source.table !== 0) zsets.tableWalk.begin(source.table);
  }

  next(): boolean {
    const { arena, values } = this.#keyspace;
    const { isSet, ref, table } = this.#source;
    if (isSet) return values.sets.cursor.next();
    if (table !== 0) {
      this.#record = values.zsets.tableWalk.next();
      if (this.#record === 0) return false;
      readKey(arena, this.#record, this.member);
      return true;
    }
    if (ref === 0) return false;
    if (this.#isBegun) return values.zsets.cursor.next();
    this.#isBegun = true;
    return values.zsets.cursor.seek(ref, 0);
  }

  score(): number {
    const { arena, values } = this.#keyspace;
    if (this.#source.isSet) return 1;
    return this.#record === 0 ? values.zsets.cursor.score() : memberScore(arena, this.#record);
  }

  hash(): number {
    const { hasher, values } = this.#keyspace;
    if (this.#record !== 0) return values.zsets.tableWalk.hash;
    if (this.#source.isSet) return values.sets.cursor.hash(hasher);
    return hasher.hash(this.member.bytes, this.member.start, this.member.end);
  }

  /** Returns true if the member is also in another source, and sets `foundScore`. */
  isIn({ isSet, ref, table }: Source): boolean {
    const { arena, tables, values } = this.#keyspace;
    const { bytes, end, start } = this.member;
    this.foundScore = 1;
    if (table !== 0) {
      const record = tables.find(table, this.hash(), bytes, start, end);
      if (record !== 0 && !isSet) this.foundScore = memberScore(arena, record);
      return record !== 0;
    }
    if (isSet) return values.sets.has(ref, bytes, start, end);
    if (ref === 0 || !values.zsets.find(ref, bytes, start, end)) return false;
    this.foundScore = values.zsets.score;
    return true;
  }
}
