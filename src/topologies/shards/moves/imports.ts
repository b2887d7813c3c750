/**
 * Performs the target's side of handovers (handover.ts). Imported keys are logged like any write,
 * and stay hidden until the shard takes their slots.
 *
 * (1) An import ends with its connection.
 * (2) Keys in slots that the shard neither owns nor imports are orphaned, and are deleted: those of
 *     a dropped import, and those of slots that were given away.
 */

import { assert } from '../../../common/base/assert.ts';
import { windowBytesMax } from '../../../common/link/send-window.ts';
import type { Context } from '../../../database/engine/context.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import type { Session } from '../../../database/engine/session.ts';
import { cleanSlots } from '../../cluster/slot-migration/slot-cleaner.ts';
import { type SlotRanges, slotsOfRanges } from '../../cluster/slot-migration/slot-ranges.ts';
import { SlotSet } from '../../cluster/slot-set.ts';
import { block } from '../../raft/admin/subcommands.ts';
import { SlotIntake } from '../../replication/slot-intake.ts';
import type { ShardId } from '../map/shard-map.ts';
import { isRemoved, type ShardState } from '../map/shard-state.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { dropped, HandoverTarget } from './handover.ts';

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

interface Import {
  readonly session: Session;
  readonly source: ShardId;
  readonly handover: HandoverTarget;
  readonly slots: SlotSet;
  readonly intake: SlotIntake;
  heardMs: number;
}

export class Imports {
  mayHaveOrphans = true;
  isCleaning = false;
  readonly #leader: ShardLeader;
  readonly #imports = new Map<Session, Import>();

  constructor(leader: ShardLeader) {
    this.#leader = leader;
  }

  get count(): number {
    return this.#imports.size;
  }

  /** How many bytes a source may send ahead. They wait in its connection's query buffer. */
  get windowBytes(): number {
    const { config, memoryLimit } = this.#leader.server.engine;
    const spareBytes = (reservedShare * memoryLimit.limitBytes) / pieceGrowth || windowBytesMax;
    return Math.floor(Math.min(config.integer('client-query-buffer-limit') / 2, spareBytes));
  }

  has(slot: number): boolean {
    for (const { slots } of this.#imports.values()) if (slots.has(slot)) return true;
    return false;
  }

  /** SHARDLINK IMPORT */
  begin(session: Session, source: ShardId, ranges: SlotRanges): void {
    const { nowMs, shard, state } = this.#leader;
    const [database] = shard.server.engine.keyspace.databases;
    const slots = new SlotSet();
    this.drop((one) => one.source === source || one.session === session);
    const handover = new HandoverTarget(source, ranges);
    const refusal = shard.isVerified
      ? handover.refusal(state)
      : 'TRYAGAIN the target is recovering';
    if (refusal !== undefined) fail(refusal);
    if (!handover.isWanted(state)) fail('TRYAGAIN the plan has changed');
    const others = [...this.#imports.values()];
    if (others.some(({ heardMs }) => nowMs - heardMs < turnMs)) fail(notItsTurn);
    if (others.length >= importsMax) fail('BUSY the target has too many imports');
    for (const slot of slotsOfRanges(ranges)) {
      if (this.has(slot)) fail('TRYAGAIN the target is importing the slots already');
      this.mayHaveOrphans ||= database.sizeOfSlot(slot) > 0;
      if (database.sizeOfSlot(slot) > 0) fail('BUSY the target is deleting old keys of the slots');
      slots.add(slot);
    }
    shard.raft.router.routeOf(session)?.expectBulkInput();
    const intake = new SlotIntake(shard.server);
    this.#imports.set(session, { session, source, handover, slots, intake, heardMs: nowMs });
  }

  /** SHARDLINK DATA number bytes. Commands cannot be nested, so these get their own event. */
  data(ctx: Context): void {
    const { args, session } = ctx;
    const found = this.#imports.get(session) ?? fail(dropped);
    const refusal = found.handover.expect(args.integer(2));
    if (refusal !== undefined) {
      this.drop((one) => one === found);
      fail(refusal);
    }
    found.intake.stream.hold(args.bytes, args.start(3), args.end(3));
    const length = args.end(3) - args.start(3);
    const { finish } = block(ctx, undefined, { keptCount: 3 });
    this.#leader.after(0, () => {
      const problem = this.#imports.get(session) === found ? this.#run(found, length) : dropped;
      if (problem !== undefined) this.drop((one) => one === found);
      finish(problem);
    });
  }

  /** Runs the piece that the stream holds. */
  #run(found: Import, length: number): string | undefined {
    const { engine } = this.#leader.server;
    if (engine.gates.busy !== undefined) return engine.gates.busy;
    const neededBytes = found.intake.stream.pendingBytes + pieceGrowth * length;
    if (!this.#hasMemoryFor(neededBytes)) return 'OOM the target is too close to maxmemory';
    const problem = found.intake.run(new Uint8Array(0));
    found.handover.ran();
    found.heardMs = this.#leader.nowMs;
    return problem && `ERR ${problem}`;
  }

  /**
   * Only cache keys, or a shard whose every key may be evicted, make room for an import. Otherwise
   * each attempt could evict all keys with a TTL and still fail.
   */
  #hasMemoryFor(bytes: number): boolean {
    const { config, keyspace, memoryLimit } = this.#leader.server.engine;
    const { limitBytes } = memoryLimit;
    const [{ expiringSize, size }] = keyspace.databases;
    const isCache =
      config.enumeration('maxmemory-policy').startsWith('allkeys') || expiringSize === size;
    if (limitBytes === 0 || (isCache && keyspace.eviction.hasCandidates)) return true;
    const missingBytes = memoryLimit.missingBytes(bytes);
    if (missingBytes + reservedShare * limitBytes <= 0) return true;
    return keyspace.eviction.cacheHolds(Math.max(missingBytes, bytes));
  }

  /** SHARDLINK TAKE */
  take(session: Session, pieces: number): void {
    const { shard, state } = this.#leader;
    const found = this.#imports.get(session) ?? fail(dropped);
    const isComplete = found.intake.stream.pendingBytes === 0;
    assert(shard.isVerified, 'shard: it imports nothing while it recovers');
    const taken = found.handover.take(state, pieces);
    this.drop((one) => one === found);
    if (typeof taken === 'string') fail(taken);
    if (!isComplete) fail('ERR the data ends within a command');
    shard.publish(taken);
  }

  drop(isMeant: (one: Import) => boolean): void {
    for (const one of [...this.#imports.values()].filter(isMeant)) {
      one.handover.end();
      one.intake.stream.forget();
      this.#imports.delete(one.session);
      this.mayHaveOrphans = true;
    }
  }

  /**
   * The slots of a shard that was removed by force come without keys, so orphaned keys must go
   * first.
   */
  stateChanged(before: ShardState | undefined): void {
    const { isVerified, routing, server, state } = this.#leader.shard;
    const { keyspace } = server.engine;
    this.mayHaveOrphans = true;
    this.drop(({ handover }) => state === undefined || !handover.isWanted(state));
    for (const [first, last, owner] of before?.map?.claims ?? []) {
      if (!isVerified || state?.map?.plan.removed.includes(owner) !== true) continue;
      for (let slot = first; slot <= last; slot++) {
        if (routing.owns(slot))
          keyspace.emptySlot(keyspace.databases[0], slot, Number.POSITIVE_INFINITY);
      }
    }
  }

  /** See (2). */
  tick(): void {
    const leader = this.#leader;
    const { routing, server } = leader.shard;
    const [database] = server.engine.keyspace.databases;
    if (!this.mayHaveOrphans || this.isCleaning) return;
    const isForeign = (slot: number): boolean => !routing.owns(slot) && !this.has(slot);
    const slots = routing.foreign.filter((one) => database.sizeOfSlot(one) > 0 && isForeign(one));
    this.mayHaveOrphans = false;
    if (slots.length === 0) return;
    assert(leader.moves.export?.phase !== 'copying', 'shard: no cleaning begins during a copy');
    this.isCleaning = true;
    cleanSlots(server, {
      slots,
      isForeign,
      isWanted: () => !leader.hasEnded && !isRemoved(leader.state),
      done: () => {
        this.isCleaning = false;
        leader.after(0, () => leader.shard.tick());
      },
    });
  }
}
