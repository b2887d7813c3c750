/**
 * Gives away the slots that the plan wants elsewhere, one batch at a time, and finds out what has
 * become of frozen slots.
 *
 * (1) Orphaned keys are not deleted while a batch is copied. They are spread over all pages of the
 *     arena, so the batch's snapshot would copy the whole data set. They wait until the moves have
 *     ended or fail, unless memory is short.
 * (2) A batch that does not fit is halved. A slot that does not fit alone waits behind all others.
 * (3) A batch costs several round trips besides its data, and a new connection a dozen more for its
 *     handshake and TCP's slow start. If round trips are slow, only its bytes limit a batch, and it
 *     continues on the connection of the previous one.
 */

import { backOffMs } from '../../../common/link/back-off.ts';
import type { SendWindow } from '../../../common/link/send-window.ts';
import { compactRangesText } from '../../cluster/slot-migration/slot-ranges.ts';
import { LinkedSlots } from '../linked-slots.ts';
import { claimOfEachSlot, misplacedSlots, type ShardMap } from '../map/shard-map.ts';
import type { Frozen } from '../map/shard-state.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { Export } from './export.ts';
import { HandoverSource } from './handover.ts';

/** A batch limits the slots that wait for a failed target, and the work that is lost. */
const batchSlotsMax = 1024;
const batchBytesMax = 64 * 1024 * 1024;
/** A batch keeps the group from taking its own snapshot, so a slow move has smaller ones. */
const batchSecondsMax = 2;
/** See (3). */
const slowRoundTripMs = 50;
const batchWindowsMax = 32;
const backoff = { firstMs: 50, maxMs: 5000 };
/** Fewer failures in a row are normal, for example while the target deletes leftover keys. */
const reportedFailures = 3;
/** Memory is short if less than this share of `maxmemory` is free; see (1). */
const freeShareMin = 0.25;

export class Moves {
  export: Export | undefined;
  /** Why slots do not move, or empty. */
  problem = '';
  readonly #leader: ShardLeader;
  /** See (2). */
  #slotsMax = batchSlotsMax;
  readonly #deferred = new Set<number>();
  #linked = new LinkedSlots();
  /** The previous batch, if it has moved to a distant shard; see (3). */
  #moved: Export | undefined;
  #failures = 0;
  #dueMs = 0;
  /** The map in which there was nothing to move. */
  #idleMap: ShardMap | undefined;
  #watched: { readonly frozen: Frozen; readonly sinceMs: number } | undefined;
  #isResolving = false;
  /** True if the last batch has moved, and another may follow. */
  #isAdvancing = false;

  constructor(leader: ShardLeader) {
    this.#leader = leader;
  }

  /** See (1). */
  get defersCleaning(): boolean {
    const { excessBytes, limitBytes } = this.#leader.server.engine.memoryLimit;
    const isShort = limitBytes > 0 && excessBytes > -freeShareMin * limitBytes;
    return this.export?.phase === 'copying' || (this.#isAdvancing && !isShort);
  }

  tick(): void {
    const { nowMs, state } = this.#leader;
    this.export?.tick();
    if (state.frozen !== undefined) this.#watch(state.frozen);
    if (this.export !== undefined || this.#isResolving) return;
    if (state.frozen !== undefined) this.#resolve(state.frozen);
    else if (nowMs >= this.#dueMs && !this.#leader.imports.isCleaning) this.#begin();
  }

  #begin(): void {
    const { map, nowMs, server, shard, state } = this.#leader;
    if (map === this.#idleMap || shard.committed !== state) return;
    const misplaced = map.plan.isPaused ? [] : misplacedSlots(map, state.id);
    if (misplaced.length === 0) {
      this.#linked = new LinkedSlots();
      this.#idleMap = map;
      this.#disconnect();
      this.#deferred.clear();
      this.#isAdvancing = false;
      this.#failures = 0;
      this.problem = '';
      return;
    }
    const linked = this.#linked.advance(server.engine.keyspace, nowMs);
    if (linked === undefined) return;
    const all = misplaced.filter((slot) => !linked.has(slot));
    if (all.length === 0) {
      this.#disconnect();
      this.#isAdvancing = false;
      this.#report(`Can't move slots: ${linked.get(misplaced[0])}`);
      return;
    }
    const goals = claimOfEachSlot(map.plan.goals);
    const targets = [...new Set(all.map((slot) => goals[slot][2]))];
    // One target that is down must not hold up the others.
    const target = targets[shard.moveTotals.failures % targets.length];
    const wanted = all.filter((slot) => goals[slot][2] === target);
    if (wanted.every((slot) => this.#deferred.has(slot))) {
      for (const slot of wanted) this.#deferred.delete(slot);
    }
    if (this.#moved?.target !== target) this.#disconnect();
    const slots = wanted.filter((slot) => !this.#deferred.has(slot));
    const window = this.#moved?.window;
    const choose = (roundTripMs: number): number[] => this.#batchOf(slots, roundTripMs, window);
    this.export = new Export(this.#leader, target, choose, this.#moved);
    this.#moved = undefined;
  }

  /** If the export has frozen its slots, RESOLVE finds out what has become of them. */
  abort(reason: string): void {
    this.export?.end(reason);
    this.#disconnect();
  }

  #disconnect(): void {
    this.#moved?.link.close();
    this.#moved = undefined;
  }

  /** Takes the highest slots, so that the remaining ones stay in one range. */
  #batchOf(slots: readonly number[], roundTripMs: number, window?: SendWindow): number[] {
    const { config, engine } = this.#leader.server;
    const [database] = engine.keyspace.databases;
    const keyBytes = engine.keyspace.arena.usedBytes / Math.max(1, database.size);
    const rate = config.integer('cluster-move-rate') || Number.POSITIVE_INFINITY;
    let bytesLeft = Math.min(batchBytesMax, batchSecondsMax * rate);
    let count = 0;
    const isSlow = window !== undefined || (roundTripMs >= slowRoundTripMs && this.#failures === 0);
    const isDistant = isSlow && this.#slotsMax === batchSlotsMax;
    const slotsMax = isDistant ? slots.length : Math.min(slots.length, this.#slotsMax);
    if (isDistant && window) bytesLeft = Math.min(bytesLeft, batchWindowsMax * window.bytes);
    while (count < slotsMax && bytesLeft > 0) {
      bytesLeft -= keyBytes * database.sizeOfSlot(slots[slots.length - ++count]);
    }
    return slots.slice(-count);
  }

  /** Called by the export. If it has frozen its slots and failed, the outcome is still unknown. */
  ended(batch: Export, problem: string | undefined): void {
    const { isCancelled, isTooLarge, link, pausedMs, sentBytes, slots, target, window } = batch;
    const leader = this.#leader;
    const what = `slots ${compactRangesText(slots)} to shard ${target}`;
    this.export = undefined;
    if (problem === undefined && window.roundTripMs >= slowRoundTripMs) this.#moved = batch;
    else link.close();
    this.#isAdvancing = problem === undefined;
    leader.shard.moveTotals.bytes += sentBytes;
    if (leader.hasEnded) return;
    const next = (): void => leader.after(0, () => leader.shard.tick());
    next();
    // The next batch waits until the release of these slots is committed.
    if (leader.raft.hasChanges) leader.raft.leader?.afterCommit(next);
    if (problem === undefined) {
      leader.log('notice', `Moved ${what} (${sentBytes} bytes, paused for ${pausedMs} ms)`);
      leader.shard.moveTotals.slots += slots.length;
      this.#failures = 0;
      this.#slotsMax = Math.min(2 * this.#slotsMax, batchSlotsMax);
      if (this.#deferred.size === 0) this.problem = '';
      return;
    }
    const { random } = leader.server.platform;
    leader.shard.moveTotals.failures++;
    this.#dueMs = leader.nowMs + backOffMs(backoff, ++this.#failures, random);
    if (isTooLarge) this.#slotsMax = Math.ceil(slots.length / 2);
    if (isTooLarge && slots.length === 1) this.#deferred.add(slots[0]);
    else if (isTooLarge) this.#dueMs = leader.nowMs + backoff.firstMs;
    if (this.#failures < reportedFailures || isCancelled) return;
    this.#report(`Can't move slots: ${problem.replace(/\.$/, '')}`);
  }

  #report(problem: string): void {
    if (problem !== this.problem) this.#leader.log('warning', problem);
    this.problem = problem;
  }

  /** Lets the clients of frozen slots wait as long as they would for a leader. */
  #watch(frozen: Frozen): void {
    const { nowMs, shard } = this.#leader;
    const { routing, server } = shard;
    if (this.#watched?.frozen !== frozen) this.#watched = { frozen, sinceMs: nowMs };
    const isOverdue = nowMs - this.#watched.sinceMs > server.config.integer('raft-wait-timeout');
    if (!isOverdue || routing.isOverdue) return;
    routing.isOverdue = true;
    this.#leader.redirectClients();
    this.#report(`Slots are frozen until shard ${frozen.target} says whether it took them`);
  }

  #resolve(frozen: Frozen): void {
    const leader = this.#leader;
    const { gossip, shard } = leader;
    const handover = new HandoverSource(frozen, 'resolving');
    this.#isResolving = true;
    gossip.fetchMap(gossip.linkTo(frozen.target), ['SHARDLINK', 'RESOLVE'], (problem) => {
      this.#isResolving = false;
      const effect = problem === undefined && handover.step(leader.state, { is: 'answered' });
      if (effect === false || effect?.do !== 'thaw') return;
      shard.change(effect.state);
      leader.log('notice', `Shard ${frozen.target} did not take the slots. Serving them again`);
    });
  }
}
