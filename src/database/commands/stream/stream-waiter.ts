/**
 * Decides whether a blocked XREAD or XREADGROUP would only block again, without running it. One new
 * entry serves one consumer of a group, so this is the case for most workers of a job queue.
 *
 * (1) The check errs on the side of running the command, which then reports any error.
 * (2) It has the one effect of a read that finds nothing: the consumer counts as seen.
 */
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { Id } from '../../../storage/structures/id.ts';
import { blockIn, findPlace, isNameless } from '../../../storage/values/named-blocks.ts';
import { streamWords } from '../../../storage/values/stream/stream-cursor.ts';
import { consumerWords, groupWords } from '../../../storage/values/stream/stream-groups.ts';
import { idAt } from '../../../storage/values/stream/stream-words.ts';
import { rootOf, typeOf, types } from '../../../storage/values/value.ts';
import type { KeptRequest } from '../../engine/args.ts';
import type { BlockedState, Waiter } from '../../engine/blocking.ts';
import type { Context } from '../../engine/context.ts';

/** The parts of the command that the check needs. The numbers are those of stream-read.ts. */
interface Read {
  readonly keysAt: number;
  readonly keys: number;
  readonly groupAt: number;
  readonly claimMs: number;
}

/** The workers of one group are of one kind, unless its name would take too much heap. */
const kindBytesMax = 256;

const lastId = new Id();
const readId = new Id();

export class StreamWaiter implements Waiter {
  readonly kind: string | undefined;
  readonly #keyspace: Keyspace;
  readonly #keysAt: number;
  readonly #keys: number;
  readonly #groupAt: number;
  readonly #claimMs: number;
  /** For XREAD, the ID after which to read each stream. */
  readonly #ids: readonly Id[];
  /** Where the group and the consumer were last found in their lists. */
  #groupPlace = 0;
  #consumerPlace = 0;

  constructor({ args, keyspace, session }: Context, read: Read, ids: readonly Id[]) {
    const { claimMs, groupAt, keys, keysAt } = read;
    const isPlain = groupAt !== 0 && keys === 1 && claimMs < 0 && session.tracking === undefined;
    const hasKind = isPlain && args.length(groupAt) <= kindBytesMax && args.length(groupAt + 1) > 0;
    this.kind = hasKind ? args.text(groupAt) : undefined;
    this.#keyspace = keyspace;
    this.#keysAt = keysAt;
    this.#keys = keys;
    this.#groupAt = groupAt;
    this.#claimMs = claimMs;
    this.#ids = ids;
  }

  keepsWaiting(state: BlockedState, readyRef: number): boolean {
    const keyspace = this.#keyspace;
    const { bounds, bytes } = state.command;
    const db = keyspace.databases[state.database];
    for (let i = 0; i < this.#keys; i++) {
      const at = 2 * (this.#keysAt + i);
      const ref = this.#keys === 1 ? readyRef : db.find(bytes, bounds[at], bounds[at + 1]);
      if (ref === 0 && this.#groupAt === 0) continue;
      if (ref === 0 || typeOf(keyspace.arena, ref) !== types.stream) return false;
      if (ref !== readyRef && keyspace.isExpired(ref)) return false;
      keyspace.values.streams.lastId(ref, lastId);
      const isDone =
        this.#groupAt === 0 ? lastId.compare(this.#ids[i]) <= 0 : this.#isGroupDone(state, ref);
      if (!isDone) return false;
    }
    return true;
  }

  /** Returns true if the group has read up to `lastId` and has nothing to claim. */
  #isGroupDone({ command, retryAtMs = 0 }: BlockedState, ref: number): boolean {
    const { arena, nowMs, values } = this.#keyspace;
    const { groups } = values.streams;
    const groupList = arena.i32(rootOf(arena, ref), streamWords.groups);
    this.#groupPlace = this.#place(groupList, command, this.#groupAt, this.#groupPlace);
    if (this.#groupPlace < 0) return false;
    const group = blockIn(arena, groupList, this.#groupPlace);
    if (lastId.compare(idAt(arena, group, groupWords.lastId, readId)) > 0) return false;
    // The retry that is already scheduled must come no later than the next claimable entry.
    if (this.#claimMs >= 0) {
      const claimableMs = groups.oldestDeliveryMs(group) + this.#claimMs;
      if (claimableMs < retryAtMs || retryAtMs <= nowMs) return false;
    }
    const consumers = arena.i32(group, groupWords.consumers);
    this.#consumerPlace = this.#place(consumers, command, this.#groupAt + 1, this.#consumerPlace);
    if (this.#consumerPlace < 0) return false;
    const consumer = blockIn(arena, consumers, this.#consumerPlace);
    // The empty name may belong to the hidden owner of released entries.
    if (isNameless(arena, consumer)) return false;
    groups.setTime(consumer, consumerWords.seen, nowMs);
    return true;
  }

  #place(list: number, { bounds, bytes }: KeptRequest, index: number, hint: number): number {
    const { arena } = this.#keyspace;
    return findPlace(arena, list, bytes, bounds[2 * index], bounds[2 * index + 1], hint);
  }
}
