/**
 * The interface that command handlers use. An engine reuses one context for all commands, so a
 * handler must not keep references to the context's contents. The handlers that control the server
 * need more than the context offers. To keep the context small, they get those dependencies from a
 * closure, which is created when they are registered.
 */

import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { Database } from '../../storage/keyspace/database.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { encodingOf, encodings, typeOf, type ValueType } from '../../storage/values/value.ts';
import { type KeyRights, keyRightsOf } from './acl/key-rights.ts';
import type { Args } from './args.ts';
import type { WaitOptions } from './blocking.ts';
import type { Command } from './command.ts';
import type { Engine } from './engine.ts';
import { requireHeap, requireHeapForText } from './large-requests/heap-guard.ts';
import { fail, replyErrors } from './reply-error.ts';
import type { Session } from './session.ts';

export class Context {
  readonly engine: Engine;
  readonly keyspace: Keyspace;
  args: Args;
  reply!: ReplyWriter;
  session!: Session;
  db!: Database;
  command!: Command;

  constructor(engine: Engine, args: Args) {
    this.engine = engine;
    this.keyspace = engine.keyspace;
    this.args = args;
    args.requireRoom = (bytesEach) => requireHeapForText(this, bytesEach);
  }

  /** Unix milliseconds, frozen while a command runs. */
  get nowMs(): number {
    return this.keyspace.nowMs;
  }

  /**
   * Looks up the key at argument `index` for reading. Returns a reference to its record (the memory
   * block that holds the key), or 0 if the key does not exist.
   */
  read(index: number): number {
    const { args } = this;
    return this.keyspace.read(this.db, args.bytes, args.start(index), args.end(index));
  }

  /** Like `read`, but throws WRONGTYPE if the key has another type. */
  readType(index: number, type: ValueType): number {
    const ref = this.read(index);
    return ref === 0 || typeOf(this.keyspace.arena, ref) === type ? ref : wrongType();
  }

  /**
   * Looks up the key at argument `index` for writing. Returns its record, or 0 if there is none.
   */
  write(index: number): number {
    const { args } = this;
    return this.keyspace.write(this.db, args.bytes, args.start(index), args.end(index));
  }

  /** Like `write`, but throws WRONGTYPE if the key has another type. */
  writeType(index: number, type: ValueType): number {
    const ref = this.write(index);
    return ref === 0 || typeOf(this.keyspace.arena, ref) === type ? ref : wrongType();
  }

  /** Replies with the record's string value as a bulk string. */
  replyString(ref: number): void {
    const { keyspace, reply } = this;
    const { arena, records } = keyspace;
    if (encodingOf(arena, ref) === encodings.int) {
      const value = records.integer(ref);
      if (Number.isSafeInteger(value)) reply.bulkInteger(value);
      else reply.bulkText(records.integerText(ref));
      return;
    }
    const block = records.stringBlock(ref);
    const start = arena.base(block) + records.stringAt(ref);
    reply.bulk(arena.bytes(block), start, start + records.stringLength(ref));
  }

  /**
   * Signals that the key at argument `index` was modified. Notifies WATCH and client-side caches,
   * publishes the keyspace event `event`, and adds 1 to the dirty counter. `eventClass` is the
   * event's notification class, one of `eventClasses`.
   */
  changed(index: number, eventClass: number, event: string): void {
    const { args } = this;
    const start = args.start(index);
    this.engine.keyChanged(this.db, args.bytes, start, args.end(index), eventClass, event);
    this.engine.stats.dirty++;
  }

  /**
   * Signals that the existing key at argument `index` gained elements, so that blocked sessions are
   * served after the command. Newly created keys are signalled automatically.
   */
  gained(index: number): void {
    const { args, db, engine } = this;
    engine.ready(db.index, args.bytes, args.start(index), args.end(index));
  }

  /** Publishes an additional keyspace event for the key at argument `index`. */
  notify(index: number, eventClass: number, event: string): void {
    const { args, db, engine } = this;
    if ((engine.notifyFlags & eventClass) === 0) return;
    engine.notify(eventClass, event, db.index, args.bytes, args.start(index), args.end(index));
  }

  /**
   * Adjusts the dirty counter. Pass a negative value to undo changes that `changed` has counted.
   */
  dirty(changes: number): void {
    this.engine.stats.dirty += changes;
  }

  /** The keys on which the user may run this command. Undefined if no restrictions apply. */
  get keyRights(): KeyRights | undefined {
    return keyRightsOf(this.session.user, this, this.db.index);
  }

  /**
   * True if a replica or the AOF consumes propagated commands. If false, a handler can skip its
   * calls to `propagateAs`.
   */
  get isFed(): boolean {
    return this.engine.feed !== undefined;
  }

  /**
   * Blocks the command on its keys. The command is executed again when one of the keys holds a
   * value of type `options.type`. If blocking is not allowed, as in a transaction, sends the null
   * reply that `options.denied` selects instead.
   */
  block(options: WaitOptions & { readonly denied: 'nullArray' | 'null' }): void {
    const { args, command, engine, reply, session } = this;
    if (!session.deniesBlocking) {
      args.requireRoom();
      requireHeap(engine.heapUse, options.lastKey - options.firstKey + 1);
      engine.wait(session, command, args, options);
    } else if (options.denied === 'null') reply.nullBulk();
    else reply.nullArray();
  }

  /**
   * Propagates the given command to replicas and the AOF instead of the running command. A handler
   * can call this several times to propagate several commands. Each of `parts` is a Latin-1 string,
   * a byte array or an integer.
   */
  propagateAs(...parts: (string | Uint8Array | number)[]): void {
    this.engine.propagation.replace(this.db.index, parts);
  }

  /** Prevents the command from being propagated to replicas and the AOF. */
  propagateNothing(): void {
    this.engine.propagation.suppress();
  }
}

function wrongType(): never {
  return fail(replyErrors.wrongType);
}
