/**
 * The open FT.CURSOR cursors of a server. A cursor belongs to the user who created it, and is valid
 * only while that user's permissions stay the same. Cursors are not part of the data set, so they
 * are neither saved nor replicated.
 */

import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import type { User } from '../../../engine/acl/user.ts';
import type { Context } from '../../../engine/context.ts';
import { refuse } from '../errors.ts';
import type { IndexReader } from '../index/reader.ts';
import { searchSettings } from '../settings.ts';
import { cursorBytesMax, pipelineBytesMax } from './limits.ts';
import type { Pages } from './pages.ts';
import type { ReplyOptions } from './reply.ts';
import type { CursorRequest } from './request.ts';

export interface CursorContent extends CursorRequest {
  readonly index: IndexReader;
  readonly pages: Pages;
  readonly replyOptions: ReplyOptions;
}

export interface Cursor extends CursorContent {
  readonly id: number;
  readonly userName: string | undefined;
  readonly permissions: string | undefined;
  /** The estimated memory of the parsed request. */
  readonly requestBytes: number;
  /** The cursor's share of `Cursors.bytes`. */
  bytes: number;
  usedAtMs: number;
}

/** A cursor's rows exist before it is opened, so it only needs this much of the heap to be free. */
const checkedBytesMax = 256 * 1024;
const orphansMax = 1024;
const idMax = 2 ** 31 - 1;
const cursorOverheadBytes = 16 * 1024;
/** The largest factor by which the size of a request grows when it is parsed. */
const parsedGrowth = 64;
/**
 * The share of `maxmemory` that cursors may use. Cursors count towards `maxmemory`, so without this
 * limit a read-only client could cause every key to be evicted.
 */
const maxmemoryShare = 1 / 4;

const tables = new WeakMap<Keyspace, Cursors>();

export function cursorsOf(keyspace: Keyspace): Cursors {
  if (!tables.has(keyspace)) tables.set(keyspace, new Cursors(keyspace));
  return tables.get(keyspace)!;
}

export class Cursors {
  /** The estimated memory of all cursors. It is part of `used_memory`. */
  bytes = 0;
  readonly #keyspace: Keyspace;
  readonly #byId = new Map<number, Cursor>();
  /**
   * The IDs of the cursors that were most recently closed because their index was dropped or
   * rebuilt. They are kept so that FT.CURSOR READ can report that reason.
   */
  readonly #orphanedIds: number[] = [];

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** The number of cursors on an index, or on all of them. */
  count(index?: IndexReader): number {
    this.expire();
    return [...this.#byId.values()].filter((c) => c.index === (index ?? c.index)).length;
  }

  open(ctx: Context, content: CursorContent): Cursor {
    const { args, engine, session } = ctx;
    const countMax = searchSettings(ctx).cursorsPerIndexMax;
    if (this.count(content.index) >= countMax) {
      refuse('LIMIT_OVER', `INDEX_CURSOR_LIMIT of ${countMax} has been reached for an index`);
    }
    const argumentBytes = args.end(args.count - 1) - args.start(0);
    const requestBytes =
      cursorOverheadBytes +
      argumentBytes +
      parsedGrowth * Math.min(argumentBytes, pipelineBytesMax);
    const bytes = requestBytes + content.pages.bytes;
    const share = Math.ceil(engine.config.integer('maxmemory') * maxmemoryShare);
    const bytesMax = Math.min(cursorBytesMax, share || cursorBytesMax);
    if (this.bytes + bytes > bytesMax) {
      refuse('LIMIT_OVER', `Open cursors would need more than ${bytesMax} bytes of memory`);
    }
    if (!engine.heapUse.admits(Math.min(bytes, checkedBytesMax))) {
      refuse('LIMIT_OVER', 'Open cursors would need more than the free JavaScript heap');
    }
    let id: number;
    do id = 1 + this.#keyspace.random.below(idMax);
    while (this.#byId.has(id));
    const { user } = session;
    const usedAtMs = this.#keyspace.nowMs;
    const cursor = {
      ...content,
      id,
      userName: user?.name,
      permissions: permissionsOf(user),
      requestBytes,
      bytes,
      usedAtMs,
    };
    this.#byId.set(id, cursor);
    this.bytes += bytes;
    return cursor;
  }

  /**
   * Called after a page was read. Resets the cursor's idle time and updates its memory estimate.
   */
  touch(cursor: Cursor): void {
    const bytes = cursor.requestBytes + cursor.pages.bytes;
    this.bytes += bytes - cursor.bytes;
    cursor.bytes = bytes;
    cursor.usedAtMs = this.#keyspace.nowMs;
  }

  /** Returns undefined if the cursor is unknown, has expired, or belongs to another user. */
  find({ session }: Context, id: number): Cursor | undefined {
    const cursor = this.#byId.get(id);
    if (cursor === undefined || cursor.userName !== session.user?.name) return undefined;
    return this.#isIdle(cursor) ? undefined : cursor;
  }

  isOrphaned(id: number): boolean {
    return this.#byId.get(id)?.index.isClosed ?? this.#orphanedIds.includes(id);
  }

  close(id: number): void {
    this.bytes -= this.#byId.get(id)?.bytes ?? 0;
    this.#byId.delete(id);
  }

  /**
   * Frees the cursors that have been idle for too long or whose index was closed. Returns the
   * number of freed cursors.
   */
  expire(): number {
    const { size } = this.#byId;
    for (const cursor of this.#byId.values()) {
      const { id, index } = cursor;
      if (index.isClosed && this.#orphanedIds.push(id) > orphansMax) this.#orphanedIds.shift();
      if (index.isClosed || this.#isIdle(cursor)) this.close(id);
    }
    return size - this.#byId.size;
  }

  #isIdle({ idleMsMax, usedAtMs }: Cursor): boolean {
    return this.#keyspace.nowMs - usedAtMs > idleMsMax;
  }
}

/**
 * Returns the user's ACL rules as text. Passwords are left out, so that they can be rotated while a
 * cursor is open.
 */
export function permissionsOf(user: User | undefined): string | undefined {
  return user?.selectors.map((selector) => selector.text).join('\n');
}
