/**
 * The target's side of moves. Imported keys are logged like any write, and stay hidden until the
 * shard takes their slots.
 *
 * (1) An import exists only in this leader's memory, and only as long as its connection. Once it is
 *     dropped, nothing can make this shard take its slots, so an abort needs no entry.
 * (2) Keys in slots that the shard neither owns nor imports are *strays*, and are deleted: those of
 *     a dropped import, and those of slots that were given away.
 */
import { givesAll, type ShardId, withTaken } from '../../cluster/shards/shard-map.ts';
import { isRemoved, type ShardState } from '../../cluster/shards/shard-state.ts';
import { type SlotRanges, slotsOfRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import { SlotSet } from '../../cluster/slot-set.ts';
import type { Context } from '../../engine/context.ts';
import { noCarrier } from '../../engine/no-carrier.ts';
import { fail } from '../../engine/reply-error.ts';
import type { Session } from '../../engine/session.ts';
import { cleanSlots } from '../cluster/slot-migration/slot-cleaner.ts';
import { SlotIntake } from '../cluster/slot-migration/slot-intake.ts';
import type { Duties } from './duties.ts';

const importsMax = 4;
/**
 * Sources take turns, or the pieces of one would delay the handover of another, and this shard's
 * own clients. An import that has sent nothing for this long is slow or stalled, and has no turn.
 */
const turnMs = 500;
export const notItsTurn = 'BUSY the target is importing other slots';
/** An import leaves this share of `maxmemory` to the shard's own clients. */
const reservedShare = 1 / 32;
/** The memory that a piece may need, with the pieces behind it, as a multiple of its size. */
const pieceGrowth = 8;
const dropped = 'TRYAGAIN the target has given up the import';

interface Import {
  readonly session: Session;
  readonly source: ShardId;
  readonly ranges: SlotRanges;
  readonly slots: SlotSet;
  readonly intake: SlotIntake;
  /** The number of DATA requests that have run. */
  pieces: number;
  heardMs: number;
}

export class Imports {
  mayHaveStrays = true;
  isCleaning = false;
  readonly #duties: Duties;
  readonly #imports = new Map<Session, Import>();

  constructor(duties: Duties) {
    this.#duties = duties;
  }

  get count(): number {
    return this.#imports.size;
  }

  has(slot: number): boolean {
    for (const { slots } of this.#imports.values()) if (slots.has(slot)) return true;
    return false;
  }

  /** SHARDLINK IMPORT */
  begin(session: Session, source: ShardId, ranges: SlotRanges): void {
    const { map, nowMs, shard, state } = this.#duties;
    const [database] = shard.server.engine.keyspace.databases;
    const slots = new SlotSet();
    this.drop((one) => one.source === source || one.session === session);
    this.#checkFitness(source, ranges);
    if (!givesAll(map.plan.goals, ranges, state.id)) fail('TRYAGAIN the plan has changed');
    const others = [...this.#imports.values()];
    if (others.some(({ heardMs }) => nowMs - heardMs < turnMs)) fail(notItsTurn);
    if (others.length >= importsMax) fail('BUSY the target has too many imports');
    for (const slot of slotsOfRanges(ranges)) {
      if (this.has(slot)) fail('TRYAGAIN the target is importing the slots already');
      this.mayHaveStrays ||= database.sizeOfSlot(slot) > 0;
      if (database.sizeOfSlot(slot) > 0) fail('BUSY the target is deleting old keys of the slots');
      slots.add(slot);
    }
    shard.raft.router.routeOf(session)?.expectBulkInput();
    const intake = new SlotIntake(shard.server, noCarrier);
    this.#imports.set(session, {
      session,
      source,
      ranges,
      slots,
      intake,
      pieces: 0,
      heardMs: nowMs,
    });
  }

  #checkFitness(source: ShardId, ranges: SlotRanges): void {
    const { map, shard, state } = this.#duties;
    if (!shard.isVerified) fail('TRYAGAIN the target is recovering');
    if (this.#duties.settings.lags) fail('TRYAGAIN the target lacks the latest settings');
    if (isRemoved(state) || map.rosters[state.id]?.hasLeft) fail('TRYAGAIN the target has left');
    if (!givesAll(map.claims, ranges, source)) fail('TRYAGAIN the slots have another owner');
  }

  /** SHARDLINK DATA number bytes. Commands cannot be nested, so these get their own event. */
  data({ args, engine, reply, session }: Context): void {
    const found = this.#imports.get(session) ?? fail(dropped);
    this.#checkCount(found, args.integer(2));
    found.intake.stream.hold(args.bytes, args.start(3), args.end(3));
    const length = args.end(3) - args.start(3);
    const ended = (): void => reply.ok();
    engine.blockWithoutKeys(session, {
      timeoutMs: 0,
      ignoresClientUnblock: true,
      keptCount: 3,
      ended,
    });
    this.#duties.after(0, () => {
      const problem = this.#imports.get(session) === found ? this.#run(found, length) : dropped;
      if (problem !== undefined) this.drop((one) => one === found);
      if (!session.isClosed) engine.unblock(session, problem);
    });
  }

  /** A gate can refuse one piece, for example for lack of memory, and admit the next. */
  #checkCount(found: Import, pieces: number): void {
    if (pieces === found.pieces) return;
    this.drop((one) => one === found);
    fail('TRYAGAIN the target has missed some of the data');
  }

  /** Runs the piece that the stream holds. */
  #run(found: Import, length: number): string | undefined {
    const { engine } = this.#duties.shard.server;
    if (engine.gates.busy !== undefined) return engine.gates.busy;
    const neededBytes = found.intake.stream.pendingBytes + pieceGrowth * length;
    if (!this.#hasRoomFor(neededBytes)) return 'OOM the target is too close to maxmemory';
    const problem = found.intake.run(new Uint8Array(0));
    found.pieces++;
    found.heardMs = this.#duties.nowMs;
    return problem && `ERR ${problem}`;
  }

  /** Each attempt would otherwise fill the shard, whose own writes would fail meanwhile. */
  #hasRoomFor(bytes: number): boolean {
    const { keyspace, memoryLimit } = this.#duties.shard.server.engine;
    const { excessBytes, limitBytes } = memoryLimit;
    if (limitBytes === 0 || keyspace.eviction.hasCandidates) return true;
    return excessBytes + bytes + reservedShare * limitBytes <= 0;
  }

  /** SHARDLINK TAKE */
  take(session: Session, pieces: number): void {
    const { map, shard, state } = this.#duties;
    const found = this.#imports.get(session) ?? fail(dropped);
    const isComplete = found.intake.stream.pendingBytes === 0;
    this.#checkCount(found, pieces);
    this.drop((one) => one === found);
    this.#checkFitness(found.source, found.ranges);
    if (!isComplete) fail('ERR the data ends within a command');
    shard.publish(withTaken(map, (slot) => (found.slots.has(slot) ? state.id : undefined)));
  }

  drop(isMeant: (one: Import) => boolean): void {
    for (const one of [...this.#imports.values()].filter(isMeant)) {
      one.intake.stream.forget();
      this.#imports.delete(one.session);
      this.mayHaveStrays = true;
    }
  }

  /** The slots of a shard that was removed by force come without keys, so strays must go first. */
  stateChanged(before: ShardState | undefined): void {
    const { isVerified, routing, server, state } = this.#duties.shard;
    const { keyspace } = server.engine;
    this.mayHaveStrays = true;
    this.drop((one) => !this.#isWanted(one));
    for (const [first, last, owner] of before?.map?.claims ?? []) {
      if (!isVerified || state?.map?.plan.removed.includes(owner) !== true) continue;
      for (let slot = first; slot <= last; slot++) {
        if (routing.owns(slot))
          keyspace.emptySlot(keyspace.databases[0], slot, Number.POSITIVE_INFINITY);
      }
    }
  }

  /**
   * A source that loses power does not close its connection. Its next IMPORT ends the earlier one,
   * but none comes if the plan has changed or the slots have gone elsewhere.
   */
  #isWanted({ ranges, source }: Import): boolean {
    const { id = '', map } = this.#duties.shard.state ?? {};
    if (map === undefined) return false;
    return givesAll(map.plan.goals, ranges, id) && givesAll(map.claims, ranges, source);
  }

  /** See (2). */
  tick(): void {
    const duties = this.#duties;
    const { routing, server } = duties.shard;
    const [database] = server.engine.keyspace.databases;
    if (!this.mayHaveStrays || this.isCleaning) return;
    const isForeign = (slot: number): boolean => !routing.owns(slot) && !this.has(slot);
    const slots = routing.foreign.filter((one) => database.sizeOfSlot(one) > 0 && isForeign(one));
    this.mayHaveStrays = false;
    if (slots.length === 0) return;
    this.isCleaning = true;
    cleanSlots(server, {
      slots,
      isForeign,
      isWanted: () => !duties.hasEnded && !isRemoved(duties.state),
      done: () => {
        this.isCleaning = false;
        duties.after(0, () => duties.shard.tick());
      },
    });
  }
}
